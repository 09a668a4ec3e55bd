package schedules_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/store"
)

// syncInvoice sets the schedule id of the tenant acme, and returns the outcome.
func syncInvoice(t *testing.T, s *scheduler.Scheduler, id, input string) string {
	t.Helper()
	call := invoiceByName.With(input, scheduler.ForTenant("acme"), scheduler.Meta("plan", "pro"))
	results, err := scheduler.SchedulesOf(s).SetEach(t.Context(), []scheduler.ScheduleSpec{{ID: id, When: scheduler.Every(24 * time.Hour), Call: call}})
	apitest.NoError(t, err)
	return results[0].Outcome
}

func TestSetEach_ConvertsEqualCopyAsUnchanged(t *testing.T) {
	inDeployment(t, func(t *testing.T, d *deployment) {
		task := withIdleTask("invoice", maxAttempts(5), scheduler.Timeout(time.Minute), scheduler.Meta("team", "sales"))
		d.release(task, apitest.WithMaxLevel(store.Level6))
		for _, id := range []string{"equal", "exhausted", "edited", "outdated", "limited"} {
			apitest.WantEqual(t, id, syncInvoice(t, d.Scheduler, id, "a"), "created")
		}
		time.Sleep(time.Hour)

		d.release(task)
		apitest.NoError(t, d.SetTenant(t.Context(), "acme", scheduler.Tenant{Calls: scheduler.Rate{N: 1, Per: time.Hour, Burst: 1}}))
		before := getSchedule(t, d.Scheduler, "equal")
		for i := range 2 {
			apitest.WantEqual(t, fmt.Sprint("sync ", i), syncInvoice(t, d.Scheduler, "equal", "a"), "unchanged")
		}
		after := getSchedule(t, d.Scheduler, "equal")
		apitest.WantEqual(t, "next tick and version", []any{after.Next, after.Version}, []any{before.Next, 2})

		apitest.WantEqual(t, "the only allowed call", syncInvoice(t, d.Scheduler, "edited", "b"), "updated")
		apitest.WantEqual(t, "a change above the limit", syncInvoice(t, d.Scheduler, "limited", "b"), "failed")
		apitest.WantEqual(t, "a conversion above the limit", syncInvoice(t, d.Scheduler, "exhausted", "a"), "unchanged")
		apitest.NoError(t, d.SetTenant(t.Context(), "acme", scheduler.Tenant{}))

		d.release(withIdleTask("invoice", maxAttempts(2)))
		for _, id := range []string{"equal", "exhausted"} {
			apitest.WantEqual(t, id, manualRun(t, d.Scheduler, id), "default acme map[plan:pro] map[attempts:2]")
		}
		apitest.WantEqual(t, "a copy of other options", syncInvoice(t, d.Scheduler, "outdated", "a"), "updated")
	})
}

func TestSetEach_ConversionKeepsCanary(t *testing.T) {
	inDeployment(t, func(t *testing.T, d *deployment) {
		d.release(withIdleTask("invoice"), apitest.WithMaxLevel(store.Level6))
		syncInvoice(t, d.Scheduler, "a", "a")
		define(t, d.Scheduler, "a", `{"input": "b", "canary": {"share": 0.5}}`)

		d.release(withIdleTask("invoice"))
		apitest.WantEqual(t, "outcome", syncInvoice(t, d.Scheduler, "a", "a"), "unchanged")
		apitest.WantEqual(t, "canary version", getSchedule(t, d.Scheduler, "a").Trial, 2)
	})
}
