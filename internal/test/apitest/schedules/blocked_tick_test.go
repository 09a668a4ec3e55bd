package schedules_test

import (
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/schedulertest"
)

func TestBlockedTick_ShowsInHealthAndWritesNothing(t *testing.T) {
	acme := scheduler.ForTenant("acme")
	for full, quota := range map[string]scheduler.Option{
		`queue "default"`: scheduler.WithQueue("default", scheduler.Queue{MaxWaiting: 1}),
		`tenant "acme"`:   scheduler.WithTenant(scheduler.AnyTenant, scheduler.Tenant{MaxWaiting: 1}),
	} {
		t.Run(full, func(t *testing.T) {
			schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
				filler := apitest.Enqueue(t, s.Scheduler, apitest.Echo, "", acme, scheduler.In(apitest.Year))
				s.Outage(10 * time.Minute)
				s.Advance(5 * time.Minute)
				before := s.Health(t.Context()).Applied
				s.Advance(10 * time.Minute)
				h := s.Health(t.Context())
				if h.Applied != before {
					t.Errorf("got %d log entries while blocked, want none", h.Applied-before)
				}
				apitest.WantLines(t, "Health", h.Reasons, `schedule "daily" cannot enqueue an overdue run: `+full+" has reached MaxWaiting (1)")

				apitest.NoError(t, s.Cancel(t.Context(), filler.ID()))
				s.Advance(11 * time.Second)
				apitest.WantLines(t, "Health", s.Health(t.Context()).Reasons)
				if runs := apitest.Collect(t, s.Runs(t.Context(), scheduler.RunFilter{States: []scheduler.RunState{scheduler.Succeeded}})); len(runs) != 1 {
					t.Errorf("%d runs succeeded, want 1", len(runs))
				}
			}, quota, apitest.Quiet, scheduler.WithDataDir(t.TempDir()), scheduler.WithHandler(apitest.Echo, apitest.Echoes),
				scheduler.WithSchedule("daily", scheduler.Cron("5 0 * * *"), apitest.Echo.With("", acme)))
		})
	}
}
