package console_test

import (
	"context"
	"errors"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	sdkmetric "go.opentelemetry.io/otel/sdk/metric"
	"go.opentelemetry.io/otel/sdk/metric/metricdata"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

var (
	syncShop = scheduler.NewJob[int]("sync-shop", scheduler.InQueue("shops"), scheduler.Key("shop"), scheduler.ForTenant("acme"))

	// holdingQueues are keyed by the problem of an overdue hold.
	holdingQueues = map[string]scheduler.Queue{
		"breaker_tripped":      {Limit: 1, Breaker: scheduler.Breaker{OnRetryAfter: true}},
		"key_breakers_tripped": {KeyLimit: 1, KeyBreaker: scheduler.Breaker{OnRetryAfter: true}},
	}
)

// refusedUntil handles syncShop in five seconds, or at once if its input is not zero. Before end,
// it returns RetryAfter with the remaining time, capped at longest.
func refusedUntil(end time.Time, longest time.Duration) scheduler.Option {
	return scheduler.WithFunc(syncShop, func(_ context.Context, input int) error {
		if left := time.Until(end); left > 0 {
			return scheduler.RetryAfter(errors.New("status 429"), min(left, longest))
		}
		if input == 0 {
			time.Sleep(5 * time.Second)
		}
		return nil
	})
}

// holdGauges returns the sums of the metrics queue.held, held_keys and overdue_holds.
func holdGauges(t *testing.T, reader sdkmetric.Reader) [3]float64 {
	t.Helper()
	sums := sumsOfGauges(t, reader)
	return [3]float64{sums["escapement.queue.held"], sums["escapement.queue.held_keys"], sums["escapement.queue.overdue_holds"]}
}

func oldestReadyAge(t *testing.T, reader sdkmetric.Reader) time.Duration {
	t.Helper()
	return time.Duration(sumsOfGauges(t, reader)["escapement.queue.oldest_age"]) * time.Second
}

func sumsOfGauges(t *testing.T, reader sdkmetric.Reader) map[string]float64 {
	t.Helper()
	var collected metricdata.ResourceMetrics
	apitest.NoError(t, reader.Collect(t.Context(), &collected))
	sums := make(map[string]float64)
	for _, scope := range collected.ScopeMetrics {
		for _, m := range scope.Metrics {
			gauge, _ := m.Data.(metricdata.Gauge[float64])
			for _, point := range gauge.DataPoints {
				sums[m.Name] += point.Value
			}
		}
	}
	return sums
}

func TestLongHold_IsShownWithoutAlert(t *testing.T) {
	for problem, queue := range holdingQueues {
		t.Run(problem, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var hook webhookReceiver
				// The scheduled run must not be executing at a tick, which would be skipped.
				end, metrics := time.Now().Add(20*time.Minute+2*time.Second), sdkmetric.NewManualReader()
				s := apitest.Start(t, refusedUntil(end, time.Hour), scheduler.WithQueue("shops", queue), hook.option(console.Webhook{Slack: true}),
					scheduler.WithMeterProvider(sdkmetric.NewMeterProvider(sdkmetric.WithReader(metrics))),
					scheduler.WithSchedule("sync", scheduler.Every(time.Minute), syncShop.With(1)))
				apitest.NoError(t, apitest.ErrOf(syncShop.EnqueueMany(t.Context(), s, make([]int, 60))))
				time.Sleep(15 * time.Minute)

				row := fetch[console.Queue](t, s, withToken, "queues/shops")
				until, gauges := row.HeldUntil, [3]float64{1, 0, 0}
				if len(row.Tripped) > 0 {
					until, gauges = row.Tripped[0].HeldUntil, [3]float64{0, 1, 0}
				}
				apitest.WantEqual(t, "held_until", until, end)
				apitest.WantEqual(t, "gauges", holdGauges(t, metrics), gauges)

				for range 12 { // the backlog takes five minutes to drain
					apitest.WantEqual(t, "alerts", append(alertsOf(t, s), alertsOf(t, s, "acme")...), []console.Need{})
					apitest.WantLines(t, "health", s.Health(t.Context()).Reasons)
					apitest.WantEqual(t, "oldest age", oldestReadyAge(t, metrics), 0)
					time.Sleep(time.Minute)
				}
				hook.expect(t)
				apitest.WantEqual(t, "gauges after the hold", holdGauges(t, metrics), [3]float64{})
			})
		})
	}
}

func TestLongHold_AlertsInAnOutage(t *testing.T) {
	for problem, queue := range holdingQueues {
		t.Run(problem, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var hook webhookReceiver
				metrics := sdkmetric.NewManualReader()
				s := apitest.Start(t, refusedUntil(time.Now().Add(time.Hour), 30*time.Second), scheduler.WithQueue("shops", queue),
					hook.option(console.Webhook{Slack: true}), scheduler.WithMeterProvider(sdkmetric.NewMeterProvider(sdkmetric.WithReader(metrics))))
				apitest.NoError(t, apitest.ErrOf(syncShop.EnqueueMany(t.Context(), s, make([]int, 10))))
				time.Sleep(15 * time.Minute)

				hook.expect(t, "[FIRING] Circuit breaker tripped in shops")
				apitest.WantEqual(t, "problem of the tenant", alertsOf(t, s, "acme")[0].Values.Problem, problem)
				apitest.WantEqual(t, "overdue holds", holdGauges(t, metrics)[2], 1)
				if age := oldestReadyAge(t, metrics); age == 0 {
					t.Error("the oldest age omits the runs of an overdue hold")
				}
			})
		})
	}
}

func TestHold_HidesNoOtherBacklog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		queue, metrics := holdingQueues["key_breakers_tripped"], sdkmetric.NewManualReader()
		s := apitest.Start(t, refusedUntil(time.Now().Add(time.Hour), time.Hour), scheduler.WithQueue("shops", queue),
			scheduler.WithTenant("zeta", scheduler.Tenant{Limit: 1}), scheduler.WithMeterProvider(sdkmetric.NewMeterProvider(sdkmetric.WithReader(metrics))))
		apitest.NoError(t, apitest.ErrOf(syncShop.EnqueueMany(t.Context(), s, make([]int, 10))))
		time.Sleep(time.Minute)
		apitest.NoError(t, s.PauseTenant(t.Context(), "zeta"))
		apitest.Enqueue(t, s, syncShop, 0, scheduler.ForTenant("zeta"))
		time.Sleep(2 * time.Minute)

		alerts := alertsOf(t, s)
		apitest.WantEqual(t, "alerts", len(alerts), 1)
		apitest.WantEqual(t, "gate", alerts[0].Values.Gate, "tenant_paused")
		apitest.WantEqual(t, "oldest age", oldestReadyAge(t, metrics).Round(time.Minute), 2*time.Minute)
	})
}

func TestUpdateQueue_RefusesBreakerOfOlderClient(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		for _, c := range []struct{ stored, echoed, removal string }{
			{`{"on_retry_after": true}`, `{"share": 0, "min": 0, "within": "0s"}`, `{}`},
			{`{"max_pause": "30s"}`, `{"share": 0.8, "min": 20, "within": "1m0s"}`, `{"share": 0.8, "min": 20, "within": "1m", "max_pause": "0s"}`},
		} {
			for _, field := range []string{"breaker", "key_breaker"} {
				time.Sleep(time.Second) // the API limits the rate of writes
				body := func(breaker string) string { return `{"` + field + `": ` + breaker + `}` }
				w.mustDo(nil, "PATCH queues/shops", body(c.stored))
				w.wantProblem(http.StatusBadRequest, "PATCH queues/shops", body(c.echoed))
				w.mustDo(nil, "PATCH queues/shops", body(c.removal))
				w.mustDo(nil, "PATCH queues/shops", body(c.echoed))
			}
		}
	})
}
