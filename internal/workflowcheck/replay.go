package workflowcheck

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"strings"
	"sync"
	"time"

	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/breakage"
	"github.com/escapement-go/scheduler/internal/workflow"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// timeLimit limits one replay.
const timeLimit = 10 * time.Second

// exitGrace is the time that a handler has to return after its replay. Then it is abandoned.
const exitGrace = time.Second

// A replayResult is the outcome of a dry run.
type replayResult struct {
	probe    *workflow.Probe
	timedOut bool

	// These are set only if the handler ended before the probe did.
	outcome store.Outcome
	reason  string // the error as it would be stored
	err     error
}

// replay executes run's handler under a probe, in a pool whose writes are discarded.
func (c *checker) replay(ctx context.Context, run *store.Run, steps []*store.Run) (result replayResult, err error) {
	probe := workflow.NewProbe(run, steps, c.node.Workflows.StepLog(run.ID))
	finished := make(chan replayResult, 1) // the handler may end after this function
	cfg := c.pool
	cfg.Slots, cfg.Grace = 1, exitGrace
	cfg.Handlers = map[string]worker.Handler{run.Spec.Task: cfg.Handlers[run.Spec.Task]}
	cfg.Report = func(context.Context, []store.Report) error { return nil }
	cfg.Checkpoint = func(context.Context, store.Checkpoint) error { return nil }
	cfg.Append = func(context.Context, []store.Append) ([]store.Code, error) { return nil, nil }
	cfg.Observer = worker.Observer{Finished: func(_ *worker.Execution, report store.Report, err error) {
		select {
		case <-probe.Done():
		default:
			finished <- replayResult{outcome: report.Outcome, reason: report.Error, err: err}
		}
	}}
	pool, err := worker.New(cfg)
	if err != nil {
		return result, err
	}

	poolCtx, stop := context.WithCancel(probe.Attach(ctx))
	var running sync.WaitGroup
	running.Go(func() { _ = pool.Run(poolCtx) }) // it fails only if the handler hangs
	defer running.Wait()
	defer stop()
	defer probe.End()
	pool.Assign([]worker.Assignment{{Run: asLeased(run), Fence: run.Fence + 1}}) //nolint:contextcheck // the pool cancels handlers with its own contexts

	limit := time.NewTimer(timeLimit)
	defer limit.Stop()
	select {
	case result = <-finished:
	case <-probe.Done():
	case <-limit.C:
		result.timedOut = true
	case <-ctx.Done():
		return result, ctx.Err()
	}
	result.probe = probe
	return result, nil
}

// asLeased returns run as a worker would get it, without the limits of a real attempt.
func asLeased(run *store.Run) *store.Run {
	leased := *run
	leased.Spec, leased.More = run.Spec.Copy(), new(*run.More)
	leased.State, leased.Fence, leased.Attempt = store.Running, run.Fence+1, run.Attempt+1
	leased.Spec.Uses, leased.Spec.HeartbeatTimeout, leased.Spec.Timeout, leased.More.Limit = nil, 0, 0, 0
	return &leased
}

const guardRemedy = "restore the step's name and place, or put the change behind scheduler.Version"

// judge returns the most serious problem that a replay has shown. It quotes no error of the
// application, which may hold values.
func (c *checker) judge(task string, r replayResult) breakage.Problem {
	problem := func(severity cron.Severity, remedy, format string, args ...any) breakage.Problem {
		cause := fmt.Sprintf("a workflow of task %q ", task) + fmt.Sprintf(format, args...)
		return breakage.Problem{Severity: severity, Rule: rule, Task: task, Cause: cause, Remedy: remedy}
	}
	const diverges = "would run the new step %q before or in place of its recorded step %q"
	const ignores = "would ignore fields of the recorded result of step %q: %.200s"
	const fieldRemedy = "keep each field's JSON name in a struct tag, or read the old name in an UnmarshalJSON method"

	d, diverged := r.probe.Divergence()
	panicked, isPanic := errors.AsType[*worker.PanicError](r.err)
	switch {
	case diverged && !d.Doubtful:
		return problem(cron.Fault, guardRemedy, diverges, d.Added, d.Recorded)
	case r.outcome == store.OutcomeMisfit:
		return problem(cron.Fault, "keep the step's task, signal and result type, or put the change behind scheduler.Version", "cannot continue: %s", r.reason)
	case isPanic && !r.probe.Complete():
		return problem(cron.Fault, "correct the code outside its steps, which a check executes without Setup", "panics when it is replayed: %s", describePanic(panicked.Value))
	}

	// The application wrote the results of its own steps with its own types. Another
	// program's result, or a signal, may always have had more fields.
	var doubtful breakage.Problem
	for _, result := range r.probe.IgnoredResults() {
		step, fields := result.Step, strings.Join(result.Fields, ", ")
		if step.Step.Kind == store.StepValue || step.Step.Kind == store.StepTask && c.pool.Handlers[step.Spec.Task] != nil {
			return problem(cron.Fault, fieldRemedy, ignores, step.Step.Name, fields)
		}
		doubtful = problem(cron.Warning, fieldRemedy, ignores, step.Step.Name, fields)
	}

	switch {
	case diverged:
		return problem(cron.Warning, guardRemedy, diverges+", unless that was on an error path", d.Added, d.Recorded)
	case r.timedOut && !r.probe.Complete():
		return timedOut(task)
	case isPanic:
		return problem(cron.Warning, "correct the code after its recorded steps", "panics after its replay: %s", describePanic(panicked.Value))
	case r.err != nil && !r.probe.Complete():
		return problem(cron.Warning, "move calls that can fail into steps", "was not checked, because its handler failed before reaching its last recorded step")
	}
	return doubtful
}

func describePanic(value any) string {
	if err, ok := value.(runtime.Error); ok {
		return err.Error()
	}
	return fmt.Sprintf("a value of type %T", value)
}
