package released_test

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	sdkmetric "go.opentelemetry.io/otel/sdk/metric"
	"go.opentelemetry.io/otel/sdk/metric/metricdata"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

var everyTwoMinutes = scheduler.Retry(scheduler.Backoff{Initial: 2 * time.Minute, Factor: 1, Jitter: scheduler.NoJitter, Attempts: 25})

// wantNoWarning fails the test for a health problem that is more than a notice.
func (a *app) wantNoWarning() {
	a.t.Helper()
	for _, p := range a.Health(a.t.Context()).Problems {
		if p.Severity != "info" {
			a.t.Errorf("got health problem %+v, want none", p)
		}
	}
}

// A run that an operator or a success ends has not given up.
func TestLongFailingTask_AlertResolves(t *testing.T) {
	all := scheduler.RunFilter{Tasks: []string{"notice"}}
	runCases(t, map[string]func(*app, scheduler.RunID, *receiver){
		"the run is canceled": func(a *app, id scheduler.RunID, _ *receiver) { apitest.NoError(a.t, a.Cancel(a.t.Context(), id)) },
		"the runs are canceled and deleted": func(a *app, _ scheduler.RunID, _ *receiver) {
			apitest.NoError(a.t, apitest.ErrOf(a.CancelMany(a.t.Context(), all)))
			apitest.NoError(a.t, apitest.ErrOf(a.DeleteMany(a.t.Context(), all)))
		},
		"another run succeeds": func(a *app, _ scheduler.RunID, _ *receiver) { a.wantSuccess(a.enqueue(notice.With("good"))) },
		"a deploy repairs the handler": func(a *app, _ scheduler.RunID, pager *receiver) {
			a.deploy(scheduler.WithFunc(notice, succeed), pager.option(console.Webhook{}))
		},
		"the task is retired": func(a *app, id scheduler.RunID, pager *receiver) {
			apitest.NoError(a.t, a.Cancel(a.t.Context(), id))
			a.deploy(scheduler.WithFunc(onboarding, succeed), pager.option(console.Webhook{}))
		},
	}, func(t *testing.T, a *app, repair func(*app, scheduler.RunID, *receiver)) {
		var pager receiver
		a.deploy(scheduler.WithFunc(notice, failUnlessGood), pager.option(console.Webhook{}))
		id := a.enqueue(notice.With("bad", everyTwoMinutes))
		advanceTo(7*time.Minute + 30*time.Second)
		pager.want(t, "firing task_failing")

		repair(a, id, &pager)
		advanceTo(11 * time.Minute)
		pager.want(t, "firing task_failing", "resolved task_failing")
		a.wantNoWarning()
	})
}

func failUnlessGood(_ context.Context, in string) error {
	if in == "good" {
		return nil
	}
	return errUpstream
}

// Once its run has given up, an alert must still have a way to end.
func TestLongExhaustedRun_AlertResolves(t *testing.T) {
	runCases(t, map[string]func(*app, scheduler.RunID, *receiver){
		"the run is deleted":   func(a *app, id scheduler.RunID, _ *receiver) { apitest.NoError(a.t, a.DeleteRun(a.t.Context(), id)) },
		"another run succeeds": func(a *app, _ scheduler.RunID, _ *receiver) { a.wantSuccess(a.enqueue(notice.With("good"))) },
		"a scheduled run succeeds": func(a *app, _ scheduler.RunID, _ *receiver) {
			apitest.NoError(a.t, apitest.ErrOf(a.RunNow(a.t.Context(), "digest")))
		},
		"the task is removed": func(a *app, _ scheduler.RunID, pager *receiver) {
			apitest.NoError(a.t, a.DeleteSchedule(a.t.Context(), "digest"))
			a.deploy(scheduler.WithFunc(onboarding, succeed), pager.option(console.Webhook{}))
		},
	}, func(t *testing.T, a *app, repair func(*app, scheduler.RunID, *receiver)) {
		var pager receiver
		a.deploy(scheduler.WithFunc(notice, failUnlessGood), pager.option(console.Webhook{}))
		apitest.NoError(t, a.Schedule(t.Context(), "digest", yearly, notice.With("good")))
		id := a.enqueue(notice.With("bad", scheduler.Retry(scheduler.Backoff{Initial: 2 * time.Minute, Factor: 1, Jitter: scheduler.NoJitter, Attempts: 5})))
		advanceTo(8*time.Minute + 5*time.Second)
		apitest.WantState(t, a.Scheduler, id, scheduler.Failed)

		repair(a, id, &pager)
		advanceTo(12 * time.Minute)
		pager.want(t, "firing task_failing", "resolved task_failing")
		a.wantNoWarning()
	})
}

func TestLongFrequentError_AlertResolves(t *testing.T) {
	runCases(t, map[string]func(*app){
		"the task succeeds again": func(a *app) {
			for range 5 {
				a.wantSuccess(a.enqueue(notice.With("good")))
			}
		},
		"the runs are deleted": func(a *app) {
			apitest.NoError(a.t, apitest.ErrOf(a.DeleteMany(a.t.Context(), scheduler.RunFilter{Tasks: []string{"notice"}})))
		},
	}, func(t *testing.T, a *app, repair func(*app)) {
		var pager receiver
		a.deploy(scheduler.WithFunc(notice, failUnlessGood), pager.option(console.Webhook{}))
		for range 6 {
			a.enqueue(notice.With("bad", apitest.ExactBackoff(time.Second, 1)))
		}
		advanceTo(2 * time.Minute)
		pager.want(t, "firing cause")

		repair(a)
		advanceTo(19 * time.Minute)
		pager.want(t, "firing cause", "resolved cause")
	})
}

// A rare task that rejects a bad input is healthy, even if no success follows.
func TestLongRejectedInput_RaisesNoAlert(t *testing.T) {
	runApp(t, func(t *testing.T, a *app) {
		var pager receiver
		a.deploy(scheduler.WithFunc(notice, fail), scheduler.WithFunc(onboarding, failWith(errUpstream)), pager.option(console.Webhook{}))
		a.enqueue(notice.With("", apitest.ExactBackoff(time.Second, 3)))
		a.enqueue(onboarding.With(""))
		advanceTo(12 * time.Minute)
		pager.want(t)
		a.wantNoWarning()
	})
}

func TestLongCleanup_RaisesNoAlertUnlessItStaysFailed(t *testing.T) {
	type outcome struct {
		failures int32 // of the cleanup step, which has three attempts
		when     scheduler.StepOption
		then     func(*app, scheduler.RunID) error
	}
	runCases(t, map[string]outcome{
		"its retry succeeds":     {failures: 2, when: scheduler.Finally()},
		"its Undo is not needed": {failures: 3, when: scheduler.Undo()},
		"an operator retries it": {failures: 3, when: scheduler.Finally(), then: func(a *app, id scheduler.RunID) error {
			return a.RetryNow(a.t.Context(), apitest.Steps(a.t, a.Scheduler, id)["release"].ID)
		}},
		"an operator deletes its workflow": {failures: 3, when: scheduler.Finally(), then: func(a *app, id scheduler.RunID) error { return a.DeleteRun(a.t.Context(), id) }},
	}, func(t *testing.T, a *app, c outcome) {
		var pager receiver
		var calls atomic.Int32
		backoff := 50 * time.Second
		if c.then != nil {
			backoff = time.Second
		}
		a.deploy(pager.option(console.Webhook{}), scheduler.WithFunc(notice, func(context.Context, string) error {
			if calls.Add(1) <= c.failures {
				return errUpstream
			}
			return nil
		}), scheduler.WithFunc(onboarding, func(ctx context.Context, in string) error {
			notice.Step(ctx, "release", in, c.when, apitest.ExactBackoff(backoff, 3))
			return nil
		}))
		id := a.enqueue(onboarding.With(""))
		if c.then != nil {
			time.Sleep(5 * time.Second)
			apitest.NoError(t, c.then(a, id))
		}
		advanceTo(4 * time.Minute)
		pager.want(t)
		a.wantNoWarning()
	})
}

func TestLongDeploys_OfLongJobRaiseNoWarning(t *testing.T) {
	runCases(t, map[string]bool{"with checkpoints": true, "without": false}, func(t *testing.T, a *app, checkpoints bool) {
		var pager receiver
		release := []scheduler.Option{pager.option(console.Webhook{}), scheduler.WithFunc(notice, func(ctx context.Context, _ string) error {
			if checkpoints {
				if err := scheduler.Current(ctx).Checkpoint(time.Now()); err != nil {
					return err
				}
			}
			return work(ctx, 2*time.Minute)
		})}
		a.deploy(release...)
		id := a.enqueue(notice.With("", apitest.ExactBackoff(time.Second, 2)))
		for range 4 {
			time.Sleep(30 * time.Second)
			a.deploy(release...)
		}
		time.Sleep(100 * time.Second)
		if a.wantNoWarning(); checkpoints {
			a.wantNoProblem("notice", id.String())
		}
		apitest.WantState(t, a.Scheduler, id, scheduler.Running)
		a.wantSuccess(id)
		pager.want(t)
	})
}

// Counting a wait as a success must not reset the budget of a run that polls.
func TestSnooze_KeepsCountOfFailedAttempts(t *testing.T) {
	runApp(t, func(t *testing.T, a *app) {
		var calls atomic.Int32
		a.deploy(scheduler.WithFunc(notice, func(context.Context, string) error {
			if calls.Add(1)%2 == 0 {
				return scheduler.Snooze(time.Second)
			}
			return errors.New("poll failed")
		}))
		id := a.enqueue(notice.With("", apitest.ExactBackoff(time.Second, 3)))
		advanceTo(time.Minute)
		apitest.WantState(t, a.Scheduler, id, scheduler.Failed)
		apitest.WantEqual(t, "calls", calls.Load(), 5)
	})
}

// An autoscaler must not add workers for runs that wait for their turn.
func TestOrderedQueue_DemandsNoWorkersForItsBacklog(t *testing.T) {
	runApp(t, func(t *testing.T, a *app) {
		metrics := sdkmetric.NewManualReader()
		a.deploy(scheduler.WithMeterProvider(sdkmetric.NewMeterProvider(sdkmetric.WithReader(metrics))), scheduler.WithQueue("accounts", scheduler.Queue{Ordered: true}),
			scheduler.WithFunc(notice, func(ctx context.Context, _ string) error { return work(ctx, time.Hour) }))
		for range 4 {
			a.enqueue(notice.With("", scheduler.InQueue("accounts"), scheduler.Key("ann")))
		}
		advanceTo(12 * time.Minute)
		a.wantNoWarning()

		demand, err := a.Demand(t.Context())
		apitest.NoError(t, err)
		i := slices.IndexFunc(demand, func(d scheduler.Demand) bool { return d.Queue == "accounts" })
		if i < 0 {
			t.Fatalf("got demand %+v, want the queue", demand)
		}
		if d := demand[i]; d.Running != 1 || d.Ready != 0 || d.Work != 0 || d.Slots(time.Minute) != 1 {
			t.Errorf("got %+v and %d slots, want only one running", d, d.Slots(time.Minute))
		}

		var collected metricdata.ResourceMetrics
		apitest.NoError(t, metrics.Collect(t.Context(), &collected))
		var ages []float64
		for _, scope := range collected.ScopeMetrics {
			for _, m := range scope.Metrics {
				if gauge, ok := m.Data.(metricdata.Gauge[float64]); ok && m.Name == "escapement.queue.oldest_age" {
					for _, point := range gauge.DataPoints {
						ages = append(ages, point.Value)
					}
				}
			}
		}
		apitest.WantEqual(t, "queue.oldest_age", slices.Compact(ages), []float64{0})
	})
}
