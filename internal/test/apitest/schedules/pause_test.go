package schedules_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// No run may start after PauseSchedule or DeleteSchedule returns.
func TestSchedule_PauseAndDeleteWaitForReleasedTick(t *testing.T) {
	for name, stop := range map[string]func(*scheduler.Scheduler, context.Context, string) error{
		"pause": (*scheduler.Scheduler).PauseSchedule, "delete": (*scheduler.Scheduler).DeleteSchedule,
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, apitest.Echoes))
				apitest.MustSchedule(t, s, "early", scheduler.Cron("* * * * *"))
				apitest.MustSchedule(t, s, "right before", scheduler.Cron("* * * * *"))
				for _, c := range []struct {
					id            string
					at, returnsAt time.Duration
				}{{"early", 30 * time.Second, 30 * time.Second}, {"right before", time.Minute - 50*time.Millisecond, time.Minute}} {
					time.Sleep(time.Until(apitest.Epoch.Add(c.at)))
					apitest.NoError(t, stop(s, t.Context(), c.id))
					if now := time.Since(apitest.Epoch); now != c.returnsAt {
						t.Errorf("%s: call returned at %v, want %v", c.id, now, c.returnsAt)
					}
				}
			})
		})
	}
}
