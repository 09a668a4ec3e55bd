package schedules_test

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// idHashingTo returns a schedule ID for which expr first fires at want.
func idHashingTo(t *testing.T, expr, want string) (id string) {
	t.Helper()
	for i := range 10_000 {
		id = fmt.Sprint("report/", i)
		if cron.MustParse(expr, cron.WithHashKey(id)).Next(apitest.Epoch).Format("15:04") == want {
			return id
		}
	}
	t.Fatalf("no ID hashes to %s in %s", want, expr)
	return ""
}

// Every API derives H from the schedule's ID or explicit hash key.
func TestSchedule_HashesConsistently(t *testing.T) {
	const expr = "30 H * * *"
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithTasks("echo"))
		own, keyed := idHashingTo(t, expr, "02:30"), idHashingTo(t, expr, "05:30")
		zone := scheduler.Zone("America/New_York")
		apitest.MustSchedule(t, s, own, scheduler.Cron(expr, zone))
		apitest.MustSchedule(t, s, keyed, scheduler.Cron(expr, zone, scheduler.HashKey(own)))
		apitest.MustSchedule(t, s, "plain", scheduler.Cron("30 2 * * *", zone))
		gaps := make(map[string]bool)
		found, err := s.Lint(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		for _, f := range found {
			gaps[f.Schedule] = gaps[f.Schedule] || f.Rule == cron.RuleGap
		}
		for _, id := range []string{own, keyed, "plain"} {
			sc := getSchedule(t, s, id)
			versions := apitest.Collect(t, s.ScheduleVersions(t.Context(), id))
			if got := sc.Next.Format("15:04 MST"); got != "02:30 EST" {
				t.Errorf("%s: Next = %s, want 02:30 EST", id, got)
			}
			for what, trigger := range map[string]scheduler.Trigger{"schedule": sc.Trigger, "version": versions[0].Trigger} {
				if next, err := trigger.Next(apitest.Epoch, 1); err != nil || !next[0].Equal(sc.Next) {
					t.Errorf("%s, Trigger.Next of the %s: %v, %v, want %v", id, what, next, err, sc.Next)
				}
				if got, want := trigger.Describe(), "at 02:30 every day (America/New_York)"; got != want {
					t.Errorf("%s, Describe of the %s: %q, want %q", id, what, got, want)
				}
				if found := trigger.Lint(apitest.Epoch); len(found) == 0 || found[0].Rule != cron.RuleGap {
					t.Errorf("%s, Lint of the %s: got %v, want RuleGap", id, what, found)
				}
			}
			if !gaps[id] {
				t.Errorf("%s: Scheduler.Lint did not report RuleGap", id)
			}
		}
		loads, err := s.Forecast(t.Context(), apitest.Epoch, apitest.Epoch.Add(24*time.Hour))
		if err != nil || len(loads) != 1 || loads[0].Schedules != 3 || !loads[0].Time.Equal(getSchedule(t, s, "plain").Next) {
			t.Errorf("forecast %+v, %v, want three in one minute", loads, err)
		}
		apitest.MustSchedule(t, s, own, scheduler.Cron("45 H * * *", zone))
		if got := versions(t, s, own); !strings.Contains(got[1], "trigger: at 02:30 every day (America/New_York) → at 02:45 every day (America/New_York)") {
			t.Errorf("versions: %q, want a change from 02:30 to 02:45", got)
		}
		apitest.NoError(t, s.RollbackSchedule(t.Context(), own, 1))
		if got := getSchedule(t, s, own).Next.Format("15:04"); got != "02:30" {
			t.Errorf("Next after rollback = %s, want 02:30", got)
		}
	})
}
