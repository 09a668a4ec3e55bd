package runs_test

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestBreaker_PreservesAttemptsDuringOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var down atomic.Bool
		var calls atomic.Int64
		down.Store(true)
		s := apitest.Start(t, scheduler.WithQueue("partner", scheduler.Queue{Limit: 10, Breaker: scheduler.Breaker{Min: 10}}),
			scheduler.WithHandler(apitest.Echo, func(_ context.Context, in string) (string, error) {
				calls.Add(1)
				if down.Load() {
					return "", errors.New("connection refused")
				}
				return in, nil
			}))
		runs, err := apitest.Echo.EnqueueMany(t.Context(), s, make([]string, 500), scheduler.InQueue("partner"),
			scheduler.Retry(scheduler.Backoff{Initial: time.Second, Max: time.Minute, Attempts: 5}))
		if err != nil {
			t.Fatal(err)
		}
		time.Sleep(5 * time.Second)
		if got := strings.Join(s.Health(t.Context()).Reasons, "\n"); !strings.Contains(got, `circuit breaker of queue "partner" tripped`) {
			t.Errorf("Health reasons = %q, want a tripped breaker", got)
		}
		explanation, err := s.Explain(t.Context(), runs[499].ID())
		if err != nil || !strings.HasPrefix(explanation.Reason, `circuit breaker of queue "partner" tripped after 10 of 10 attempts failed: next probe run in `) {
			t.Errorf("Explain = %q, %v; want a tripped breaker", explanation.Reason, err)
		}

		time.Sleep(2 * time.Hour)
		if n := calls.Load(); n > 50 {
			t.Errorf("got %d calls during the outage, want at most 50", n)
		}
		down.Store(false)
		time.Sleep(11 * time.Minute)
		for _, run := range runs {
			apitest.Wait(t, run)
		}
		if h := s.Health(t.Context()); !h.OK || strings.Contains(strings.Join(h.Reasons, ""), "partner") {
			t.Errorf("Health reasons after the outage = %q, want no tripped breaker", h.Reasons)
		}
	})
}
