package store

import (
	"iter"
	"slices"

	"github.com/escapement-go/scheduler/internal/format"
)

// activeRunLimiter enforces [Queue].Ordered, MaxActive and KeyMaxActive. Unlike
// concurrency limits, these are checked only before a run's first attempt:
//
//	waiting ── first lease ──▶ active ── final state ──▶ removed
//
// An active run is never blocked again, so retries and resumed workflows cannot
// deadlock. The table is derived from the unfinished runs and the queue settings.
type activeRunLimiter struct {
	queues  *queueTable
	keys    concurrencyKeyIndex
	changes []AdmissionChange // made by the current entry
}

// An AdmissionChange identifies a queue and concurrency key (empty if none) whose
// run counts changed; see [State.Admission] and [State.KeyActive].
type AdmissionChange struct {
	KeyID
	Next RunID // the run of an ordered key that may have been unblocked, or zero
}

// AdmissionCounts holds the run counts that a [Queue] tracks for three settings.
// Ordered executes runs with the same key one at a time. MaxActive and KeyMaxActive cap
// the runs that have started but not finished. Runs subject to none of these are not
// counted.
type AdmissionCounts struct {
	Active int // started and unfinished
	Behind int // not the first of their key in an ordered queue
}

// A runActiveLimitState holds what a queue needs to know about one run in order to start
// runs with the same key in sequence, and to limit how many runs are active at once.
type runActiveLimitState struct {
	queue  *queueState // nil if the run is exempt
	key    KeyID
	order  runSortKey
	active bool
}

// ControlsAdmission reports whether the queue restricts when a run's first attempt
// may start, through Ordered, MaxActive or KeyMaxActive.
func (q *Queue) ControlsAdmission() bool { return q.Ordered || q.LimitsActive() }

// LimitsActive reports whether the queue limits how many runs may be started but
// unfinished, in total or per concurrency key.
func (q *Queue) LimitsActive() bool { return q.MaxActive > 0 || q.KeyMaxActive > 0 }

// SameAdmission reports whether q and o agree on which of Ordered, MaxActive and
// KeyMaxActive are enabled. The limits' values may differ.
func (q *Queue) SameAdmission(o *Queue) bool {
	return q.Ordered == o.Ordered && (q.MaxActive > 0) == (o.MaxActive > 0) && (q.KeyMaxActive > 0) == (o.KeyMaxActive > 0)
}

// NeedsAdmission reports whether the pending run is still subject to the limits that a
// [Queue] checks only before a run first starts: Ordered, MaxActive and KeyMaxActive.
func (r *Run) NeedsAdmission() bool { return !r.admissionExempt() && !r.active() }

// admissionExempt reports whether r is a workflow step that ignores its queue's Ordered,
// MaxActive and KeyMaxActive settings; see [State.StepNeedsAdmission].
func (r *Run) admissionExempt() bool { return r.Step != nil && (r.More == nil || !r.More.OwnAdmission) }

// active reports whether an unfinished run has started and so counts against MaxActive.
// A run that continues an earlier one (ContinueAsNew) is active from its creation.
func (r *Run) active() bool {
	return (r.hasStarted() || !r.Waits().Origin.IsZero()) && (r.More == nil || r.Fence >= r.More.ActiveFrom)
}

// hasQueuePosition reports whether r may take a position in an ordered queue. It may
// once neither its dependencies nor its schedule's overlap policy block it. If placed
// earlier, r could end up ahead of a run that it waits for, and deadlock. A debounced
// follow-up is blocked only by a run that already has a position, so it sets Asked.
func (r *Run) hasQueuePosition() bool { return r.unblocked() || r.Asked }

func (l *activeRunLimiter) stateOf(r *Run) runActiveLimitState {
	if r == nil || r.admissionExempt() || !r.hasQueuePosition() {
		return runActiveLimitState{}
	}
	q := l.queues.ensure(r.Spec.Queue)
	if !q.ControlsAdmission() {
		return runActiveLimitState{}
	}
	return runActiveLimitState{q, KeyID{q.Name, r.Spec.Tenant, r.Key}, sortKeyOf(r), r.active()}
}

func (e *runActiveLimitState) ordered() bool { return e.key.Key != "" && e.queue.Ordered }

// updateAdmission keeps a queue's run order and active run counts current when a run
// changes. r is the old version, or nil for a new run. n is the new version, or nil for
// a finished run. It may modify n, for example to record the run's place in line.
func (t *runTable) updateAdmission(r, n *Run) {
	if n != nil && n.Step != nil && n.hasQueuePosition() && (r == nil || !r.hasQueuePosition() || r.Spec.Queue != n.Spec.Queue) {
		if own := n.Step.Kind == StepTask && t.StepNeedsAdmission(n.Step.Owner(), n.Spec); own == n.admissionExempt() {
			n.More = n.cloneMore()
			n.More.OwnAdmission = own
		}
	}

	limiter := &t.admission
	from, to := limiter.stateOf(r), limiter.stateOf(n)
	rejoins := from.ordered() && to.ordered() && n.followUpTookCall(r)
	switch {
	case from == to && !rejoins:
	case from.key == to.key && !rejoins:
		if to.ordered() {
			n.setPosition(from.order.position)
		}
		if from.active != to.active {
			limiter.setActive(&to)
		}
	default:
		if from.queue != nil {
			limiter.remove(&from)
		}
		if to.queue == nil {
			return
		}
		if to.active && (r != nil || n.More != nil && n.More.Revived > 0) { // moved here or retried
			n.More = n.cloneMore()
			n.More.ActiveFrom, to.active = n.Fence+1, false
		}
		limiter.add(&to)
		n.setPosition(to.order.position)
		limiter.changes = append(limiter.changes, AdmissionChange{KeyID: to.key})
	}
}

// add counts a run toward its queue's limits on active runs. If the queue is Ordered,
// the run also joins the line of runs with the same concurrency key.
func (l *activeRunLimiter) add(e *runActiveLimitState) {
	if e.active {
		e.queue.admission.Active++
	}
	if !e.ordered() && (!e.active || e.key.Key == "") {
		return
	}

	k := l.keys.get(e.key)
	if e.active {
		k.active++
	}
	if e.ordered() {
		if e.order = l.keys.push(&k, e.order); k.length > 1 {
			e.queue.admission.Behind++
		}
	}
	l.keys.put(&k)
}

// setActive increments the active run counts if e.active, and otherwise decrements them.
func (l *activeRunLimiter) setActive(e *runActiveLimitState) {
	delta := -1
	if e.active {
		delta = +1
	}
	e.queue.admission.Active += delta

	change := AdmissionChange{KeyID: e.key}
	if e.key.Key != "" {
		k := l.keys.get(e.key)
		if k.active += int32(delta); k.active == 0 && k.first.id != e.order.id {
			change.Next = k.first.id
		}
		l.keys.put(&k)
	}
	l.changes = append(l.changes, change)
}

func (l *activeRunLimiter) remove(e *runActiveLimitState) {
	if e.active {
		e.queue.admission.Active--
	}

	change := AdmissionChange{KeyID: e.key}
	if e.key.Key != "" {
		k := l.keys.get(e.key)
		blocking := e.active || k.first.id == e.order.id
		if e.active {
			k.active--
		}
		if e.ordered() {
			if l.keys.remove(&k, e.order); k.length > 0 {
				e.queue.admission.Behind--
			}
		}
		if blocking && k.active == 0 {
			change.Next = k.first.id
		}
		l.keys.put(&k)
	}
	l.changes = append(l.changes, change)
}

// rebuildIfStale recomputes the queues' run order and active run counts if they are
// out of date. That happens after loading from disk, and when Ordered, MaxActive or
// KeyMaxActive is turned on or off for a nonempty queue. It does not modify the runs.
func (l *activeRunLimiter) rebuildIfStale(runs iter.Seq[*Run]) {
	if !l.queues.admissionStale {
		return
	}
	l.queues.admissionStale, l.keys = false, newConcurrencyKeyIndex()
	for q := range l.queues.states() { // order does not matter
		q.admission = AdmissionCounts{}
	}

	var ordered []runActiveLimitState
	for r := range runs {
		if e := l.stateOf(r); e.ordered() {
			ordered = append(ordered, e)
		} else if e.active {
			l.add(&e)
		}
	}
	slices.SortFunc(ordered, func(a, b runActiveLimitState) int { return a.order.compare(b.order) })
	for i := range ordered {
		l.add(&ordered[i])
	}
}

// admits reports whether queue order and active run limits allow leasing the run r.
func (l *activeRunLimiter) admits(r *Run) bool {
	e := l.stateOf(r)
	switch q := e.queue; {
	case q == nil || e.active:
		return true
	case q.MaxActive > 0 && q.admission.Active >= int(q.MaxActive):
		return false
	case r.Key == "":
		return true
	case q.Ordered:
		return l.keys.isNext(e.key, r.ID)
	default:
		return q.KeyMaxActive == 0 || uint32(l.keys.get(e.key).active) < q.KeyMaxActive
	}
}

// StepNeedsAdmission reports whether a workflow step with the given parent and
// options is subject to its queue's Ordered, MaxActive or KeyMaxActive setting.
//
// The step is exempt if an ancestor's queue has any of these settings. The ancestor
// has already been admitted and needs the step to finish, so blocking the step
// could deadlock.
func (t *runTable) StepNeedsAdmission(parent RunID, spec *Spec) bool {
	if t.queues.admissionQueues == 0 || !t.queues.peek(spec.Queue).ControlsAdmission() {
		return false
	}
	for r := t.LiveRun(parent); r != nil; r = t.LiveRun(r.Step.Owner()) {
		if t.queues.peek(r.Spec.Queue).ControlsAdmission() {
			return false
		}
		if r.Step == nil {
			break
		}
	}
	return true
}

// putQueue changes a queue and brings the admission of runs up to date.
func (s *State) putQueue(q *Queue, part QueuePart) Result {
	controlled := s.queueTable.peek(q.Name).ControlsAdmission()
	var res Result
	if part == QueueDelete && format.QueueDeletion.Open(s) {
		res = s.deleteQueue(q)
	} else {
		res = s.queueTable.put(q, part)
	}
	if part == QueuePause && !q.Paused && res.Code == OK {
		s.releaseTasks(q.Name)
	}
	s.rebuildAdmission()
	if now := s.queueTable.peek(q.Name); !controlled && now.ControlsAdmission() && now.waiting+now.leased > 0 && format.NewLimitExemptsSteps.Open(s) {
		s.exemptPendingSteps()
	}
	return res
}

// exemptPendingSteps exempts the steps that await admission although, after a change of
// settings, one of their workflows is active; see [State.StepNeedsAdmission].
func (t *runTable) exemptPendingSteps() {
	var ids []RunID
	for r := range t.ScanRuns() {
		if r.Step != nil && r.NeedsAdmission() && r.hasQueuePosition() && !t.StepNeedsAdmission(r.Step.Owner(), r.Spec) {
			ids = append(ids, r.ID)
		}
	}
	slices.SortFunc(ids, RunID.Compare)
	for _, id := range ids {
		r := t.LiveRun(id)
		n := r.mutableCopy()
		n.More.OwnAdmission = false
		t.publishMoved(r, &n)
	}
}

// AwaitsTurn reports whether the pending run r, in an ordered queue, must wait for
// another run with the same concurrency key.
func (t *runTable) AwaitsTurn(r *Run) bool {
	return t.queues.admissionQueues > 0 && r.Key != "" && t.queues.peek(r.Spec.Queue).Ordered &&
		r.hasQueuePosition() && r.NeedsAdmission() && !t.admission.keys.isNext(r.KeyID(), r.ID)
}

// holdsOrderedKey reports whether later runs of an ordered key wait for the unfinished
// run r, or for a workflow that contains it.
func (t *runTable) holdsOrderedKey(r *Run) bool {
	for ; r != nil; r = t.LiveRun(r.Step.Owner()) {
		if e := t.admission.stateOf(r); e.ordered() {
			return true
		}
		if r.Step == nil {
			break
		}
	}
	return false
}

// OrderedBehind returns the run that blocks r in an ordered queue, and the number of
// runs that must finish before r starts. r must be blocked; see [State.AwaitsTurn].
// Cost: usually O(log n), at worst O(n), for n runs with r's concurrency key.
func (t *runTable) OrderedBehind(r *Run) (blocker RunID, ahead int) {
	k, own := t.admission.keys.get(r.KeyID()), sortKeyOf(r)
	rest := t.admission.keys.rest[k.hash]
	if k.first != own {
		at, _ := slices.BinarySearchFunc(rest, own, runSortKey.compare)
		ahead = 1 + at
	}
	if k.active == 0 || t.LiveRun(k.first.id).active() {
		return k.first.id, ahead
	}

	// The active run is not first in line: it continued as new, or started before the
	// queue was ordered.
	active := rest[slices.IndexFunc(rest, func(e runSortKey) bool { return t.LiveRun(e.id).active() })]
	if active.compare(own) > 0 {
		ahead++
	}
	return active.id, ahead
}

// OrderedRuns returns how many runs in an ordered queue have the given concurrency key.
func (t *runTable) OrderedRuns(key KeyID) int { return int(t.admission.keys.get(key).length) }

// KeyActive returns how many runs with the key count against [Queue].KeyMaxActive.
func (t *runTable) KeyActive(key KeyID) int { return int(t.admission.keys.get(key).active) }

// AdmissionChanges returns the queues and concurrency keys for which the last log entry
// changed the number of runs that are active or waiting their turn. It omits changes
// caused by reconfiguring a queue. The slice is valid until the next entry is applied.
func (t *runTable) AdmissionChanges() []AdmissionChange { return t.admission.changes }

// Admission returns two counts for a queue: its started but unfinished runs, and its runs
// that wait their turn. Only runs subject to Ordered, MaxActive or KeyMaxActive count.
func (t *queueTable) Admission(queue string) AdmissionCounts { return t.peek(queue).admission }

// configureAdmission prepares for a change to a queue's Ordered, MaxActive and
// KeyMaxActive settings. Call it before rec replaces the settings in current. It
// updates t.admissionQueues, which counts the queues using any of the three. If one is
// turned on or off for a nonempty queue, it requests a recount of the runs.
func (t *queueTable) configureAdmission(current *queueState, rec *Queue) {
	if current.ControlsAdmission() {
		t.admissionQueues--
	}
	if rec.ControlsAdmission() {
		t.admissionQueues++
	}
	if !current.SameAdmission(rec) && current.waiting+current.leased > 0 {
		t.admissionStale = true
	}
}
