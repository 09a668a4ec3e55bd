package store

import (
	"iter"
	"slices"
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

// AdmissionCounts counts the runs to which a queue's Ordered, MaxActive or
// KeyMaxActive setting applies.
type AdmissionCounts struct {
	Active int // started and unfinished
	Behind int // not the first of their key in an ordered queue
}

// A runAdmissionState describes how a run counts toward its queue's order and active limits.
type runAdmissionState struct {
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

// NeedsAdmission reports whether the pending run must still pass its queue's
// Ordered, MaxActive and KeyMaxActive checks, if any, before it is leased.
func (r *Run) NeedsAdmission() bool { return !r.exemptStep() && !r.active() }

// exemptStep reports whether r is a workflow step that bypasses its queue's ordering
// and active run limits; see [State.StepNeedsAdmission].
func (r *Run) exemptStep() bool { return r.Step != nil && (r.More == nil || !r.More.OwnAdmission) }

// active reports whether an unfinished run has started and so counts against
// MaxActive. A continue-as-new run is active from its creation.
func (r *Run) active() bool {
	return (r.begun() || !r.Waits().Origin.IsZero()) && (r.More == nil || r.Fence >= r.More.ActiveFrom)
}

// queued reports whether r is no longer blocked by dependencies or an overlap
// policy. A run gets its position in an ordered queue only at that point. Otherwise
// it could be placed ahead of a run that it waits for, and deadlock.
func (r *Run) queued() bool { return r.released() || r.Asked }

func (s *activeRunLimiter) entryOf(r *Run) runAdmissionState {
	if r == nil || r.exemptStep() || !r.queued() {
		return runAdmissionState{}
	}
	q := s.queues.of(r.Spec)[0]
	if !q.ControlsAdmission() {
		return runAdmissionState{}
	}
	return runAdmissionState{q, KeyID{q.Name, r.Spec.Tenant, r.Key}, orderOf(r), r.active()}
}

func (e *runAdmissionState) ordered() bool { return e.key.Key != "" && e.queue.Ordered }

// updateAdmission updates queue order and active run counts when run r is replaced
// by n, and sets n's admission fields. r is nil for a new run, and n for a finished one.
func (s *runTable) updateAdmission(r, n *Run) {
	if n != nil && n.Step != nil && n.queued() && (r == nil || !r.queued() || r.Spec.Queue != n.Spec.Queue) {
		if own := n.Step.Kind == StepTask && s.StepNeedsAdmission(n.Step.Owner(), n.Spec); own == n.exemptStep() {
			n.More = n.more()
			n.More.OwnAdmission = own
		}
	}

	t := &s.admission
	switch from, to := t.entryOf(r), t.entryOf(n); {
	case from == to:
	case from.key == to.key:
		if to.ordered() {
			n.setPosition(from.order.position)
		}
		if from.active != to.active {
			t.setActive(&to)
		}
	default:
		if from.queue != nil {
			t.remove(&from)
		}
		if to.queue == nil {
			return
		}
		if to.active && (r != nil || n.More != nil && n.More.Revived > 0) { // moved here or retried
			n.More = n.more()
			n.More.ActiveFrom, to.active = n.Fence+1, false
		}
		t.add(&to)
		n.setPosition(to.order.position)
		t.changes = append(t.changes, AdmissionChange{KeyID: to.key})
	}
}

// add counts a run and, in an ordered queue, places it last for its concurrency key.
func (s *activeRunLimiter) add(e *runAdmissionState) {
	if e.active {
		e.queue.admission.Active++
	}
	if !e.ordered() && (!e.active || e.key.Key == "") {
		return
	}

	k := s.keys.get(e.key)
	if e.active {
		k.active++
	}
	if e.ordered() {
		if e.order = s.keys.push(&k, e.order); k.length > 1 {
			e.queue.admission.Behind++
		}
	}
	s.keys.put(&k)
}

// setActive updates active run counts when a run is first leased or returned unstarted.
func (s *activeRunLimiter) setActive(e *runAdmissionState) {
	by := -1
	if e.active {
		by = +1
	}
	e.queue.admission.Active += by

	change := AdmissionChange{KeyID: e.key}
	if e.key.Key != "" {
		k := s.keys.get(e.key)
		if k.active += int32(by); k.active == 0 && k.first.id != e.order.id {
			change.Next = k.first.id
		}
		s.keys.put(&k)
	}
	s.changes = append(s.changes, change)
}

func (s *activeRunLimiter) remove(e *runAdmissionState) {
	if e.active {
		e.queue.admission.Active--
	}

	change := AdmissionChange{KeyID: e.key}
	if e.key.Key != "" {
		k := s.keys.get(e.key)
		blocking := e.active || k.first.id == e.order.id
		if e.active {
			k.active--
		}
		if e.ordered() {
			if s.keys.remove(&k, e.order); k.length > 0 {
				e.queue.admission.Behind--
			}
		}
		if blocking && k.active == 0 {
			change.Next = k.first.id
		}
		s.keys.put(&k)
	}
	s.changes = append(s.changes, change)
}

// rebuildIfStale recomputes the queues' run order and active run counts if they are
// out of date. That happens after loading from disk, and when Ordered, MaxActive or
// KeyMaxActive is turned on or off for a nonempty queue. It does not modify the runs.
func (s *activeRunLimiter) rebuildIfStale(runs iter.Seq[*Run]) {
	if !s.queues.admissionStale {
		return
	}
	s.queues.admissionStale, s.keys = false, newConcurrencyKeyIndex()
	for _, q := range s.queues.byName { // order does not matter
		q.admission = AdmissionCounts{}
	}

	var ordered []runAdmissionState
	for r := range runs {
		if e := s.entryOf(r); e.ordered() {
			ordered = append(ordered, e)
		} else if e.active {
			s.add(&e)
		}
	}
	slices.SortFunc(ordered, func(a, b runAdmissionState) int { return a.order.compare(b.order) })
	for i := range ordered {
		s.add(&ordered[i])
	}
}

// admits reports whether queue order and active run limits allow leasing the run r.
func (s *activeRunLimiter) admits(r *Run) bool {
	e := s.entryOf(r)
	switch q := e.queue; {
	case q == nil || e.active:
		return true
	case q.MaxActive > 0 && q.admission.Active >= int(q.MaxActive):
		return false
	case r.Key == "":
		return true
	case q.Ordered:
		return s.keys.isNext(e.key, r.ID)
	default:
		return q.KeyMaxActive == 0 || uint32(s.keys.get(e.key).active) < q.KeyMaxActive
	}
}

// StepNeedsAdmission reports whether a workflow step with the given parent and
// options is subject to its queue's Ordered, MaxActive or KeyMaxActive setting.
//
// The step is exempt if an ancestor's queue has any of these settings. The ancestor
// has already been admitted and needs the step to finish, so blocking the step
// could deadlock.
func (s *runTable) StepNeedsAdmission(parent RunID, spec *Spec) bool {
	if s.queues.admissionQueues == 0 || !s.queues.peek(spec.Queue).ControlsAdmission() {
		return false
	}
	for r := s.LiveRun(parent); r != nil; r = s.LiveRun(r.Step.Owner()) {
		if s.queues.peek(r.Spec.Queue).ControlsAdmission() {
			return false
		}
		if r.Step == nil {
			break
		}
	}
	return true
}

// AwaitsTurn reports whether the pending run r, in an ordered queue, must wait for
// another run with the same concurrency key.
func (s *runTable) AwaitsTurn(r *Run) bool {
	return s.queues.admissionQueues > 0 && r.Key != "" && s.queues.peek(r.Spec.Queue).Ordered &&
		r.queued() && r.NeedsAdmission() && !s.admission.keys.isNext(r.KeyID(), r.ID)
}

// OrderedBehind returns the run that blocks r in an ordered queue, and the number
// of runs that must finish before r starts. [State.AwaitsTurn] must be true for r.
// Cost: usually logarithmic in the key's runs, and linear if the active one is not
// the oldest.
func (s *runTable) OrderedBehind(r *Run) (blocker RunID, ahead int) {
	k, own := s.admission.keys.get(r.KeyID()), orderOf(r)
	rest := s.admission.keys.rest[k.hash]
	if k.first != own {
		at, _ := slices.BinarySearchFunc(rest, own, runSortKey.compare)
		ahead = 1 + at
	}
	if k.active == 0 || s.LiveRun(k.first.id).active() {
		return k.first.id, ahead
	}

	// It continued as new, or started before the queue was ordered.
	active := rest[slices.IndexFunc(rest, func(e runSortKey) bool { return s.LiveRun(e.id).active() })]
	if active.compare(own) > 0 {
		ahead++
	}
	return active.id, ahead
}

// OrderedRuns returns the number of runs with a concurrency key in an ordered queue.
func (s *runTable) OrderedRuns(key KeyID) int { return int(s.admission.keys.get(key).length) }

// KeyActive returns how many runs with a concurrency key count against KeyMaxActive.
func (s *runTable) KeyActive(key KeyID) int { return int(s.admission.keys.get(key).active) }

// AdmissionChanges returns the queues and concurrency keys whose counts of ordered
// or active runs changed in the last log entry. It omits changes caused by
// reconfiguring a queue. The slice is valid until the next entry is applied.
func (s *runTable) AdmissionChanges() []AdmissionChange { return s.admission.changes }

// Admission counts the runs subject to a queue's Ordered, MaxActive or KeyMaxActive.
func (s *queueTable) Admission(queue string) AdmissionCounts { return s.peek(queue).admission }

// configureAdmission must be called before a queue's settings are replaced with
// rec. It updates the number of queues that use Ordered, MaxActive or KeyMaxActive.
// If one of these is turned on or off for a nonempty queue, it also marks the run
// counts for rebuilding.
func (s *queueTable) configureAdmission(have *queueState, rec *Queue) {
	if have.ControlsAdmission() {
		s.admissionQueues--
	}
	if rec.ControlsAdmission() {
		s.admissionQueues++
	}
	if !have.SameAdmission(rec) && have.waiting+have.leased > 0 {
		s.admissionStale = true
	}
}
