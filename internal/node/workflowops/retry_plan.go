package workflowops

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/escapement-go/scheduler/internal/message"
	nodeerr "github.com/escapement-go/scheduler/internal/node/nodeerr"
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/internal/workflow/retryplan"
	"github.com/escapement-go/scheduler/store"
)

// maxNamedSteps limits the steps that the error of a rejected retry names.
const maxNamedSteps = 5

// A RetryPlan is the predicted effect of a retry.
type RetryPlan struct {
	Run     *store.Run
	Steps   []retryplan.Step
	Refusal error // that the retry would return; wraps [store.ErrConflict]
}

// PlanRetry returns the plan of [Service.Retry] or, if there are steps,
// [Service.RetrySteps]. It changes nothing.
func (r *Service) PlanRetry(ctx context.Context, id store.RunID, steps []store.RunID) (plan RetryPlan, err error) {
	if r.replica.Historical() { // it has no leader to catch up with
		return plan, fmt.Errorf("%w: a run in a historical view cannot be retried", store.ErrInvalid)
	}
	if ctx, err = r.replica.CatchUp(replica.Linearizable(ctx)); err != nil {
		return plan, err
	}
	for {
		if len(steps) > 0 {
			plan, err = r.planRetrySteps(ctx, id, steps)
		} else {
			plan, err = r.planRetryNow(ctx, id)
		}
		switch {
		case errors.Is(err, nodeerr.ErrOutdated):
			continue
		case errors.Is(err, store.ErrConflict) && plan.Run != nil:
			plan.Refusal, err = err, nil
		}
		return plan, err
	}
}

func (r *Service) planRetryNow(ctx context.Context, id store.RunID) (plan RetryPlan, err error) {
	if plan.Run, err = r.runs.Resolve(ctx, id); err != nil {
		return plan, err
	}
	run := plan.Run
	if cleanup, err := r.cleanupToRetry(run); len(cleanup) > 0 || err != nil {
		plan.Steps = retryplan.RetryCleanup(cleanup)
		return plan, cmp.Or(err, cleanupRefusal(plan.Steps))
	}
	if !run.Waits().ContinuedAs.IsZero() {
		latest, err := r.runs.Latest(ctx, id)
		if err == nil {
			return r.planRetryNow(ctx, latest.ID)
		}
		if !errors.Is(err, store.ErrNotFound) {
			return plan, err
		}
	}

	switch paused := r.runs.PausedIn(run.ID); {
	case len(paused) > 0:
		plan.Steps, err = r.planPaused(ctx, paused)
		return plan, err
	case run.State == store.Succeeded:
		return plan, fmt.Errorf(message.AlreadyFinished+": %w", run.State, store.ErrConflict)
	case !run.State.Final():
		return plan, r.checkCommand(&store.RunCommand{ID: run.ID})
	}
	plan.Steps, err = r.planCommand(ctx, run, nil)
	return plan, err
}

// planPaused joins the plans of the workflows that [Service.retryPausedIn] retries.
func (r *Service) planPaused(ctx context.Context, paused []*store.Run) (all []retryplan.Step, refused error) {
	for _, run := range paused {
		steps, err := r.planCommand(ctx, run, nil)
		if err != nil && !errors.Is(err, store.ErrConflict) {
			return nil, err
		}
		all, refused = append(all, steps...), cmp.Or(err, refused)
	}
	return all, refused
}

func (r *Service) planRetrySteps(ctx context.Context, id store.RunID, steps []store.RunID) (plan RetryPlan, err error) {
	var forced []store.RunID
	if plan.Run, forced, err = r.checkRetrySteps(ctx, id, steps); err == nil {
		plan.Steps, err = r.planCommand(ctx, plan.Run, forced)
	}
	return plan, err
}

// planCommand plans the command that retries run, and returns the error that it would get.
func (r *Service) planCommand(ctx context.Context, run *store.Run, forced []store.RunID) ([]retryplan.Step, error) {
	c, err := r.retryCommand(ctx, run)
	if errors.Is(err, store.ErrNotFound) {
		err = nodeerr.ErrOutdated // it was retried or deleted meanwhile
	}
	if err != nil {
		return nil, err
	}
	if run.HubSource() != nil {
		return nil, fmt.Errorf("the run belongs to this site's hub; retry it there: %w", store.ErrConflict)
	}
	steps, err := r.planSteps(ctx, c.Row, forced)
	return steps, cmp.Or(err, r.checkCommand(&c))
}

func (r *Service) checkCommand(c *store.RunCommand) error {
	var res store.Result
	r.replica.View(func(st *store.State) { res = st.CheckRetry(c) })
	if res.Code == store.CodeNotFound {
		return nodeerr.ErrOutdated // it has finished meanwhile
	}
	return nodeerr.ResultError(res)
}

// checkRetry returns [nodeerr.ErrNotResumable] if the planner objects to a retry of run. forced
// holds the steps that the caller has named, and the child workflows that contain them.
func (r *Service) checkRetry(ctx context.Context, run *store.Run, forced []store.RunID) error {
	if !retryplan.MayObject(run) {
		return nil
	}
	_, err := r.planSteps(ctx, run, forced)
	return err
}

// planSteps is like [Service.checkRetry], but always returns the plan.
func (r *Service) planSteps(ctx context.Context, run *store.Run, forced []store.RunID) ([]retryplan.Step, error) {
	steps, err := retryplan.Make(r.planSource(ctx), run, forced)
	if err != nil {
		return nil, err
	}

	// Naming a successful at-most-once step only lifts its protection.
	runsAgain := make(map[store.RunID]bool, len(forced))
	for i := 0; len(forced) > 0 && i < len(steps); i++ {
		runsAgain[steps[i].Record.ID] = steps[i].Action != retryplan.Keep
	}
	for _, id := range forced {
		if runsAgain[id] {
			continue
		}
		if step, err := r.runs.Find(id); err != nil {
			return nil, fmt.Errorf("step %v: %w", id, err)
		} else if retryplan.SucceededAtMostOnce(step) && step.Resolution() == nil {
			return steps, succeededStepError(step)
		}
	}
	return steps, refusal(run, steps)
}

func (r *Service) planSource(ctx context.Context) retryplan.Source {
	return retryplan.Source{Run: r.runs.Find, Level1: !r.replica.AtLevel(store.Level2), Steps: func(id store.RunID) (steps []*store.Run, _ error) {
		for step, err := range r.runs.AllSteps(ctx, id) {
			if err != nil {
				return nil, err
			}
			steps = append(steps, step)
		}
		return steps, nil
	}}
}

// Remedies for a rejected retry, for users with and without Go.
const (
	retryStepsHint = `"escapement runs retry-steps" (in Go, RetrySteps)`
	startOverHint  = `start over with "escapement runs again" (in Go, RunAgain)`
)

// refusal returns the error for the most important objection in a plan of run, or nil.
func refusal(run *store.Run, plan []retryplan.Step) error {
	const nameIt = "pass its ID to " + retryStepsHint
	objecting := func(o retryplan.Objection) (steps []*store.Run) {
		for _, step := range plan {
			if step.Objection == o {
				steps = append(steps, step.Record)
			}
		}
		return steps
	}

	if steps := objecting(retryplan.RanAfterFailure); len(steps) > 0 {
		remedy := "to continue anyway, pass the failed steps to " + retryStepsHint + ", or " + startOverHint
		if run.Steps().Undone || slices.ContainsFunc(steps, func(s *store.Run) bool { return s.Step.When == store.StepUndo }) {
			remedy = startOverHint
		}
		return fmt.Errorf("the workflow has StrictRetry, and %s ran because of the failure; %s: %w", nameSteps(steps), remedy, nodeerr.ErrNotResumable)
	}
	if steps := objecting(retryplan.RepeatsStrictStep); len(steps) > 0 {
		return fmt.Errorf("%s would start over, which StrictRetry does not allow; %s: %w", nameSteps(steps), startOverHint, nodeerr.ErrNotResumable)
	}
	if steps := objecting(retryplan.UnknownOutcome); len(steps) > 0 {
		return unknownOutcomeError(steps[0], `record its result with "escapement runs resolve" (in Go, Resolve) or, to repeat it, `+nameIt)
	}
	if steps := objecting(retryplan.RepeatsAtMostOnce); len(steps) > 0 {
		return fmt.Errorf("at-most-once step %q (%v) has succeeded and would run again; to allow that, %s: %w", steps[0].Step.Name, steps[0].ID, nameIt, nodeerr.ErrNotResumable)
	}
	return nil
}

// cleanupRefusal is like refusal for a plan that retries only cleanup steps.
func cleanupRefusal(plan []retryplan.Step) error {
	for _, step := range plan {
		if step.Objection != 0 {
			return unknownOutcomeError(step.Record, "retry the step by its own run ID")
		}
	}
	return nil
}

// unknownOutcomeError rejects a retry that would repeat an at-most-once workflow
// step with an unknown outcome. remedy describes how to repeat it deliberately.
func unknownOutcomeError(step *store.Run, remedy string) error {
	kind := "at-most-once step"
	if !step.Spec.AtMostOnce { // it was lost with its site
		kind = "step"
	}
	return fmt.Errorf("%s %q (%v) has an unknown outcome; check its side effects, then %s: %w", kind, step.Step.Name, step.ID, remedy, nodeerr.ErrNotResumable)
}

func nameSteps(steps []*store.Run) string {
	var names []string
	for _, step := range steps[:min(len(steps), maxNamedSteps)] {
		names = append(names, fmt.Sprintf("step %q (%v)", step.Step.Name, step.ID))
	}
	text := strings.Join(names, ", ")
	if more := len(steps) - len(names); more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	return text
}
