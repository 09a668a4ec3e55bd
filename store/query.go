package store

import (
	"slices"
	"strings"

	"github.com/escapement-go/scheduler/internal/jsonsearch"
)

// States is a set of run states.
type States uint16

// StatesOf returns the set of the given states.
func StatesOf(list ...RunState) (set States) {
	for _, s := range list {
		set |= 1 << s
	}
	return set
}

// Final is the set of states of finished runs.
const Final = States(1<<Succeeded | 1<<Failed | 1<<Canceled | 1<<Expired | 1<<Skipped)

// A Query selects runs. Zero fields match every run.
type Query struct {
	// Wall and Elapsed are the current clocks, which determine whether a run is due.
	Wall, Elapsed int64

	Tasks, Queues, Tenants []string

	States   States
	Retrying bool // also match [Brief.Retrying], in addition to States
	Schedule string
	Workers  []string // of the last lease or of a retained attempt
	Parent   RunID
	Key      string // concurrency key
	Unique   string // unique key, without its task or tenant
	Meta     []Pair // all pairs must be present
	Cause    Cause
	Took     int64 // minimum duration in ns; see [Run.Took]

	Text   string // in the input, the error or the result
	Quoted []byte // Text escaped as in a JSON string

	From, To      int64 // ID timestamp in [From, To), in Unix ms; To 0 is unbounded
	Before        RunID // only runs with an older ID
	FinishedSince int64 // ns wall; does not exclude runs matched by Retrying

	StreamPages bool // also match the rows that are not runs; see [Spec.IsStreamPage]
}

// Wants reports whether the query can match runs in any of the given states. If
// not, a scan can skip those runs.
func (q *Query) Wants(states States) bool {
	return q.States == 0 && !q.Retrying || q.States&states != 0 || q.Retrying && states&^Final != 0
}

// OfBrief reports whether a run with the summary b may match the query.
func (q *Query) OfBrief(b Brief) bool {
	return q.States == 0 && !q.Retrying || q.States&(1<<b.Phase(q.Wall, q.Elapsed)) != 0 || q.Retrying && b.Retrying()
}

// InRange reports whether a run ID satisfies the query's From, To and Before.
func (q *Query) InRange(id *RunID) bool {
	ms := id.millis()
	return ms >= q.From && (q.To == 0 || ms < q.To) && (q.Before.IsZero() || id.Compare(q.Before) < 0)
}

// OfSpec reports whether runs with the given options may match the query.
func (q *Query) OfSpec(s *Spec) bool {
	return (q.StreamPages || !s.IsStreamPage()) &&
		(len(q.Tasks) == 0 || slices.Contains(q.Tasks, s.Task)) &&
		(len(q.Queues) == 0 || slices.Contains(q.Queues, s.Queue)) &&
		(len(q.Tenants) == 0 || slices.Contains(q.Tenants, s.Tenant))
}

// OfGroup reports whether g matches the query's state, [Cause], task, queue and tenant
// filters. A [Group] stands for runs with the same attributes, such as the failed runs
// of one task. g must specify each attribute that the query filters on; see
// [Query.Chosen].
func (q *Query) OfGroup(g *Group) bool {
	return (q.States == 0 || q.States&(1<<g.State) != 0) && (q.Cause == 0 || q.Cause == g.Cause) && q.OfSpec(&Spec{Task: g.Task, Queue: g.Queue, Tenant: g.Tenant})
}

// Chosen returns the run attributes, such as task and queue, that the query filters on.
func (q *Query) Chosen() (by Field) {
	if len(q.Tasks) > 0 {
		by |= ByTask
	}
	if len(q.Queues) > 0 {
		by |= ByQueue
	}
	if len(q.Tenants) > 0 {
		by |= ByTenant
	}
	if q.States != 0 {
		by |= ByState
	}
	if q.Cause != 0 {
		by |= ByCause
	}
	return by
}

// Records reports whether the query needs every run fully decoded, as a metadata
// filter does. A q.Cause filter does not count, since it needs only the failed runs.
func (q *Query) Records() bool {
	return q.Schedule != "" || q.Key != "" || q.Unique != "" || !q.Parent.IsZero() || len(q.Meta) > 0 || len(q.Workers) > 0 || q.Text != "" || q.FinishedSince != 0
}

// Matches reports whether a run satisfies the query.
func (q *Query) Matches(r *Run) bool {
	return q.InRange(&r.ID) && q.OfSpec(r.Spec) && q.OfBrief(r.Brief()) &&
		(q.Cause == 0 && q.Took == 0 && !q.Records() || q.matchesRecord(r))
}

func (q *Query) matchesRecord(r *Run) bool {
	more := r.More
	if more == nil {
		more = new(RunMore)
	}
	if q.Schedule != "" && more.Schedule != q.Schedule ||
		q.Key != "" && r.Key != q.Key ||
		q.Unique != "" && more.Unique != q.Unique ||
		!q.Parent.IsZero() && !r.isStepOf(q.Parent) ||
		len(q.Workers) > 0 && !q.matchesWorker(r.Worker, more.Attempts) ||
		q.Took > 0 && r.Took() < q.Took ||
		q.FinishedSince != 0 && !q.finishedSince(r) ||
		q.Cause != 0 && r.Cause() != q.Cause {
		return false
	}

	for _, p := range q.Meta {
		if !slices.Contains(more.Meta, p) {
			return false
		}
	}
	return q.Text == "" || strings.Contains(more.Error, q.Text) || q.containsText(r.Input) || q.containsText(more.Result)
}

func (q *Query) matchesWorker(last string, attempts []Attempt) bool {
	return slices.Contains(q.Workers, last) ||
		slices.ContainsFunc(attempts, func(a Attempt) bool { return slices.Contains(q.Workers, a.Worker) })
}

func (q *Query) finishedSince(r *Run) bool {
	if !r.State.Final() {
		return q.Retrying && r.Brief().Retrying()
	}
	return r.Finished >= q.FinishedSince
}

func (q *Query) containsText(data []byte) bool { return jsonsearch.Contains(data, q.Text, q.Quoted) }

// A Brief is a compact run summary, so that backends can count runs by state without
// decoding their full records.
type Brief struct {
	State      RunState // Scheduled includes Ready; Running includes Assigned
	Clock      Clock    // clock of When, for a live run
	Failed     bool     // it has a [Cause]
	EverFailed bool     // [Run.FailedAttempts] is positive
	When       int64    // ns: due time if live, duration if finished
}

// Brief returns the run's summary.
func (r *Run) Brief() Brief {
	b := Brief{State: r.State, Clock: r.Clock, When: r.Due}
	switch {
	case r.State.Final():
		b.Clock, b.When = 0, r.Took()
	case r.suspended():
		b.State, b.When = Running, 0
	case r.State == Scheduled && r.Due == Never && r.Step != nil:
		b.State = Blocked
	}
	b.Failed, b.EverFailed = r.hasCause(), r.FailedAttempts() > 0
	return b
}

// Retrying reports whether the run is unfinished and has a failed attempt.
func (b Brief) Retrying() bool { return b.Failed && !b.State.Final() }

// Phase is [Run.Phase] for a run summary. It returns the run's state at the given wall
// and monotonic times, in ns. For example, a Scheduled run is Ready once it is due.
func (b Brief) Phase(wall, elapsed int64) RunState {
	now := elapsed
	if b.Clock == Wall {
		now = wall
	}
	switch {
	case b.State == Scheduled && b.When <= now:
		return Ready
	case b.State == Running && b.When > now:
		return Assigned
	}
	return b.State
}

// Phases returns the set of states that [Brief.Phase] may report for the run, depending
// on the time. A Scheduled run is reported as Ready once it is due. A Running run is
// reported as Assigned until it is due. Other states do not depend on the time.
func (b Brief) Phases() States {
	switch b.State {
	case Scheduled:
		return 1<<Scheduled | 1<<Ready
	case Running:
		return 1<<Running | 1<<Assigned
	default:
		return 1 << b.State
	}
}

// Took returns the ns from the start of the last attempt until the run finished, or
// 0 if it is unfinished or never started.
func (r *Run) Took() int64 {
	if !r.State.Final() || r.Started == 0 {
		return 0
	}
	return max(r.Finished-r.Started, 0)
}
