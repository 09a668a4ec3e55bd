package ai_test

import (
	"encoding/json"
	"sync/atomic"
	"testing"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/ai"
	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestForecast_ReportsUnavailableTrigger(t *testing.T) {
	var broken atomic.Bool
	tides := scheduler.WithTrigger("tides", func(json.RawMessage) (cron.Schedule, error) {
		if broken.Load() {
			panic("no tide table")
		}
		return cron.Parse("0 */6 * * *")
	})
	withCustomers(t, []string{"ash"}, func(t *testing.T, s *scheduler.Scheduler, a *ai.Advisor) {
		apitest.NoError(t, s.Schedule(t.Context(), "harbor", scheduler.Custom("tides", nil), weeklyReport.With(0), scheduler.ForTenant("port")))
		port := ai.Caller{Name: "agent:port", Right: ai.Read, Tenant: "port"}
		ash := ai.Caller{Name: "agent:ash", Right: ai.Read, Tenant: "ash"}
		list := apiPath("forecast?schedules=5")
		wantResult(t, a, port, "read_api", list, "harbor", "!incomplete")

		broken.Store(true)
		wantResult(t, a, port, "read_api", list, "!harbor", `"incomplete":true`)
		wantResult(t, a, ash, "read_api", list, "!incomplete")
		wantResult(t, a, reader, "read_api", apiPath("forecast"), `"incomplete":true`)
		wantResult(t, a, reader, "forecast", `{}`, `"incomplete":true`)
	}, tides, apitest.Quiet)
}
