package replay_test

import (
	"context"
	"fmt"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// stayRunnable imitates a goroutine that gets no processor for the given time.
func stayRunnable(d time.Duration) {
	for start := time.Now(); time.Since(start) < d; {
		runtime.Gosched()
	}
}

// This test needs real time, which passes while a goroutine is runnable.
func TestReplay_WaitsForFirstCallOfPoolGoroutine(t *testing.T) {
	for name, attempts := range map[string]uint32{"automatic retry": 2, "manual retry": 1} {
		t.Run(name, func(t *testing.T) {
			pool := startPool(t, 2)
			var paid apitest.LineRecorder
			var first atomic.Value // the invoice that the first attempt loaded first

			task := scheduler.NewJob[int]("payroll", apitest.ExactBackoff(time.Millisecond, attempts))
			s := apitest.StartRealTime(t, scheduler.WithFunc(task, func(ctx context.Context, _ int) error {
				delayed, replay := first.Load().(string)
				var loaded apitest.LineRecorder
				var wg sync.WaitGroup
				for _, id := range invoices[:2] {
					wg.Add(1)
					pool <- func() {
						defer wg.Done()
						if id == delayed {
							stayRunnable(100 * time.Millisecond)
						}
						_, _ = scheduler.Step(ctx, id, func(context.Context) (int, error) { return 0, nil })
						loaded.Add("%s", id)
					}
				}
				wg.Wait()

				for i, id := range loaded.Take() {
					_, err := scheduler.Step(ctx, fmt.Sprint("pay ", i), func(context.Context) (int, error) {
						paid.Add("%s", id)
						return 0, nil
					})
					if err != nil {
						return err
					}
					if !replay {
						first.Store(id)
						return errBroken
					}
				}
				return nil
			}))

			future, err := task.Enqueue(t.Context(), s, 0)
			apitest.NoError(t, err)
			_, err = future.Wait(t.Context())
			if attempts == 1 {
				apitest.NoError(t, s.RetryNow(t.Context(), future.ID()))
				_, err = future.Wait(t.Context())
			}
			apitest.NoError(t, err)
			if got := paid.Take(); len(got) != 2 || got[0] == got[1] {
				t.Errorf("paid %v, want each of two invoices once", got)
			}
		})
	}
}
