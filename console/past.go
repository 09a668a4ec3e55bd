package console

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/httpbind"
	"github.com/escapement-go/scheduler/records"
)

// pasts are the moments that people look at by the parameter as_of. Each is an api of its own, on the scheduler as it was then: so every
// question can be asked of the past, and no call knows of it.
type pasts struct {
	opening sync.Mutex // held while a moment is opened, which takes memory: one at a time

	mu  sync.Mutex // guards all, and drop of each
	all []*past    // the one that was asked last is at the end
}

type past struct {
	at    time.Time
	ready chan struct{} // closed once what follows is set
	api   *api
	err   error
	drop  *time.Timer // nil before that
}

const (
	maxPasts = 2
	keepPast = 5 * time.Minute // after the last question
)

// asOf returns the api that is to answer a call: this one or, if the parameter as_of names a time, that of the time. It takes the
// parameter out of the call.
func (a *api) asOf(q *request) (*api, error) {
	text, err := q.takeParam("as_of")
	if text == "" { // a historical page sends an empty as_of to address the present
		return a, err
	}

	if q.route.method != http.MethodGet || q.route.streams() {
		return nil, invalid("as_of is for questions: what has been cannot be changed, and nothing new comes")
	}
	t, err := time.Parse(time.RFC3339Nano, text)
	if err != nil {
		return nil, invalid("read parameter as_of=%q: want a time such as 2026-10-19T02:15:00Z", text)
	}

	// What the call is about is judged once it is read. To open a moment costs much, so only who may see something comes so far.
	authorize := q.authorize
	if err := authorize(Read, Target{}); err != nil {
		return nil, err
	}

	q.present = authorize
	q.authorize = func(action Action, on Target) error {
		if action.changes() {
			return errReadOnly
		}
		return authorize(action, on)
	}
	return a.pasts.open(q.ctx(), a, t)
}

// takeParam removes a query parameter from the request and returns its value.
func (q *request) takeParam(name string) (string, error) {
	query, err := httpbind.ParseQuery(q.http.URL.RawQuery)
	if err != nil {
		return "", &invalidError{err}
	}
	value, err := httpbind.Single(name, query[name])
	if err != nil {
		return "", invalid("parameter %w", err)
	}
	if query.Has(name) {
		query.Del(name)
		u := *q.http.URL
		u.RawQuery = query.Encode()
		q.http.URL = &u
	}
	return value, nil
}

// open returns the api of a moment. It is opened for all who ask for it meanwhile, and those who look at another one do not wait.
func (p *pasts) open(ctx context.Context, now *api, t time.Time) (*api, error) {
	x, first := p.at(t)
	if first {
		p.fill(ctx, now, x)
	}
	select {
	case <-x.ready:
		return x.api, x.err
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

// at returns what is kept for a moment. It reports whether the caller has to fill it.
func (p *pasts) at(t time.Time) (x *past, first bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for i, x := range p.all {
		if x.at.Equal(t) {
			if x.drop != nil {
				x.drop.Reset(keepPast)
			}
			p.all = append(append(p.all[:i:i], p.all[i+1:]...), x)
			return x, false
		}
	}

	if len(p.all) == maxPasts {
		if old := p.all[0]; old.drop != nil {
			old.drop.Stop()
		}
		p.all = p.all[1:]
	}
	x = &past{at: t, ready: make(chan struct{})}
	p.all = append(p.all, x)
	return x, true
}

// fill opens a moment, also if who has asked first is gone by then.
func (p *pasts) fill(ctx context.Context, now *api, x *past) {
	defer close(x.ready)
	p.opening.Lock()
	defer p.opening.Unlock()
	if !p.wants(x) { // the hand of the minute track is quicker than this
		x.err = fmt.Errorf("other times were asked for since: %w", errBusy)
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), longest)
	defer cancel()

	s, err := now.s.At(ctx, x.at)
	if x.err = err; err != nil {
		p.forget(x) // the next one tries again
		return
	}
	x.api = newAPI(s, now.config)
	x.api.then, x.api.present, x.api.config.ReadOnly = x.at, now, true
	x.api.features = slices.DeleteFunc(slices.Clone(now.features), func(f string) bool { return f == "advisor" })
	p.mu.Lock()
	defer p.mu.Unlock()
	if slices.Contains(p.all, x) { // else it is for those alone who wait for it
		x.drop = time.AfterFunc(keepPast, func() { p.forget(x) })
	}
}

// wants reports whether a moment has not been pushed out by others.
func (p *pasts) wants(x *past) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Contains(p.all, x)
}

// forget lets go of a moment that nobody asks about any more.
func (p *pasts) forget(x *past) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for i := range p.all {
		if p.all[i] == x {
			p.all = append(p.all[:i:i], p.all[i+1:]...)
			return
		}
	}
}

// now returns the time that the answers are of.
func (a *api) now() time.Time {
	if !a.then.IsZero() {
		return a.then
	}
	return time.Now()
}

// newAPI returns what answers the calls about a scheduler.
func newAPI(s *scheduler.Scheduler, c Config) *api {
	a := &api{s: s, config: c, mux: http.NewServeMux(), feed: feed{s: s}}
	a.thrift.behind, a.thrift.log = behindOf(s), behind.Node(s).Logger()
	a.operations.records = records.Open[Operation](s, "console.operations")
	return a
}

// sinceThen says of schedules of the past what has become of them: so whoever looks for what a deploy has done sees it in the list.
func (a *api) sinceThen(q *request, rows []Schedule) error {
	if a.present == nil {
		return nil
	}
	is := make(map[string]scheduler.Schedule)
	for s, err := range a.present.seen(q) {
		if err != nil {
			return err
		}
		is[s.ID] = s
	}
	for i := range rows {
		was := &rows[i].Schedule
		now, there := is[was.ID]
		same := now.Version == was.Version && now.Created.Equal(was.Created)
		switch {
		case !there:
			rows[i].Since = "deleted"
		case !same && !maps.EqualFunc(defined(&now), defined(was), func(x, y json.RawMessage) bool { return bytes.Equal(x, y) }):
			rows[i].Since = "changed"
		}
	}
	return nil
}

// defined returns what defines a schedule, but whether it is paused.
func defined(s *scheduler.Schedule) (f Fields) {
	_ = json.Unmarshal(s.Definition(), &f) // it was written by the scheduler
	delete(f, "paused")
	return f
}

type bringBackInput struct {
	ID   string    `path:"id"`
	Body bringBack `body:""`

	then scheduler.Schedule // by target
}

// bringBack says from when a schedule comes back.
type bringBack struct {
	At time.Time `json:"at"`
}

// target finds the schedule as it was. What is there now is judged later.
func (in *bringBackInput) target(a *api, q *request) (Target, error) {
	on := Target{Schedule: in.ID}
	if in.Body.At.IsZero() {
		return on, fmt.Errorf("%w: name the time in at", scheduler.ErrNotFound)
	}
	if err := q.authorize(Read, Target{}); err != nil { // to open a moment costs much
		return on, err
	}
	then, err := a.pasts.open(q.ctx(), a, in.Body.At)
	if err == nil {
		in.then, err = then.lookUp(q.ctx(), in.ID)
	}
	if err == nil && !q.scope.sees(in.then.Tenant, in.then.Queue) {
		err = scheduler.ErrNotFound
	}
	if err != nil {
		return on, err
	}
	return scheduleTarget(&in.then), nil
}

// bringBack makes a schedule as it was at a time: one that was deleted, or changed since.
func (a *api) bringBack(q *request, in bringBackInput) (Schedule, error) {
	var fields Fields
	_ = json.Unmarshal(in.then.Definition(), &fields)            // it was written by the scheduler
	q.http = q.http.WithContext(scheduler.Linearizable(q.ctx())) // another node may have made it again just now
	was, err := a.lookUp(q.ctx(), in.ID)
	switch {
	case errors.Is(err, scheduler.ErrNotFound):
	case err != nil:
		return Schedule{}, err
	case !q.scope.sees(was.Tenant, was.Queue):
		return Schedule{}, fmt.Errorf("%w: there is another schedule %q now", scheduler.ErrConflict, in.ID)
	default:
		if err := q.authorize(ChangeSchedule, scheduleTarget(&was)); err != nil {
			return Schedule{}, err
		}
		fields.insteadOf(&was)
	}
	if err := q.mayAsk(ChangeSchedule, scheduleTarget(&in.then), stepsOf(fields["steps"])); err != nil {
		return Schedule{}, err
	}

	body, err := encode(fields)
	if err != nil {
		return Schedule{}, err
	}
	return a.changed(q, in.ID, a.s.DefineSchedule(q.ctx(), in.ID, was.Version, body))
}

// insteadOf makes a whole definition one that leaves nothing of the schedule as it is: a definition does not name what has its default, and a
// field that is not named stays. Whether the schedule is paused is no part of a change.
func (f Fields) insteadOf(is *scheduler.Schedule) {
	var now Fields
	_ = json.Unmarshal(is.Definition(), &now) // it was written by the scheduler
	for name := range now {
		if f[name] == nil {
			f[name] = json.RawMessage("null")
		}
	}
	delete(f, "paused")
}

type exportQuery struct {
	From time.Time `query:"from"`
	To   time.Time `query:"to"` // default: now
}

// export answers with a recording, for schedulertest.Replay.
func (a *api) export(q *request, in exportQuery) (*stream, error) {
	if !q.scope.all() {
		return nil, fmt.Errorf("%w: you see a part of all runs, and the file is about all", errForbidden)
	}
	f, err := os.CreateTemp("", "escapement-export-*") // a fault must not come after the first bytes
	if err != nil {
		return nil, err
	}
	q.ends = append(q.ends, func() {
		_ = f.Close() // it is of no use any more
		_ = os.Remove(f.Name())
	})
	if err := a.s.Export(q.ctx(), f, in.From, in.To); err != nil {
		return nil, err
	}
	return &stream{
		media: "application/octet-stream", file: "escapement-" + in.From.UTC().Format("2006-01-02T1504") + ".log",
		write: func(w io.Writer, flush func() error) error {
			if _, err := f.Seek(0, io.SeekStart); err != nil {
				return err
			}
			_, err := io.Copy(w, f)
			return errors.Join(err, flush())
		},
	}, nil
}
