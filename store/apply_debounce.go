package store

import (
	"bytes"

	"github.com/escapement-go/scheduler/internal/format"
)

// A debounce key has at most two live runs, the current one and its follow-up:
//
//	key has                 a debounced call
//	no run                  creates the current run
//	an unstarted run        updates that run
//	only a started run      creates the follow-up, which is blocked until that run finishes
//
// Leases and calls are ordered by the log, so every call reaches a run that starts after it.
//
// In an ordered queue, a blocked follow-up has the position of its latest call, and
// holds up later runs. No wait cycle can form: a run waits only for runs with earlier
// positions, whether through its ordered key or its debounce key. The current run keeps
// its position, or steady calls would starve it.

// Debouncing reports whether r is a debounced run whose input can still be replaced.
func (r *Run) Debouncing() bool {
	return r.DebounceState() != nil && r.State == Scheduled && !r.hasStarted() && r.Waits().Origin.IsZero()
}

// DebounceState returns the run's debounce state, or nil if it is not debounced.
func (r *Run) DebounceState() *DebounceState {
	if r.More == nil {
		return nil
	}
	return r.More.Debounce
}

// DebouncedBehind returns the earlier run with the same debounce key that must
// finish before r can start, or the zero ID.
func (r *Run) DebouncedBehind() RunID {
	if d := r.DebounceState(); d != nil {
		return d.Behind
	}
	return RunID{}
}

// setDebounce sets r's debounce state and due time. It modifies r in place.
func (r *Run) setDebounce(d DebounceState) {
	r.More.Debounce, r.Clock, r.Due = &d, Elapsed, d.Due
	if !d.Behind.IsZero() {
		r.Due = Never
	}
	r.setDeadline(r.Due)
}

// debounceDue returns a debounced run's new due time on the monotonic clock: c.Delay
// from now, but at most c.MaxDelay (if set) after the first enqueue at time since.
func (s *stateMachineContext) debounceDue(c *Debounce, since int64) int64 {
	due := s.after(c.Delay)
	if c.MaxDelay > 0 && c.MaxDelay < due-since {
		return since + c.MaxDelay
	}
	return due
}

// withDelays returns d with the settings of the call c.
func (s *stateMachineContext) withDelays(d DebounceState, c *Debounce) DebounceState {
	if format.DebounceDelays.Open(s) {
		d.Delay, d.MaxDelay = c.Delay, c.MaxDelay
	}
	return d
}

// addDebounced stores the new debounced run r. If a run with the same key has
// already started, r waits for it to finish.
func (h *enqueueCommandHandler) addDebounced(r *Run, c *Debounce) {
	now := h.meta.Elapsed
	behind := h.uniques.debounced.add(r.Spec, c.Key, r.ID)
	r.setDebounce(h.withDelays(DebounceState{Key: c.Key, Calls: 1, Since: now, Due: h.debounceDue(c, now), Behind: behind}, c))
	if !behind.IsZero() && format.DebounceKeepsOrder.Open(h) {
		r.placeAfter(h.runs.LiveRun(behind))
	}
	h.uniques.outcomes.forget(r)
	h.runs.publish(nil, r, EventEnqueued)
	if !behind.IsZero() {
		h.finalizer.cancelIfSuperseded(behind)
	}
}

// placeAfter gives the blocked follow-up r a position in its queue, modifying r in
// place. The position follows that of its predecessor even if the clock was set back.
func (r *Run) placeAfter(predecessor *Run) {
	r.Asked = true // see [Run.hasQueuePosition]
	if before := sortKeyOf(predecessor); r.Key != "" && sortKeyOf(r).compare(before) < 0 {
		r.setPosition(before.position + 1)
	}
}

// BehindFollowUp reports whether the pending run r, which awaits its turn in an ordered
// queue, is behind the follow-up of the debounced run current, and so cannot start
// before current finishes.
func (s *State) BehindFollowUp(r, current *Run) bool {
	d := current.DebounceState()
	if d == nil {
		return false
	}
	followUp := s.LiveRun(s.finalizer.uniques.debounced.get(current.Spec, d.Key).followUp)
	return followUp != nil && followUp.hasQueuePosition() && followUp.KeyID() == r.KeyID() && sortKeyOf(followUp).compare(sortKeyOf(r)) < 0
}

// followUpTookCall reports whether r, the new version of run old, is a blocked follow-up
// that has merged a call.
func (r *Run) followUpTookCall(old *Run) bool {
	return !old.DebouncedBehind().IsZero() && r.More.Debounce.Calls != old.More.Debounce.Calls
}

// mergeDebounced gives the unstarted, debounced run r the input and options of a later enqueue.
func (h *enqueueCommandHandler) mergeDebounced(r *Run, call *NewRun, spec *Spec) {
	// The dispatcher compares pointers, and the cache may have dropped r.Spec.
	if bytes.Equal(spec.raw, r.Spec.raw) {
		spec = r.Spec
	}

	n := *r
	n.Spec, n.Input, n.More = spec, nilIfEmpty(call.Input), r.cloneMore()
	n.More.Meta, n.More.Trace, n.More.Rescheduled = call.Meta, call.Trace, h.meta.Wall
	n.More.InputSchedule, n.More.Tick = call.InputSchedule, call.Tick
	n.More.setStartDeadline(spec, h.meta.Elapsed)

	// A run that stays due keeps its queue position, or steady calls would starve it.
	d := *r.More.Debounce
	if due := h.debounceDue(call.Debounce, d.Since); max(due, d.Due) > h.meta.Elapsed {
		d.Due = due
	}
	d.Calls++
	d.Superseded = false
	n.setDebounce(h.withDelays(d, call.Debounce))

	// A delayed copy of the call must not overwrite newer input. A client that
	// repeats the call also needs the run's ID, even after the run has finished.
	if call.Debounce.Redelivered && !call.Debounce.Relayed {
		h.runs.recent.addMerged(call.ID, r.ID)
	} else {
		h.runs.recent.add(call.ID)
	}
	h.runs.publishMoved(r, &n)
}

// cancelIfSuperseded cancels a debounced run that is waiting to retry, if a newer
// run with the same key is queued behind it. Otherwise a bad input would block the
// corrected one until its retries ran out. A workflow with steps is not canceled,
// because that would trigger its compensation.
func (f *runFinalizer) cancelIfSuperseded(id RunID) {
	r := f.runs.LiveRun(id)
	if r == nil || r.State != Scheduled || r.Failures+r.More.Unread == 0 || r.hasSteps() || r.FailurePause() != nil {
		return
	}
	if next := f.uniques.debounced.get(r.Spec, r.More.Debounce.Key).followUp; !next.IsZero() {
		f.cancel(r, "canceled: superseded by run "+next.String())
	}
}

// releaseDebounceKey unblocks the next run with r's debounce key, now that r has
// finished. A handler can finish by moving its work to a fresh run (ContinueAsNew).
// If r did, continuation is that fresh run, not yet stored. The key then passes to
// continuation, and the waiting run stays blocked.
func (f *runFinalizer) releaseDebounceKey(r, continuation *Run) {
	var successor RunID
	if continuation != nil {
		successor, continuation.More.Debounce = continuation.ID, r.More.Debounce
	}
	id := f.uniques.debounced.remove(r, successor)
	if id.IsZero() {
		return
	}

	followUp := f.runs.LiveRun(id)
	n, d := *followUp, *followUp.More.Debounce
	n.More = followUp.cloneMore()
	d.Behind, d.Due = successor, max(d.Due, f.meta.Elapsed)
	n.Asked = n.Asked && !successor.IsZero() // a due time now secures its position
	n.setDebounce(d)
	f.runs.publish(followUp, &n, EventRescheduled)
}
