package schedules_test

import (
	"context"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// An outage leaves one run without a handler and one tick behind it. The correction of the
// task also moves the schedule to where both times are on the next day.
func TestOncePer_WaitingTicksKeepTheirZone(t *testing.T) {
	for name, zone := range map[string]string{
		"field":  `"cron": "0 9 * * *", "zone": "Pacific/Honolulu"`,
		"prefix": `"cron": "CRON_TZ=Pacific/Honolulu 0 9 * * *"`,
	} {
		t.Run(name, func(t *testing.T) {
			inDeployment(t, func(t *testing.T, d *deployment) {
				d.release(withIdleTask("invoice"))
				define(t, d.Scheduler, "a", `{`+zone+`, "task": "invoice", "once_per": "day", "overlap": "queue(3)"}`)
				first := getSchedule(t, d.Scheduler, "a").Next

				var ticks apitest.LineRecorder
				d.release(scheduler.WithFunc(scheduler.NewJob[any]("charge"), func(ctx context.Context, _ any) error {
					ticks.Add("%s", scheduler.Current(ctx).ScheduledAt().Format("01-02 15:04"))
					return nil
				}))
				time.Sleep(time.Until(first) + 25*time.Hour)
				define(t, d.Scheduler, "a", `{"cron": "0 9 * * *", "zone": "Pacific/Auckland", "task": "charge"}`)
				time.Sleep(2 * time.Hour)

				day := func(n int) string { return first.AddDate(0, 0, n).Format("01-02 15:04") }
				apitest.WantLines(t, "ticks", ticks.Take(), day(0), day(1), day(2))
			})
		})
	}
}
