package scheduler

import (
	"context"
	"fmt"
	"slices"

	"github.com/escapement-go/scheduler/internal/workflow/retryplan"
	"github.com/escapement-go/scheduler/store"
)

// RetrySteps retries a finished workflow like [Scheduler.RetryNow], and also repeats
// the given unsuccessful steps, even if the workflow's code already dealt with their
// failures. The steps may belong to child workflows. Include any steps that were
// skipped because of those failures.
//
// Use it when a handler reacted to a failure with a follow-up step, such as an alert,
// and then returned an unrelated error. Make sure the follow-up was not a fallback:
// if a second card has already paid, repeating the declined payment charges twice.
//
// A retry that would repeat an [AtMostOnce] step with [Run].OutcomeUnknown is rejected
// unless RetrySteps names the step. Check the side effects of each one, even a [Finally]
// step, and pass them all. An AtMostOnce step that succeeded may be named if cleanup
// would make any other step repeat in its place; [Scheduler.PlanRetry] shows which.
//
// With [StrictRetry], RetrySteps continues although steps ran because of the failure.
// For that, it also accepts a step that was resolved ([Scheduler.Resolve]), and keeps it.
//
// Errors: those of RetryNow, [ErrFormatLevel], and:
//   - [ErrInvalid] for no steps, more than 10,000 steps, or a step of another run.
//   - [ErrInvalid] for an [Undo] or Finally step, unless it is such an AtMostOnce step.
//   - [ErrConflict] if any other step or its parent has succeeded.
//   - [ErrConflict] if the run has a failed Undo step, or is unfinished and not paused
//     by [PauseOnFailure].
func (s *Scheduler) RetrySteps(ctx context.Context, run RunID, steps ...RunID) (err error) {
	defer annotate(&err, "retry steps of run %v", run)
	if err := s.checkAndSyncRun(ctx, run); err != nil {
		return err
	}
	ids, err := stepIDs(steps)
	if err != nil {
		return err
	}
	return componentsOf(s).node.Workflows.RetrySteps(ctx, store.RunID(run), ids)
}

func stepIDs(steps []RunID) ([]store.RunID, error) {
	if len(steps) == 0 || len(steps) > store.MaxNeeds {
		return nil, fmt.Errorf("number of steps must be between 1 and %d, got %d: %w", store.MaxNeeds, len(steps), ErrInvalid)
	}
	ids := make([]store.RunID, len(steps))
	for i, id := range steps {
		ids[i] = store.RunID(id)
	}
	return ids, nil
}

// A RetryPlan describes the effect of a retry of a run; see [Scheduler.PlanRetry].
type RetryPlan struct {
	Strict  bool   `json:"strict,omitzero"`  // the run has [StrictRetry]
	Refusal string `json:"refusal,omitzero"` // why the retry would return [ErrConflict]; empty if it would be accepted

	// Steps holds the recorded steps in order of declaration, and is never nil. The steps
	// of a child workflow that runs again follow that child. If only failed cleanup would
	// be retried, it holds only those steps.
	Steps []PlannedStep `json:"steps"`
}

// NeedsConfirmation reports whether the retry would be accepted, and would repeat a step
// that succeeded or continue after one that ran because of the failure.
func (p RetryPlan) NeedsConfirmation() bool {
	return p.Refusal == "" && slices.ContainsFunc(p.Steps, func(s PlannedStep) bool {
		return s.AfterFailure || s.State == Succeeded && s.Action != RetryKeep
	})
}

// A RetryAction is a retry's treatment of a workflow step.
type RetryAction string

// The actions of a [PlannedStep].
const (
	RetryKeep   RetryAction = "keep"   // its outcome is kept
	RetryResume RetryAction = "resume" // it continues with its idempotency key, and its checkpoint or steps
	RetryRepeat RetryAction = "repeat" // it runs from the start
)

// A PlannedStep is one step of a [RetryPlan].
type PlannedStep struct {
	Run    RunID       `json:"run"`    // the step's latest record, which [Scheduler.RetrySteps] accepts
	Parent RunID       `json:"parent"` // the workflow or child workflow that declared it
	Step   string      `json:"step"`   // its name within that parent
	Task   string      `json:"task"`
	Queue  string      `json:"queue"`
	State  RunState    `json:"state"`
	Action RetryAction `json:"action"`

	// Reason explains Action. A step is kept for one of these reasons:
	//
	//   - "succeeded"
	//   - "resolved": [Scheduler.Resolve] recorded its result.
	//   - "handled": the handler recovered from its failure, or canceled it.
	//   - "abandoned": it is a signal wait that the handler gave up.
	//   - "at_most_once": it has [AtMostOnce], or else it would repeat.
	//   - "unfinished"
	//
	// It runs again for one of these:
	//
	//   - "failed", or "skipped" because a dependency failed.
	//   - "interrupted": it was canceled when its workflow ended.
	//   - "requested": RetrySteps names it.
	//   - "cleanup": it is an [Undo] or [Finally] step.
	//   - "cleaned_up", "dependency_cleaned_up": a Finally step reverted it or a dependency.
	//   - "compensated": it is a child workflow whose Undo steps ran.
	//   - "parent_restarted": its workflow runs again from the top.
	Reason string `json:"reason"`

	IdempotencyKey RunID `json:"idempotency_key,omitzero"` // with which a task runs again; zero if it is kept or gets a new one
	NewKey         bool  `json:"new_key,omitzero"`         // a task that has run before runs again with a new idempotency key
	AfterFailure   bool  `json:"after_failure,omitzero"`   // it is cleanup that ran, or ran after the handler had received the error
	Blocking       bool  `json:"blocking,omitzero"`        // it is a reason for the plan's Refusal
}

// PlanRetry returns how [Scheduler.RetryNow] would treat each step of a workflow or, if
// any steps are given, how [Scheduler.RetrySteps] would. It changes nothing. A retry that
// would be rejected is not an error; see [RetryPlan].Refusal. The plan of a run that is
// still in progress has only the steps of workflows that are paused by [PauseOnFailure].
//
// The plan is based on the recorded steps and their options. It cannot foresee a changed
// handler, or a different branch that the handler takes once a step succeeds. Steps that
// were recorded below format level 3 are planned as if they had neither [KeepDependents]
// nor [RepeatWithNeeds].
//
// Errors: [ErrNotFound], and [ErrInvalid] and [ErrFormatLevel] as for RetrySteps.
func (s *Scheduler) PlanRetry(ctx context.Context, run RunID, steps ...RunID) (_ RetryPlan, err error) {
	defer annotate(&err, "plan retry of run %v", run)
	var ids []store.RunID
	if err = s.checkAndSyncRun(ctx, run); err == nil && len(steps) > 0 {
		ids, err = stepIDs(steps)
	}
	if err != nil {
		return RetryPlan{}, err
	}
	plan, err := componentsOf(s).node.Workflows.PlanRetry(ctx, store.RunID(run), ids)
	if err != nil {
		return RetryPlan{}, err
	}

	public := RetryPlan{Strict: plan.Run.Spec.StrictRetry, Steps: make([]PlannedStep, len(plan.Steps))}
	if plan.Refusal != nil {
		public.Refusal = toPublicError(plan.Refusal).Error()
	}
	for i, step := range plan.Steps {
		public.Steps[i] = plannedStepOf(step)
	}
	return public, nil
}

func plannedStepOf(step retryplan.Step) PlannedStep {
	r := publicFinishedRun(step.Record)
	p := PlannedStep{
		Run: r.ID, Parent: r.Parent, Step: r.Step, Task: r.Task, Queue: r.Queue, State: r.State,
		Action: RetryAction(step.Action), Reason: string(step.Reason), AfterFailure: step.AfterFailure, Blocking: step.Objection != 0,
	}
	if step.Record.Step.Kind == store.StepTask && step.Action != retryplan.Keep {
		p.IdempotencyKey, p.NewKey = RunID(step.Key), step.Key.IsZero() && retryplan.HasRun(step.Record)
	}
	return p
}
