package scheduler

import (
	"slices"

	"github.com/escapement-go/scheduler/store"
)

// UndoWithParent compensates a successful child workflow if its parent later fails
// or is canceled. Set it on the step that starts the child. Without this option, a
// child's [Undo] steps are skipped as soon as it succeeds.
//
// The child's Undo steps join the parent's cleanup, which runs in reverse order of
// declaration. If the parent declares Undo step A, the child, and then Undo step B,
// cleanup runs B, the child's Undo steps, and then A.
//
// The child stays [Succeeded], and its [Finally] steps still run when it
// finishes. Its Undo steps are [Blocked] until the parent finishes. Set the
// option at every level to compensate nested children.
//
// The option cannot be combined with Undo or Finally. Every node must be upgraded to
// a release that supports it (format level 2); see [ErrFormatLevel].
func UndoWithParent() StepOption {
	return stepOptionFunc(func(s *stepSettings) { s.step.UndoWithParent = true })
}

// KeepDependents lets the steps that depend on this one keep their results when
// [Scheduler.RetryNow] repeats it. Suppose this step acquires a lock and a [Finally]
// step releases it. By default, a retry reacquires the lock and redoes all the work
// that depended on it, directly or not. With this option, finished steps are not
// redone, and those still to run wait until the lock is reacquired.
//
// Unlike most options, adding it to your code also affects steps that already exist.
func KeepDependents() StepOption {
	return stepOptionFunc(func(s *stepSettings) { s.repeat.KeepDependents = true })
}

// RepeatWithNeeds marks a step whose work is lost when a dependency is cleaned up.
// Suppose one step creates a machine, this step installs software on it, and a
// [Finally] step deletes the machine. Retrying the workflow ([Scheduler.RetryNow]) then
// repeats this step, even if it had succeeded. The dependency may be direct or
// indirect, and [KeepDependents] on the dependency is overridden.
//
// The repeated step gets a new idempotency key, so never use this option for a
// step such as a payment. In a child workflow, the step also gets a new key
// whenever the child restarts from the beginning. Unlike most options, adding
// it to your code also affects steps that already exist.
func RepeatWithNeeds() StepOption {
	return stepOptionFunc(func(s *stepSettings) { s.repeat.WithNeeds = true })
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
		if !c.Late {
			failed = append(failed, FailedCleanup{Run: RunID(c.Run), Step: c.Name, Undo: c.Undo})
		}
	}
	return failed
}

// unresolvedCleanup returns a workflow's cleanup steps ([Undo] and [Finally]) that failed
// and have not been retried successfully. It looks up each step's current state,
// because a retry does not update the finished workflow's list of failures.
func (s *Scheduler) unresolvedCleanup(steps *store.Steps) (failed []FailedCleanup) {
	if steps == nil {
		return nil
	}
	for _, c := range steps.FailedCleanup {
		step, err := componentsOf(s).node.Runs.Find(c.Run)
		if err != nil && !c.Late || err == nil && c.Unresolved(step) {
			failed = append(failed, FailedCleanup{Run: RunID(c.Run), Step: c.Name, Undo: c.Undo, Retrying: err == nil && !step.State.Final()})
		}
	}
	return failed
}

// needsSeparateRetry reports whether step is a failed [Undo] or [Finally] step that
// [Scheduler.RetryMany], with filter f, would not already retry as part of its
// workflow.
func (s *Scheduler) needsSeparateRetry(step *Run, f *RunFilter) bool {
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
