package released_test

import (
	"context"
	"encoding/json"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

var breakerScopes = map[string]scheduler.Queue{
	"queue": {Limit: 1, Breaker: scheduler.Breaker{Min: 2}},
	"key":   {Limit: 1, KeyBreaker: scheduler.Breaker{Min: 2}},
}

func callAPI(in string, opts ...scheduler.RunOption) scheduler.Call {
	return notice.With(in, append(opts, scheduler.InQueue("api"), scheduler.Key("ann"))...)
}

func TestBreaker_ProbesAtItsOwnPaceDespiteRetryAfter(t *testing.T) {
	runCases(t, breakerScopes, func(t *testing.T, a *app, q scheduler.Queue) {
		a.deploy(scheduler.WithQueue("api", q), scheduler.WithFunc(notice, func(context.Context, string) error {
			a.effects.Add("%v", time.Since(apitest.Epoch).Truncate(10*time.Second))
			return scheduler.RetryAfter(errUpstream, time.Hour)
		}))
		for range 12 {
			a.enqueue(callAPI(""))
		}
		advanceTo(31 * time.Minute)
		a.wantEffects("0s", "0s", "10s", "30s", "1m10s", "2m30s", "5m10s", "10m30s", "20m30s", "30m30s")
	})
}

func TestBreaker_RefusedProbeUsesAnAttempt(t *testing.T) {
	runCases(t, breakerScopes, func(t *testing.T, a *app, q scheduler.Queue) {
		a.deploy(scheduler.WithQueue("api", q), scheduler.WithFunc(notice, func(context.Context, string) error {
			a.effects.Add("call")
			return scheduler.RetryAfter(errUpstream, time.Second)
		}))
		id := a.enqueue(callAPI("", apitest.ExactBackoff(time.Second, 4)))
		advanceTo(5 * time.Minute)
		a.wantEffects("call", "call", "call", "call")
		apitest.WantState(t, a.Scheduler, id, scheduler.Failed)
	})
}

func TestBreaker_RareRetryAfterDelaysOnlyItsRun(t *testing.T) {
	runCases(t, breakerScopes, func(t *testing.T, a *app, q scheduler.Queue) {
		a.deploy(scheduler.WithQueue("api", q), scheduler.WithFunc(notice, func(ctx context.Context, in string) error {
			if in == "report" {
				return scheduler.RetryAfter(errUpstream, time.Hour)
			}
			return a.record(ctx, in)
		}))
		for _, in := range []string{"before", "report", "after"} {
			a.enqueue(callAPI(in))
			time.Sleep(time.Second)
		}
		a.wantEffects("before", "after")
	})
}

// The preference for retryable probes must not starve a queue that has only at-most-once runs.
func TestBreaker_ProbesWithAtMostOnceRunIfNoOtherIsDue(t *testing.T) {
	runCases(t, breakerScopes, func(t *testing.T, a *app, q scheduler.Queue) {
		a.deploy(scheduler.WithQueue("api", q), scheduler.WithFunc(notice, failUnlessGood))
		for range 2 {
			a.enqueue(callAPI("bad", apitest.ExactBackoff(time.Hour, 2)))
		}
		time.Sleep(time.Second)
		id := a.enqueue(callAPI("good", scheduler.AtMostOnce()))
		advanceTo(15 * time.Second)
		apitest.WantState(t, a.Scheduler, id, scheduler.Succeeded)
	})
}

func TestBreaker_ProbeKeepsOrderOfKey(t *testing.T) {
	runCases(t, breakerScopes, func(t *testing.T, a *app, q scheduler.Queue) {
		q.Ordered = true
		a.deploy(scheduler.WithQueue("api", q), scheduler.WithFunc(notice, func(ctx context.Context, in string) error {
			if in == "bad" {
				return errUpstream
			}
			return a.record(ctx, in)
		}))
		a.enqueue(callAPI("bad", apitest.ExactBackoff(time.Second, 2)))
		a.enqueue(callAPI("charge", scheduler.AtMostOnce()))
		a.enqueue(callAPI("receipt"))
		advanceTo(20 * time.Second)
		a.wantEffects("charge", "receipt")
	})
}

func TestLongBreaker_TrippedByRetryAfterStillAlerts(t *testing.T) {
	runApp(t, func(t *testing.T, a *app) {
		var pager receiver
		a.deploy(scheduler.WithQueue("api", breakerScopes["queue"]), scheduler.WithFunc(notice, func(context.Context, string) error {
			return scheduler.RetryAfter(errUpstream, time.Second)
		}), pager.option(console.Webhook{Filter: func(n console.Need) bool { return n.Values.Problem == "breaker_tripped" }}))
		a.enqueue(callAPI(""))
		advanceTo(4 * time.Minute)
		pager.want(t, "firing breaker_tripped")
	})
}

// Released clients reject unknown fields in a breaker, and programs compare the settings that they
// read back.
func TestBreaker_ReadsBackWithoutNewSettings(t *testing.T) {
	runApp(t, func(t *testing.T, a *app) {
		want := scheduler.Breaker{Share: 0.5, Min: 10, Within: time.Minute}
		a.deploy(scheduler.WithFunc(notice, succeed), scheduler.WithQueue("api", scheduler.Queue{Breaker: want}))
		a.wantSuccess(a.enqueue(callAPI("")))

		breakers := make(map[scheduler.Breaker]string)
		for _, q := range apitest.Stats(t, a.Scheduler).Queues {
			data, err := json.Marshal(q.Breaker)
			apitest.NoError(t, err)
			breakers[q.Breaker] = string(data)
		}
		apitest.WantEqual(t, "JSON by breaker", breakers[want], `{"share":0.5,"min":10,"within":"1m0s"}`)
	})
}
