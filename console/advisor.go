package console

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"path"
	"reflect"
	"strings"
	"time"

	"github.com/escapement-go/scheduler"
)

// advisor puts the application's advisor behind the gate of the console. What it answers is about all tenants and queues, so it is for those
// who see all of them.
func (a *api) advisor() http.Handler {
	next := http.StripPrefix("/api/v1/advisor", a.config.Advisor)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		route := route{method: r.Method, path: "advisor", action: Read, out: reflect.TypeFor[none]()}
		switch {
		case strings.HasSuffix(r.URL.Path, "/ask"):
			route.action = ReadInput               // an answer may quote what runs have said
			route.out = reflect.TypeFor[*stream]() // and take a while
		case r.Method != http.MethodGet:
			route.action = ChangeSchedule
		}

		q, end := a.begin(route, w, r)
		defer end()
		err := a.check(q)
		if err == nil {
			err = cmp.Or(rejectAsOf(q), a.checkPreconditions(q, nil))
		}
		if err == nil {
			err = q.authorize(route.action, Target{})
		}
		if err == nil && !q.scope.all() {
			err = errForbidden
		}
		if err == nil && route.action == ChangeSchedule && !strings.HasSuffix(r.URL.Path, "/reject") {
			err = a.mayApprove(q, next) //nolint:contextcheck // q has it
		}
		if err != nil {
			a.refused(q, err) //nolint:contextcheck // it is written down, though the caller may be gone
			problemOf(err).write(w)
			return
		}

		if route.action == ReadInput && q.authorize(ChangeSchedule, Target{}) != nil {
			q.http.URL.RawQuery = strings.TrimSuffix("right=read&"+q.http.URL.RawQuery, "&") // nor may a model propose changes for the one who asks
		}
		if route.action == ReadInput || q.authorize(ReadInput, Target{}) == nil {
			next.ServeHTTP(w, q.http)
			return
		}
		said := overhear(next, q.http)
		maps.Copy(w.Header(), said.header)
		w.Header().Del("Content-Length")
		w.WriteHeader(said.status)
		_, _ = w.Write(withoutInputs(said.Bytes())) // the client may have gone
	})
}

// rejectAsOf keeps a historical page from reading or deciding current proposals.
func rejectAsOf(q *request) error {
	asOf, err := q.takeParam("as_of")
	if asOf != "" {
		return invalid("parameter as_of is not supported: the advisor has no historical view")
	}
	return err
}

// A proposal of the advisor that nobody has decided about.
type proposal struct {
	Created time.Time
}

// proposed returns the open proposals. An advisor that hangs, or that tells the caller nothing, holds up nobody: its answer is for the next call.
func (a *api) proposed(q *request) []proposal {
	if a.config.Advisor == nil || !q.scope.all() {
		return nil
	}

	const patience = 100 * time.Millisecond
	hasty := *q
	hasty.began = time.Now().Add(patience - moment)
	list, err := a.proposals.get(&hasty, recent, func(ctx context.Context) ([]proposal, error) {
		ctx, cancel := context.WithTimeout(ctx, longest) // else one that has hung once would never be asked again
		defer cancel()

		r := q.http.Clone(ctx)
		r.Body, r.ContentLength = http.NoBody, 0
		r.URL = &url.URL{Path: "/proposals", RawQuery: "state=open"}
		said := overhear(a.config.Advisor, r)
		if err := ctx.Err(); err != nil {
			return nil, err
		}

		var answer struct{ List []proposal }
		if said.status != http.StatusOK {
			return nil, nil
		}
		err := json.Unmarshal(said.Bytes(), &answer)
		return answer.List, err
	})
	if err != nil {
		return nil
	}
	return list
}

// mayApprove asks whether the caller may do what a proposal would do to runs, queues and schedules, or take it back.
func (a *api) mayApprove(q *request, advisor http.Handler) error {
	r := q.http.Clone(q.ctx())
	r.Method, r.Body, r.ContentLength = http.MethodGet, http.NoBody, 0
	r.URL.Path, r.URL.RawPath, r.URL.RawQuery = path.Dir(r.URL.Path), "", ""
	said := overhear(advisor, r)

	if said.status == http.StatusNotFound {
		return fmt.Errorf("there is no such proposal: %w", scheduler.ErrNotFound)
	}

	var proposal struct {
		Schedule, Queue string
		Set             Fields
		Action          struct {
			Do   string
			Runs []scheduler.RunID
		}
	}
	if said.status != http.StatusOK {
		return fmt.Errorf("the advisor does not say what the proposal would do: status %d", said.status)
	}
	if err := json.Unmarshal(said.Bytes(), &proposal); err != nil {
		return fmt.Errorf("read what the proposal would do: %w", err)
	}

	if proposal.Queue != "" {
		return q.authorize(ChangeQueue, Target{Queue: proposal.Queue})
	}
	act := proposal.Action
	if proposal.Schedule != "" {
		return a.mayChange(q, proposal.Schedule, proposal.Set, act.Do)
	}
	action, onRuns := map[string]Action{"retry": Retry, "cancel": Cancel}[act.Do]
	if !onRuns {
		return nil
	}
	if len(act.Runs) > 1 {
		if err := q.authorize(Bulk, Target{Count: len(act.Runs)}); err != nil {
			return err
		}
	}
	for _, id := range act.Runs {
		run, err := a.s.Get(q.ctx(), id)
		if errors.Is(err, scheduler.ErrNotFound) {
			continue // nothing happens to it
		}
		if err == nil {
			err = q.authorize(action, about(&run))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// mayChange asks for a schedule what is asked of who changes it, or runs it, without an advisor.
func (a *api) mayChange(q *request, id string, set Fields, do string) error {
	was, err := a.lookUp(q.ctx(), id)
	if errors.Is(err, scheduler.ErrNotFound) {
		was, err = scheduler.Schedule{ID: id}, nil // it would be new
	}
	if err != nil {
		return err
	}
	action := ChangeSchedule
	if do == "run" {
		action = Enqueue
	}
	return q.mayAsk(action, set.about(&was), stepsOf(set["steps"]))
}

// An overheard answer is not sent as it is.
type overheard struct {
	bytes.Buffer
	header http.Header
	status int
}

func overhear(to http.Handler, r *http.Request) *overheard {
	o := &overheard{header: make(http.Header), status: http.StatusOK}
	to.ServeHTTP(o, r)
	return o
}

func (o *overheard) Header() http.Header    { return o.header }
func (o *overheard) WriteHeader(status int) { o.status = status }

// withoutInputs hides the inputs of schedules in an answer of the advisor. What is not JSON is left out.
func withoutInputs(answer []byte) []byte {
	dec := json.NewDecoder(bytes.NewReader(answer))
	dec.UseNumber()
	var v any
	if dec.Decode(&v) != nil {
		return nil
	}
	hideInputs(v)
	data, _ := json.Marshal(v) //nolint:errchkjson // it was JSON
	return data
}

// hideInputs hides fields that are an input, and what a change of one was from and to. Steps have inputs, and a change has them as one text.
func hideInputs(v any) {
	switch v := v.(type) {
	case []any:
		for _, one := range v {
			hideInputs(one)
		}
	case map[string]any:
		field, _ := v["field"].(string)
		changed := strings.EqualFold(field, "input") || strings.EqualFold(field, "steps")
		for name, value := range v {
			if strings.EqualFold(name, "input") || changed && (name == "from" || name == "to") {
				v[name] = masked
			} else {
				hideInputs(value)
			}
		}
	}
}
