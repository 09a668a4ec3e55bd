package dispatch

import (
	"errors"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// A pendingTriggerEvaluations tracks outstanding queries to custom triggers and their results.
//
// A custom trigger may be slow, hang, panic or exist only on another node, so the
// dispatcher never calls one. It sends a [TriggerEvalRequest] when it sets a tick's timer
// and receives the result through [Dispatcher.Deliver]. A missing result delays
// only its own schedule, and a failed query is retried with backoff.
type pendingTriggerEvaluations struct {
	cfg     *Config
	pending map[triggerEvalKey]*pendingTriggerEval
	retryAt int64 // earliest retry, elapsed ns
}

type triggerEvalKey struct {
	number uint64 // schedule number
	kind   TriggerEvalKind
}

// A pendingTriggerEval tracks one evaluation of a schedule's custom trigger.
type pendingTriggerEval struct {
	query     *TriggerEvalRequest
	result    *TriggerEvalResult // nil until delivered
	awaited   bool               // a decision is blocked on the result
	outdated  bool               // any result must be discarded
	recovered bool               // the result followed a failure

	failures int
	failed   int64 // first consecutive failure, elapsed ns
	retryAt  int64 // retry time, elapsed ns; 0 while in flight
	err      error
}

// ErrSlow means that a custom trigger timed out but is still computing. Retrying the
// query picks up the result.
var ErrSlow = errors.New("timed out")

// These constants bound the delay before retrying a failed evaluation of a custom
// trigger. After [ErrSlow] the trigger is still computing and may finish soon, so
// maxSlowBackoff replaces maxQueryBackoff as the longest delay.
const (
	minQueryBackoff = time.Second
	maxQueryBackoff = 30 * time.Second
	maxSlowBackoff  = 4 * time.Second
)

func (q *pendingTriggerEvaluations) get(number uint64, kind TriggerEvalKind) *pendingTriggerEval {
	return q.pending[triggerEvalKey{number, kind}]
}

func (q *pendingTriggerEvaluations) drop(number uint64, kind TriggerEvalKind) {
	delete(q.pending, triggerEvalKey{number, kind})
}

func (q *pendingTriggerEvaluations) forget(number uint64) {
	for kind := QueryTick; kind <= lastKind; kind++ {
		q.drop(number, kind)
	}
}

// invalidate makes a schedule's custom trigger be reevaluated when next needed.
func (q *pendingTriggerEvaluations) invalidate(number uint64) {
	for kind := QueryTick; kind <= lastKind; kind++ {
		if a := q.get(number, kind); a != nil {
			a.outdated = true
		}
	}
}

// retryNow makes all failed evaluations of custom triggers due for a retry at once.
// A custom trigger is application code that may be registered on only some nodes.
// An evaluation that failed may therefore succeed after another node joins.
func (q *pendingTriggerEvaluations) retryNow() {
	for _, a := range q.pending {
		if a.retryAt != 0 {
			a.retryAt, q.retryAt = 1, 0
		}
	}
}

// deliver records the result or error of evaluating a schedule's custom trigger. It
// returns true if the evaluation succeeded and the schedule is waiting for the result.
func (q *pendingTriggerEvaluations) deliver(query *TriggerEvalRequest, result *TriggerEvalResult, err error, slow bool) (awaited bool) {
	sc := query.Schedule
	a := q.get(sc.Number, query.Kind)
	if a == nil || a.query != query {
		return false // superseded
	}
	if err != nil {
		q.failed(a, err, slow)
		return false
	}

	if a.failures > 0 {
		q.cfg.Logger.Info("custom trigger recovered", keySchedule, sc.ID, keyTrigger, sc.Trigger.Name)
	}
	a.result, a.recovered, a.failures, a.err = result, a.failures > 0, 0, nil
	awaited, a.awaited = a.awaited, false
	return awaited
}

func (q *pendingTriggerEvaluations) failed(a *pendingTriggerEval, err error, slow bool) {
	elapsed := q.cfg.now().elapsed
	if a.failures == 0 {
		a.failed = elapsed
		sc := a.query.Schedule
		q.cfg.Logger.Error("trigger failed; schedule is stalled", keySchedule, sc.ID, keyTrigger, sc.Trigger.Name, keyError, err)
	}
	a.err = err

	limit := maxQueryBackoff
	if slow {
		limit = maxSlowBackoff
	}
	a.retryAt = elapsed + int64(min(minQueryBackoff<<min(a.failures, 10), limit))
	a.failures++
	q.retryAt = min(q.retryAt, a.retryAt)
}

func (a *pendingTriggerEval) matches(sc *store.Schedule) bool {
	was := a.query.Schedule
	switch {
	case a.outdated || was.Version != sc.Version:
		return false
	case a.query.Kind != QueryStarts:
		return was.Next == sc.Next && was.Pause == sc.Pause && slices.Equal(was.Decided, sc.Decided)
	case a.result == nil:
		return was.Waiting[0] == sc.Waiting[0]
	}

	// The list is valid while it has enough ticks for the next start.
	w := sc.Waiting[0]
	at, found := slices.BinarySearch(a.result.Ticks, w.From)
	return found && was.Waiting[0].To == w.To && was.Waiting[0].Since == w.Since && (!a.result.Rest || len(a.result.Ticks)-at > maxStarts)
}

// query returns the result of evaluating sc's application-defined trigger, or nil while
// the result is pending. If needed, query requests the evaluation through [Config].Query.
func (a *timerQueue) query(st *store.State, sc *store.Schedule, kind TriggerEvalKind) *TriggerEvalResult {
	queried := a.queries.get(sc.Number, kind)
	if queried == nil || !queried.matches(sc) {
		again := new(pendingTriggerEval)
		if queried != nil && queried.query.Schedule.Version == sc.Version { // carry over the failure state
			again.failures, again.failed, again.err = queried.failures, queried.failed, queried.err
			again.awaited = queried.awaited && queried.query.Schedule.Next == sc.Next
		}
		queried = again
		a.queries.pending[triggerEvalKey{sc.Number, kind}] = queried
		a.sendQuery(st, sc, kind, queried)
	}
	return queried.result
}

// await returns the result of evaluating a schedule's custom trigger. If it has not
// arrived, await returns nil and the schedule is processed again when it does.
func (a *timerQueue) await(st *store.State, sc *store.Schedule, kind TriggerEvalKind) *TriggerEvalResult {
	result := a.query(st, sc, kind)
	a.queries.get(sc.Number, kind).awaited = result == nil
	return result
}

func (a *timerQueue) sendQuery(st *store.State, sc *store.Schedule, kind TriggerEvalKind, queried *pendingTriggerEval) {
	queried.query = NewQuery(st, sc, kind, a.cfg.now().wall)
	queried.query.Excluded = kind == QueryTick && a.triggers.excluded(st, sc)
	queried.result, queried.retryAt, queried.outdated = nil, 0, false
	a.cfg.Query(queried.query)
}

// Deliver supplies the result or error of a query sent through [Config].Query. It
// is safe for concurrent use and ignores superseded queries.
func (d *Dispatcher) Deliver(q *TriggerEvalRequest, result TriggerEvalResult, err error) {
	slow := errors.Is(err, ErrSlow) // outside the lock: err may run application code
	d.mu.Lock()
	defer d.unlock()
	if d.timers.queries.deliver(q, &result, err, slow) {
		d.timers.resume(q)
	}
	d.wakeUp()
}

// resume continues processing q's schedule after its custom trigger has been evaluated.
func (a *timerQueue) resume(q *TriggerEvalRequest) {
	sc := q.Schedule
	switch q.Kind {
	case QueryTick:
		a.held = append(a.held, deferredTick{store.Wall, sc.Next, sc.ID})
	case QueryStarts:
		if at, armed := a.waits[sc.Number]; armed && at != deciding {
			a.wheels[store.Elapsed].Set(at, scheduleTimer(sc.Number, startDue))
		}
	case QueryNext:
		a.toRecompute = append(a.toRecompute, sc.Number)
	}
}

// retryQueries retries failed custom trigger evaluations after their backoff.
func (a *timerQueue) retryQueries(e *logEntryBuilder) {
	q := &a.queries
	if e.elapsed < q.retryAt {
		return
	}

	q.retryAt = math.MaxInt64
	for key, queried := range q.pending {
		switch {
		case queried.retryAt == 0:
			continue
		case queried.retryAt > e.elapsed:
			q.retryAt = min(q.retryAt, queried.retryAt)
			continue
		}
		if sc := numberedSchedule(e.st, key.number); sc != nil && queryNeeded(sc, key.kind) {
			a.sendQuery(e.st, sc, key.kind, queried)
		} else {
			delete(q.pending, key)
		}
	}
}

func queryNeeded(sc *store.Schedule, kind TriggerEvalKind) bool {
	switch kind {
	case QueryTick:
		return !sc.Paused && sc.Next != 0
	case QueryStarts:
		return !sc.Paused && len(sc.Waiting) > 0
	default:
		return true
	}
}

// A StalledSchedule is a schedule blocked by its failing custom trigger.
type StalledSchedule struct {
	Schedule string
	Trigger  string
	Err      error
	For      time.Duration // time since the first failure
}

// StalledSchedules returns the schedules blocked by a failing custom trigger,
// unordered, each with its longest-lasting failure.
func (d *Dispatcher) StalledSchedules() []StalledSchedule {
	return scanned(d, (*scan).stalledSchedules)
}

func (s *scan) stalledSchedules() (list []StalledSchedule) {
	oldest := make(map[uint64]StalledSchedule)
	for key, a := range s.d.timers.queries.pending {
		stalledFor := time.Duration(s.start.elapsed - a.failed)
		if was, found := oldest[key.number]; a.err != nil && (!found || stalledFor > was.For) {
			oldest[key.number] = StalledSchedule{a.query.Schedule.ID, a.query.Schedule.Trigger.Name, a.err, stalledFor}
		}
		s.step()
	}
	s.unlocked(func() { list = slices.Collect(maps.Values(oldest)) })
	return list
}
