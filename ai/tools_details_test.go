package ai_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/ai"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/schedulertest"
)

// nap takes as many seconds as its input, and fails if that is negative.
var nap = scheduler.NewJob[int]("nap")

// withShops passes f an advisor for the daily schedules shop00 to shop59 of the tenant acme.
func withShops(t *testing.T, c ai.Config, f func(t *testing.T, s *schedulertest.Scheduler, a *ai.Advisor), opts ...scheduler.Option) {
	handler := scheduler.WithFunc(nap, func(ctx context.Context, seconds int) error {
		if seconds < 0 {
			return scheduler.Permanent(errors.New("status 503"))
		}
		return pause(ctx, time.Duration(seconds)*time.Second)
	})
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		for i := range 60 {
			trigger := scheduler.Cron(fmt.Sprintf("%d 9 * * *", i), scheduler.Zone("Europe/Berlin"))
			apitest.NoError(t, s.Schedule(t.Context(), fmt.Sprintf("shop%02d", i), trigger, nap.With(0, scheduler.ForTenant("acme"))))
		}
		f(t, s, newAdvisor(t, s.Scheduler, c))
	}, append(opts, apitest.Quiet, handler)...)
}

func TestTools_StateTimesWithTheirZone(t *testing.T) {
	model := ai.ModelFunc(func(_ context.Context, r ai.Request) (ai.Reply, error) {
		if strings.Contains(r.Messages[0].Text, "2000-01-01") {
			t.Error("the system prompt has the time, so a server cannot cache what follows it")
		}
		return ai.Reply{Text: r.Messages[len(r.Messages)-1].Text}, nil
	})
	withShops(t, ai.Config{Model: model}, func(t *testing.T, s *schedulertest.Scheduler, a *ai.Advisor) {
		const now = "Saturday 2000-01-01T00:00:00Z, or Friday 1999-12-31T19:00:00-05:00"
		if steps := ask(t, a, "What runs tonight?"); !strings.Contains(steps[len(steps)-1].Text, now) {
			t.Errorf("the question lacks %q: %+v", now, steps)
		}
		wantResult(t, a, reader, "overview", `{}`, now)
		wantResult(t, a, reader, "get_schedule", `{"id": "shop00"}`, "version 1 at 2000-01-01 00:00:00 UTC")
		wantResult(t, a, reader, "task_stats", `{"task": "nap"}`, `"zone":"UTC"`)
		apitest.Enqueue(t, s.Scheduler, nap, 0, scheduler.At(apitest.Epoch.Add(time.Hour)))
		wantResult(t, a, reader, "list_runs", `{}`, `"due":"2000-01-01T01:00:00Z"`, `"total":1`)
	}, scheduler.WithZone("America/New_York"))
}

func TestTools_ListWithLimitAndTotal(t *testing.T) {
	withShops(t, ai.Config{}, func(t *testing.T, _ *schedulertest.Scheduler, a *ai.Advisor) {
		wantResult(t, a, reader, "list_schedules", `{"limit": 2}`, `"total":60`, "after shop01", "!shop02")
		wantResult(t, a, reader, "list_schedules", `{"limit": 2, "match": "p1"}`, `"total":10`, "!shop12")
		wantResult(t, a, ai.Caller{Tenant: "zeta"}, "list_schedules", `{}`, `"total":0`)
		wantResult(t, a, reader, "findings", `{"limit": 1, "rule": "gap"}`, `"total":0`)
		wantResult(t, a, reader, "read_api", apiPath("schedules?limit=2"), `"total":60`, "!shop02", "!total_schedules")
		wantResult(t, a, reader, "read_api", apiPath("schedules?prefix=shop1"), `"total_schedules":10`)
		wantRefusal(t, a, reader, "read_api", apiPath("calendars?limit=1"), "limit")
		wantResult(t, a, reader, "read_api", apiPath("queues?limit=1"), "there may be more queues", "!total_queues")
		wantResult(t, a, reader, "read_api", apiPath("queues"), "!partial", "total_queues")

		for _, id := range []string{"shop00", "shop01"} {
			wantResult(t, a, proposer, "propose_action", `{"do": "pause", "why": "asked", "schedule": "`+id+`"}`, "!already paused")
		}
		got := wantResult(t, a, reader, "proposals", `{"limit": 1}`, `"total":2`)
		apitest.WantEqual(t, "proposals", strings.Count(got, `"id"`), 1)
	})
}

func TestTools_ReportDeletedAndPausedSchedules(t *testing.T) {
	withShops(t, ai.Config{}, func(t *testing.T, s *schedulertest.Scheduler, a *ai.Advisor) {
		apitest.NoError(t, s.DeleteSchedule(t.Context(), "shop00"))
		for tenant, visible := range map[string]bool{"": true, "acme": true, "zeta": false} {
			_, err := a.Call(t.Context(), ai.Caller{Tenant: tenant}, "get_schedule", json.RawMessage(`{"id": "shop00"}`))
			apitest.WantErr(t, "get_schedule", err, scheduler.ErrNotFound)
			apitest.WantEqual(t, "deletion is visible to "+tenant, strings.Contains(err.Error(), "deleted at 2000-01-01 00:00:00 UTC"), visible)
		}
		wantResult(t, a, reader, "list_schedules", `{"match": "shop00"}`, "was deleted")

		apitest.NoError(t, s.PauseSchedule(t.Context(), "shop13"))
		const pause = `{"do": "pause", "why": "asked", `
		wantResult(t, a, proposer, "propose_action", pause+`"filter": {"prefix": "shop1"}}`, `"count":9`, "already paused", "1 (shop13)")
		wantResult(t, a, proposer, "propose_action", pause+`"schedule": "shop13"}`, "already paused")
		wantRefusal(t, a, proposer, "propose_action", pause+`"filter": {"prefix": "shop13"}}`, "already paused: 1")
	})
}

func TestTools_PreviewTicksAroundExclusion(t *testing.T) {
	withShops(t, ai.Config{}, func(t *testing.T, _ *schedulertest.Scheduler, a *ai.Advisor) {
		check := func(except string) string { return `{"id": "shop00", "definition": {"except": [` + except + `]}}` }
		wantRefusal(t, a, reader, "check_schedule", check(`"2000-12-24"`), `{"days": ["2000-12-24"]}`)
		wantRefusal(t, a, reader, "check_schedule", check(`{"from": "2000-12-24", "to": "2000-12-26"}`), `ends before "to"`)

		const days = `{"days": ["2000-12-24", "2000-12-25", "2000-12-26"]}`
		for except, resumes := range map[string]string{
			days:                              "Wednesday 2000-12-27",
			days + `, {"calendar": "closed"}`: "Thursday 2000-12-28",
			`{"from": "2000-12-24T00:00:00Z", "to": "2000-12-26T00:00:00Z"}`: "Tuesday 2000-12-26",
		} {
			gap := `"Saturday 2000-12-23T09:00:00+01:00 → ` + resumes + `T09:00:00+01:00"`
			wantResult(t, a, reader, "check_schedule", check(except), "["+gap+"]")
			wantResult(t, a, proposer, "propose_change", `{"schedule": "shop00", "version": 1, "why": "asked", "set": {"except": [`+except+`]}}`, gap)
		}
	}, scheduler.WithCalendar("closed", scheduler.Days("2000-12-27")))
}

func TestLongOverview_ListsEachCurrentCauseOnce(t *testing.T) {
	withShops(t, ai.Config{}, func(t *testing.T, s *schedulertest.Scheduler, a *ai.Advisor) {
		unknown := apitest.Enqueue(t, s.Scheduler, nap, 5, scheduler.AtMostOnce(), scheduler.Timeout(time.Second)).ID().String()
		runs, err := nap.EnqueueMany(t.Context(), s.Scheduler, slices.Repeat([]int{-1}, 40), scheduler.InQueue("hooks"), scheduler.Key("shop"))
		apitest.NoError(t, err)
		s.Advance(2 * time.Minute)

		wantResult(t, a, reader, "overview", `{}`, unknown, `key \"shop\" is suspended`, "probe run succeeds", "UTC or earlier", "!Backlog in", "!keeps failing", `!"gap"`)
		wantResult(t, a, reader, "findings", `{}`, `"unknown_outcome"`, `"gap"`)
		wantResult(t, a, reader, "list_runs", `{"queue": "default"}`, `"outcome_unknown":true`)
		wantResult(t, a, reader, "read_api", apiPath("queues/hooks"), "breaker_closes")
		wantResult(t, a, reader, "get_run", fmt.Sprintf(`{"id": "%v"}`, runs[39].ID()), "breaker_closes")
	}, scheduler.WithQueue("hooks", scheduler.Queue{Limit: 1, KeyBreaker: scheduler.Breaker{Min: 20}}),
		scheduler.WithSchedule("nightly", scheduler.Cron("30 2 * * *", scheduler.Zone("Europe/Berlin")), nap.With(0)))
}

func TestOverview_ListsImminentClockChange(t *testing.T) {
	noon := scheduler.Cron("30 12 * * *", scheduler.Zone("Africa/Khartoum")) // skipped on 2000-01-15
	withShops(t, ai.Config{}, func(t *testing.T, _ *schedulertest.Scheduler, a *ai.Advisor) {
		wantResult(t, a, reader, "overview", `{}`, `"gap"`)
	}, scheduler.WithSchedule("noon", noon, nap.With(0)))
}

func TestLongFindings_DetectGrowthTowardTimeoutWithinMinutes(t *testing.T) {
	for name, tc := range map[string]struct {
		seconds func(run int) int
		want    string
	}{
		"growing":        {func(run int) int { return 6 + run/2 }, "near-timeout"},
		"jumped":         {func(run int) int { return 6 + 10*min(run/8, 1) }, "near-timeout"},
		"always slow":    {func(int) int { return 16 }, "!near-timeout"},
		"one slow run":   {func(run int) int { return 6 + 10*(run/21) }, "!near-timeout"},
		"slow in bursts": {func(run int) int { return 6 + 10*(run%11/8) }, "!near-timeout"},
	} {
		t.Run(name, func(t *testing.T) {
			withShops(t, ai.Config{}, func(t *testing.T, s *schedulertest.Scheduler, a *ai.Advisor) {
				for run := range 22 {
					apitest.Enqueue(t, s.Scheduler, nap, tc.seconds(run), scheduler.Timeout(20*time.Second))
					s.Advance(25 * time.Second)
				}
				wantResult(t, a, reader, "overview", `{}`, tc.want)
			})
		})
	}
}

func TestAsk_ShortensLargestResultFirst(t *testing.T) {
	calls := [][2]string{{"get_schedule", `{"id": "shop00"}`}, {"list_schedules", `{}`}, {"list_schedules", `{"task": "nap"}`}}
	var results []string
	model := ai.ModelFunc(func(_ context.Context, r ai.Request) (ai.Reply, error) {
		results = nil
		for _, m := range r.Messages {
			if m.Role == ai.Result {
				results = append(results, m.Text)
			}
		}
		if n := len(results); n < len(calls) {
			return ai.Reply{Calls: toolCall(calls[n][0], calls[n][1]).Calls}, nil
		}
		return ai.Reply{Text: "Done."}, nil
	})
	withShops(t, ai.Config{Model: model}, func(t *testing.T, _ *schedulertest.Scheduler, a *ai.Advisor) {
		steps := ask(t, a, "Which schedules are there?")
		apitest.WantEqual(t, "short result", results[0], string(steps[1].Data))
		if listing := results[1]; len(listing) > 2000 || !strings.Contains(listing, "total") {
			t.Errorf("got %s, want the start of the listing and its total", listing)
		}
	})
}
