package runs_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
	"github.com/escapement-go/scheduler/worker"
)

func TestAtMostOnce_FailsWhenInterrupted(t *testing.T) {
	for name, interrupt := range map[string]func(*fixture){
		"crash":    func(f *fixture) { f.CrashWorker() },
		"shutdown": func(f *fixture) { f.Outage(time.Second) },
	} {
		t.Run(name, func(t *testing.T) {
			run(t, func(f *fixture) {
				ctx, id := f.t.Context(), f.enqueue("pay", scheduler.AtMostOnce())
				f.Advance(time.Second)
				f.wantExplained(id, "", "not be repeated")
				interrupt(f)
				apitest.WantErr(f.t, "Wait", apitest.ErrOf(save.Future(f, id).Wait(ctx)), scheduler.ErrInterrupted)
				f.wantExplained(id, "", "outcome unknown")
				f.must(apitest.ErrOf(f.RetryMany(ctx, scheduler.RunFilter{Tasks: []string{save.Name()}})))
				f.wantStarts("pay at 0s")

				f.must(f.RetryNow(ctx, id))
				f.must(apitest.ErrOf(save.Future(f, id).Wait(ctx)))
			}, scheduler.WithDataDir(t.TempDir()))
		})
	}
}

func TestAtMostOnce_StepOnPartitionedWorker(t *testing.T) {
	pay, order := scheduler.NewJob[string]("pay", scheduler.AtMostOnce()), scheduler.NewJob[int]("order", apitest.ExactBackoff(time.Second, 3))
	for outage, want := range map[time.Duration]string{30 * time.Second: "run succeeded", 3 * time.Minute: "outcome unknown"} {
		run(t, func(f *fixture) {
			partition := remotetest.StartWorker(f.t, f.Scheduler.Scheduler, scheduler.WithFunc(pay, f.handle))
			workflow := apitest.Enqueue(f.t, f.Scheduler.Scheduler, order, 0)
			f.Advance(time.Second)
			partition(true)
			f.Advance(outage)
			partition(false)
			f.wantStarts("card at 1s")
			f.wantExplained(workflow.ID(), "", want)
		}, scheduler.WithFunc(order, func(ctx context.Context, _ int) error {
			return apitest.ErrOf(pay.Step(ctx, "pay", "card").Wait(ctx))
		}))
	}
}

func TestAtMostOnce_NeverRetriesErrors(t *testing.T) {
	errs := []error{
		errors.New("declined"), scheduler.RetryAfter(errors.New("busy"), time.Second), &scheduler.OverloadedError{RetryAfter: time.Second},
		worker.Unreadable(errors.New("no codec")), // as from waiting for an encoded result
	}
	pay := scheduler.NewJob[int]("pay", scheduler.AtMostOnce())
	run(t, func(f *fixture) {
		for i, err := range errs {
			id := apitest.Enqueue(f.t, f.Scheduler.Scheduler, pay, i).ID()
			f.Advance(time.Minute)
			if r := f.get(id); r.State != scheduler.Failed || r.Attempt != 1 || r.OutcomeUnknown {
				f.t.Errorf("after %v: got %+v, want a plain failure of attempt 1", err, r)
			}
		}
	}, scheduler.WithFunc(pay, func(_ context.Context, i int) error { return errs[i] }))
}
