package released_test

import (
	"context"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// A job from a crontab is not made up after an outage, but a deploy must not cost it a day.
func TestCatchUpNone_RunsDailyTickOfDrain(t *testing.T) {
	runApp(t, func(t *testing.T, a *app) {
		release := []scheduler.Option{
			a.recordTicks(0),
			scheduler.WithSchedule("books", scheduler.Cron("1 0 * * *"), export.With(""), scheduler.CatchUp{Policy: scheduler.CatchUpNone}),
			scheduler.WithFunc(notice, func(ctx context.Context, _ string) error { return work(ctx, 3*time.Minute) }),
		}
		a.deploy(release...)
		a.enqueue(notice.With(""))
		advanceTo(time.Second)

		drain, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer cancel()
		apitest.NoError(t, a.Shutdown(drain))
		a.wantEffects()

		a.deploy(release...)
		advanceTo(4 * time.Minute)
		a.wantEffects("1")
	})
}

// missTicksOfWorker lets a remote worker declare a schedule. It returns at 200 seconds, with
// nothing running and three ticks missed.
func (a *app) missTicksOfWorker(schedule scheduler.Option) {
	a.t.Helper()
	a.deploy()
	stop := a.startWorker(scheduler.WithApp("erp", 2), schedule, a.recordTicks(0))
	stop()
	a.stop()
	advanceTo(200 * time.Second)
}

func TestWorkersSchedule_CatchesUpOnceAWorkerIsBack(t *testing.T) {
	declared := exportEveryMinute("", catchUpAll)
	runCases(t, map[string][]scheduler.Option{
		"unchanged":        {scheduler.WithApp("erp", 2), declared},
		"declares nothing": {},
		"older generation": {scheduler.WithApp("erp", 1), exportEveryMinute("")},
	}, func(_ *testing.T, a *app, worker []scheduler.Option) {
		a.missTicksOfWorker(declared)
		a.deploy()
		a.startWorker(append(worker, a.recordTicks(0))...)
		advanceTo(205 * time.Second)
		a.wantEffects("1", "2", "3")
	})
}

func TestWorkersSchedule_CatchesUpAtOnceWithHandlerOfNode(t *testing.T) {
	runApp(t, func(_ *testing.T, a *app) {
		a.missTicksOfWorker(exportEveryMinute("", catchUpAll))
		a.deploy(a.recordTicks(0))
		advanceTo(203 * time.Second)
		a.wantEffects("1", "2", "3")
	})
}

// An autoscaler starts a worker only once a run is pending. The tick at three minutes is 20
// seconds old when the node is back.
func TestWorkersSchedule_CatchesUpWithoutAnyWorker(t *testing.T) {
	runCases(t, map[string]scheduler.CatchUp{
		"latest":      {},
		"near MaxAge": {Policy: scheduler.CatchUpAll, MaxAge: 25 * time.Second},
	}, func(t *testing.T, a *app, policy scheduler.CatchUp) {
		a.missTicksOfWorker(exportEveryMinute("", policy))
		a.deploy()
		advanceTo(235 * time.Second)
		apitest.WantEqual(t, "pending runs", apitest.Live(t, a.Scheduler), 1)
	})
}

func TestWorkersSchedule_KeepsTickOfShortRestartUnderCatchUpNone(t *testing.T) {
	runApp(t, func(_ *testing.T, a *app) {
		worker := []scheduler.Option{scheduler.WithApp("erp", 1), exportEveryMinute("", scheduler.CatchUp{Policy: scheduler.CatchUpNone}), a.recordTicks(0)}
		a.deploy()
		a.startWorker(worker...)()
		a.stop()
		advanceTo(67 * time.Second)
		a.deploy()
		advanceTo(85 * time.Second)
		a.startWorker(worker...)
		advanceTo(110 * time.Second)
		a.wantEffects("1")
	})
}
