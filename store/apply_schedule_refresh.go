package store

import (
	"cmp"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/format"
)

// A run takes changes of its schedule on two occasions: from a declaration if it has not started,
// and from a tick that merges into it. Both leave the options that an operator has changed.

// refreshUnstarted copies the schedule's new input and options to its unstarted
// runs, which may have been created just before a restarted program declared it.
// old is the schedule before that declaration.
func (h *scheduleCommandHandler) refreshUnstarted(old, n *Schedule) {
	corrects := format.ScheduleCorrections.Open(h)
	for _, id := range n.Live {
		r := h.runs.LiveRun(id)
		if r == nil || r.hasStarted() || corrects && r.More.Version >= n.Version {
			continue
		}

		next := r.mutableCopy()
		if corrects && !r.More.Tracked && r.More.Version == old.Version && !old.Spec.follows() {
			next.More.Overridden |= r.Spec.differingOptions(old.Spec) & rescheduledOptions
		}
		next.Input, next.More.Version = n.Input, n.Version
		h.adoptOptions(&next, r, n)

		// Changing Due by 1 ns invalidates the leader's timer but keeps the queue
		// position. If the requirements changed, delay the run enough to reject an
		// in-flight lease, which was based on the old ones.
		next.Due++
		if !sameRequirements(next.Spec, r.Spec) {
			next.Due = max(next.Due, h.after(maxLeaseLead)+1)
		}
		h.runs.publishMoved(r, &next)
	}
}

// adoptOptions gives next, a mutable copy of the pending run r, the options of schedule n.
func (h *scheduleCommandHandler) adoptOptions(next, r *Run, n *Schedule) {
	next.Spec, next.More.Meta = h.schedules.defaults.forRun(n.Spec, n.Meta)
	h.keepOverrides(next, r, next.More.Overridden)
	h.keepTickZone(next, n, r.Spec.Zone)
	next.Key = next.Spec.Key
	next.More.Limit = h.defaultTimeout(r)
	next.adoptDeadlines(r)
	if r.overridden()&ownTotalTimeout != 0 { // it may count from the operator's change
		next.More.EndBy = r.More.EndBy
	}
	h.keepPausedQueue(next, r)
}

// keepOverrides gives next, a mutable copy of r with a new spec, the options of r that an operator
// has changed.
func (h *scheduleCommandHandler) keepOverrides(next, r *Run, overridden uint64) {
	if overridden != 0 {
		next.Spec = h.specs.internSpec(next.Spec.withOptions(r.Spec, overridden))
		next.More.Overridden = overridden
	}
}

// adoptDeadlines sets the deadlines of r, a mutable copy of the pending run old with a new spec.
func (r *Run) adoptDeadlines(old *Run) {
	r.setDeadline(old.Due)

	from := old.Due
	if old.More != nil && old.More.ExpireAt != 0 { // keep counting from the tick
		from = old.More.ExpireAt - old.Spec.ExpireAfter
	} else if old.hasStarted() {
		return
	}
	r.More.setStartDeadline(r.Spec, from)
}

func sameRequirements(a, b *Spec) bool {
	return a.Task == b.Task && a.Queue == b.Queue && a.Tenant == b.Tenant && a.Key == b.Key && a.Priority == b.Priority && slices.Equal(a.Uses, b.Uses)
}

// defaultTimeout returns the [RunMore].Limit that the scheduled run r needs if it loses its timeout.
func (h *scheduleCommandHandler) defaultTimeout(r *Run) int64 {
	switch {
	case !format.ScheduleCorrections.Open(h):
		return cmp.Or(r.More.Limit, r.Spec.Timeout)
	case r.More.Tracked || r.Spec.Timeout == 0:
		return r.More.Limit
	}
	return max(r.Spec.Timeout, int64(24*time.Hour)) // as for a trigger whose ticks are unknown
}

// rescheduledOptions are those that a [Reschedule] command can change.
const rescheduledOptions = ownQueue | ownPriority

// refreshMerged updates the run id, into which the given tick of schedule n has merged.
func (h *scheduleCommandHandler) refreshMerged(n *Schedule, id RunID, tick int64) {
	if !format.ScheduleCorrections.Open(h) {
		return
	}
	r := h.runs.LiveRun(id)
	next, yields := h.afterMerge(n, r)
	if yields || r.More.Merged != nil {
		next = new(next.mutableCopy())
		next.More.Merged = nil
	}
	if yields {
		next.More.Merged = &MergedTick{At: tick, Since: n.Since}
	}
	if next != r {
		h.finalizer.publishOptions(r, next)
	}
}

// afterMerge returns the run r as it is once a tick of sc has merged into it, which is r itself if
// nothing changes. yields means that r keeps an outdated input, and must give way to that tick at
// its next error. It does not modify the state.
func (h *scheduleCommandHandler) afterMerge(sc *Schedule, r *Run) (next *Run, yields bool) {
	diff := h.compareRun(sc, r)
	if r.State != Scheduled || diff.otherJob {
		return r, false
	}
	correctsInput := diff.input && sc.inputDeclaredAfter(r.More.Version) && h.suitsInput(sc, r, diff)
	yields = correctsInput && r.hasStarted() && format.StartedRunKeepsInput.Open(h)
	takesInput := correctsInput && !yields
	if !r.More.Tracked { // an operator may have moved it
		diff.options &^= rescheduledOptions
	}
	if diff.input && !takesInput {
		diff.options &^= ownQueue | ownRequires
	}

	// One refused option must not hold back the others.
	next = r
	for _, group := range [...]uint64{^(ownQueue | deadlineOptions), ownQueue, deadlineOptions} {
		if diff.options&group == 0 {
			continue
		}
		if changed, refusal := h.finalizer.withOptions(next, diff.spec, diff.options&group); refusal == "" {
			next = changed
		}
	}

	if next == r && !takesInput {
		return r, yields
	}

	next = new(next.mutableCopy())
	next.More.Limit = h.defaultTimeout(r)
	if takesInput {
		next.Input, next.More.Unread = sc.Input, 0
	}
	if takesInput || !diff.input {
		next.More.Version = max(r.More.Version, sc.Version) // a canary's is higher
	}
	return next, yields
}

// suitsInput reports whether r could execute the input of sc as a new run would. The key, the
// metadata, AtMostOnce and the place of execution may each belong to one input.
func (h *scheduleCommandHandler) suitsInput(sc *Schedule, r *Run, diff runDifference) bool {
	switch {
	case r.hasProgress():
		return false
	case r.Key != diff.spec.Key, !slices.Equal(r.More.Meta, sc.Meta), diff.spec.AtMostOnce && !r.Spec.AtMostOnce:
		return false
	case !r.More.Tracked && diff.options&ownQueue != 0:
		return false
	}
	_, refusal := h.finalizer.withOptions(r, diff.spec, diff.options&^deadlineOptions)
	return refusal == "" && h.finalizer.checkHolder(r, r) == "" // a site would resume its copy, with the old input
}

// hasProgress reports whether r has stored a part of the work on its input.
func (r *Run) hasProgress() bool { return r.hasSteps() || len(r.checkpoint()) > 0 }

const (
	ownTotalTimeout uint64 = 1 << 5
	ownExpireAfter  uint64 = 1 << 6

	deadlineOptions = ownTotalTimeout | ownExpireAfter
)
