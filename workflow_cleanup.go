package scheduler

import (
	"slices"

	"github.com/escapement-go/scheduler/store"
)

// UndoWithParent is an option for a step that is itself a workflow. If the
// child succeeds and its parent later fails or is canceled, the child's [Undo]
// steps run as part of the parent's cleanup, at the position where the child
// was declared. Without it, they are skipped as soon as the child succeeds.
//
// The child stays [Succeeded], and its [Finally] steps still run when it
// finishes. Its Undo steps are [Blocked] until the parent finishes. Set the
// option at every level to compensate nested children.
//
// It cannot be combined with Undo or Finally, and requires format level 2 (see
// [ErrFormatLevel]).
func UndoWithParent() StepOption {
	return stepOption(func(s *stepSettings) { s.step.UndoWithParent = true })
}

// A FailedCleanup is an [Undo] or [Finally] step that failed permanently or
// expired. [Scheduler.Get] returns its error and [Scheduler.RetryNow] retries it.
type FailedCleanup struct {
	Run      RunID  `json:"run"`               // the step's own ID
	Step     string `json:"step"`              // its name within its parent
	Undo     bool   `json:"undo,omitzero"`     // false for a Finally step
	Retrying bool   `json:"retrying,omitzero"` // a retry is in progress
}

func failedCleanupOf(steps *store.Steps) (failed []FailedCleanup) {
	for _, c := range steps.FailedCleanup {
		failed = append(failed, FailedCleanup{Run: RunID(c.Run), Step: c.Name, Undo: c.Undo})
	}
	return failed
}

// unresolved returns the recorded cleanup failures that have not succeeded since.
// It reads each step, because a retry does not update the finished parent.
func (s *Scheduler) unresolved(recorded []FailedCleanup) (failed []FailedCleanup) {
	for _, c := range recorded {
		step, err := componentsOf(s).node.Runs.Find(store.RunID(c.Run))
		if err != nil || step.State != store.Succeeded {
			c.Retrying = err == nil && !step.State.Final()
			failed = append(failed, c)
		}
	}
	return failed
}

// retriedAlone reports whether [Scheduler.RetryMany] must retry a step directly: it
// is a failed cleanup step that no ancestor matching f would retry.
func (s *Scheduler) retriedAlone(step *Run, f *RunFilter) bool {
	if !step.Undo && !step.Finally || !slices.Contains([]RunState{Failed, Expired}, step.State) {
		return false
	}
	for id := store.RunID(step.Parent); ; {
		run, err := componentsOf(s).node.Runs.Find(id)
		if err != nil {
			return true
		}
		if run.Step == nil {
			return !run.State.Final() || run.State == store.Succeeded || !f.query(componentsOf(s).node.Replica.Now()).Matches(run)
		}
		id = run.Step.Parent
	}
}
