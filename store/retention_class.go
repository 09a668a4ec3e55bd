package store

import (
	"cmp"
	"time"

	"github.com/escapement-go/scheduler/internal/format"
)

// segmentRetention is what the runs of a [Segment] have in common, so that they can
// expire together.
type segmentRetention struct {
	class   RetentionClass
	retain  int64
	revised uint32 // see [Segment].Revised
}

func (s *Segment) retention() segmentRetention { return segmentRetention{s.Class, s.Retain, s.Revised} }

// retentionOf returns the kind of segment that stores the finished run r. A step usually
// finishes before its workflow's outcome is known, so it is stored as if that succeeds.
// If it does not, [Segment].Workflows keeps the step.
func (t *runTable) retentionOf(r *Run) segmentRetention {
	switch {
	case !format.RetentionClasses.Open(t):
		return segmentRetention{}
	case r.Step == nil && r.State == Succeeded:
		return segmentRetention{class: ClassSucceeded, retain: roundRetention(r.Spec.Retain)}
	case r.Step == nil:
		return segmentRetention{class: ClassFailed, retain: roundRetention(cmp.Or(r.Spec.RetainFailed, r.Spec.Retain))}
	}

	switch root := t.LiveRun(r.Step.root()); {
	case root == nil: // a cleanup step that was added late or retried
		return segmentRetention{class: ClassSucceeded}
	case root.Step != nil: // nested, and added before Root existed
		return segmentRetention{}
	default:
		return segmentRetention{class: ClassSucceeded, retain: roundRetention(root.Spec.Retain)}
	}
}

// roundRetention rounds a retention time in ns up to whole hours, or beyond two days to
// whole days, so that computed durations do not each get a segment.
func roundRetention(d int64) int64 {
	unit := int64(time.Hour)
	if d > 48*unit {
		unit *= 24
	}
	if d <= 0 {
		return 0
	}
	return (min(d, Never-unit) + unit - 1) / unit * unit
}

func (s *Step) root() RunID { return cmp.Or(s.Root, s.Parent) }

// rootAbove returns the [Step].Root for a new step of parent.
func (t *runTable) rootAbove(parent RunID) (root RunID) {
	if !format.RetentionClasses.Open(t) {
		return RunID{}
	}
	for r := t.LiveRun(parent); r != nil && r.Step != nil; r = t.LiveRun(root) {
		root = r.Step.root()
	}
	return root
}
