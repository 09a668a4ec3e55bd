package scheduler

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"iter"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/store"
)

// Health says how the node is.
type Health struct {
	Node        string    `json:"node,omitzero"`
	Role        string    `json:"role,omitzero"`         // starting, leader, follower, candidate, past ([Scheduler.At]); stopped: it takes no part, for example because its disk hangs or is full
	Leader      string    `json:"leader,omitzero"`       // node ID; "" if none is known
	LeaderSince time.Time `json:"leader_since,omitzero"` // when this node saw it take over
	OK          bool      `json:"ok"`                    // calls are accepted and runs are executed; after a fault of the disk, for 5 s already
	Volatile    bool      `json:"volatile,omitzero"`     // everything is in memory and gone with the process
	Applied     uint64    `json:"applied,omitzero"`      // log index of the state
	Level       int       `json:"level,omitzero"`        // format level of the log: the newest that all nodes can read
	Reasons     []string  `json:"reasons,omitempty"`
	Pressure    string    `json:"pressure,omitzero"` // yellow, red: if this node leads, it refuses some new runs, or most, with an [*OverloadedError]

	Backup BackupHealth `json:"backup,omitzero"`
}

// BackupHealth is how the backups of [WithBackups] are doing.
type BackupHealth struct {
	Time  time.Time `json:"time,omitzero"`  // when the newest was begun, also by an earlier process; zero if there is none
	File  string    `json:"file,omitzero"`  // where it is
	Error string    `json:"error,omitzero"` // why the last attempt has failed; "" if it has not
	Since time.Time `json:"since,omitzero"` // from when on every moment can be opened by [Scheduler.At], and restored by [RestoreAt]; zero while that takes another backup. The error of RestoreAt also names the times before a gap or a restore
}

// Health reports how the node is. Reasons says in words what is wrong. A disk that does not finish a write
// counts as faulty after five seconds. Health may be called at any time: during [Scheduler.Start] it says
// what the start waits for.
func (s *Scheduler) Health(context.Context) Health {
	h := in(s).node.Health()
	return Health{
		Node: h.Node, Role: h.Role, Leader: h.Leader, LeaderSince: h.LeaderSince, OK: h.OK, Volatile: h.Volatile, Applied: h.Applied, Level: h.Level,
		Reasons: h.Reasons, Pressure: h.Pressure, Backup: BackupHealth(h.Backup),
	}
}

// An Explanation says why a run is where it is.
type Explanation struct {
	Run    Run    `json:"run"`
	Reason string `json:"reason"` // a sentence

	// Gates are what a waiting run has to pass before it starts, in order. The first closed gate holds the run. A run that
	// does not wait has none.
	Gates []Gate `json:"gates,omitempty"`

	// Ahead is how many runs of its queue come before a run that is due: its place in line. From 1,000 on nobody counts.
	Ahead int `json:"ahead,omitzero"`

	// Question is the step of the run that waits for a signal, if one does. Who sends the answer to it by [Signal.Send], and not to the
	// run, answers this question and no later one.
	Question RunID `json:"question,omitzero"`

	// Gate is the name of the first closed gate, or "" if there is none.
	//
	// Deprecated: Use Gates.
	Gate string `json:"-"`

	// Until is when that gate opens, or zero if it does not depend on time.
	//
	// Deprecated: Use Gates.
	Until time.Time `json:"-"`
}

// A Gate is what a waiting run has to pass before it starts. These are the names, in order, and what closes the gate:
//
//	needs                     the run is a step, and another step that it needs has not succeeded
//	overlap                   the run waits for an earlier run of its schedule
//	paused, tenant_paused     the run, its queue or its tenant is paused
//	breaker                   what the queue calls seems to be down, see [Breaker]
//	tenant_limit              as many runs of the tenant are at work as may be
//	queue_limit, key_limit    as many runs of the queue, or of the key, are at work as may be
//	tenant_rate               the tenant has started as many runs as its rate allows
//	queue_rate, key_rate      the queue, or the key, has started as many runs as its rate allows
//	clock                     it is not known yet whether the run has expired
//	handler                   no live worker has a handler for the task
//	labels, resources         no live worker has the labels, or the resources, that the run wants
//	due                       the run is not due yet
//	worker                    the workers that could take the run are busy
type Gate struct {
	Name   string    `json:"name"`
	Open   bool      `json:"open"`
	Reason string    `json:"reason,omitzero"` // why it is closed, a sentence
	Until  time.Time `json:"until,omitzero"`  // when it opens by itself; zero if time alone does not open it

	// Of a limit of runs at a time that is closed.
	Have int   `json:"have,omitzero"` // how many are at work
	Most int   `json:"most,omitzero"` // how many may be
	By   RunID `json:"by,omitzero"`   // the last one that has started, if the limit is that of a key
}

// Explain says why a run has not started, how far it is, or how it ended. For a waiting
// run it asks the same gates that decide when the run starts. Errors: [ErrNotFound];
// [ErrNoLeader] for a waiting run if no leader answers before ctx ends.
func (s *Scheduler) Explain(ctx context.Context, id RunID) (e Explanation, err error) {
	defer during(&err, "explain run %v", id)
	if err := s.check(); err != nil {
		return Explanation{}, err
	}
	why, err := in(s).node.Explain(ctx, store.RunID(id))
	if err != nil {
		return Explanation{}, err
	}

	e = Explanation{Run: s.view(why.Run), Reason: why.Reason, Ahead: why.Ahead, Question: RunID(why.Question)}
	e.Run.hear(why.Handler)

	wall, elapsed := in(s).node.Now()
	for _, g := range why.Gates {
		gate := Gate{Name: g.Name, Open: g.Open, Reason: g.Reason, Have: g.Have, Most: g.Most, By: RunID(g.By)}
		if g.Until != 0 {
			gate.Until = instantOn(why.Run.Clock, g.Until, wall, elapsed)
		}
		e.Gates = append(e.Gates, gate)
	}
	e.setClosedGate()
	return e, nil
}

// An Event is something that happened to a run, a schedule, a queue or a node.
type Event struct {
	Index    uint64    `json:"index"` // of the log entry; several events may share one
	Time     time.Time `json:"time,omitzero"`
	Kind     string    `json:"kind"` // enqueued, leased, rescheduled, finished, checkpointed, yielded, resuming, resumed, steps, run_paused, run_resumed, schedule_set, schedule_gone, tick, queue_set, tenant_set, calendar_set, session_opened, session_ended, pruned, cluster_set, changed, refused
	Run      RunID     `json:"run,omitzero"`
	Task     string    `json:"task,omitzero"`  // of the run
	State    RunState  `json:"state,omitzero"` // of the run, after the event
	Attempt  int       `json:"attempt,omitzero"`
	Fence    uint64    `json:"fence,omitzero"`
	Outcome  string    `json:"outcome,omitzero"` // how an attempt ended, or what became of a tick
	Schedule string    `json:"schedule,omitzero"`
	Nominal  time.Time `json:"nominal,omitzero"` // of a tick
	Queue    string    `json:"queue,omitzero"`
	Tenant   string    `json:"tenant,omitzero"` // that was configured or paused

	// Of the kinds "changed" and "refused": who did what ([By]), or was refused to. Many things that are done at once are
	// one event.
	Author string    `json:"author,omitzero"`
	Note   string    `json:"note,omitzero"`
	From   string    `json:"from,omitzero"`   // network address, if a console knows it
	Action string    `json:"action,omitzero"` // such as "cancel", "pause queue" or "set schedule"
	Target string    `json:"target,omitzero"` // the ID or name of what was changed, of several the first
	Detail string    `json:"detail,omitzero"`
	Count  int       `json:"count,omitzero"` // how many were changed
	Until  time.Time `json:"until,omitzero"` // when the last of them was
}

// EventFilter chooses events. An empty field does not choose.
type EventFilter struct {
	After    uint64   // events of later log entries only
	Kinds    []string // see [Event]
	Run      RunID    // also what somebody has changed of it, or was refused; not of its steps
	Schedule string

	// Follow begins with what happens from the call of Events on, or after the entry After, and goes on until ctx ends.
	// The loop still gets what was before that, and then the error of ctx.
	Follow bool
}

// Events yields what has happened, oldest first. It ends with the newest event, unless it is to follow what happens. The journal has the newest
// 64 MiB, or 16 MiB without a folder.
// Events of the kinds "changed" and "refused" alone are the audit log, which reaches back much further: the newest 20,000 rows.
//
// What the journal has dropped of a run is still in the archive of [WithBackups]. It is not searched by itself, since that would mean to replay all
// that has happened in the run's life. Ask a scheduler of [Scheduler.At] for the events of the run: at the times that [Run] has, such as when it was
// enqueued, and when an attempt ended.
//
// Errors: [ErrNotFound] if the journal has dropped events after f.After, so that a reader that was away for too long knows of the gap;
// [ErrInvalid] for a kind that does not exist; [ErrClosed], also where Follow waits when the scheduler stops; the error of ctx.
func (s *Scheduler) Events(ctx context.Context, f EventFilter) iter.Seq2[Event, error] {
	wrong := cmp.Or(s.check(), f.check())
	if wrong == nil && f.Follow && f.After == 0 {
		f.After = in(s).node.Raft().Applied()
	}
	return func(yield func(Event, error) bool) {
		if wrong != nil {
			yield(Event{}, failure(wrong, "events"))
			return
		}
		if f.audits() && !f.Follow {
			for _, c := range in(s).node.Changes(f.After) {
				e := &store.EventRecord{Index: c.Index, Wall: c.At, Kind: store.EventChanged, Change: c}
				if f.matches(e) && !yield(viewEvent(e), ctx.Err()) {
					return
				}
			}
			return
		}

		events := in(s).node.Events
		if f.Follow {
			events = in(s).node.Follow
		}
		for packed, err := range events(ctx, f.After) {
			if err != nil {
				yield(Event{}, failure(err, "events"))
				return
			}
			for e, err := range store.UnpackEvents(packed) {
				if err != nil {
					yield(Event{}, failure(err, "events"))
					return
				}
				if f.matches(&e) && !yield(viewEvent(&e), nil) {
					return
				}
			}
		}
	}
}

// check reports a kind that no event has.
func (f *EventFilter) check() error {
	for _, kind := range f.Kinds {
		if kind != refused && !slices.Contains(store.EventKinds(), kind) {
			return fmt.Errorf("events of the unknown kind %q: %w", kind, ErrInvalid)
		}
	}
	return nil
}

// refused is the kind of an event that somebody was refused something. It is a row of the audit log, as "changed" is.
const refused = "refused"

// audits reports whether the audit log has all that the filter asks for.
func (f *EventFilter) audits() bool {
	other := func(kind string) bool { return kind != refused && kind != store.EventChanged.String() }
	return len(f.Kinds) > 0 && !slices.ContainsFunc(f.Kinds, other)
}

func eventKind(e *store.EventRecord) string {
	if e.Change.Refused {
		return refused
	}
	return e.Kind.String()
}

func (f *EventFilter) matches(e *store.EventRecord) bool {
	return (len(f.Kinds) == 0 || slices.Contains(f.Kinds, eventKind(e))) &&
		(f.Run.IsZero() || e.Run == store.RunID(f.Run) || e.Change.Target == f.Run.String()) && (f.Schedule == "" || e.Schedule == f.Schedule)
}

func viewEvent(e *store.EventRecord) Event {
	v := Event{
		Index: e.Index, Time: instant(e.Wall), Kind: eventKind(e), Run: RunID(e.Run), Task: e.Task, State: RunState(e.State), Attempt: int(e.Attempt),
		Fence: e.Fence, Outcome: e.Outcome.String(), Schedule: e.Schedule, Nominal: instant(e.Nominal), Queue: e.Queue,
	}
	if e.Kind == store.EventTenantSet {
		set := store.Queue{Name: e.Queue}
		v.Tenant, _ = set.OfTenant()
		v.Queue = ""
	}
	if e.Kind == store.EventTick {
		v.Outcome = e.Tick.String()
	}
	if c := &e.Change; e.Kind == store.EventChanged {
		v.Author, v.Note, v.From, v.Action, v.Target, v.Detail = c.Author.Name, c.Author.Note, c.Author.From, c.Action, c.Target, c.Detail
		v.Count, v.Until = int(c.Count), instant(c.Until)
	}
	return v
}

// Stats counts what there is.
type Stats struct {
	Live      int           `json:"live"` // runs that have not ended
	Schedules int           `json:"schedules"`
	Queues    []QueueStats  `json:"queues,omitempty"`   // by name
	Tenants   []TenantStats `json:"tenants,omitempty"`  // by name: those that are configured or have live runs
	History   int64         `json:"history"`            // ended runs kept
	Unflushed int           `json:"unflushed,omitzero"` // rows that are in the log and not yet in the folder's database
}

// QueueStats is a queue's configuration and what is in it.
type QueueStats struct {
	Name    string `json:"name"`
	Limit   int    `json:"limit,omitzero"` // runs executed at a time; 0 is no limit
	Paused  bool   `json:"paused,omitzero"`
	Waiting int    `json:"waiting"`
	Leased  int    `json:"leased"`

	// The other bounds, as in [Queue].
	KeyLimit   int  `json:"key_limit,omitzero"`
	Rate       Rate `json:"rate,omitzero"`
	KeyRate    Rate `json:"key_rate,omitzero"`
	MaxWaiting int  `json:"max_waiting,omitzero"`

	Breaker Breaker `json:"breaker,omitzero"`
	Closed  bool    `json:"closed,omitzero"` // by its breaker: what it calls seems to be down

	Routing Routing `json:"routing,omitzero"` // "": the least loaded worker
}

// Queue returns what is set of the queue. [Scheduler.SetQueue] sets all of it, so that is what to change a part of.
func (q *QueueStats) Queue() Queue {
	return Queue{
		Limit: q.Limit, KeyLimit: q.KeyLimit, Rate: q.Rate, KeyRate: q.KeyRate, MaxWaiting: q.MaxWaiting, Breaker: q.Breaker, Routing: q.Routing,
	}
}

// TenantStats is what holds for a tenant, also by Like and [AnyTenant], and what there is of it.
type TenantStats struct {
	Name    string `json:"name"`
	Like    string `json:"like,omitzero"`
	Weight  int    `json:"weight"`
	Limit   int    `json:"limit,omitzero"` // runs executed at a time; 0 is no limit
	Rate    Rate   `json:"rate,omitzero"`
	Paused  bool   `json:"paused,omitzero"`
	Waiting int    `json:"waiting"`
	Leased  int    `json:"leased"`

	// The quotas, as in [Tenant].
	MaxWaiting   int  `json:"max_waiting,omitzero"`
	MaxSchedules int  `json:"max_schedules,omitzero"`
	Calls        Rate `json:"calls,omitzero"`
}

// tenantStats returns what there is of each tenant. An application without tenants has none.
func (s *Scheduler) tenantStats() (list []TenantStats) {
	for t := range node.Walk(in(s).node, (*store.State).AllTenants) {
		name, _ := t.OfTenant()
		if !t.Known && t.Waiting+t.Leased == 0 || !t.Known && name == "" {
			continue
		}
		var holds store.Queue
		in(s).node.View(func(st *store.State) { holds = st.Bounds(t.Name) })
		list = append(list, TenantStats{
			Name: name, Like: t.Like, Weight: int(max(holds.Weight, 1)), Limit: int(holds.Limit), Rate: rateOf(holds.Rate), Paused: t.Paused,
			Waiting: t.Waiting, Leased: t.Leased,
			MaxWaiting: int(holds.MaxWaiting), MaxSchedules: int(holds.MaxSchedules), Calls: rateOf(holds.Calls),
		})
	}
	slices.SortFunc(list, func(a, b TenantStats) int { return cmp.Compare(a.Name, b.Name) })
	return list
}

// Stats returns counts as of now.
func (s *Scheduler) Stats(ctx context.Context) (Stats, error) {
	if err := s.reading(ctx); err != nil {
		return Stats{}, failure(err, "stats")
	}

	var stats Stats
	in(s).node.View(func(st *store.State) {
		stats.Live, stats.Unflushed = st.Live(), st.Unflushed()
		stats.History = st.HistoryRows(store.RunSegment)
		stats.Schedules = st.NumSchedules()
	})

	for q := range node.Walk(in(s).node, (*store.State).AllQueues) {
		stats.Queues = append(stats.Queues, QueueStats{
			Name: q.Name, Limit: int(q.Limit), Paused: q.Paused, Waiting: q.Waiting, Leased: q.Leased,
			KeyLimit: int(q.KeyLimit), Rate: rateOf(q.Rate), KeyRate: rateOf(q.KeyRate), MaxWaiting: int(q.MaxWaiting),
			Breaker: breakerOf(q.Breaker), Closed: q.Shut.Pause > 0, Routing: Routing(q.Routing),
		})
	}
	slices.SortFunc(stats.Queues, func(a, b QueueStats) int { return cmp.Compare(a.Name, b.Name) })

	stats.Tenants = s.tenantStats()

	return stats, nil
}

// Demand is what the runs of a queue want of the workers, for whoever decides how many there are.
type Demand struct {
	Queue   string        `json:"queue"`
	Running int           `json:"running"`         // runs that workers have, also those whose handlers wait and take no slot meanwhile
	Ready   int           `json:"ready"`           // due runs that more workers would start; under a rate, those that may start within a minute
	Held    int           `json:"held"`            // the other due runs: they wait for a limit, a rate or a pause, and more workers would not help
	Oldest  time.Duration `json:"oldest,omitzero"` // how long the first due run has waited

	// Work is how long the due runs will take one after the other, if they take as long as others of their tasks lately. Those that a
	// rate, a pause or their key holds back are left out.
	Work time.Duration `json:"work,omitzero"`
}

// MarshalJSON implements [json.Marshaler]. Durations are texts such as "1m30s".
func (d Demand) MarshalJSON() ([]byte, error) {
	type plain Demand
	return json.Marshal(struct {
		plain
		Oldest string `json:"oldest,omitempty"`
		Work   string `json:"work,omitempty"`
	}{plain(d), duration(d.Oldest), duration(d.Work)})
}

// Slots returns how many runs at a time it takes to have started all that is ready within a time. What runs now is counted, so an
// autoscaler that asks again does not order twice.
func (d Demand) Slots(within time.Duration) int {
	if within <= 0 || d.Ready == 0 {
		return d.Running
	}
	return d.Running + min(max(int((d.Work+within-1)/within), 1), d.Ready)
}

// Demand returns what each queue wants, by name. The leader is asked; without one [ErrNoLeader] is returned.
func (s *Scheduler) Demand(ctx context.Context) (list []Demand, err error) {
	defer during(&err, "demand")
	if err := s.reading(ctx); err != nil {
		return nil, err
	}

	ready := in(s).node.Backlog(ctx)
	if ready == nil {
		return nil, ErrNoLeader
	}
	for q := range node.Walk(in(s).node, (*store.State).AllQueues) {
		r := ready[q.Name]
		if q.Name != store.Locks && (q.Leased+r.Runs > 0 || q.Known) { // a lock takes no slot
			list = append(list, Demand{q.Name, q.Leased, r.Runs - r.Held, r.Held, r.Oldest, r.Work})
		}
	}
	slices.SortFunc(list, func(a, b Demand) int { return cmp.Compare(a.Queue, b.Queue) })
	return list, nil
}

// countedBy is what [Scheduler.Count] counts by.
var countedBy = map[string]store.Field{
	"minute": store.ByMinute, "hour": store.ByHour, "task": store.ByTask, "state": store.ByState, "queue": store.ByQueue,
	"tenant": store.ByTenant, "cause": store.ByCause,
}

// Count counts the runs that match, together or by what they have in common: "minute" or "hour" of the time in their ID,
// "task", "state", "queue", "tenant", "cause", or several of these. Each run counts once, live or ended, and groups without
// a run are left out. Counts are in the order of their time, then the largest first. A limit of the filter does not count.
//
//	s.Count(ctx, scheduler.RunFilter{From: time.Now().Add(-time.Hour)}, "task", "state")
//
// Errors: [ErrInvalid], [ErrCorrupt], the error of ctx.
func (s *Scheduler) Count(ctx context.Context, f RunFilter, by ...string) (counts []Count, err error) {
	defer during(&err, "count runs")
	var set store.Field
	for _, name := range by {
		field, known := countedBy[name]
		if !known {
			return nil, fmt.Errorf("by %.40q: want minute, hour, task, state, queue, tenant or cause: %w", name, ErrInvalid)
		}
		set |= field
	}
	if err := cmp.Or(s.reading(ctx), f.check()); err != nil {
		return nil, err
	}

	tally, err := in(s).node.Count(ctx, f.query(in(s).node.Now()), set)
	if err != nil {
		return nil, err
	}
	for g, n := range tally {
		c := Count{
			Task: g.Task, Queue: g.Queue, Tenant: g.Tenant, Cause: g.Cause.String(), N: int(n.N), Took: Histogram{n.Took},
		}
		if g.Time != 0 {
			c.Time = time.UnixMilli(g.Time).UTC()
		}
		if set&store.ByState != 0 {
			c.State = RunState(g.State)
		}
		counts = append(counts, c)
	}
	slices.SortFunc(counts, func(a, b Count) int {
		return cmp.Or(a.Time.Compare(b.Time), cmp.Compare(b.N, a.N), cmp.Compare(a.Task, b.Task), cmp.Compare(a.State, b.State),
			cmp.Compare(a.Queue, b.Queue), cmp.Compare(a.Tenant, b.Tenant), cmp.Compare(a.Cause, b.Cause))
	})
	return counts, nil
}

// A Histogram has the times that runs took, from the start of the last attempt to the end, to 1 %.
type Histogram struct{ took store.Histogram }

// N returns how many runs are in it: those that a worker has started and that have ended.
func (h Histogram) N() int { return int(h.took.N()) }

// Quantile returns the time that a share of the runs, from 0 to 1, did not exceed: 0.5 for the median. It is 0 if there are
// no runs.
func (h Histogram) Quantile(share float64) time.Duration {
	return time.Duration(h.took.Quantile(share))
}

// IsZero reports whether there are no runs in it.
func (h Histogram) IsZero() bool { return len(h.took) == 0 }

// MarshalJSON implements [json.Marshaler]: the number of runs, the median and the times that 10 %, 1 % and none exceeded.
func (h Histogram) MarshalJSON() ([]byte, error) {
	return fmt.Appendf(nil, `{"n":%d,"p50":%q,"p90":%q,"p99":%q,"max":%q}`,
		h.N(), h.Quantile(0.5), h.Quantile(0.9), h.Quantile(0.99), h.Quantile(1)), nil
}

// MarshalJSON implements [json.Marshaler]. The state is the state of a run, and left out where there
// is none.
func (e Event) MarshalJSON() ([]byte, error) {
	type plain Event
	v := struct {
		plain
		State *RunState `json:"state,omitempty"`
	}{plain: plain(e)}
	if !e.Run.IsZero() {
		v.State = &e.State
	}
	return json.Marshal(v)
}
