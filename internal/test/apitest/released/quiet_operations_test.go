package released_test

import (
	"context"
	"log/slog"
	"sync/atomic"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// The default logger prints warnings, and most machines have no memory limit.
func TestNoWarning_AbsentMemoryLimit(t *testing.T) {
	runApp(t, func(t *testing.T, a *app) {
		var log apitest.LogBuffer
		a.deploy(scheduler.WithFunc(notice, succeed), log.Capture(slog.LevelWarn))
		a.wantSuccess(a.enqueue(notice.With("")))
		advanceTo(time.Minute)
		a.stop()
		apitest.WantEqual(t, "warnings about memory", log.CountLines("GOMEMLIMIT")+log.CountLines("memory"), 0)
	})
}

// A finished run and one whose handler is still stopping both match the filter afterward.
func TestNoWarning_CancelManyThatMissesNothing(t *testing.T) {
	runApp(t, func(t *testing.T, a *app) {
		a.deployWithoutWarnings(scheduler.WithQueue("ordered", scheduler.Queue{Ordered: true}), scheduler.WithFunc(notice, func(ctx context.Context, in string) error {
			if in == "slow" {
				<-ctx.Done()
				time.Sleep(5 * time.Second)
			}
			return ctx.Err()
		}))
		a.wantSuccess(a.enqueue(notice.With("")))
		a.enqueue(notice.With("slow", scheduler.InQueue("ordered"), scheduler.Key("ann")))
		a.enqueue(notice.With("", scheduler.In(time.Hour)))
		advanceTo(time.Second)

		n, err := a.CancelMany(t.Context(), scheduler.RunFilter{Tasks: []string{"notice"}})
		apitest.NoError(t, err)
		apitest.WantEqual(t, "canceled runs", n, 2)
		advanceTo(time.Minute)
	})
}

func TestNoWarning_SetOfScheduleThatStaysPaused(t *testing.T) {
	runApp(t, func(t *testing.T, a *app) {
		a.deployWithoutWarnings(scheduler.WithFunc(notice, succeed))
		for _, outcome := range []string{"created", "unchanged"} {
			results, err := scheduler.SchedulesOf(a.Scheduler).SetEach(t.Context(), []scheduler.ScheduleSpec{
				{ID: "digest", When: yearly, Call: notice.With(""), Options: []scheduler.ScheduleOption{scheduler.Paused()}},
			})
			apitest.NoError(t, err)
			apitest.WantEqual(t, "results", results, []scheduler.ScheduleResult{{Outcome: outcome}})
		}
	})
}

// No later run has covered the period.
func TestNoWarning_RetryOfLatestTick(t *testing.T) {
	runApp(t, func(t *testing.T, a *app) {
		var repaired atomic.Bool
		a.deployWithoutWarnings(exportEveryMinute(""), scheduler.WithFunc(export, func(ctx context.Context, _ string) error {
			if !repaired.Load() {
				return scheduler.Permanent(errUpstream)
			}
			x := scheduler.Current(ctx)
			a.effects.Add("%v to %v", x.Since().Sub(apitest.Epoch), x.ScheduledAt().Sub(apitest.Epoch))
			return nil
		}))
		id := a.firstTick()
		repaired.Store(true)
		apitest.NoError(t, a.RetryNow(t.Context(), id))
		advanceTo(150 * time.Second)
		a.wantEffects("0s to 1m0s", "1m0s to 2m0s")
	})
}

func TestNoWarning_RestartWithKeysHeldPerTenant(t *testing.T) {
	runApp(t, func(t *testing.T, a *app) {
		invoice := scheduler.NewJob[string]("invoice", scheduler.UniquePerTenant())
		call := invoice.With("", scheduler.ForTenant("ann"), scheduler.Unique("march"), scheduler.In(time.Hour))
		a.deployWithoutWarnings(scheduler.WithFunc(invoice, succeed))
		first := a.enqueue(call)

		a.deployWithoutWarnings(scheduler.WithFunc(invoice, succeed))
		results, err := a.EnqueueEach(t.Context(), []scheduler.Call{call})
		apitest.NoError(t, err)
		apitest.WantEqual(t, "results", results, []scheduler.EnqueueResult{{ID: first, Outcome: scheduler.EnqueueDuplicate}})
	})
}
