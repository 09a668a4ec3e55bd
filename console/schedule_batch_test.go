package console_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestScheduleBatch_ReportsEachOutcome(t *testing.T) {
	hourly := scheduler.Every(time.Hour)
	withConsole(t, console.Config{Scope: acmeScope}, func(w *fixture) {
		apitest.NoError(w.T, w.s.Schedule(w.Context(), "theirs", hourly, greet.With(""), scheduler.ForTenant("rival")))
		var items, want []string
		for _, tc := range [][2]string{
			{`"id": "a", "tenant": "acme", "cron": "0 8 * * *"`, "created"},
			{`"id": "a", "tenant": "acme", "cron": "0 8 * * *"`, "unchanged"},
			{`"id": "a", "tenant": "acme", "cron": "0 9 * * *"`, "updated"},
			{`"id": "b", "tenant": "acme", "cron": "0 25 * * *"`, "failed 400 cron"},
			{`"id": "b", "tenant": "acme", "cron": "0 8 * * *", "zone": "Mars/Base"`, "failed 400 zone"},
			{`"id": " b", "tenant": "acme", "every": "1h"`, "failed 400 id"},
			{`"tenant": "acme", "every": "1h"`, "failed 400 id"},
			{`"id": "a", "every": "1h"`, "failed 403 "},
			{`"id": "theirs", "tenant": "acme", "every": "1h"`, "failed 409 "},
			{`"id": "declared", "tenant": "acme", "every": "2h"`, "failed 409 "},
		} {
			items, want = append(items, `{"task": "greet", `+tc[0]+`}`), append(want, tc[1])
		}

		var out struct {
			Failed  int
			Results []struct {
				ID, Outcome string
				Problem     *console.Problem
			}
		}
		w.mustDo(&out, "POST schedules/batch", `{"schedules": [`+strings.Join(items, ",")+`]}`)
		var got []string
		for _, r := range out.Results {
			if p := r.Problem; p != nil {
				r.Outcome += fmt.Sprintf(" %d %s", p.Status, p.In)
				apitest.WantEqual(w.T, "names another tenant", strings.Contains(p.Detail, "rival"), false)
			}
			got = append(got, r.Outcome)
		}
		apitest.WantLines(w.T, "outcomes", got, want...)
		apitest.WantEqual(w.T, "failed", out.Failed, 7)

		w.wantProblem(http.StatusBadRequest, "POST schedules/batch", `{"schedules": [{}`+strings.Repeat(",{}", 1000)+`]}`)
	}, scheduler.WithSchedule("declared", hourly, greet.With(""), scheduler.ForTenant("acme")))
}

func TestScheduleWrites_WarnOfTheirTicks(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		kinds := func(warnings []console.Warning) (list []string) {
			for _, warning := range warnings {
				list = append(list, warning.Kind)
			}
			return list
		}
		var batch struct {
			Results []struct{ Warnings []console.Warning }
		}
		w.mustDo(&batch, "POST schedules/batch", `{"schedules": [
			{"id": "bill", "task": "greet", "cron": "0 9 31 * *"},
			{"id": "digest", "task": "greet", "cron": "0 9 * * *"},
			{"id": "reminder", "task": "greet", "times": ["1999-01-01T00:00:00Z"]}]}`)
		apitest.WantLines(w.T, "bill", kinds(batch.Results[0].Warnings), "missing_days")
		apitest.WantLines(w.T, "digest", kinds(batch.Results[1].Warnings))
		apitest.WantLines(w.T, "reminder", kinds(batch.Results[2].Warnings), "time_passed")

		write := func(request, body string) []string {
			var out console.Schedule
			w.mustDo(&out, request, body)
			return kinds(out.Warnings)
		}
		apitest.WantLines(w.T, "the 30th", write("PUT schedules/bill", `{"cron": "0 9 30 * *"}`), "missing_days")
		apitest.WantLines(w.T, "the remedy", write("PUT schedules/bill", `{"cron": "0 9 30L * *"}`))

		time.Sleep(12 * time.Hour)
		apitest.WantLines(w.T, "moved west", write("PUT schedules/digest", `{"zone": "America/New_York"}`), "tick_repeated")
		time.Sleep(24 * time.Hour)
		apitest.WantLines(w.T, "rolled back", write("POST schedules/digest/rollback", `{"version": 1}`), "tick_dropped")
	})
}
