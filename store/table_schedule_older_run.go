package store

import (
	"iter"

	"github.com/escapement-go/scheduler/internal/format"
)

// A runDifference tells how a run differs from one that its schedule would create now.
type runDifference struct {
	spec     *Spec  // of such a new run
	options  uint64 // those of changeableOptions that differ, and that no operator has set
	input    bool
	otherJob bool // the task or tenant differs, so the schedule's options may not suit the run
}

func (d runDifference) exists() bool { return d.options != 0 || d.input || d.otherJob }

// compareRun compares r with the definition of sc, or with its canary if r belongs to that.
func (h *scheduleCommandHandler) compareRun(sc *Schedule, r *Run) runDifference {
	own, current := sc.Spec, r.More.Version == sc.Version
	if c := sc.Canary; c != nil && r.More.Version == c.Version {
		own, current = c.Spec, true
	}
	defaults := h.schedules.defaults
	spec := defaults.RunOptions(own, 0)

	mask := changeableOptions &^ r.overridden()
	if current && !r.More.Tracked {
		mask &^= rescheduledOptions
	}
	if own.follows() && defaults.TaskDefaults(own.Task, 0).changesUnrecordedLabel(own, r.Spec, spec) {
		mask &^= ownRequires | ownQueue
	}
	if spec.AtMostOnce != r.Spec.AtMostOnce { // the policy of one does not suit the other
		mask &^= retryOptions
	}
	return runDifference{
		spec:     spec,
		options:  r.Spec.withOptions(spec, mask).differingOptions(r.Spec),
		input:    !current && !r.hasInput(sc.Input),
		otherJob: spec.Task != r.Spec.Task || spec.Tenant != r.Spec.Tenant,
	}
}

// hasInput compares by size and checksum, so that eviction does not affect the result.
func (r *Run) hasInput(input []byte) bool {
	if isPlaceholder(r.Input) {
		return r.inputRef == newPayloadRef(input)
	}
	return newPayloadRef(r.Input) == newPayloadRef(input)
}

// olderRun returns the run that stands in the way of sc's ticks if it differs from the definition,
// or else nil.
func (h *scheduleCommandHandler) olderRun(sc *Schedule) *Run {
	if len(sc.Live) == 0 || sc.Overlap == OverlapAllow || !format.ScheduleCorrections.Open(h) {
		return nil
	}
	if r := h.runs.LiveRun(sc.Live[0]); r != nil && h.compareRun(sc, r).exists() {
		return r
	}
	return nil
}

func blockingOlderRun(s *State, sc *Schedule) (run *Run, lasting bool) {
	h := s.finalizer.scheduleHandler
	r := h.olderRun(sc)
	switch {
	case r == nil, sc.Overlap == OverlapReplace && h.replaceable(r):
		return r, false
	case sc.Overlap == OverlapQueue:
		return r, true
	}

	next, yields := h.afterMerge(sc, r)
	diff := h.compareRun(sc, next)
	if yields { // that takes an attempt, which its old queue or labels may prevent
		return r, diff.options&(ownQueue|ownRequires) != 0
	}
	return r, diff.exists()
}

func schedulesWithOlderRuns(s *State) iter.Seq[string] {
	t := s.scheduleTable
	return func(yield func(string) bool) {
		for ref := range t.olderRuns.All() {
			if !yield(string(t.slots.ID(ref))) {
				return
			}
		}
	}
}
