package runs_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

const day = 24 * time.Hour

var (
	plain = scheduler.NewTask[string, string]("job")   // fails if its input starts with "fail"
	outer = scheduler.NewTask[string, string]("outer") // runs plain, then inner
	inner = scheduler.NewTask[string, string]("inner") // runs plain twice; only the second may fail
	waits = scheduler.NewTask[string, string]("waits") // returns the value of answer

	answer = scheduler.NewSignal[string]("answer")
)

// erasureApp holds the handlers of the tasks above.
type erasureApp struct {
	fixed atomic.Bool  // plain no longer fails
	calls atomic.Int64 // of plain
}

func (a *erasureApp) options(more ...scheduler.Option) []scheduler.Option {
	return append(more,
		scheduler.WithHandler(plain, func(ctx context.Context, in string) (string, error) {
			a.calls.Add(1)
			scheduler.Current(ctx).Logger().Info("processing", "input", in)
			if strings.HasPrefix(in, "fail") && !a.fixed.Load() {
				return "", scheduler.Permanent(errors.New("cannot process " + in))
			}
			return "result of " + in, nil
		}),
		scheduler.WithHandler(waits, func(ctx context.Context, _ string) (string, error) { return answer.Receive(ctx, "answer").Wait(ctx) }),
		scheduler.WithHandler(outer, func(ctx context.Context, in string) (string, error) {
			return inner.Step(ctx, "inner", in, scheduler.Needs(plain.Step(ctx, "first", "first "+in))).Wait(ctx)
		}),
		scheduler.WithHandler(inner, func(ctx context.Context, in string) (string, error) {
			return plain.Step(ctx, "last", in, scheduler.Needs(plain.Step(ctx, "second", "second "+in))).Wait(ctx)
		}),
	)
}

// finish runs a task to its end, whatever the outcome.
func finish(t *testing.T, s *scheduler.Scheduler, task scheduler.Task[string, string], in string, opts ...scheduler.RunOption) scheduler.RunID {
	t.Helper()
	id := apitest.Enqueue(t, s, task, in, opts...).ID()
	apitest.NoError(t, apitest.ErrOf(s.Await(t.Context(), id)))
	return id
}

func enqueueMany(t *testing.T, s *scheduler.Scheduler, task scheduler.Task[string, string], in string, n int, opts ...scheduler.RunOption) {
	t.Helper()
	apitest.NoError(t, apitest.ErrOf(task.EnqueueMany(t.Context(), s, slices.Repeat([]string{in}, n), opts...)))
}

func exists(t *testing.T, s *scheduler.Scheduler, id scheduler.RunID) bool {
	t.Helper()
	_, err := s.Get(t.Context(), id)
	if !errors.Is(err, scheduler.ErrNotFound) {
		apitest.NoError(t, err)
	}
	return err == nil
}

func countListed(t *testing.T, s *scheduler.Scheduler, f scheduler.RunFilter) int {
	t.Helper()
	return len(apitest.Collect(t, s.Runs(t.Context(), f)))
}
