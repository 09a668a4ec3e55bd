package docs_test

import (
	"context"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/schedulertest"
)

var Dispatched = scheduler.NewSignal[time.Time]("dispatched")

func announce(ctx context.Context, order scheduler.RunID) error {
	now, err := scheduler.Now(ctx, "dispatched at")
	if err != nil {
		return err
	}
	scheduler.WorkflowLogger(ctx).Info("dispatched", "at", now)
	return Dispatched.Step(ctx, "tell the order", order, now)
}

var ImportLarge = scheduler.NewJob[string]("import large file", scheduler.HeartbeatTimeout(time.Minute))

func TestWorkflows_ReplayHelpers(t *testing.T) {
	task := scheduler.NewJob[scheduler.RunID]("announce", scheduler.Timeout(time.Minute))
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		order, err := ImportLarge.Enqueue(t.Context(), s, "file", scheduler.In(time.Hour))
		if err != nil {
			t.Fatal(err)
		}
		run, err := task.Enqueue(t.Context(), s, order.ID())
		if err == nil {
			_, err = run.Wait(t.Context())
		}
		if got, _ := s.Get(t.Context(), order.ID()); err != nil || len(got.UnreadSignals) != 1 {
			t.Errorf("got %d signals and error %v, want one signal", len(got.UnreadSignals), err)
		}
	}, scheduler.WithEdition(2027), apitest.ProductionRetention, scheduler.WithFunc(task, announce), scheduler.WithFunc(ImportLarge, importFile), schedulertest.ForceReplay(t))
}
