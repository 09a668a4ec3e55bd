package store

import (
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/format"
)

// Resolution returns the record of how an operator made r succeed, or nil.
func (r *Run) Resolution() *Resolution {
	if r.More == nil {
		return nil
	}
	return r.More.Resolution
}

// Resolvable reports whether r's own state allows a [Resolve] command: it is a run or
// task step that failed, expired or was canceled, and it was not compensated.
func (r *Run) Resolvable() bool {
	unsuccessful := r.State == Failed || r.State == Canceled || r.State == Expired
	return unsuccessful && (r.Step == nil || r.Step.Kind == StepTask) && (r.Steps() == nil || !r.Steps().Undone)
}

// resolve replaces the history row of an unsuccessful run with a successful one. The run
// does not finish again: it keeps its finish time and log index, and its schedule and keys
// are not affected.
func (f *runFinalizer) resolve(c *Resolve, by *Author) Result {
	if res := f.checkResolve(c); res.Code != OK {
		return res
	}
	old := c.Run.Row

	n := old.mutableCopy()
	n.State = Succeeded
	m := n.More
	m.Result = nilIfEmpty(c.Result)
	m.Error, m.Typed, m.Panicked, m.TimedOut, m.EndedWithParent, m.Failing = "", nil, false, false, false, 0
	m.Resolution = &Resolution{At: f.meta.Wall, Was: old.State, Generation: c.Generation}
	if by != nil {
		m.Resolution.By, m.Resolution.Note = by.Name, by.Note
	}
	if format.ResolutionTurn.Open(f) {
		m.Resolution.Index = f.meta.Index
	}

	f.uniques.outcomes.resolve(old)
	f.runs.objectives.resolve(old)
	f.dismissKeptNotice(n.ID)
	f.replaceRow(&c.Run, &n)
	f.emit(Event{Kind: EventSteps, Run: &n})
	return Result{}
}

// replaceRow stores n, a mutable copy of c.Row, in place of that history row. Its retention
// restarts, so it goes to a segment without the runs that were left alone or changed earlier.
func (f *runFinalizer) replaceRow(c *RunCommand, n *Run) {
	n.Spec = f.specs.internSpec(n.Spec)
	n.More.Home = c.Segment.Part + 1
	retention := f.runs.retentionOf(n)
	if n.Step != nil { // it depends on the workflow's options, which may be on disk
		retention = f.history.segments[c.Segment].retention()
	}
	if format.RevisedSegments.Open(f) {
		retention.revised = uint32(f.meta.Elapsed/int64(time.Hour)) + 1
	}
	f.history.removeRun(c.Segment, c.Row)
	f.runs.rearchive(n, f.history.addRun(n, retention))
}

// rowOutdated reports whether c.Row may have changed or moved since it was read.
func (f *runFinalizer) rowOutdated(c *RunCommand) bool {
	seg := f.history.segments[c.Segment]
	return seg == nil || seg.Opened > c.AsOf || c.AsOf < f.meta.Forgotten || f.changedSince(c.ID, c.AsOf)
}

// changedSince reports whether a run that was finished at a log index has changed since.
func (f *runFinalizer) changedSince(id RunID, index uint64) bool {
	return f.runs.LiveRun(id) != nil || f.runs.recent.addedAfter(id, index)
}

func (f *runFinalizer) checkResolve(c *Resolve) Result {
	id, row := c.Run.ID, c.Run.Row
	if row == nil || row.ID != id || row.Spec == nil || !row.Resolvable() {
		return Result{Code: CodeInvalid, Run: id, Text: "the run cannot be resolved"}
	}

	outdated := Result{Code: CodeOutdated, Run: id}
	changed := func(id RunID) bool { return f.changedSince(id, c.Run.AsOf) }
	if f.rowOutdated(&c.Run) || slices.ContainsFunc(c.Finished, changed) {
		return outdated
	}
	if !c.Paused.IsZero() {
		if r := f.runs.LiveRun(c.Paused); r == nil || r.FailurePause() == nil || r.Fence != c.PausedFence {
			return outdated
		}
	}

	if f.stepIndex.LateSteps(id) > 0 {
		return Result{Code: CodeConflict, Run: id, Text: "its cleanup is being retried"}
	}
	return Result{}
}
