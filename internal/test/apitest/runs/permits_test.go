package runs_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// Every outcome releases the queue, tenant and key concurrency permits.
func TestFieldBug12_PermitsReleasedOnEveryOutcome(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t,
			scheduler.WithTenant("acme", scheduler.Tenant{Limit: 1}), scheduler.WithQueue("narrow", scheduler.Queue{Limit: 1, KeyLimit: 1}),
			scheduler.WithHandler(apitest.Echo, func(ctx context.Context, outcome string) (string, error) {
				switch outcome {
				case "panic":
					panic("as asked")
				case "permanent":
					return "", scheduler.Permanent(errors.New("never"))
				case "snooze":
					if scheduler.Current(ctx).Run().Snoozes == 0 {
						return "", scheduler.Snooze(time.Minute)
					}
				case "cancel", "timeout", "expire":
					<-ctx.Done()
					return "", context.Cause(ctx)
				}
				return outcome, nil
			}))
		enqueue := func(outcome string, opts ...scheduler.RunOption) scheduler.Future[string] {
			return apitest.Enqueue(t, s, apitest.Echo, outcome, append(opts, scheduler.InQueue("narrow"), scheduler.ForTenant("acme"), scheduler.Key("a"),
				apitest.ExactBackoff(time.Second, 1))...)
		}

		for _, outcome := range []string{"panic", "permanent", "snooze", "cancel", "timeout", "expire"} {
			first := enqueue(outcome, scheduler.Timeout(10*time.Second))
			if outcome == "expire" { // while the first one runs
				enqueue("late", scheduler.ExpireAfter(time.Second))
			}
			synctest.Wait()
			if outcome == "cancel" {
				apitest.NoError(t, first.Cancel(t.Context()))
			}

			waitCtx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
			if got, err := enqueue("next").Wait(waitCtx); got != "next" || err != nil {
				t.Errorf("after %q: got %q, %v, want the next run to succeed", outcome, got, err)
			}
			cancel()
		}
	})
}
