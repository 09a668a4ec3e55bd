package main

import (
	"context"
	"strconv"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/bench/internal/program"
)

// taskStepsWorkload is the workflows workload with steps that are queued as runs of
// their own. The steps of DBOS execute inside the workflow, so it has no result here.
var taskStepsWorkload = workload{name: "task-steps", systems: []*systemUnderTest{escapementSystem}, run: taskSteps, metrics: []metric{
	{"Task steps of 64 workflows", "steps/s"}, {"Ten task steps, p50", "ms"},
}}

func taskSteps(ctx context.Context, t *benchmarkRun) ([]float64, error) {
	system := &systemUnderTest{name: t.system.name, withEngine: withTaskStepEngine}
	return workflows(ctx, &benchmarkRun{system: system, dir: t.dir})
}

func withTaskStepEngine(ctx context.Context, dir string, handle func(), use func(workflowFunc) error) error {
	stepTask := scheduler.NewTask[int, int]("line item")
	step := scheduler.WithHandler(stepTask, func(_ context.Context, i int) (int, error) { handle(); return i, nil })
	workflow := scheduler.WithFunc(invoiceTask, func(ctx context.Context, _ invoicePayload) error {
		for i := range workflowSteps {
			if _, err := stepTask.Step(ctx, strconv.Itoa(i), i).Wait(ctx); err != nil {
				return err
			}
		}
		return nil
	})
	return program.NodeIn(ctx, dir, func(s *scheduler.Scheduler) error {
		return use(func(ctx context.Context, in invoicePayload) error {
			future, err := invoiceTask.Enqueue(ctx, s, in)
			if err == nil {
				_, err = future.Wait(ctx)
			}
			return err
		})
	}, workflow, step, scheduler.WithConcurrency(callers))
}
