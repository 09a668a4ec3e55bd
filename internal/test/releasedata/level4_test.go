package releasedata_test

// This file is also compiled into the fixture generators from 9bc8fd90 on. The
// fixtures contain half-done runs of these workflows, so do not change the steps.

import (
	"context"
	"errors"

	"github.com/escapement-go/scheduler"
)

var (
	approval   = scheduler.NewTask[string, string]("approval", scheduler.StrictRetry(), scheduler.PauseOnFailure(century))
	settlement = scheduler.NewTask[string, string]("settlement", scheduler.StrictRetry(), scheduler.PauseOnFailure(century))
	export     = scheduler.NewTask[string, string]("export")
)

// crasher returns a task whose runs killed the generator's remote worker, twice each. The
// runs are suspects, and the task is held.
func crasher(phase string) scheduler.Task[string, string] {
	return scheduler.NewTask[string, string]("crasher-" + phase)
}

// level4Workflows returns handlers that use the workflow features of format level 4. An
// approval fails with denial, unless that is nil. The handler of decline is that of [workflows].
func level4Workflows(denial error) []scheduler.Option {
	return []scheduler.Option{
		scheduler.WithHandler(approval, func(ctx context.Context, id string) (string, error) {
			return scheduler.Step(ctx, "ask", func(context.Context) (string, error) { return id, denial })
		}),
		scheduler.WithHandler(settlement, runSettlement),
		scheduler.WithHandler(export, runExport),
	}
}

// runSettlement pauses until its step is resolved, and returns that result after a signal.
func runSettlement(ctx context.Context, id string) (string, error) {
	receipt, err := decline.Step(ctx, "pay", id).Wait(ctx)
	if err != nil {
		return "", err
	}
	_, err = proceed.Receive(ctx, "booked").Wait(ctx)
	return receipt, err
}

// runExport fails after its checkpoint and one more item. Its retry resumes.
func runExport(ctx context.Context, _ string) (string, error) {
	x := scheduler.Current(ctx)
	if x.Resume(new(string)) {
		return "", entries.Append(ctx, "resumed")
	}
	if err := entries.Append(ctx, "kept"); err != nil {
		return "", err
	}
	if err := x.Checkpoint("halfway"); err != nil {
		return "", err
	}
	if err := entries.Append(ctx, "abandoned"); err != nil {
		return "", err
	}
	return "", errors.New("connection reset")
}
