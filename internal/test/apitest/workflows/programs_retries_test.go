//go:build !legacy

package workflows_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
	"github.com/escapement-go/scheduler/schedulertest"
)

// The rules of StrictRetry are simple enough to check without an interpreter.
func TestLongPrograms_ObeyStrictRetry(t *testing.T) {
	for n := range (*programCount/2 + batchSize - 1) / batchSize {
		t.Run(fmt.Sprint(n), func(t *testing.T) {
			b := newBatch(n, everything)
			b.operator = (*execution).operateStrictly
			if n%16 == 1 {
				schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
					remotetest.StartWorker(t, s.Scheduler, b.handlers()...)
					b.run(t, s)
				}, quiet, scheduler.WithConcurrency(scheduler.NoWorkers))
			} else {
				b.runLocally(t)
			}
			for _, x := range b.executions {
				if last := x.trace[len(x.trace)-1]; strings.HasPrefix(last, operatorFailed) {
					t.Errorf("%v%s\ntrace %q", x.program, last, x.trace)
				}
			}
		})
	}
}

// A stepTree holds the latest record of each step of a workflow and its descendants, by name.
type stepTree map[string]scheduler.Run

func readTree(ctx context.Context, s *scheduler.Scheduler, id scheduler.RunID, tree stepTree) error {
	var steps []scheduler.Run
	for step, err := range s.Runs(ctx, scheduler.RunFilter{Parent: id}) {
		if err != nil {
			return err
		}
		steps = append(steps, step)
	}
	slices.SortFunc(steps, func(a, b scheduler.Run) int { return a.StepNumber - b.StepNumber })
	for _, step := range steps {
		tree[step.Step] = step
		if step.Steps > 0 {
			if err := readTree(ctx, s, step.ID, tree); err != nil {
				return err
			}
		}
	}
	return nil
}

// A retryObserver compares the steps of a program before and after a retry.
type retryObserver struct {
	*execution
	before, after stepTree
	earlier       []call // the handler calls before the retry
}

func (x *execution) observeRetry(ctx context.Context, s *scheduler.Scheduler, id scheduler.RunID) (*retryObserver, error) {
	o := &retryObserver{execution: x, before: stepTree{}, after: stepTree{}, earlier: x.takeCalls()}
	return o, readTree(ctx, s, id, o.before)
}

func (x *execution) takeCalls() (calls []call) {
	x.mu.Lock()
	defer x.mu.Unlock()
	calls, x.calls = x.calls, nil
	return calls
}

// retry retries a program, and checks that the retry does what its plan says.
func (x *execution) retry(ctx context.Context, s *scheduler.Scheduler, id scheduler.RunID) error {
	o, err := x.observeRetry(ctx, s, id)
	if err != nil {
		return err
	}
	plan, err := s.PlanRetry(ctx, id)
	if err != nil {
		return err
	}
	if err := s.RetryNow(ctx, id); err != nil {
		return err
	}
	if _, err := x.await(ctx, s, id, 0); err != nil {
		return err
	}
	return o.checkPlan(plan, x.takeCalls())
}

func (o *retryObserver) checkPlan(plan scheduler.RetryPlan, calls []call) error {
	for _, c := range calls {
		i := slices.IndexFunc(plan.Steps, func(step scheduler.PlannedStep) bool { return step.Step == c.effect })
		before, existed := o.before[c.effect]
		switch {
		case !existed, before.Undo, before.StepKind != "":
		case i < 0 || plan.Steps[i].Action == scheduler.RetryKeep:
			return fmt.Errorf("%s ran again, but the plan is %+v", c.effect, plan)
		case plan.Steps[i].IdempotencyKey != c.key && (!plan.Steps[i].IdempotencyKey.IsZero() || slices.ContainsFunc(o.earlier, func(e call) bool { return e.key == c.key })):
			return fmt.Errorf("%s ran with the key %v, but was planned as %+v", c.effect, c.key, plan.Steps[i])
		}
	}
	for _, step := range plan.Steps {
		repeats := step.Task == effectTask.Name() && step.State == scheduler.Succeeded && step.Action != scheduler.RetryKeep
		if repeats && !o.before[step.Step].Undo && !slices.ContainsFunc(calls, func(c call) bool { return c.effect == step.Step }) && !o.mayChangeBranch() {
			return fmt.Errorf("%s did not run again, but was planned as %+v", step.Step, step)
		}
	}
	return nil
}

// mayChangeBranch reports whether the retry can skip steps that ran before.
func (p *program) mayChangeBranch() bool {
	return slices.ContainsFunc(p.ops, func(o *op) bool { return o.handled && len(o.fallback) > 0 })
}

// operateStrictly runs the program with StrictRetry, retries it, and checks the three rules.
func (x *execution) operateStrictly(ctx context.Context, s *scheduler.Scheduler) error {
	x.reacts = true
	run, err := x.start(ctx, s, scheduler.StrictRetry())
	if err != nil || run.State == scheduler.Succeeded || len(run.FailedCleanup) > 0 { // RetryNow would retry only the cleanup
		return err
	}
	x.repaired.Store(true)
	o, err := x.observeRetry(ctx, s, run.ID)
	if err != nil {
		return err
	}

	plan, err := s.PlanRetry(ctx, run.ID)
	if err != nil {
		return err
	}
	refusal := s.RetryNow(ctx, run.ID)
	if err := o.checkRefusal(run, plan, refusal); err != nil {
		return err
	}
	if refusal != nil {
		var named []scheduler.RunID
		for _, step := range plan.Steps {
			if r := o.before[step.Step]; step.Action != scheduler.RetryKeep && !r.Undo && !r.Finally {
				named = append(named, step.Run)
			}
		}
		if len(named) == 0 {
			return nil
		}
		compensated := slices.ContainsFunc(plan.Steps, func(step scheduler.PlannedStep) bool {
			return step.Action != scheduler.RetryKeep && o.before[step.Step].Undone
		})
		if err := s.RetrySteps(ctx, run.ID, named...); (err != nil) != (run.Undone || compensated) {
			return fmt.Errorf("RetrySteps = %v, with the plan %+v", err, plan)
		} else if err != nil {
			return nil //nolint:nilerr // the refusal was expected
		}
	}

	if err := o.answerOpenWait(ctx, s); err != nil {
		return err
	}
	if run, err = x.await(ctx, s, run.ID, 0); err != nil {
		return err
	}
	if run.State != scheduler.Succeeded && !run.TimedOut {
		return fmt.Errorf("the retry ended as %v: %s", run.State, run.Error)
	}
	if err := readTree(ctx, s, run.ID, o.after); err != nil {
		return err
	}
	return errors.Join(o.checkSuccessesStand(), o.checkContinuations(x.takeCalls()))
}

// checkSuccessesStand checks rule 1 on the records.
func (o *retryObserver) checkSuccessesStand() error {
	for name, before := range o.before {
		if after := o.after[name]; before.State == scheduler.Succeeded && before.StepKind != "marker" && (after.ID != before.ID || !after.Finished.Equal(before.Finished)) {
			return fmt.Errorf("rule 1: %s had succeeded, but ran again", name)
		}
	}
	return nil
}

// checkContinuations checks rules 1 and 2 on the handler calls after the retry, and on timers.
func (o *retryObserver) checkContinuations(calls []call) error {
	for _, c := range calls {
		if o.before[c.effect].State == scheduler.Succeeded {
			return fmt.Errorf("rule 1: the handler of %s was called again", c.effect)
		}
		for _, e := range o.earlier {
			if e.effect == c.effect && (e.key != c.key || e.checkpointed && !c.resumed) {
				return fmt.Errorf("rule 2: %+v does not continue %+v", c, e)
			}
		}
	}
	for _, op := range o.ops {
		before, after := o.before[op.name()], o.after[op.name()]
		if op.kind != opSleep || before.State != scheduler.Canceled || after.State != scheduler.Succeeded {
			continue
		}
		due := before.Created.Add(2 * op.takes)
		if late := min(after.Finished.Sub(due), after.Finished.Sub(after.Created)); late > time.Second/2 || after.Finished.Before(due) {
			return fmt.Errorf("rule 2: %s was due at %v, but ended at %v", op.name(), due, after.Finished)
		}
	}
	return nil
}

// answerOpenWait sends the next message to the ID that its wait had before the retry.
func (o *retryObserver) answerOpenWait(ctx context.Context, s *scheduler.Scheduler) error {
	for _, wait := range o.before {
		if wait.Task == programSignal.Name() && wait.State == scheduler.Canceled && o.sent < len(o.signalGaps) && o.timeout == 0 {
			if err := programSignal.Send(ctx, s, wait.ID, o.sent+1); err != nil {
				return fmt.Errorf("rule 2: send to %s: %w", wait.Step, err)
			}
			o.sent++
		}
	}
	return nil
}

// checkRefusal checks rule 3.
func (o *retryObserver) checkRefusal(run scheduler.Run, plan scheduler.RetryPlan, refusal error) error {
	must, may := o.reactions(run, true)
	switch {
	case (plan.Refusal != "") != (refusal != nil):
		return fmt.Errorf("RetryNow = %v, but the plan is %+v", refusal, plan)
	case refusal == nil && (len(must) > 0 || run.Undone):
		return fmt.Errorf("rule 3: RetryNow was accepted although %q ran", must)
	case refusal == nil:
		return nil
	case !errors.Is(refusal, scheduler.ErrConflict) || !slices.ContainsFunc(plan.Steps, func(s scheduler.PlannedStep) bool { return s.Blocking && strings.Contains(refusal.Error(), s.Step) }):
		return fmt.Errorf("rule 3: RetryNow = %w, which is no conflict that names a step", refusal)
	}
	for _, step := range plan.Steps {
		r := o.before[step.Step]
		if required := slices.Contains(must, step.Step); required && !step.Blocking || step.Blocking && !required && !slices.Contains(may, step.Step) && !r.Undone && (!r.Undo || r.Attempt == 0) {
			return fmt.Errorf("rule 3: planned %+v, but %q ran because of the failure, and perhaps %q", step, must, may)
		}
	}
	return nil
}

// reactions returns the steps in a workflow that ran because of the failure. Those in may
// did so only if an interruption came before a handler could act on an error.
func (o *retryObserver) reactions(workflow scheduler.Run, certain bool) (must, may []string) {
	for name, step := range o.before {
		cleanup := step.Undo || step.Finally
		switch {
		case step.Parent != workflow.ID:
		case step.Attempt > 0 && (cleanup || strings.HasPrefix(name, reaction)):
			if certain && (cleanup || workflow.State == scheduler.Failed && !workflow.TimedOut) {
				must = append(must, name)
			} else {
				may = append(may, name)
			}
		case step.Steps > 0 && step.State != scheduler.Succeeded:
			handled := slices.ContainsFunc(o.ops, func(op *op) bool { return op.name() == name && op.handled })
			returned := workflow.State == scheduler.Failed && !workflow.TimedOut || o.before[reaction+name].ID.IsZero()
			inMust, inMay := o.reactions(step, certain && !handled && returned)
			must, may = append(must, inMust...), append(may, inMay...)
		}
	}
	return must, may
}
