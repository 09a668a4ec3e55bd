package workflowcheck

import (
	"context"
	"errors"
	"fmt"
	"runtime"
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
	pool, err := c.node.NewPool(cfg)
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

// problem returns a problem of the workflows of a task.
func problem(severity cron.Severity, task, name, remedy, format string, args ...any) breakage.Problem {
	cause := fmt.Sprintf("a workflow of task %q ", task) + fmt.Sprintf(format, args...)
	return breakage.Problem{Name: name, Severity: severity, Rule: rule, Task: task, Cause: cause, Remedy: remedy}
}

// judge returns the problems that a replay has shown, apart from those of values. It returns all,
// since one may be accepted. It quotes no error of the application, which may hold values.
func judge(task string, r replayResult, diverged []workflow.Divergence) (problems []breakage.Problem) {
	report := func(severity cron.Severity, name, remedy, format string, args ...any) {
		problems = append(problems, problem(severity, task, name, remedy, format, args...))
	}
	for _, d := range diverged {
		var unless string
		if d.Doubt != "" {
			unless = ", unless " + d.Doubt
		}
		report(faultIf(d.Doubt == ""), breakage.NewStep(task, d.Added), guardRemedy,
			"would run the new step %q before or in place of its recorded step %q%s", d.Added, d.Recorded, unless)
	}

	panicked, isPanic := errors.AsType[*worker.PanicError](r.err)
	switch complete := r.probe.Complete(); {
	case r.probe.ReadTypes().Undecodable: // the comparison of values reports that
	case r.outcome == store.OutcomeMisfit:
		report(cron.Fault, breakage.Name("step-mismatch", task),
			"keep the step's task, signal and result type, or put the change behind scheduler.Version", "cannot continue: %s", r.reason)
	case isPanic && !complete:
		report(cron.Fault, breakage.Name("replay-panic", task),
			"correct the code outside its steps, which a check executes without Setup", "panics when it is replayed: %s", describePanic(panicked.Value))
	case r.timedOut && !complete:
		problems = append(problems, timedOut(task))
	case isPanic:
		report(cron.Warning, breakage.Name("later-panic", task), "correct the code after its recorded steps", "panics after its replay: %s", describePanic(panicked.Value))
	case r.err != nil && !complete:
		report(cron.Warning, breakage.ReplayError(task),
			"move calls that can fail into steps", "was not checked, because its handler failed before reaching its last recorded step")
	}
	return problems
}

func describePanic(value any) string {
	if err, ok := value.(runtime.Error); ok {
		return err.Error()
	}
	return fmt.Sprintf("a value of type %T", value)
}
