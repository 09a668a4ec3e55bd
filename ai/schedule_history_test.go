package ai_test

import (
	"context"
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/ai"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/schedulertest"
)

func TestTools_ScheduleHistoryStaysWithItsTenant(t *testing.T) {
	export := scheduler.NewJob[int]("export")
	fails := scheduler.WithFunc(export, func(context.Context, int) error { return scheduler.Permanent(errors.New("no folder")) })
	withAdvisor(t, ai.Config{}, func(t *testing.T, _ *testApp, s *schedulertest.Scheduler, a *ai.Advisor) {
		for _, tenant := range []string{"zeta", "acme"} {
			ctx := scheduler.By(t.Context(), tenant+"-admin", tenant+"-note")
			apitest.NoError(t, s.Schedule(ctx, "exports/a,b", scheduler.Cron("* * * * *"), export.With(1, scheduler.ForTenant(tenant))))
			s.Advance(121 * time.Second)
		}
		secrets := []string{"zeta"}
		for _, r := range apitest.Collect(t, s.Runs(t.Context(), scheduler.RunFilter{Tenants: []string{"zeta"}})) {
			secrets = append(secrets, r.ID.String())
		}

		for _, c := range []struct{ tool, input, want string }{
			{"get_schedule", `{"id": "exports/a,b"}`, "acme-note"},
			{"explain_tick", `{"schedule": "exports/a,b", "at": "2000-01-01T00:01:00Z"}`, "reason"},
			{"explain_tick", `{"schedule": "exports/a,b", "at": "2000-01-01T00:03:00Z"}`, `"ran"`},
			{"explain_tick", `{"schedule": "exports/a,b", "at": "2000-01-01T00:00:00Z", "to": "2000-01-02T00:00:00Z"}`, `"2"`},
			{"read_api", `{"path": "schedules/exports%2Fa,b/ticks"}`, "00:03:00"},
			{"read_api", `{"path": "schedules?tenant_exact=acme"}`, "exports/a,b"},
		} {
			got, err := a.Call(t.Context(), ai.Caller{Tenant: "acme"}, c.tool, json.RawMessage(c.input))
			if err != nil || !strings.Contains(string(got), c.want) {
				t.Errorf("%s %s: got %s, %v, want %s", c.tool, c.input, got, err, c.want)
			}
			for _, secret := range secrets {
				if strings.Contains(string(got), secret) {
					t.Errorf("%s %s reveals %s: %s", c.tool, c.input, secret, got)
				}
			}
		}
	}, fails)
}
