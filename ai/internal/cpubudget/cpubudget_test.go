package cpubudget_test

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler/ai/internal/cpubudget"
)

func TestBudget_PacesWork(t *testing.T) {
	for name, test := range map[string]struct {
		budget     *cpubudget.Budget
		goroutines int
		want       time.Duration // for 10 ms of work per goroutine
	}{
		"minimum pause":      {new(cpubudget.Budget), 1, 60 * time.Millisecond},
		"proportional pause": {&cpubudget.Budget{PauseRatio: 200}, 1, 2 * time.Second},
		"credit":             {&cpubudget.Budget{PauseRatio: 200, MaxCredit: time.Second}, 1, time.Second},
		"shared":             {&cpubudget.Budget{PauseRatio: 50}, 4, 2 * time.Second},
		"ends with context":  {&cpubudget.Budget{PauseRatio: 1_000_000}, 1, time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				parent, cancel := context.WithTimeout(t.Context(), time.Minute)
				defer cancel()
				start := time.Now()
				var wg sync.WaitGroup
				for range test.goroutines {
					wg.Go(func() {
						ctx := test.budget.Context(parent)
						for i := 0; ctx.Err() == nil && i < 100; i++ {
							time.Sleep(100 * time.Microsecond) // work, in virtual time
						}
					})
				}
				wg.Wait()
				if got := time.Since(start); got < test.want || got > test.want*101/100 {
					t.Errorf("work took %v, want %v", got, test.want)
				}
			})
		})
	}
}

func TestBudget_LiftEndsPauses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := &cpubudget.Budget{PauseRatio: 200}
		ctx := b.Context(t.Context())
		b.Lift()
		time.Sleep(time.Millisecond) // counts as work

		start := time.Now()
		if err := ctx.Err(); err != nil || time.Since(start) != 0 {
			t.Errorf("got %v after %v, want no pause", err, time.Since(start))
		}
	})
}
