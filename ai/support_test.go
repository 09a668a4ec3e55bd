package ai_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/ai"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/schedulertest"
)

// daysElapsed counts the days since a test's clock started.
func daysElapsed() int { return time.Now().UTC().YearDay() - 1 }

// withSupportHistory passes f a service with 60 customers on Saturday, 2000-01-15 at noon UTC.
func withSupportHistory(t *testing.T, f func(t *testing.T, s *schedulertest.Scheduler)) {
	once := scheduler.Retry(scheduler.Backoff{Attempts: 1})
	var (
		ledger     = scheduler.NewJob[int]("ledger", scheduler.Timeout(10*time.Minute))
		idle       = scheduler.NewJob[int]("idle")
		newsletter = scheduler.NewJob[int]("newsletter")
		reminder   = scheduler.NewJob[int]("reminder", once)
		importer   = scheduler.NewJob[int]("import", scheduler.InQueue("imports"))
		webhook    = scheduler.NewJob[string]("webhook", scheduler.InQueue("hooks"), once)
	)
	exceptHolidays := scheduler.Except(scheduler.NamedCalendar("holidays"))
	opts := []scheduler.Option{
		apitest.Quiet, scheduler.WithConcurrency(10),
		scheduler.WithRetention(scheduler.Retention{MaxAge: 30 * 24 * time.Hour}),
		scheduler.WithQueue("imports", scheduler.Queue{Limit: 1}),
		scheduler.WithQueue("hooks", scheduler.Queue{KeyBreaker: scheduler.Breaker{Min: 3}}),
		scheduler.WithCalendar("holidays", scheduler.Days("2000-01-17")),
		scheduler.WithFunc(idle, func(context.Context, int) error { return nil }),
		scheduler.WithFunc(ledger, func(ctx context.Context, _ int) error { // from 30% to 81% of its timeout
			return pause(ctx, 3*time.Minute+time.Duration(max(daysElapsed()-5, 0))*34*time.Second)
		}),
		scheduler.WithFunc(newsletter, func(ctx context.Context, shop int) error {
			if shop == 7 && scheduler.Current(ctx).Attempt() == 1 {
				return errors.New("connection reset after DATA")
			}
			return nil
		}),
		scheduler.WithFunc(reminder, func(context.Context, int) error { return errors.New("unknown template") }),
		scheduler.WithFunc(importer, func(ctx context.Context, _ int) error { return pause(ctx, 10*time.Second) }),
		scheduler.WithFunc(webhook, func(_ context.Context, endpoint string) error {
			if endpoint == "endpoint-b" {
				return errors.New("status 503")
			}
			return nil
		}),
		scheduler.WithSchedule("ledger", scheduler.Cron("0 3 * * *"), ledger.With(0)),
		scheduler.WithSchedule("ledger-check", scheduler.Cron("15 9 * * *"), idle.With(0)),
		scheduler.WithSchedule("payout", scheduler.Cron("0 9 * * *", exceptHolidays), idle.With(0, scheduler.ForTenant("shop07"))),
		scheduler.WithSchedule("statement", scheduler.Cron("30 9 * * *", exceptHolidays), idle.With(0)),
	}

	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		s.Advance(12 * 24 * time.Hour)
		for range 3 {
			apitest.Enqueue(t, s.Scheduler, reminder, 0, scheduler.At(time.Date(2000, 1, 15, 11, 40, 0, 0, time.UTC)))
		}
		s.Advance(59*time.Hour + 50*time.Minute)

		for i := range 60 {
			shop := fmt.Sprintf("shop%02d", i)
			trigger := scheduler.Cron(fmt.Sprintf("%d 2 * * SUN", i), scheduler.Zone([]string{"Europe/Berlin", "Europe/Paris"}[i%2]))
			apitest.NoError(t, s.Schedule(t.Context(), "weekly-"+shop, trigger, idle.With(i, scheduler.ForTenant(shop))))
			apitest.Enqueue(t, s.Scheduler, newsletter, i, scheduler.ForTenant(shop))
		}
		for i := range 300 {
			apitest.Enqueue(t, s.Scheduler, importer, i)
		}
		for endpoint := range strings.FieldsSeq(strings.Repeat("endpoint-a endpoint-b ", 5)) {
			apitest.Enqueue(t, s.Scheduler, webhook, endpoint, scheduler.Key(endpoint), scheduler.ForTenant("shop07"))
		}
		s.Advance(10*time.Minute + time.Second)
		f(t, s)
	}, opts...)
}

func TestLongTools_AnswerSupportQuestionsWithinScope(t *testing.T) {
	withSupportHistory(t, func(t *testing.T, s *schedulertest.Scheduler) {
		a, owner, stranger := newAdvisor(t, s.Scheduler, ai.Config{}), ai.Caller{Tenant: "shop07"}, ai.Caller{Tenant: "shop08"}

		all := wantResult(t, a, reader, "findings", `{}`, `"schedules":60`, "from 30 % to 81 %", "!weekly-shop59", `!"more"`)
		apitest.WantEqual(t, "findings about the skipped hour", strings.Count(all, `"rule":"gap"`), 1)
		wantResult(t, a, reader, "findings", `{"rule": "gap"}`, "10 more findings", "offset 50", `!"schedules"`)
		wantResult(t, a, reader, "findings", `{"rule": "gap", "offset": 50}`, "weekly-shop59", `!"more"`)
		wantResult(t, a, reader, "findings", `{"offset": 1000}`, `"list":[]`)

		wantResult(t, a, owner, "list_runs", `{"task": "newsletter"}`, `"tenant":"shop07"`, `"attempts":2`, "attempt 1 failed: connection reset", "!shop08")
		wantRefusal(t, a, stranger, "list_runs", `{"tenant": "shop07"}`, "restricted")

		// The reminders were enqueued before the default period.
		wantResult(t, a, reader, "failure_groups", `{"task": "reminder"}`, `"first":"2000-01-15T11:40:00Z"`, `"failed":3`)
		wantResult(t, a, reader, "failure_groups", `{"task": "reminder", "from": "2000-01-15T11:41:00Z"}`, `"failed":0`)

		wantResult(t, a, reader, "list_schedules", `{"calendar": "holidays"}`, "payout", "statement", "!ledger")
		wantResult(t, a, owner, "list_schedules", `{"calendar": "holidays"}`, "payout", "!statement")
		wantRefusal(t, a, reader, "list_schedules", `{"calendar": "holiday"}`, "not found")

		halfHour := func(day, n int) string {
			return apiPath(fmt.Sprintf("forecast?schedules=%d&from=2000-01-%dT09:00:00Z&to=2000-01-%[2]dT09:30:00Z", n, day))
		}
		wantResult(t, a, reader, "read_api", halfHour(17, 5), "ledger-check", "!payout")
		wantResult(t, a, reader, "read_api", halfHour(18, 5), "ledger-check", "payout", "!statement", "!omitted")
		wantResult(t, a, reader, "read_api", halfHour(18, 1), "payout", `"omitted":1`)
		wantResult(t, a, owner, "read_api", halfHour(18, 1), "payout", `"counts":[]`, "!omitted")

		wantResult(t, a, owner, "read_api", apiPath("queues/hooks"), `"key":"endpoint-b"`, "!endpoint-a")
		wantResult(t, a, stranger, "read_api", apiPath("queues/hooks"), "!endpoint", "!shop07")
		wantResult(t, a, stranger, "read_api", apiPath("queues/imports"), "!drain")
	})
}

func TestReadAPI_ListsParameters(t *testing.T) {
	withSchedules(t, 0, func(t *testing.T, _ *scheduler.Scheduler, a *ai.Advisor) {
		wantResult(t, a, reader, "read_api", `{"path": "runs", "help": true}`, `"name":"tenant_exact"`, "even if it has commas", `!"as_of"`, `!"name":"text"`, "!Escapement-")
		wantResult(t, a, reader, "read_api", `{"path": "runs/{id}/log", "help": true}`, `"name":"attempt"`, `!"name":"id"`)
		wantResult(t, a, reader, "read_api", `{"path": "audit", "help": true}`, `"name":"target"`, `!"name":"limit"`)
		wantRefusal(t, a, reader, "read_api", apiPath("demand?colour=red"), "are: queue, queue_exact, within, lead")
	})
}

func TestReadAPI_SaysThatMatchSearchedOnePage(t *testing.T) {
	withSchedules(t, 0, func(t *testing.T, s *scheduler.Scheduler, a *ai.Advisor) {
		for i := range 3 {
			apitest.NoError(t, s.SetTenant(t.Context(), fmt.Sprint("shop", i), scheduler.Tenant{Limit: 1}))
			apitest.Enqueue(t, s, apitest.Echo, "")
		}
		time.Sleep(5 * time.Second)

		wantResult(t, a, reader, "read_api", `{"path": "runs?limit=2", "match": "x"}`, "only this page", "after=")
		wantResult(t, a, reader, "read_api", `{"path": "tenants?limit=2", "match": "shop2"}`, `"tenants":[]`, "only this page", "after=shop1")
		wantResult(t, a, reader, "read_api", `{"path": "tenants?limit=2&after=shop1", "match": "shop2"}`, `"name":"shop2"`, "!partial")
		wantResult(t, a, reader, "read_api", `{"path": "causes", "match": "refused"}`, "within the parameter limit")
	})
}
