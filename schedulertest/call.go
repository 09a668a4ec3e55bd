package schedulertest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"testing"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/workflow"
)

// errHandlerFailed is reported to the scheduler in place of the handler's error, so that an
// error such as [scheduler.Snooze] cannot cause a second attempt.
var errHandlerFailed = errors.New("handler returned an error")

// Call runs one attempt of a handler and returns its result and error. The input
// and result pass through JSON, and [scheduler.Current], inline steps, progress and
// checkpoints all work. It can be used inside or outside [Run]. Inside, it skips the
// handler's waits; with [RealIO], that does not move [Scheduler.Now].
func Call[In, Out any](tb testing.TB, f func(ctx context.Context, in In) (Out, error), in In, opts ...scheduler.RunOption) (Out, error) {
	tb.Helper()
	var handlerErr error // the run stores only the message
	task := scheduler.NewTask[In, Out]("call", scheduler.Retry(scheduler.Backoff{Attempts: 1}))
	mode := modeForCall(tb)
	s, err := scheduler.New(append(mode.options(), failOnBlockedBranch(tb, new(workflow.BranchMonitor)), scheduler.WithLogger(slog.New(slog.DiscardHandler)), scheduler.WithHandler(task, func(ctx context.Context, in In) (Out, error) {
		out, err := f(ctx, in)
		if handlerErr = err; err != nil {
			err = errHandlerFailed
		}
		return out, err
	}))...)
	if err != nil {
		tb.Fatal(err)
	}
	if err := mode.start(s); err != nil {
		tb.Fatal(err)
	}
	defer func() {
		mode.stop()
		if err := s.Shutdown(context.WithoutCancel(tb.Context())); err != nil {
			tb.Errorf("shutdown: %v", err)
		}
	}()

	run, err := task.Enqueue(tb.Context(), s, in, opts...)
	if err != nil {
		tb.Fatal(err)
	}
	out, err := run.Wait(tb.Context())
	err = cmp.Or(handlerErr, err)
	if errors.Is(err, scheduler.ErrUnknownTask) {
		err = fmt.Errorf("%w; to test a handler that uses other tasks, register them with schedulertest.Run instead of using Call", err)
	}
	return out, err
}

// CallFunc is like [Call] for a handler without a result.
func CallFunc[In any](tb testing.TB, f func(ctx context.Context, in In) error, in In, opts ...scheduler.RunOption) error {
	tb.Helper()
	_, err := Call(tb, func(ctx context.Context, in In) (scheduler.None, error) { return scheduler.None{}, f(ctx, in) }, in, opts...)
	return err
}
