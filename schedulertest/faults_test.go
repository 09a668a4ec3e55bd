package schedulertest_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/schedulertest"
)

var pay = scheduler.NewTask[int, int]("pay")

func TestFailNext_RepeatsSideEffects(t *testing.T) {
	paid := 0
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		s.FailNext("pay", errors.New("response lost"))
		f, err := pay.Enqueue(t.Context(), s, 7)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := f.Wait(t.Context()); err != nil || paid != 2 {
			t.Errorf("paid %d times, %v; want 2", paid, err)
		}
	}, scheduler.WithHandler(pay, func(_ context.Context, n int) (int, error) { paid++; return n, nil }))
}

func TestCrashWorker_ReexecutesRuns(t *testing.T) {
	var causes []error
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		f, err := pay.Enqueue(t.Context(), s, 7)
		if err != nil {
			t.Fatal(err)
		}
		s.Advance(time.Minute)
		if lost := s.CrashWorker(); lost != 1 {
			t.Errorf("CrashWorker() = %d, want 1", lost)
		}
		if _, err := f.Wait(t.Context()); err != nil {
			t.Error(err)
		}
		s.Advance(0)
		if len(causes) != 2 || !errors.Is(causes[0], scheduler.ErrLeaseLost) || causes[1] != nil {
			t.Errorf("causes = %v, want ErrLeaseLost and nil", causes)
		}
	}, scheduler.WithHandler(pay, func(ctx context.Context, n int) (int, error) {
		select {
		case <-ctx.Done():
		case <-time.After(time.Hour):
		}
		causes = append(causes, context.Cause(ctx))
		return n, nil
	}))
}

func TestCrashWorker_SparesSuspendedWorkflow(t *testing.T) {
	order := scheduler.NewTask[int, int]("order")
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		f, err := order.Enqueue(t.Context(), s, 7)
		if err != nil {
			t.Fatal(err)
		}
		s.Advance(5 * time.Minute)
		if lost := s.CrashWorker(); lost != 1 {
			t.Errorf("CrashWorker() = %d, want 1 (the step)", lost)
		}
		if n, err := f.Wait(t.Context()); n != 7 || err != nil {
			t.Errorf("got %d, %v", n, err)
		}
	},
		scheduler.WithHandler(order, func(ctx context.Context, n int) (int, error) { return pay.Step(ctx, "pay", n).Wait(ctx) }),
		scheduler.WithHandler(pay, func(_ context.Context, n int) (int, error) { time.Sleep(10 * time.Minute); return n, nil }))
}

func TestWantTicks(t *testing.T) {
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		s.Advance(2 * 24 * time.Hour)
		s.WantTicks(t, "bill", "Sat 2000-01-01 06:00 ran", "Sun 2000-01-02 06:00 ran")
	}, scheduler.WithCron("bill", "0 6 * * *", func(context.Context) error { return nil }))
}

func TestCall_RunsOneAttempt(t *testing.T) {
	got, err := schedulertest.Call(t, func(ctx context.Context, n int) (string, error) {
		return scheduler.Current(ctx).Run().Meta["who"], nil
	}, 7, scheduler.Meta("who", "ann"))
	if got != "ann" || err != nil {
		t.Errorf("got %q, %v", got, err)
	}
	broken := errors.New("broken")
	if _, err := schedulertest.Call(t, func(context.Context, int) (int, error) { return 0, broken }, 7); !errors.Is(err, broken) {
		t.Errorf("got %v, want the handler's own error", err)
	}
	if err := schedulertest.CallFunc(t, func(context.Context, int) error { return broken }, 7); !errors.Is(err, broken) {
		t.Errorf("got %v, want the handler's own error", err)
	}

	calls, later := 0, scheduler.Snooze(time.Millisecond)
	_, err = schedulertest.Call(t, func(context.Context, int) (int, error) {
		if calls++; calls > 1 {
			return 0, nil
		}
		return 0, later
	}, 7)
	if calls != 1 || !errors.Is(err, later) {
		t.Errorf("a handler that snoozes was called %d times, and returned %v", calls, err)
	}
}
