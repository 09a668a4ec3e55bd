package console

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/escapement-go/scheduler"
)

// errQueues is for who sees some tenants: a queue is for the runs of all.
var errQueues = fmt.Errorf("%w: runs that you do not see may be in the same queue", errForbidden)

// target says which queue is meant. One that is out of scope does not exist. Who sees some tenants may look at a queue, and not change what
// holds for the others too.
func (p *queuePath) target(_ *api, q *request) (Target, error) {
	on := Target{Queue: p.Name}
	switch {
	case !sees(q.scope.Queues, p.Name):
		return on, scheduler.ErrNotFound
	case q.route.action.changes() && len(q.scope.Tenants) > 0:
		return on, errQueues
	}
	return on, nil
}

// sees reports whether a scope with these names has the name.
func sees(names []string, name string) bool {
	_, some := narrow([]string{name}, names)
	return some
}

// queues answers with all queues, and all tenants.
func (a *api) queues(q *request, _ none) (Queues, error) {
	all, _, err := a.waiting(q)
	if err == nil {
		err = a.endings(q, all)
	}
	if err != nil {
		return Queues{Queues: all}, err
	}

	if len(q.scope.Queues) > 0 {
		return Queues{Queues: all}, nil // the numbers of a tenant are of all queues
	}
	stats, err := a.s.Stats(q.ctx())
	tenants := slices.DeleteFunc(stats.Tenants, func(t scheduler.TenantStats) bool { return !sees(q.scope.Tenants, t.Name) })
	return Queues{Queues: all, Tenants: tenants}, err
}

// holds fills in what the runs of queues wait for. Who sees some tenants gets the numbers of these.
func (a *api) holds(q *request, queues []Queue) error {
	f, err := runsFilter{State: []string{"ready", "scheduled", "retrying", "assigned", "running"}}.choice(q)
	if err != nil || f.none {
		return err
	}
	counts, err := forAll(q, &a.held, recent, func(ctx context.Context) ([]Count, error) { return a.count(ctx, f, "queue", "state") })
	n := make(map[string]map[string]int)
	for _, c := range counts {
		name := cmp.Or(c.Queue, scheduler.DefaultQueue)
		if n[name] == nil {
			n[name] = make(map[string]int)
		}
		n[name][c.State] += c.N
	}

	for i := range queues {
		row, is := &queues[i], n[queues[i].Name]
		row.Ready, row.Retrying, row.Later = is["ready"], is["retrying"], is["scheduled"]
		if len(q.scope.Tenants) > 0 {
			row.Waiting, row.Leased = row.Ready+row.Retrying+row.Later, is["assigned"]+is["running"]
		}
	}
	return q.without(err)
}

// endings fills in how many runs have ended lately.
func (a *api) endings(q *request, queues []Queue) error {
	f, err := runsFilter{}.choice(q)
	if err != nil || f.none {
		return err
	}
	const minutes = 60
	began := a.now().UTC().Truncate(time.Minute).Add((1 - minutes) * time.Minute)
	counts, err := a.lastHour(q, f)

	ended := make(map[string][]int)
	for i := range queues {
		queues[i].Ended = make([]int, minutes)
		ended[queues[i].Name] = queues[i].Ended
	}
	for _, c := range counts {
		at := int(c.Time.Sub(began) / time.Minute)
		of := ended[cmp.Or(c.Queue, scheduler.DefaultQueue)]
		if 0 <= at && at < len(of) && slices.Contains(final, c.State) {
			of[at] += c.N
		}
	}
	return q.without(err)
}

// final are the states of runs that have ended.
var final = []string{"succeeded", "failed", "canceled", "expired", "skipped"}

// queue answers with one queue.
func (a *api) queue(q *request, in queuePath) (Queue, error) {
	all, _, err := a.waiting(q)
	if err != nil {
		return Queue{}, err
	}
	if i := slices.IndexFunc(all, func(one Queue) bool { return one.Name == in.Name }); i >= 0 {
		q.version = boundsVersion(all[i].Queue())
		return all[i], nil
	}
	return Queue{}, scheduler.ErrNotFound
}

// A front is the runs that have waited longest: of each queue, and of each task that no worker has.
type front struct {
	oldest   map[string]scheduler.Run  // by queue
	gates    map[string]map[string]int // likewise: see Queue
	stranded []scheduler.Run
}

// front asks the leader, who knows what waits; without one there is nothing in it. Lists that name these runs leave out their inputs.
func (a *api) front(ctx context.Context) (front, error) {
	f := front{oldest: make(map[string]scheduler.Run), gates: make(map[string]map[string]int)}
	waits := func(id scheduler.RunID) (scheduler.Run, bool) {
		r, err := a.s.Get(ctx, id)
		r.Input = nil
		return r, err == nil && r.State == scheduler.Ready // it may have started since the leader was asked
	}

	for queue, ready := range behind.Node(a.s).Backlog(ctx) {
		f.gates[queue] = ready.Gates
		if r, ok := waits(scheduler.RunID(ready.First)); ok {
			f.oldest[queue] = r
		}
		for _, id := range ready.Unmanned {
			if r, ok := waits(scheduler.RunID(id)); ok {
				f.stranded = append(f.stranded, r)
			}
		}
	}

	// A task may wait in several queues: its first run stands for all that somebody sees.
	slices.SortFunc(f.stranded, func(a, b scheduler.Run) int { return cmp.Or(cmp.Compare(a.Task, b.Task), a.Due.Compare(b.Due)) })
	f.stranded = slices.CompactFunc(f.stranded, func(a, b scheduler.Run) bool { return a.Task == b.Task && a.Tenant == b.Tenant && a.Queue == b.Queue })
	return f, nil
}

// waiting returns the queues, each with the run that has waited longest in it, and the first run of each task that no worker has.
func (a *api) waiting(q *request) (queues []Queue, stranded []Run, err error) {
	stats, err := a.s.Stats(q.ctx())
	if err != nil {
		return nil, nil, err
	}
	first, err := forAll(q, &a.fronts, recent, a.front)
	if err := q.without(err); err != nil {
		return nil, nil, err
	}

	queues = []Queue{}
	for _, s := range stats.Queues {
		if !sees(q.scope.Queues, s.Name) {
			continue
		}
		row := Queue{QueueStats: s}
		if len(q.scope.Tenants) == 0 {
			row.Gates = first.gates[s.Name]
		}
		if r, ok := first.oldest[s.Name]; ok && q.scope.sees(r.Tenant, r.Queue) {
			oldest := a.row(q, r)
			row.Oldest, row.Longest = &oldest, a.now().Sub(r.Due).Round(time.Millisecond).String()
		}
		queues = append(queues, row)
	}

	for _, r := range first.stranded {
		known := func(s Run) bool { return s.Task == r.Task }
		if q.scope.sees(r.Tenant, r.Queue) && !slices.ContainsFunc(stranded, known) {
			stranded = append(stranded, a.row(q, r))
		}
	}
	return queues, stranded, a.holds(q, queues)
}

// errDemand is for who sees some tenants: workers are for the runs of all.
var errDemand = fmt.Errorf("%w: you see a part of all runs, and workers are there for all of them", errForbidden)

// demand answers an autoscaler.
func (a *api) demand(q *request, in demandQuery) (Demands, error) {
	if len(q.scope.Tenants) > 0 {
		return Demands{}, errDemand
	}
	within, err := time.ParseDuration(cmp.Or(in.Within, "1m"))
	if err != nil || within <= 0 {
		return Demands{}, invalid("read within: %.40q is not a duration such as 1m", in.Within)
	}
	all, err := a.s.Demand(q.ctx())
	if err != nil {
		return Demands{}, err
	}

	out := Demands{Queues: []Demand{}}
	for _, d := range all {
		if !sees(q.scope.Queues, d.Queue) || !sees(in.Queue, d.Queue) {
			continue
		}
		row := Demand{d.Queue, d.Slots(within), d.Running, d.Ready, d.Held, d.Oldest.Round(time.Millisecond).String(), d.Work.Round(time.Millisecond).String()}
		out.Slots += row.Slots
		out.Queues = append(out.Queues, row)
	}
	return out, nil
}

// boundsVersion is the version of a queue for If-Match: it changes with its bounds, and not with what waits.
func boundsVersion(q scheduler.Queue) string {
	sum := sha256.Sum256(fmt.Append(nil, q))
	return hex.EncodeToString(sum[:6])
}

func (p *queuePath) checkVersion(a *api, q *request) error {
	_, err := a.queueForUpdate(q, *p)
	return err
}

// queueForUpdate returns a queue's latest settings, provided they match If-Match.
func (a *api) queueForUpdate(q *request, in queuePath) (scheduler.Queue, error) {
	q.http = q.http.WithContext(scheduler.Linearizable(q.ctx())) // another node may have just changed them
	current, err := a.queue(q, in)
	if err != nil && !errors.Is(err, scheduler.ErrNotFound) {
		return scheduler.Queue{}, err
	}
	if !q.matches(boundsVersion(current.Queue())) {
		return scheduler.Queue{}, fmt.Errorf("%w: the queue's limits differ", errChanged)
	}
	return current.Queue(), nil
}

func (a *api) setQueue(q *request, in queueInput) (Queue, error) {
	next, err := a.queueForUpdate(q, in.queuePath)
	if err != nil {
		return Queue{}, err
	}

	to := &in.Body
	set(&next.Limit, to.Limit)
	set(&next.KeyLimit, to.KeyLimit)
	set(&next.Rate, to.Rate)
	set(&next.KeyRate, to.KeyRate)
	set(&next.MaxWaiting, to.MaxWaiting)
	set(&next.Breaker, to.Breaker)
	set(&next.Routing, to.Routing)
	if err := a.s.SetQueue(q.ctx(), in.Name, next); err != nil {
		return Queue{}, err
	}
	return a.queue(q, in.queuePath)
}

// set gives a field its new value if there is one.
func set[T any](field, to *T) {
	if to != nil {
		*field = *to
	}
}

func (a *api) pauseQueue(q *request, in queuePath) (Queue, error) {
	if err := a.s.PauseQueue(q.ctx(), in.Name); err != nil {
		return Queue{}, err
	}
	return a.queue(q, in)
}

func (a *api) resumeQueue(q *request, in queuePath) (Queue, error) {
	if err := a.s.ResumeQueue(q.ctx(), in.Name); err != nil {
		return Queue{}, err
	}
	return a.queue(q, in)
}

// target says which tenant is meant. Who sees some queues alone does not know of tenants: these have runs in all of them.
func (p *tenantPath) target(_ *api, q *request) (Target, error) {
	if len(q.scope.Queues) > 0 || !sees(q.scope.Tenants, p.Name) {
		return Target{Tenant: p.Name}, scheduler.ErrNotFound
	}
	return Target{Tenant: p.Name}, nil
}

func (a *api) tenant(q *request, in tenantPath) (scheduler.TenantStats, error) {
	stats, err := a.s.Stats(q.ctx())
	for _, t := range stats.Tenants {
		if t.Name == in.Name {
			return t, nil
		}
	}
	return scheduler.TenantStats{}, cmp.Or(err, scheduler.ErrNotFound)
}

// errBounds is for who sees a part: bounds are there to hold for him.
var errBounds = fmt.Errorf("%w: you see a part of all runs, and others say how much of the workers it may have", errForbidden)

func (a *api) setTenant(q *request, in tenantInput) (scheduler.TenantStats, error) {
	if !q.scope.all() {
		return scheduler.TenantStats{}, errBounds
	}
	for _, most := range []*int{&in.Body.Limit, &in.Body.MaxWaiting, &in.Body.MaxSchedules} {
		if *most == -1 {
			*most = scheduler.Unlimited
		}
	}
	if err := a.s.SetTenant(q.ctx(), in.Name, scheduler.Tenant(in.Body)); err != nil {
		return scheduler.TenantStats{}, err
	}
	return a.tenant(q, in.tenantPath)
}

func (a *api) pauseTenant(q *request, in tenantPath) (scheduler.TenantStats, error) {
	if err := a.s.PauseTenant(q.ctx(), in.Name); err != nil {
		return scheduler.TenantStats{}, err
	}
	return a.tenant(q, in)
}

func (a *api) resumeTenant(q *request, in tenantPath) (scheduler.TenantStats, error) {
	if err := a.s.ResumeTenant(q.ctx(), in.Name); err != nil {
		return scheduler.TenantStats{}, err
	}
	return a.tenant(q, in)
}

func (a *api) calendars(q *request, _ none) (Calendars, error) {
	names, err := a.s.Calendars(q.ctx())
	if names == nil {
		names = []string{}
	}
	return Calendars{Calendars: names}, err
}

func (a *api) calendar(q *request, in calendarPath) (out calendar, err error) {
	c, err := a.s.Calendar(q.ctx(), in.Name)
	if err != nil {
		return out, err
	}
	data, err := json.Marshal(c)
	if err == nil {
		err = json.Unmarshal(data, &out.Except)
	}
	return out, err
}

// errCalendars is for who sees a part: a calendar is for the schedules of all.
var errCalendars = fmt.Errorf("%w: schedules that you do not see may exclude the same calendar", errForbidden)

func (a *api) deleteCalendar(q *request, in calendarPath) (none, error) {
	if !q.scope.all() {
		return none{}, errCalendars
	}
	return none{}, a.s.DeleteCalendar(q.ctx(), in.Name)
}

func (a *api) setCalendar(q *request, in calendarInput) (none, error) {
	if !q.scope.all() {
		return none{}, errCalendars
	}
	parts := make([]scheduler.Calendar, len(in.Body.Except))
	for i := range in.Body.Except {
		var err error
		if parts[i], err = in.Body.Except[i].calendar(); err != nil {
			return none{}, err
		}
	}
	return none{}, a.s.SetCalendar(q.ctx(), in.Name, scheduler.Calendars(parts...))
}

// calendar makes the calendar of one part.
func (p *calendarPart) calendar() (scheduler.Calendar, error) {
	switch {
	case len(p.Days) > 0:
		return scheduler.Days(p.Days...), nil
	case p.ICS != "":
		return scheduler.ICS([]byte(p.ICS)), nil
	case p.Window != "":
		length, err := time.ParseDuration(p.Length)
		if err != nil {
			return scheduler.Calendar{}, invalid("read length: %q is not a duration such as 8h", p.Length)
		}
		return scheduler.BlackoutWindow(p.Window, length), nil
	case !p.From.IsZero():
		return scheduler.Blackout(p.From, p.To), nil
	default:
		return scheduler.Calendar{}, invalid("a part of a calendar has days, ics, window and length, or from and to")
	}
}
