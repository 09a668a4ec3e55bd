package throttle_test

import (
	"context"
	"errors"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler/internal/throttle"
)

// works asks its context after each bit of work, as long queries do, and returns how long all of it has taken.
func works(ctx context.Context, bits int, bit time.Duration) time.Duration {
	begun := time.Now()
	for range bits {
		time.Sleep(bit) // stands for work: in virtual time, nothing else takes any
		_ = ctx.Err()
	}
	return time.Since(begun)
}

func TestBudget_Context(t *testing.T) {
	const bit = 50 * time.Microsecond // three are a slice
	for name, test := range map[string]struct {
		budget      *throttle.Budget
		bits        int
		least, most time.Duration
	}{
		"rests for a millisecond after each slice":              {new(throttle.Budget), 198, 75 * time.Millisecond, 76 * time.Millisecond},
		"rests for many times as long as it has worked":         {&throttle.Budget{Rests: 200}, 200, 1900 * time.Millisecond, 2010 * time.Millisecond},
		"makes up for rests that were not used, slice by slice": {&throttle.Budget{Rests: 200, Unused: time.Second}, 200, 900 * time.Millisecond, 1010 * time.Millisecond},
		"without a budget does not rest":                        {nil, 200, 10 * time.Millisecond, 10 * time.Millisecond},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				if took := works(test.budget.Context(t.Context()), test.bits, bit); took < test.least || took > test.most {
					t.Errorf("10 ms of work took %v, want %v to %v", took, test.least, test.most)
				}
			})
		})
	}
}

func TestBudget_is_shared_by_all_who_work(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b, begun := &throttle.Budget{Rests: 50}, time.Now()
		var all sync.WaitGroup
		for range 4 {
			all.Go(func() { works(b.Context(t.Context()), 100, 100*time.Microsecond) })
		}
		all.Wait()
		if took := time.Since(begun); took < 1900*time.Millisecond || took > 2100*time.Millisecond {
			t.Errorf("four times 10 ms of work took %v, want 2 s", took)
		}
	})
}

func TestBudget_Context_that_ends_does_not_rest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancelCause(t.Context())
		calmly := (&throttle.Budget{Rests: 1_000_000}).Context(ctx)
		why := errors.New("enough")
		time.AfterFunc(time.Second, func() { cancel(why) })
		if took := works(calmly, 2, time.Millisecond); took > time.Second+time.Millisecond {
			t.Errorf("it has gone on for %v", took)
		}
		if err := calmly.Err(); !errors.Is(err, context.Canceled) || !errors.Is(context.Cause(calmly), why) {
			t.Errorf("got %v because of %v", err, context.Cause(calmly))
		}
	})
}
