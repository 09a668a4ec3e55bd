package workflow

import (
	"cmp"
	"context"
	"slices"

	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/internal/workflow/retryplan"
	"github.com/escapement-go/scheduler/store"
)

// A step that a retry runs again gets a new record, unless it is a child workflow that
// resumes. This file carries out the planner's decision by filling in that record.

// Log attributes.
const (
	keyStep  = "step"
	keyError = "error"
)

// prepareRerunLocked gives the new step n the data that it keeps from earlier executions, if any.
func (t *StepTracker) prepareRerunLocked(ctx context.Context, n *store.NewStep, spec *store.Spec, found stepLookupResult) (err error) {
	n.Step.First = found.rerun.Key
	switch r := found.previous; {
	case r == nil:
		if n.Step.First, err = t.inheritance.key(ctx, &n.Step); err != nil {
			return err
		}
	case found.resumes(spec):
		if err := t.resumeLocked(ctx, n, r); err != nil {
			return err
		}
	case found.rerun.Reason == retryplan.DependencyCleanedUp && !n.Step.First.IsZero() && n.Step.Kind == store.StepTask && (r.State == store.Succeeded || r.Steps() != nil):
		t.attempt.PoolLogger().WarnContext(ctx, "workflow retry is redoing a step because a step it depends on was cleaned up and must run again; to keep the earlier result, set KeepDependents on the cleaned-up step", keyStep, n.Step.Name)
	}

	if r := found.previous; r != nil && r.More != nil && r.More.Overridden != 0 && r.Spec.Task == spec.Task {
		n.Overridden, n.Overrides = r.More.Overridden, r.Spec
	}
	if !n.Step.First.IsZero() && !found.resumes(spec) {
		supported, err := t.level.reaches(ctx, format.Sites.Level())
		if err != nil {
			return err
		}
		if supported {
			n.Step.Rerun |= store.RerunRestarts
		}
	}
	return t.inheritance.inheritOutcome(ctx, &n.Step, spec, found)
}

// sameKind reports whether step b can take over the outcome or the progress of step a.
func sameKind(a, b *store.Step) bool { return a.Kind == b.Kind && a.IsUpdateWait() == b.IsUpdateWait() }

// resumeLocked makes the new step n continue its previous execution r.
func (t *StepTracker) resumeLocked(ctx context.Context, n *store.NewStep, r *store.Run) error {
	if r.More == nil || !sameKind(r.Step, &n.Step) {
		return nil
	}
	strict := retryplan.IsStrict(t.run, r)
	if strict {
		continueDeadlines(n, r, failedWorkflow(t.run, r))
		n.Answer = r.Answer()
	}
	if len(r.More.Checkpoint) == 0 || r.PayloadLost() {
		return nil
	}

	keep, err := t.level.reaches(ctx, format.StepKeepsCheckpoint.Level())
	if keep && !strict { // a step with another input may work on a resource that the retry has replaced
		keep, err = t.host.HadInput(ctx, r, n.Run.Input)
	}
	if keep {
		n.Checkpoint = r.More.Checkpoint
		if streams := r.Streams(); streams != nil && format.StreamCheckpoints.Open(&t.level) {
			n.StreamOffsets = streams.Checkpoint
		}
	}
	return err
}

// continueChildDeadlineLocked is [continueDeadlines] for a child workflow that resumes.
func (t *StepTracker) continueChildDeadlineLocked(child *store.Run) {
	switch b := &t.batch; {
	case !child.Spec.StrictRetry || child.Step.When != store.StepNow || !format.ChildDeadlines.Open(&t.level):
	case failedWorkflow(t.run, child):
		b.renewDeadline = append(b.renewDeadline, child.ID)
	case child.More.TimedOut:
		b.keepDeadline = append(b.keepDeadline, child.ID)
	}
}

// failedWorkflow reports whether step r is a reason why run, which has been retried, failed.
func failedWorkflow(run, r *store.Run) bool {
	causes := run.Waits().Repeat
	if slices.Contains(causes, r.ID) {
		return true
	}
	if r.State != store.Failed && r.State != store.Expired {
		return false
	}

	// A workflow that delegated its result fails after its handler has returned.
	attempts := run.More.Attempts
	if len(attempts) == 0 || attempts[len(attempts)-1].Number+1 != run.Attempt {
		return true
	}
	// Only a strict workflow lists all its causes, and not in earlier releases.
	listed := run.Spec.StrictRetry && len(causes) > 0
	return !listed && r.Finished <= attempts[len(attempts)-1].Finished
}

// continueDeadlines gives the new step n the due time and deadlines of its previous
// execution r. If renew is true, the deadlines start over instead.
func continueDeadlines(n *store.NewStep, r *store.Run, renew bool) {
	more := n.Step.More.Clone()
	n.Step.More = more
	if r.State == store.Expired || r.More.TimedOut {
		more.ExpireAt = 0
		if !renew && n.Step.When == store.StepNow { // a signal that came too late must not reach it
			more.Inherited = &store.InheritedOutcome{State: r.State, Error: r.More.Error, TimedOut: r.More.TimedOut}
		}
		return
	}
	if !renew {
		more.EndBy = r.More.EndBy
	}
	if r.Attempt == 0 {
		more.ExpireAt = cmp.Or(r.More.ExpireAt, more.ExpireAt)
		if r.Clock == store.Elapsed && r.Due != store.Never {
			more.Due = r.Due
		}
	}
}

// dropRetryFacts removes the fields of [format.StepRetryFacts] from steps.
func dropRetryFacts(steps []store.NewStep) {
	for i := range steps {
		step := &steps[i].Step
		if step.Rerun = 0; step.More != nil && (step.More.AfterFailures != nil || !step.More.Winner.IsZero()) {
			step.More = step.More.Clone()
			step.More.AfterFailures, step.More.Winner = nil, store.RunID{}
		}
	}
}
