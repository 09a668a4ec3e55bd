package console_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestUpcomingTicks_MatchStoredSchedule(t *testing.T) {
	day := func(month time.Month, d int) time.Time { return time.Date(2000, month, d, 9, 0, 0, 0, time.UTC) }
	hour := func(h int) time.Time { return time.Date(2000, 1, 1, h, 0, 0, 0, time.UTC) }
	const monthly = `"cron": "0 9 2 * *", "once_per": "month"`
	for name, tc := range map[string]struct {
		stored, edit string
		wait         time.Duration
		want         []time.Time
	}{
		"period had its tick":  {monthly, `"cron": "0 9 25 * *"`, 72 * time.Hour, []time.Time{day(2, 25), day(3, 25), day(4, 25)}},
		"period is removed":    {monthly, `"cron": "0 9 25 * *", "once_per": ""`, 72 * time.Hour, []time.Time{day(1, 25), day(2, 25), day(3, 25)}},
		"named calendar":       {`"cron": "0 8 * * *", "except": [{"calendar": "closed"}]`, `"cron": "0 9 * * *"`, 0, []time.Time{day(1, 1), day(1, 3), day(1, 4)}},
		"few runs remain":      {`"cron": "0 8 * * *", "max_runs": 3`, `"cron": "0 9 * * *"`, 12 * time.Hour, []time.Time{day(1, 2), day(1, 3)}},
		"interval is the same": {`"every": "2h"`, `"every": "2h"`, time.Hour, []time.Time{hour(2), hour(4), hour(6)}},
	} {
		t.Run(name, func(t *testing.T) {
			withConsole(t, console.Config{}, func(w *fixture) {
				apitest.NoError(w.T, w.s.SetCalendar(w.Context(), "closed", scheduler.Days("2000-01-02")))
				w.mustDo(nil, "POST schedules", `{"id": "pay", "task": "greet", `+tc.stored+`}`)
				time.Sleep(tc.wait)

				var editor console.TriggerPreview
				w.mustDo(&editor, "POST triggers/preview", `{"schedule": "pay", "ticks": 3, `+tc.edit+`}`)
				apitest.WantEqual(w.T, "editor", editor.Next, tc.want)

				preview, _, err := w.s.PreviewSchedule(w.Context(), "pay", 0, json.RawMessage(`{`+tc.edit+`}`))
				apitest.NoError(w.T, err)
				apitest.WantEqual(w.T, "PreviewSchedule", preview.Upcoming[:min(len(preview.Upcoming), 3)], tc.want)

				var saved struct{ Soon []time.Time }
				w.mustDo(nil, "PUT schedules/pay", `{`+tc.edit+`}`)
				w.mustDo(&saved, "GET schedules/pay", "")
				apitest.WantEqual(w.T, "stored", saved.Soon[:min(len(saved.Soon), 3)], tc.want)
			})
		})
	}
}

func TestTriggerPreview_IgnoresUnknownScheduleWithoutPeriod(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		var preview console.TriggerPreview
		w.mustDo(&preview, "POST triggers/preview", `{"schedule": "new", "cron": "@daily"}`)
		apitest.WantEqual(w.T, "ticks", len(preview.Next), 5)
	})
}

func TestListRuns_WarnsOfUnknownNames(t *testing.T) {
	for name, tc := range map[string]struct {
		config console.Config
		want   map[string][]string // kinds by query
	}{
		"unrestricted": {console.Config{}, map[string][]string{
			"worker=nobody": {"unknown_worker"}, "task=gret": {"unknown_task"}, "task=greet,gret": {"unknown_task"}, "schedule=da": {"unknown_schedule"},
			"tenant=acne&queue=nowhere": {"unknown_tenant", "unknown_queue"}, "schedule=daily": nil, "task=greet&state=failed": nil, "tenant=rival&state=failed": nil,
			"worker=WORKER&state=failed": nil,
		}},
		"another tenant's names look like unused ones": {console.Config{Scope: acmeScope}, map[string][]string{
			"queue=secret": {"unknown_queue"}, "schedule=daily": {"unknown_schedule"}, "task=greet&state=failed": nil,
		}},
	} {
		t.Run(name, func(t *testing.T) {
			withConsole(t, tc.config, func(w *fixture) {
				run := apitest.Enqueue(w.T, w.s, greet, "", scheduler.ForTenant("acme"))
				apitest.Wait(w.T, run)
				apitest.Wait(w.T, apitest.Enqueue(w.T, w.s, greet, "", scheduler.ForTenant("rival"), scheduler.InQueue("secret")))
				apitest.NoError(w.T, w.s.Schedule(w.Context(), "daily", scheduler.Cron("@daily"), greet.With("")))

				for query, want := range tc.want {
					values, err := url.ParseQuery(query)
					apitest.NoError(w.T, err)
					if values.Get("worker") == "WORKER" {
						values.Set("worker", apitest.Get(w.T, w.s, run.ID()).Worker)
					}
					var page console.RunPage
					w.mustDo(&page, "GET runs?"+values.Encode(), "")
					var got []string
					for _, warning := range page.Warnings {
						got = append(got, warning.Kind)
					}
					apitest.WantEqual(w.T, query, got, want)
				}
			})
		})
	}
}

func TestQueue_NamesBlockedKeys(t *testing.T) {
	post := scheduler.NewJob[bool]("post", scheduler.InQueue("ledger"), apitest.ExactBackoff(time.Hour, 5))
	entry := scheduler.NewJob[bool]("entry", apitest.ExactBackoff(time.Hour, 5))
	flow := scheduler.NewJob[bool]("flow", scheduler.InQueue("ledger"))
	handle := func(_ context.Context, fails bool) error {
		if fails {
			return errors.New("account closed\ndetails")
		}
		return nil
	}
	withConsole(t, console.Config{}, func(w *fixture) {
		acme := &fixture{T: w.T, s: w.s, h: console.New(w.s, console.Config{Scope: acmeScope})}
		want := func(when string, of *fixture, want ...string) {
			w.Helper()
			time.Sleep(time.Second)
			var queue console.Queue
			of.mustDo(&queue, "GET queues/ledger", "")
			var got []string
			for _, k := range queue.Blocked {
				got = append(got, fmt.Sprintf("%s %s %d %s %v", k.Key, k.Run, k.Waiting, k.Error, k.Step != ""))
			}
			apitest.WantEqual(w.T, when, got, want)
			apitest.WantEqual(w.T, when+": count", queue.BlockedKeys, len(want))
		}
		add := func(task scheduler.Task[bool, scheduler.None], tenant, key string, fails bool) scheduler.RunID {
			time.Sleep(time.Second)
			return apitest.Enqueue(w.T, w.s, task, fails, scheduler.ForTenant(tenant), scheduler.Key(key)).ID()
		}

		a, b := add(post, "acme", "a", true), add(flow, "rival", "b", true)
		want("nothing waits", w)
		behindA := add(post, "acme", "a", false)
		add(post, "rival", "b", false)
		add(post, "rival", "b", false)
		lineA, lineB := fmt.Sprintf("a %v 1 account closed false", a), fmt.Sprintf("b %v 2 account closed true", b)
		want("two keys", w, lineA, lineB)
		want("one tenant", acme, lineA)

		apitest.NoError(w.T, w.s.SetQueue(w.Context(), "ledger", scheduler.Queue{Ordered: true, MaxActive: 10}))
		want("after a rebuild", w, lineA, lineB)
		apitest.NoError(w.T, w.s.Cancel(w.Context(), behindA))
		want("the waiting run is canceled", w, lineB)
		apitest.NoError(w.T, w.s.Cancel(w.Context(), b))
		want("the failing run is canceled", w)
	}, scheduler.WithQueue("ledger", scheduler.Queue{Ordered: true}), scheduler.WithFunc(post, handle), scheduler.WithFunc(entry, handle),
		scheduler.WithFunc(flow, func(ctx context.Context, fails bool) error {
			_, err := entry.Step(ctx, "entry", fails).Wait(ctx)
			return err
		}))
}

func TestExplain_ShowsWhatPostponesRun(t *testing.T) {
	throttled := scheduler.NewJob[time.Duration]("throttled", scheduler.Retry(scheduler.Backoff{Max: time.Minute}))
	withConsole(t, console.Config{}, func(w *fixture) {
		explain := func(id scheduler.RunID) (string, scheduler.Gate) {
			time.Sleep(10 * time.Second)
			var e console.Explanation
			w.mustDo(&e, "GET runs/"+id.String()+"/explain", "")
			return e.Reason, apitest.ClosedGate(scheduler.Explanation{Gates: e.Gates})
		}

		first := time.Now()
		capped := []scheduler.RunOption{scheduler.Debounce("doc", time.Minute), scheduler.DebounceMaxDelay(5 * time.Minute)}
		explain(apitest.Enqueue(w.T, w.s, greet, "", capped...).ID())
		reason, gate := explain(apitest.Enqueue(w.T, w.s, greet, "", capped...).ID())
		wantContains(w.T, "debounced", reason, "to 1m0s after that call, but to no more than 5m0s after the first")
		apitest.WantEqual(w.T, "debounced", gate, scheduler.Gate{
			Name: "debounce", Reason: reason, Provisional: true, Until: first.Add(70 * time.Second), Latest: first.Add(5 * time.Minute),
		})

		reason, gate = explain(apitest.Enqueue(w.T, w.s, greet, "", scheduler.Debounce("other", time.Minute)).ID())
		wantContains(w.T, "without a maximum", reason, "without a maximum")
		apitest.WantEqual(w.T, "provisional and unbounded", gate.Provisional && gate.Latest.IsZero(), true)

		reason, _ = explain(apitest.Enqueue(w.T, w.s, throttled, 30*time.Second).ID())
		apitest.WantEqual(w.T, "short delay", reason, "waiting to retry after error: busy; the last attempt asked for a delay of 30s with RetryAfter")
		id := apitest.Enqueue(w.T, w.s, throttled, 2*time.Hour).ID()
		reason, gate = explain(id)
		wantContains(w.T, "long delay", reason, "a delay of 2h0m0s with RetryAfter; the maximum backoff of 1m0s does not limit")
		apitest.WantEqual(w.T, "retry_after", gate.RetryAfter, true)

		w.mustDo(nil, "POST runs/"+id.String()+"/reschedule", `{"in": "3h"}`)
		_, gate = explain(id)
		apitest.WantEqual(w.T, "retry_after of a rescheduled run", gate.RetryAfter, false)
	}, scheduler.WithFunc(throttled, func(_ context.Context, delay time.Duration) error {
		return scheduler.RetryAfter(errors.New("busy"), delay)
	}))
}

func TestRetryPlan_PreviewsChangeOfOptions(t *testing.T) {
	render := scheduler.NewJob[int]("render", scheduler.Timeout(time.Hour), scheduler.Retry(scheduler.Backoff{Attempts: 1}))
	withConsole(t, console.Config{}, func(w *fixture) {
		id := apitest.Enqueue(w.T, w.s, render, 1, scheduler.Timeout(time.Second)).ID()
		type preview struct {
			Differences []string
			Refusal     string `json:"change_refusal"`
			Outdated    struct{ Options []string }
		}
		plan := func(options string) (p preview) {
			w.mustDo(&p, "GET runs/"+id.String()+"/retry-plan?options="+url.QueryEscape(options), "")
			return p
		}
		time.Sleep(time.Second / 2)
		apitest.WantEqual(w.T, "while it runs", plan(`{"timeout": "9m"}`).Refusal, "running")

		time.Sleep(time.Minute)
		apitest.WantEqual(w.T, "no change", plan("").Outdated.Options, []string{"timeout"})
		apitest.WantEqual(w.T, "another option", plan(`{"priority": "high"}`).Outdated.Options, []string{"timeout"})
		apitest.WantEqual(w.T, "the timeout", plan(`{"from_task": ["timeout"]}`), preview{Differences: []string{"timeout: 1s -> 1h0m0s"}})
		apitest.WantEqual(w.T, "stored timeout", apitest.Get(w.T, w.s, id).Options["timeout"], "1s")
	}, scheduler.WithFunc(render, func(ctx context.Context, _ int) error {
		<-ctx.Done()
		return ctx.Err()
	}))
}
