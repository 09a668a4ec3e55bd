package store

import (
	"cmp"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/internal/storebridge"
)

// The options of a stored run are replaced in two steps. [runFinalizer.withOptions] builds the
// new record or refuses, and [runFinalizer.publishOptions] stores that of a pending run.

// Sets of options, as bits of [Spec].Own.
const (
	timeoutOptions uint64 = 1<<4 | 1<<5 | 1<<6 | 1<<22
	retryOptions   uint64 = 1<<9 | 1<<10 | 1<<11 | 1<<12 | 1<<13

	// The other options identify a run, or are guarantees on which its caller relies.
	changeableOptions = ownQueue | ownPriority | timeoutOptions | retryOptions | ownRequires | ownUses
)

// overridden returns [RunMore].Overridden.
func (r *Run) overridden() uint64 {
	if r.More == nil {
		return 0
	}
	return r.More.Overridden
}

// withOptions returns a copy of s with those changeable options of from that are in mask.
func (s *Spec) withOptions(from *Spec, mask uint64) *Spec {
	mask &= changeableOptions
	n := s.Copy()
	for _, o := range scalarOptions {
		if mask&o.bit != 0 {
			o.copy(n, from)
		}
	}
	if mask&ownRequires != 0 {
		applicationLabels := keepEntries(from.Labels, func(l Pair) bool { return !isBroadcastLabel(l) })
		n.Labels = mergeEntries(keepEntries(s.Labels, isBroadcastLabel), applicationLabels, pairKey)
	}
	if mask&ownUses != 0 {
		n.Uses = from.Uses
	}
	n.SiteDefaults = s.SiteDefaults&^mask | from.SiteDefaults&mask

	if n.Retry != s.Retry {
		n.Retry.Max = max(n.Retry.Max, n.Retry.Initial)
	}
	if s.AtMostOnce {
		n.setLimit(s.limit())
	}
	return n
}

// isBroadcastLabel reports whether l makes a run the coordinator or a shard of a broadcast.
func isBroadcastLabel(l Pair) bool { return l.Key == BroadcastLabel || l.Key == SessionLabel }

// differingOptions returns the changeable options in which s and other differ.
func (s *Spec) differingOptions(other *Spec) uint64 {
	bits := s.SiteDefaults ^ other.SiteDefaults
	for _, o := range scalarOptions {
		if !o.equal(s, other) {
			bits |= o.bit
		}
	}
	if !slices.Equal(s.Labels, other.Labels) {
		bits |= ownRequires
	}
	if !slices.Equal(s.Uses, other.Uses) {
		bits |= ownUses
	}
	return bits & changeableOptions
}

// changeRun gives a pending or unsuccessful run the options that an operator chose.
func (f *runFinalizer) changeRun(c *ChangeRun) Result {
	id, r := c.Run.ID, c.Run.Row
	switch {
	case c.To.Queue == "" || c.To.Queue == Locks || c.To.Priority > Critical:
		return Result{Code: CodeInvalid, Run: id, Text: "invalid priority or queue"}
	case r == nil:
		r = f.runs.LiveRun(id)
	case r.ID != id || r.Spec == nil || !r.State.Final():
		return Result{Code: CodeInvalid, Run: id, Text: "the row is not that of the finished run"}
	case f.rowOutdated(&c.Run):
		return Result{Code: CodeOutdated, Run: id}
	case r.hasSteps() && f.history.segments[c.Run.Segment].Torn: // in another segment, it would seem to have all its steps
		return Result{Code: CodeConflict, Run: id, Text: string(storebridge.NotRetryable)}
	}
	if r == nil || r.Spec.Task != c.From.Task || r.Spec.differingOptions(c.From) != 0 {
		return Result{Code: CodeOutdated, Run: id}
	}

	next, refusal := f.planChange(r, c.To, f.meta.Elapsed)
	switch {
	case refusal != "":
		return Result{Code: CodeConflict, Run: id, Text: string(refusal)}
	case r.State.Final():
		f.replaceRow(&c.Run, next)
		f.emit(Event{Kind: EventSteps, Run: next})
	default:
		f.publishOptions(r, next)
	}
	return Result{}
}

func checkRunChange(s *State, run *Run, spec *Spec, now int64) storebridge.Refusal {
	_, refusal := s.finalizer.planChange(run, spec, now)
	return refusal
}

// planChange is [runFinalizer.withOptionsAt] for an operator's change.
func (f *runFinalizer) planChange(r *Run, to *Spec, now int64) (*Run, storebridge.Refusal) {
	if !format.LiftedAttempts.Open(f) { // older nodes skip the limit's origin
		to = to.Copy()
		to.setLimit(attemptLimit{attempts: to.Retry.Attempts})
	}
	next, refusal := f.withOptionsAt(r, to, changeableOptions, now)
	if refusal != "" {
		return nil, refusal
	}
	if next.Spec == r.Spec {
		return nil, storebridge.Unchanged
	}
	next.More.Overridden |= r.Spec.differingOptions(next.Spec)

	// A tick with a timeout may store no default, which a hung handler now needs. It is never
	// below an hour, and a day if the next ticks are unknown.
	losesTimeout := next.Spec.Timeout == 0 && r.Spec.Timeout != 0
	if losesTimeout && next.More.Schedule != "" && next.More.Limit < int64(time.Hour) {
		next.More.Limit = max(int64(24*time.Hour), r.Spec.Timeout)
	}
	return next, ""
}

// withOptions returns a mutable copy of r with those changeable options of from that are in
// mask, or the reason why r cannot have them. The copy shares r.Spec if no option differs.
// It does not modify the state.
func (f *runFinalizer) withOptions(r *Run, from *Spec, mask uint64) (*Run, storebridge.Refusal) {
	return f.withOptionsAt(r, from, mask, f.meta.Elapsed)
}

// withOptionsAt takes the elapsed time, since a dry run may come long after the last log entry.
func (f *runFinalizer) withOptionsAt(r *Run, from *Spec, mask uint64, now int64) (*Run, storebridge.Refusal) {
	switch {
	case r.Spec.Task == Locks || r.Step != nil && r.Step.Kind != StepTask:
		return nil, storebridge.NotATask
	case r.State.Final() && !r.Resolvable():
		return nil, storebridge.NotRetryable
	}

	next, spec := r.mutableCopy(), r.Spec.withOptions(from, mask)
	if spec.differingOptions(r.Spec) == 0 {
		return &next, ""
	}
	next.Spec = spec
	if refusal := cmp.Or(f.checkHolder(r, &next), f.checkMove(r, spec), f.checkUses(r, spec), f.moveDeadlines(r, &next, now)); refusal != "" {
		return nil, refusal
	}
	return &next, ""
}

// checkHolder refuses to change r if a worker or another cluster has a copy of its options.
func (f *runFinalizer) checkHolder(r, next *Run) storebridge.Refusal {
	goesToSite := f.scheduleHandler.sessions.GoesToSite
	newToSites := goesToSite(next.Spec) && !goesToSite(r.Spec)
	hasCopy := next.More.Site != nil || goesToSite(r.Spec) && r.Attempt > 0 // a retry resumes the site's copy
	switch {
	case hasCopy, newToSites && next.SiteConflict() != "":
		return storebridge.AtSite
	case r.State == Running, r.State.Final() && f.stepIndex.LateSteps(r.ID) > 0:
		return storebridge.Running
	}
	return ""
}

// checkMove refuses a move to spec's queue that would break a guarantee of either queue.
func (f *runFinalizer) checkMove(r *Run, spec *Spec) storebridge.Refusal {
	if spec.Queue == r.Spec.Queue {
		return ""
	}
	from, to := f.runs.queues.peek(r.Spec.Queue), f.runs.queues.peek(spec.Queue)
	added := quotaIncrement{q: to, runs: 1, hasLowPriority: spec.Priority == Low}
	switch {
	case from.Paused:
		return storebridge.QueuePaused
	case r.DebounceState() != nil:
		return storebridge.Debounced
	case r.Key != "" && (from.Ordered || to.Ordered):
		return storebridge.QueueOrdered
	case r.State.Final(): // its retry is admitted like any other
		return ""
	case r.hasSteps() && (from.ControlsAdmission() || to.ControlsAdmission() || r.HoldsKey()):
		return storebridge.QueuePermit
	case f.runs.queues.fullReason(to, 1) != "" || added.lowFullReason() != "":
		return storebridge.QueueFull
	}
	return ""
}

// checkUses refuses resources with which r could never start.
func (f *runFinalizer) checkUses(r *Run, spec *Spec) storebridge.Refusal {
	if slices.Equal(spec.Uses, r.Spec.Uses) {
		return ""
	}
	limits := f.runs.queues.Bounds(TenantQueue(spec.Tenant))
	if _, _, oversized := limits.Oversized(spec.Uses); oversized {
		return storebridge.OverQuota
	}
	return ""
}

// moveDeadlines adjusts the deadlines of next, a mutable copy of r, to its new options. A deadline
// keeps its starting point. One that r lacks counts from now, or from the due time if that is later.
func (f *runFinalizer) moveDeadlines(r, next *Run, now int64) storebridge.Refusal {
	was, is, m := r.Spec, next.Spec, next.More
	if was.EndAfter == is.EndAfter && was.ExpireAfter == is.ExpireAfter {
		return ""
	}
	start := now
	if r.Due != Never {
		start = max(now, f.after(f.timeUntilDue(r)))
	}

	passed := false
	move := func(deadline *int64, oldLimit, limit int64, counting bool) {
		switch old := *deadline; {
		case limit == oldLimit, old == 0 && !counting:
		case limit == 0:
			*deadline = 0
		case old == 0 || old == Never || oldLimit == 0:
			*deadline = start + min(limit, Never-start)
		default:
			*deadline = old + min(limit-oldLimit, Never-max(old, 0))
			passed = passed || limit < oldLimit && *deadline <= start
		}
	}

	// A blocked run gets its deadlines when it is released, and compensation has none.
	failed := r.Becomes().Final() && r.Becomes() != Succeeded
	counting := r.unblocked() && !failed
	move(&m.EndBy, was.EndAfter, is.EndAfter, counting)
	move(&m.ExpireAt, was.ExpireAfter, is.ExpireAfter, counting && !r.hasStarted())

	// A strict retry continues these.
	if m.Steps != nil && m.Steps.EndBy != 0 {
		move(&next.editSteps().EndBy, was.EndAfter, is.EndAfter, false)
	}
	if r.Step != nil && r.Step.More != nil && !r.unblocked() {
		next.Step = new(*r.Step)
		next.Step.More = r.Step.More.Clone()
		move(&next.Step.More.EndBy, was.EndAfter, is.EndAfter, false)
		move(&next.Step.More.ExpireAt, was.ExpireAfter, is.ExpireAfter, false)
	}

	if passed && !failed {
		return storebridge.DeadlinePassed
	}
	return ""
}

// publishOptions replaces the pending run r with next, from [runFinalizer.withOptions]. A lease
// that is in flight is checked against the new options when it is applied.
func (f *runFinalizer) publishOptions(r, next *Run) {
	next.Spec = f.specs.internSpec(next.Spec)
	if next.Due == r.Due && r.Due < Never-1 {
		next.Due++ // invalidates the leader's timer, but keeps the queue position
	}
	f.runs.publishMoved(r, next)
	if next.Step != nil && next.Key != "" && next.Spec.Queue != r.Spec.Queue {
		f.releaseKeys(next.Step.Parent)
	}
}
