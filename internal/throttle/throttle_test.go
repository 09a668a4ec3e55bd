package throttle_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler/internal/throttle"
)

// work simulates ten slices of work, 1.5 ms in total, and returns the elapsed
// virtual time.
func work(ctx context.Context) time.Duration {
	start := time.Now()
	for i := 0; ctx.Err() == nil && i < 30; i++ {
		time.Sleep(50 * time.Microsecond)
	}
	return time.Since(start)
}

func TestBudget_PausesAfterEachSlice(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for budget, want := range map[*throttle.CPUBudget]time.Duration{
			nil:                       1500 * time.Microsecond,
			{Pause: time.Millisecond}: 11500 * time.Microsecond,
		} {
			if got := work(budget.Context(t.Context())); got != want {
				t.Errorf("budget %v: work took %v, want %v", budget, got, want)
			}
		}
	})
}

func TestBudget_CancellationEndsPause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cause := errors.New("enough")
		parent, cancel := context.WithTimeoutCause(t.Context(), time.Second, cause)
		defer cancel()
		ctx := (&throttle.CPUBudget{Pause: time.Hour}).Context(parent)
		if got := work(ctx); got != time.Second || !errors.Is(context.Cause(ctx), cause) {
			t.Errorf("work ended after %v with %v, want 1s and %v", got, context.Cause(ctx), cause)
		}
	})
}
