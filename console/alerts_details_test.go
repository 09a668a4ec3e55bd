package console_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

var (
	deliver      = scheduler.NewJob[int]("deliver", scheduler.InQueue("hooks"), apitest.ExactBackoff(time.Second, 1))
	deliverFails = scheduler.WithFunc(deliver, func(_ context.Context, seconds int) error {
		time.Sleep(time.Duration(seconds) * time.Second)
		return errors.New("status 503")
	})
)

func TestLongAlerts_DateFromFirstFailure(t *testing.T) {
	for _, delay := range []time.Duration{2 * time.Minute, 5 * time.Hour} {
		synctest.Test(t, func(t *testing.T) {
			s, first := apitest.Start(t, deliverFails), time.Now().Add(delay)
			for i := range 30 { // the oldest run fails last
				apitest.Enqueue(t, s, deliver, 0, scheduler.At(first.Add(time.Duration(29-i)*time.Minute)))
				time.Sleep(time.Second)
			}
			time.Sleep(delay + 29*time.Minute)

			apitest.WantEqual(t, "since", alertsOf(t, s)[0].Since, first)
			c := fetch[console.Causes](t, s, withToken, "causes").Causes[0]
			apitest.WantEqual(t, "first and last", []time.Time{c.First, c.Last}, []time.Time{first, first.Add(29 * time.Minute)})
		})
	}
}

func TestScheduleAlert_DatesFromFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, deliverFails, scheduler.WithSchedule("daily", scheduler.Cron("1 0 * * *"), deliver.With(120)))
		time.Sleep(4 * time.Minute)
		apitest.WantEqual(t, "since", alertsOf(t, s)[0].Since, apitest.Epoch.Add(3*time.Minute))
	})
}

func TestLongJobAlert_DatesFromFirstFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var mail mailbox
		_, commands := backupCommand()
		backup := scheduler.NewJob[int]("backup", apitest.ExactBackoff(time.Hour, 2))
		s := apitest.Start(t, commands, mail.option(), scheduler.WithFunc(backup, func(ctx context.Context, _ int) error { return failBackup(ctx) }))
		apitest.Enqueue(t, s, backup, 0, scheduler.In(2*time.Minute))
		time.Sleep(5 * time.Minute)
		wantContains(t, "mail", fmt.Sprint(mail.last.Load()), "Time: 2000-01-01 00:02:00 UTC")
	})
}

func TestApprovalAlert_DatesFromEndOfDependencies(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		order := scheduler.NewJob[int]("order")
		s := apitest.Start(t, scheduler.WithHandler(greet, handleGreet), scheduler.WithFunc(order, func(ctx context.Context, _ int) error {
			prepared := greet.Step(ctx, "prepare", "", scheduler.In(time.Minute))
			return apitest.ErrOf(scheduler.NewSignal[scheduler.Approval]("release").Receive(ctx, "release", scheduler.Needs(prepared)).Wait(ctx))
		}))
		apitest.Enqueue(t, s, order, 0)
		time.Sleep(2 * time.Minute)
		apitest.WantEqual(t, "since", alertsOf(t, s)[0].Since, apitest.Epoch.Add(time.Minute))
	})
}

func TestLongBacklogAlert_NamesTenantOnEveryNode(t *testing.T) {
	apitest.RunSimCluster(t, func(string) []scheduler.Option {
		return []scheduler.Option{deliverFails, scheduler.WithTenant("acme", scheduler.Tenant{Rate: scheduler.Rate{N: 1, Per: time.Hour}})}
	}, func(w *apitest.SimCluster) {
		for _, tenant := range []string{"zeta", "acme", "acme"} {
			apitest.Enqueue(w.T, w.Nodes["a"], deliver, 0, scheduler.ForTenant(tenant))
		}
		time.Sleep(70 * time.Second)
		for _, s := range w.Nodes {
			for _, scope := range [][]string{nil, {"acme"}} {
				n := alertsOf(w.T, s, scope...)[0]
				wantContains(w.T, "text", n.Text, `Tenant "acme" is at its rate limit.`)
				apitest.WantEqual(w.T, "subject", n.Values.Subject, "acme")
			}
			apitest.WantEqual(w.T, "alerts of another tenant", len(alertsOf(w.T, s, "zeta")), 0)
		}
	})
}

func TestLongBreakerAlert_IncludesItsSymptoms(t *testing.T) {
	for problem, queue := range map[string]scheduler.Queue{
		"key_breakers_tripped": {Limit: 1, KeyBreaker: scheduler.Breaker{Min: 20}},
		"breaker_tripped":      {Limit: 1, Breaker: scheduler.Breaker{Min: 20}},
	} {
		synctest.Test(t, func(t *testing.T) {
			var hook, filtered webhookReceiver
			s := apitest.Start(t, deliverFails, scheduler.WithQueue("hooks", queue), hook.option(console.Webhook{Slack: true}), console.WithWebhook(console.Webhook{
				URL: "https://causes.invalid/", Slack: true, Transport: &filtered, Filter: func(n console.Need) bool { return n.Kind == "cause" },
			}))
			apitest.NoError(t, apitest.ErrOf(deliver.EnqueueMany(t.Context(), s, make([]int, 40), scheduler.Key("shop"), scheduler.ForTenant("acme"))))
			time.Sleep(time.Minute)
			hook.expect(t, "[FIRING] Circuit breaker tripped in hooks")
			filtered.expect(t, "deliver keeps failing")

			kinds := func(scope ...string) (list []string) {
				for _, n := range alertsOf(t, s, scope...) {
					list = append(list, n.Kind+" "+n.Values.Problem)
				}
				return list
			}
			for _, scope := range [][]string{nil, {"acme"}} {
				apitest.WantLines(t, "alerts", kinds(scope...), "health "+problem, "cause "+problem, "queue "+problem)
				n := alertsOf(t, s, scope...)[0]
				wantContains(t, "alert", n.Text+n.Proof, "probe run succeeds", "status 503", "waiting runs")
			}
			if other := fmt.Sprint(alertsOf(t, s, "zeta")); strings.Contains(other, "acme") || strings.Contains(other, "shop") {
				t.Errorf("another tenant sees %s", other)
			}
			if problem == "breaker_tripped" {
				return
			}

			wantContains(t, "alert", alertsOf(t, s)[0].Text, `key "shop" of tenant "acme"`)
			apitest.Enqueue(t, s, deliver, 0, scheduler.Key("other"))
			time.Sleep(time.Second)
			apitest.WantLines(t, "alerts once another key fails", kinds(), "cause ", "health "+problem, "queue "+problem)
		})
	}
}

func TestLongBreakerAlert_ReachesEveryReceiver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var program, warnings webhookReceiver
		var mail mailbox // the task has its own recipient
		s := apitest.Start(t, deliverFails, scheduler.WithQueue("hooks", scheduler.Queue{Limit: 1, Breaker: scheduler.Breaker{Min: 20}}),
			mail.option(), program.option(console.Webhook{}), console.WithWebhook(console.Webhook{
				URL: "https://warnings.invalid/", Transport: &warnings, Filter: func(n console.Need) bool { return n.Level == "warn" && n.Values.Problem != "" },
			}))
		apitest.NoError(t, apitest.ErrOf(deliver.EnqueueMany(t.Context(), s, make([]int, 40))))
		time.Sleep(time.Minute)

		program.expect(t, "Backlog in hooks", "Circuit breaker tripped", "deliver keeps failing")
		warnings.expect(t, "Circuit breaker tripped")
		subjects := mail.Take()
		wantContains(t, "mail", fmt.Sprint(subjects), "Circuit breaker tripped", "deliver keeps failing")
		apitest.WantEqual(t, "mails", len(subjects), 2)
	})
}

func TestLongBreakerAlert_ErrorIsSentAgainOnlyIfItRecurs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var slack webhookReceiver
		var repaired atomic.Bool
		s := apitest.Start(t, scheduler.WithQueue("hooks", scheduler.Queue{Limit: 1, Breaker: scheduler.Breaker{Min: 20}}),
			slack.option(console.Webhook{Slack: true}), scheduler.WithFunc(deliver, func(context.Context, int) error {
				if repaired.Load() {
					return nil
				}
				return errors.New("status 503")
			}))
		apitest.NoError(t, apitest.ErrOf(deliver.EnqueueMany(t.Context(), s, make([]int, 40))))
		slack.expect(t, "status 503")

		repaired.Store(true)
		time.Sleep(2 * time.Minute)
		slack.expect(t, "[RESOLVED] Circuit breaker tripped")

		repaired.Store(false)
		apitest.Enqueue(t, s, deliver, 0)
		slack.expect(t, "[FIRING] deliver keeps failing")
	})
}

func TestLongBreakerAlert_ListsEachQueueAndMasksKeys(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		whole := scheduler.Queue{Limit: 1, Breaker: scheduler.Breaker{Min: 5}}
		s := apitest.Start(t, deliverFails, scheduler.WithQueue("a", whole), scheduler.WithQueue("b", whole),
			scheduler.WithQueue("c", scheduler.Queue{Limit: 1, KeyBreaker: whole.Breaker}))
		key := scheduler.Key("https://user:hunter2@shop.invalid/?token=hunter2")
		for _, queue := range []string{"a", "b", "c"} {
			apitest.NoError(t, apitest.ErrOf(deliver.EnqueueMany(t.Context(), s, make([]int, 12), key, scheduler.InQueue(queue), scheduler.ForTenant("acme"))))
		}
		time.Sleep(70 * time.Second)

		for _, scope := range [][]string{nil, {"acme"}} {
			data, err := json.Marshal(alertsOf(t, s, scope...))
			apitest.NoError(t, err)
			wantContains(t, "alerts", string(data), "tripped in a", "tripped in b", "tripped in c", "shop.invalid")
			if strings.Contains(string(data), "hunter2") {
				t.Errorf("the alerts reveal a secret: %s", data)
			}
		}
	})
}

func TestSchedule_NamesItsExclusions(t *testing.T) {
	except := scheduler.Except(scheduler.Days("2000-03-01", "2000-03-02", "2000-03-03"), scheduler.NamedCalendar("holidays"))
	withConsole(t, console.Config{}, func(w *fixture) {
		var got console.Schedule
		w.mustDo(&got, "GET schedules/daily", "")
		wantContains(w.T, "released description", got.Says.English, ", exclusions: 2")
		wantContains(w.T, "English", got.SaysInFull.English, `except calendar "holidays", 2000-03-01, 2000-03-02 and 1 more`)
		wantContains(w.T, "Chinese", got.SaysInFull.Chinese, `日历 "holidays"、2000-03-01`)
	}, scheduler.WithCalendar("holidays", scheduler.Days("2000-01-02")), scheduler.WithSchedule("daily", scheduler.Cron("@daily", except), greet.With("")))
}
