package scheduler

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"iter"
	"net/http"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/store"
)

// Health describes a node's status.
type Health struct {
	Node        string    `json:"node,omitzero"`
	Role        string    `json:"role,omitzero"`         // starting, standby, leader, follower, candidate, past ([Scheduler.At]) or stopped (for example, by a disk failure)
	Leader      string    `json:"leader,omitzero"`       // node ID; "" if none is known
	LeaderSince time.Time `json:"leader_since,omitzero"` // when this node observed the current leader's election
	OK          bool      `json:"ok"`                    // accepting calls and executing runs, or on a standby forwarding calls; false until 5 s after a disk failure clears
	Volatile    bool      `json:"volatile,omitzero"`     // state is in memory only
	Applied     uint64    `json:"applied,omitzero"`      // index of the last applied log entry
	Level       int       `json:"level,omitzero"`        // active format level: the highest that all nodes support
	Reasons     []string  `json:"reasons,omitempty"`     // the Reason of each of the Problems
	Pressure    string    `json:"pressure,omitzero"`     // backpressure: yellow or red when the leader rejects some or most new runs

	Problems []HealthProblem `json:"problems,omitempty"`

	Backup  BackupHealth  `json:"backup,omitzero"`
	Offsite OffsiteHealth `json:"offsite,omitzero"`
}

// A HealthProblem is an error, warning or notice in a node's [Health]. Kind and Subject
// identify it for as long as it lasts. Match on those, because Reason may be reworded.
// [docs/reference/health.md] lists the kinds; later releases may add more.
//
// [docs/reference/health.md]: https://github.com/escapement-go/scheduler/blob/main/docs/reference/health.md
type HealthProblem struct {
	Kind     string `json:"kind"`             // such as backup_failed or task_unschedulable
	Subject  string `json:"subject,omitzero"` // what it concerns, such as the name of a task, queue, schedule or node
	Severity string `json:"severity"`         // error (the node is not ready), warning or info
	Reason   string `json:"reason"`           // a description in English
}

// SubjectType returns "task", "schedule" or "queue" if p.Subject names one, and
// otherwise "". Later releases may add types.
func (p HealthProblem) SubjectType() string {
	resource, _ := health.Problem{Kind: p.Kind}.About()
	return map[health.Resource]string{health.Task: "task", health.Schedule: "schedule", health.Queue: "queue"}[resource]
}

// OffsiteHealth is the status of the continuous backup to S3-compatible storage, which
// the offsite package provides. It is zero on nodes other than the leader.
type OffsiteHealth struct {
	Snapshot time.Time `json:"snapshot,omitzero"` // time of the latest uploaded snapshot; zero if none
	Synced   time.Time `json:"synced,omitzero"`   // all writes acknowledged before this time can be restored; zero without a snapshot
	Error    string    `json:"error,omitzero"`    // the current failure, if any
}

// BackupHealth is the status of [WithBackups].
type BackupHealth struct {
	Time  time.Time `json:"time,omitzero"`  // start of the latest backup; zero if none
	File  string    `json:"file,omitzero"`  // path of the latest backup
	Error string    `json:"error,omitzero"` // error from the last attempt, if it failed
	Since time.Time `json:"since,omitzero"` // start of the gap-free range available to [Scheduler.At] and [RestoreAt]; zero until a backup begins one
}

// Health returns the node's status, including any problems. A disk
// write that takes more than 5 seconds counts as a failure. Health can be called at
// any time; during [Scheduler.Start] it reports what startup is waiting for.
func (s *Scheduler) Health(context.Context) Health {
	h := componentsOf(s).node.Health()
	var problems []HealthProblem
	for _, p := range h.Problems {
		problems = append(problems, HealthProblem{Kind: p.Kind, Subject: p.Subject, Severity: string(p.Severity), Reason: p.Reason})
	}
	return Health{
		Node: h.Node, Role: h.Role, Leader: h.Leader, LeaderSince: h.LeaderSince, OK: h.OK, Volatile: h.Volatile, Applied: h.Applied, Level: h.Level,
		Reasons: health.Reasons(h.Problems), Problems: problems, Pressure: h.Pressure, Backup: BackupHealth(h.Backup), Offsite: OffsiteHealth(h.Offsite),
	}
}

// An Explanation describes why a run is in its current state.
type Explanation struct {
	Run    Run    `json:"run"`
	Reason string `json:"reason"` // human-readable summary

	// Gates lists, in order, the conditions for a pending run to start. The first
	// closed gate is the one blocking it.
	Gates []Gate `json:"gates,omitempty"`

	// Ahead is the number of runs before a due run in its queue, capped at 1,000.
	// It omits the runs that this one may overtake, and those that may overtake it.
	// If the order gate is closed, it is the exact number before the run in its key.
	Ahead int `json:"ahead,omitzero"`

	// Question is the step that is waiting for a signal, if any. Pass it to
	// [Signal.Send] instead of the run ID to target that wait and no later one.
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

// A Gate is a condition that a pending run must meet to start. Below, "key" means the
// run's [Key]. A run is "active" from its first start until it finishes, even while it
// waits for a step or a retry. The gates, in order, and the reasons they close are:
//
//	paused_on_failure         the workflow has failed and awaits a retry; see [PauseOnFailure]
//	needs                     a dependency of the step has not succeeded
//	overlap                   an earlier run of the schedule is unfinished
//	order                     an earlier run of the key is unfinished; see [Queue].Ordered
//	paused, tenant_paused     the run, queue or tenant is paused
//	breaker, key_breaker      the circuit breaker of the queue or key has tripped, or is on hold
//	queue_active, key_active  the queue or key is at its limit of active runs
//	tenant_limit              the tenant is at its concurrency limit
//	queue_limit, key_limit    the queue or key is at its concurrency limit
//	tenant_rate               the tenant is rate limited
//	queue_rate, key_rate      the queue or key is rate limited
//	clock                     a suspect clock jump made the run look expired or due
//	crash_hold                the task or run is held because it may crash its process
//	handler                   no live worker handles the task
//	labels, resources         no live worker meets the run's requirements
//	tenant_resources          the run does not fit a resource quota; see [Tenant].MaxUses
//	due                       the run is not due yet
//	isolation                 runs that may crash their process are being kept apart
//	worker                    all eligible workers are busy
//
// With [WithRouter], a final gate named "router" may follow. It is always open, and
// its Reason names the preferred worker or the router's error.
type Gate struct {
	Name   string    `json:"name"`
	Open   bool      `json:"open"`
	Reason string    `json:"reason,omitzero"` // why the gate is closed
	Until  time.Time `json:"until,omitzero"`  // when it opens, if that depends only on time

	// These are set for a closed concurrency gate.
	Have int   `json:"have,omitzero"` // current concurrency
	Most int   `json:"most,omitzero"` // the limit
	By   RunID `json:"by,omitzero"`   // for a key limit, the most recently started run; for order, the run that blocks the key; or a canceled run whose handler is in the way

	// Provisional is set for the gate "debounce", which replaces "due" while further calls
	// can postpone the run. Latest is then the most that calls like the last one can make
	// Until. It is zero if they set no maximum, or were made before format level 10.
	Provisional bool      `json:"provisional,omitzero"`
	Latest      time.Time `json:"latest,omitzero"`

	// RetryAfter is set for the gate "due" if Until comes from [RetryAfter] or a server's
	// Retry-After header, which [Backoff].Max does not limit.
	RetryAfter bool `json:"retry_after,omitzero"`
}

// Explain reports why a run has not started, its progress, or how it finished. For
// a pending run, it evaluates the same start conditions as the dispatcher.
//
// Errors: [ErrNotFound]; [ErrNoLeader] if the run is pending and no leader responds
// before ctx is done.
func (s *Scheduler) Explain(ctx context.Context, id RunID) (e Explanation, err error) {
	defer annotate(&err, "explain run %v", id)
	if err := s.checkAndSyncRun(ctx, id); err != nil {
		return Explanation{}, err
	}
	why, err := componentsOf(s).node.Runs.Explain(ctx, store.RunID(id))
	if err != nil {
		return Explanation{}, err
	}

	e = Explanation{Run: withOptions(s.view(why.Run), why.Run), Reason: why.Reason, Ahead: why.Ahead, Question: RunID(why.SignalWait)}
	e.Run.mergeProgress(why.Handler)
	e.Run.mergeSiteAttempt(why.SiteAttempt)

	wall, elapsed := componentsOf(s).node.Replica.Now()
	for _, g := range why.Gates {
		gate := Gate{Name: g.Name, Open: g.Open, Reason: g.Reason, Have: g.Have, Most: g.Most, By: RunID(g.By), Provisional: g.Provisional, RetryAfter: g.RetryAfter}
		if g.Until != 0 {
			gate.Until = timeOnClock(why.Run.Clock, g.Until, wall, elapsed)
		}
		if g.Latest != 0 {
			gate.Latest = timeOnClock(why.Run.Clock, g.Latest, wall, elapsed)
		}
		e.Gates = append(e.Gates, gate)
	}
	e.setClosedGate()
	return e, nil
}

// An Event records a change to a run, schedule, queue or node.
type Event struct {
	Index    uint64    `json:"index"` // of the log entry; several events may share one
	Time     time.Time `json:"time,omitzero"`
	Kind     string    `json:"kind"` // enqueued, leased, rescheduled, finished, checkpointed, yielded, resuming, resumed, steps, run_paused, run_resumed, schedule_set, schedule_gone, tick, queue_set, tenant_set, calendar_set, session_opened, session_ended, pruned, cluster_set, changed, refused
	Run      RunID     `json:"run,omitzero"`
	Task     string    `json:"task,omitzero"`  // of the run
	State    RunState  `json:"state,omitzero"` // of the run, after the event
	Attempt  int       `json:"attempt,omitzero"`
	Fence    uint64    `json:"fence,omitzero"`
	Outcome  string    `json:"outcome,omitzero"` // outcome of the attempt or tick
	Schedule string    `json:"schedule,omitzero"`
	Nominal  time.Time `json:"nominal,omitzero"` // of a tick
	Queue    string    `json:"queue,omitzero"`
	Tenant   string    `json:"tenant,omitzero"` // the tenant that was configured or paused

	// The remaining fields are set on audit events ("changed" and "refused"); see
	// [By]. A bulk operation is one row in the audit log, and one event per run in
	// the journal.
	Author string    `json:"author,omitzero"`
	Note   string    `json:"note,omitzero"`
	From   string    `json:"from,omitzero"`   // address of a console user or remote client
	Action string    `json:"action,omitzero"` // such as "cancel", "pause queue" or "set schedule"
	Target string    `json:"target,omitzero"` // ID or name of the first affected object
	Detail string    `json:"detail,omitzero"` // also why a [Preemptible] run was moved
	Count  int       `json:"count,omitzero"`  // number of affected objects
	Until  time.Time `json:"until,omitzero"`  // time of the last change in a bulk operation
	Filter string    `json:"filter,omitzero"` // of a bulk operation, such as "state=failed task=mail"

	// Operation identifies a bulk pause or deletion of schedules; see [Scheduler.UndoSchedules].
	Operation RunID `json:"operation,omitzero"`

	// Value is the JSON value of a signal, encoded like [Run].Result. Task, Queue,
	// Tenant and Schedule then describe the recipient. Values over 2 KiB are omitted.
	Value        string `json:"value,omitzero"`
	ValueOmitted bool   `json:"value_omitted,omitzero"`
}

// EventFilter selects events. Zero fields match everything.
type EventFilter struct {
	After    uint64   // only events with a greater Index
	Kinds    []string // see [Event]
	Run      RunID    // includes the run's audit events, but not its steps
	Schedule string
	Target   string // only audit events for this name or run ID

	// Follow streams events, starting from After or else from the call to Events.
	// When ctx is done, it yields the events that preceded it and then ctx's error.
	Follow bool
}

// Events yields recent changes to runs, schedules, queues and nodes, oldest first.
// Set f.Follow to stream new ones. The event journal retains the latest 64 MiB or
// 16 weeks, whichever is less, or 16 MiB without a data directory.
//
// To see who changed what, set f.Kinds to "changed", "refused" or both. Unless f.Follow
// is set, Events then reads the audit log. That log keeps 20,000 entries per group:
//   - denied requests
//   - single-run operations made outside the web console and without a [By] note
//   - all other changes
//
// Older events remain in the [WithBackups] archive, which is too costly to search
// automatically. To read them, call [Scheduler.At] with the timestamps in a [Run].
//
// Errors: [ErrNotFound] if events after f.After have been dropped, so that readers
// can detect gaps; [ErrInvalid] for an unknown kind; [ErrClosed]; the context's error.
func (s *Scheduler) Events(ctx context.Context, f EventFilter) iter.Seq2[Event, error] {
	checkErr := cmp.Or(s.checkReadable(ctx), f.check())
	if checkErr == nil && f.Follow && f.After == 0 {
		componentsOf(s).node.Replica.View(func(st *store.State) { f.After = st.Meta().Index })
	}
	return func(yield func(Event, error) bool) {
		if checkErr != nil {
			yield(Event{}, opError(checkErr, "events"))
			return
		}
		if f.selectsOnlyAudit() && !f.Follow {
			if err := s.awaitReadable(ctx); err != nil {
				yield(Event{}, opError(err, "events"))
				return
			}
			for _, c := range componentsOf(s).node.Replica.Changes(f.After) {
				e := &store.EventRecord{Index: c.Index, Wall: c.At, Kind: store.EventChanged, Change: c}
				if f.matches(e) && !yield(publicEvent(e), ctx.Err()) {
					return
				}
			}
			return
		}

		events := componentsOf(s).node.Runs.Events
		if f.Follow {
			events = componentsOf(s).node.Runs.Follow
		}
		for packed, err := range events(ctx, f.After) {
			if err != nil {
				yield(Event{}, opError(err, "events"))
				return
			}
			for e, err := range store.UnpackEvents(packed) {
				if err != nil {
					yield(Event{}, opError(err, "events"))
					return
				}
				if !f.matches(&e) {
					continue
				}
				event := publicEvent(&e)
				event.Detail = cmp.Or(event.Detail, componentsOf(s).node.Runs.EventDetail(&e))
				if !yield(event, nil) {
					return
				}
			}
		}
	}
}

func (f *EventFilter) check() error {
	for _, kind := range f.Kinds {
		if kind != eventRefused && !slices.Contains(store.EventKinds(), kind) {
			return fmt.Errorf("unknown event kind %q: %w", kind, ErrInvalid)
		}
	}
	return nil
}

// eventRefused is the kind of audit event that records a denied request.
const eventRefused = "refused"

func (f *EventFilter) selectsOnlyAudit() bool {
	other := func(kind string) bool { return kind != eventRefused && kind != store.EventChanged.String() }
	return len(f.Kinds) > 0 && !slices.ContainsFunc(f.Kinds, other)
}

func eventKind(e *store.EventRecord) string {
	if e.Change.Refused {
		return eventRefused
	}
	return e.Kind.String()
}

func (f *EventFilter) matches(e *store.EventRecord) bool {
	return (len(f.Kinds) == 0 || slices.Contains(f.Kinds, eventKind(e))) && (f.Target == "" || e.Change.Target == f.Target) &&
		(f.Run.IsZero() || e.Run == store.RunID(f.Run) || e.Change.Target == f.Run.String()) && (f.Schedule == "" || cmp.Or(e.Schedule, e.Change.Schedule) == f.Schedule)
}

func publicEvent(e *store.EventRecord) Event {
	v := Event{
		Index: e.Index, Time: timeFromNanos(e.Wall), Kind: eventKind(e), Run: RunID(e.Run), Task: e.Task, State: RunState(e.State), Attempt: int(e.Attempt),
		Fence: e.Fence, Outcome: e.Outcome.String(), Schedule: e.Schedule, Nominal: timeFromNanos(e.Nominal), Queue: e.Queue,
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
		v.Count, v.Until, v.Operation = int(c.Count), timeFromNanos(c.Until), RunID(c.Operation)
		v.Filter, v.Value, v.ValueOmitted = c.Author.Filter, c.Value, c.ValueOmitted
		v.Task, v.Queue, v.Tenant, v.Schedule = c.Task, c.Queue, c.Tenant, c.Schedule
	}
	return v
}

// Stats summarizes the scheduler's current state.
type Stats struct {
	Live      int           `json:"live"` // unfinished runs
	Schedules int           `json:"schedules"`
	Queues    []QueueStats  `json:"queues,omitempty"`   // sorted by name
	Tenants   []TenantStats `json:"tenants,omitempty"`  // configured or active tenants, sorted by name
	History   int64         `json:"history"`            // retained finished runs
	Unflushed int           `json:"unflushed,omitzero"` // rows committed to the log but not yet flushed to the database
}

// QueueStats holds a queue's configuration and run counts.
type QueueStats struct {
	Name    string `json:"name"`
	Limit   int    `json:"limit,omitzero"` // maximum concurrency; 0 means no limit
	Paused  bool   `json:"paused,omitzero"`
	Waiting int    `json:"waiting"`
	Leased  int    `json:"leased"`

	// See [Queue] for the remaining limits.
	KeyLimit   int  `json:"key_limit,omitzero"`
	Rate       Rate `json:"rate,omitzero"`
	KeyRate    Rate `json:"key_rate,omitzero"`
	MaxWaiting int  `json:"max_waiting,omitzero"`

	Breaker Breaker `json:"breaker,omitzero"`
	Closed  bool    `json:"closed,omitzero"` // the circuit breaker has tripped

	Routing Routing `json:"routing,omitzero"` // empty means LeastLoaded

	Ordered      bool `json:"ordered,omitzero"`
	MaxActive    int  `json:"max_active,omitzero"`
	KeyMaxActive int  `json:"key_max_active,omitzero"`
	Active       int  `json:"active,omitzero"` // started and unfinished runs; counted only with Ordered, MaxActive or KeyMaxActive

	KeyBreaker  Breaker `json:"key_breaker,omitzero"`
	TrippedKeys int     `json:"tripped_keys,omitzero"` // keys whose circuit breaker has tripped

	StrictRate bool `json:"strict_rate,omitzero"`
}

// Queue returns the queue's settings. You can edit them and call [Scheduler.SetQueue].
func (q *QueueStats) Queue() Queue {
	return Queue{
		Limit: q.Limit, KeyLimit: q.KeyLimit, Rate: q.Rate, KeyRate: q.KeyRate, MaxWaiting: q.MaxWaiting, Breaker: q.Breaker, Routing: q.Routing,
		Ordered: q.Ordered, MaxActive: q.MaxActive, KeyMaxActive: q.KeyMaxActive, KeyBreaker: q.KeyBreaker, StrictRate: q.StrictRate,
	}
}

// TenantStats holds a tenant's run counts and effective limits, including inherited ones.
type TenantStats struct {
	Name    string `json:"name"`
	Like    string `json:"like,omitzero"`
	Weight  int    `json:"weight"`
	Limit   int    `json:"limit,omitzero"` // maximum concurrency; 0 means no limit
	Rate    Rate   `json:"rate,omitzero"`
	Paused  bool   `json:"paused,omitzero"`
	Waiting int    `json:"waiting"`
	Leased  int    `json:"leased"`

	// The quotas, as in [Tenant].
	MaxWaiting   int  `json:"max_waiting,omitzero"`
	MaxSchedules int  `json:"max_schedules,omitzero"`
	Calls        Rate `json:"calls,omitzero"`

	MaxUses       Resources `json:"max_uses,omitzero"`
	MaxUsesPerRun Resources `json:"max_uses_per_run,omitzero"`
	Uses          Resources `json:"uses,omitzero"` // held by the leased runs
}

func tenantStats(s *Scheduler, names []string) (list []TenantStats) {
	list = slices.Grow(list, len(names))
	for _, name := range names {
		var t store.QueueStats
		var limits store.Queue
		var used map[string]int
		componentsOf(s).node.Replica.View(func(st *store.State) {
			t = st.Queue(store.TenantQueue(name))
			limits = st.Bounds(t.Name)
			used = st.TenantUses(name)
		})
		list = append(list, TenantStats{
			Name: name, Like: t.Like, Weight: int(max(limits.Weight, 1)), Limit: int(limits.Limit), Rate: publicRate(limits.Rate), Paused: t.Paused,
			Waiting: t.Waiting, Leased: t.Leased,
			MaxWaiting: int(limits.MaxWaiting), MaxSchedules: int(limits.MaxSchedules), Calls: publicRate(limits.Calls),
			MaxUses: publicQuota(limits.MaxUses), MaxUsesPerRun: publicQuota(limits.MaxUsesPerRun), Uses: NewResources(used),
		})
	}
	return list
}

// Stats returns current run, schedule, queue and tenant counts. With many tenants, prefer
// [Scheduler.StatsFor].
func (s *Scheduler) Stats(ctx context.Context) (Stats, error) {
	stats, err := s.StatsFor(ctx)
	if err != nil {
		return Stats{}, err
	}

	var names []string
	for t := range node.Walk(componentsOf(s).node, (*store.State).AllTenants) {
		if name, _ := t.OfTenant(); replica.TenantExists(&t) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	stats.Tenants = tenantStats(s, names)
	return stats, nil
}

// StatsFor is like [Scheduler.Stats], but lists exactly the given tenants, in that order,
// even if they are unconfigured and idle. The other counts still cover all tenants. Its
// cost does not depend on how many there are.
func (s *Scheduler) StatsFor(ctx context.Context, tenants ...string) (Stats, error) {
	if err := s.awaitReadable(ctx); err != nil {
		return Stats{}, opError(err, "stats")
	}
	return statsOf(s, slices.Sorted(componentsOf(s).node.Replica.QueueNames()), tenants), nil
}

func statsOf(s *Scheduler, queues, tenants []string) Stats {
	stats := Stats{Queues: queueStats(s, queues), Tenants: tenantStats(s, tenants)}
	componentsOf(s).node.Replica.View(func(st *store.State) {
		stats.Live, stats.Unflushed = st.Live(), st.Unflushed()
		stats.History = st.HistoryRows(store.RunSegment)
		stats.Schedules = st.NumSchedules()
	})
	return stats
}

// queueStats omits the queues that do not exist.
func queueStats(s *Scheduler, names []string) (list []QueueStats) {
	list = slices.Grow(list, len(names))
	var q store.QueueStats
	for _, name := range names {
		componentsOf(s).node.Replica.View(func(st *store.State) { q = st.Queue(name) })
		if !replica.QueueExists(&q) {
			continue
		}
		list = append(list, QueueStats{
			Name: q.Name, Limit: int(q.Limit), Paused: q.Paused, Waiting: q.Waiting, Leased: q.Leased,
			KeyLimit: int(q.KeyLimit), Rate: publicRate(q.Rate), KeyRate: publicRate(q.KeyRate), MaxWaiting: int(q.MaxWaiting),
			Breaker: publicBreaker(q.Breaker), Closed: q.Shut.Pause > 0, Routing: Routing(q.Routing),
			Ordered: q.Ordered, MaxActive: int(q.MaxActive), KeyMaxActive: int(q.KeyMaxActive), Active: q.Active, StrictRate: q.StrictRate,
			KeyBreaker: publicBreaker(q.KeyBreaker), TrippedKeys: q.TrippedKeys,
		})
	}
	return list
}

var groupByFields = map[string]store.Field{
	"minute": store.ByMinute, "hour": store.ByHour, "task": store.ByTask, "state": store.ByState, "queue": store.ByQueue,
	"tenant": store.ByTenant, "cause": store.ByCause,
}

// Count counts matching runs, optionally grouped by any of "task", "state",
// "queue", "tenant", "cause", and the "minute" or "hour" of [RunID.Time]. Empty
// groups are omitted and f.Limit is ignored. Results are sorted by time, then by
// descending count.
//
//	s.Count(ctx, scheduler.RunFilter{From: time.Now().Add(-time.Hour)}, "task", "state")
//
// Errors: [ErrInvalid], [ErrCorrupt], or the context's error.
func (s *Scheduler) Count(ctx context.Context, f RunFilter, by ...string) (counts []Count, err error) {
	defer annotate(&err, "count runs")
	var set store.Field
	for _, name := range by {
		field, known := groupByFields[name]
		if !known {
			return nil, fmt.Errorf("cannot group by %.40q: want minute, hour, task, state, queue, tenant or cause: %w", name, ErrInvalid)
		}
		set |= field
	}
	if err := cmp.Or(s.checkAndSync(ctx), s.awaitReadable(ctx), f.check()); err != nil {
		return nil, err
	}

	groups, err := componentsOf(s).node.Runs.Count(ctx, f.query(componentsOf(s).node.Replica.Now()), set)
	if err != nil {
		return nil, err
	}
	for g, n := range groups {
		c := Count{
			Task: g.Task, Queue: g.Queue, Tenant: g.Tenant, Cause: g.Cause.String(), N: int(n.N), Took: Histogram{n.Took},
			FailedAttempts: int(n.FailedAttempts), EverFailed: int(n.EverFailed),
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

// A Histogram is a distribution of run durations, accurate to 1%. Only the last
// attempt of each run is counted.
type Histogram struct{ took store.Histogram }

// N returns the number of samples, one per run that started and finished.
func (h Histogram) N() int { return int(h.took.N()) }

// Quantile returns the duration at a quantile from 0 to 1, or 0 if h is empty.
func (h Histogram) Quantile(share float64) time.Duration {
	return time.Duration(h.took.Quantile(share))
}

// IsZero reports whether h is empty.
func (h Histogram) IsZero() bool { return len(h.took) == 0 }

// MarshalJSON encodes the sample count, p50, p90, p99 and maximum.
func (h Histogram) MarshalJSON() ([]byte, error) {
	return fmt.Appendf(nil, `{"n":%d,"p50":%q,"p90":%q,"p99":%q,"max":%q}`,
		h.N(), h.Quantile(0.5), h.Quantile(0.9), h.Quantile(0.99), h.Quantile(1)), nil
}

// MarshalJSON implements [json.Marshaler]. State appears only in run events.
func (e Event) MarshalJSON() ([]byte, error) {
	type eventJSONFields Event
	v := struct {
		eventJSONFields
		State *RunState `json:"state,omitempty"`
	}{eventJSONFields: eventJSONFields(e)}
	if !e.Run.IsZero() {
		v.State = &e.State
	}
	return json.Marshal(v)
}

// ReadinessHandler returns a handler for readiness probes and load balancers. It
// responds with 200 while [Health].OK is true, and otherwise with 503 and the
// main reason in plain text. The response contains no data from runs. The
// handler may be served before [Scheduler.Start].
func (s *Scheduler) ReadinessHandler() http.Handler {
	return node.ProbeHandler(componentsOf(s).node.Readiness)
}

// LivenessHandler returns a handler for liveness probes. It responds with 503
// only if the node has stopped permanently. It responds with 200 during startup,
// without a quorum and with a full disk, because a restart would not help.
func (s *Scheduler) LivenessHandler() http.Handler {
	return node.ProbeHandler(componentsOf(s).node.Liveness)
}
