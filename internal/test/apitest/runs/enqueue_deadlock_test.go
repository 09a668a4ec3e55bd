package runs_test

import (
	"context"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
	"github.com/escapement-go/scheduler/worker"
)

func TestWait_RejectsRunBlockedByCaller(t *testing.T) {
	nest := scheduler.NewJob[string]("nest")
	var ownKey scheduler.RunOption
	var waited chan error
	handler := scheduler.WithFunc(nest, func(ctx context.Context, in string) error {
		key := ownKey
		switch in {
		case "leaf":
			return nil
		case "from a step":
			return apitest.ErrOf(nest.Step(ctx, "step", "own key").Wait(ctx))
		case "other key":
			key = scheduler.Key("other")
		}
		leaf, err := nest.Enqueue(ctx, worker.Current(ctx).Host().(scheduler.Client), "leaf", key)
		if err == nil {
			waited <- apitest.ErrOf(leaf.Wait(ctx))
		}
		return err
	})

	check := func(f *fixture, key scheduler.RunOption) {
		ownKey, waited = key, make(chan error, 1)
		for in, want := range map[string]error{"own key": scheduler.ErrInvalid, "from a step": scheduler.ErrInvalid, "other key": nil} {
			apitest.Enqueue(f.t, f.Scheduler.Scheduler, nest, in, key)
			if f.Advance(time.Second); len(waited) == 0 {
				f.t.Fatalf("%s: Wait did not return", in)
			}
			apitest.WantErr(f.t, in, <-waited, want)
		}
	}
	t.Run("local", func(t *testing.T) { forEachSerialKey(t, check, handler) })
	t.Run("remote", func(t *testing.T) {
		forEachSerialKey(t, func(f *fixture, key scheduler.RunOption) {
			remotetest.StartWorker(f.t, f.Scheduler.Scheduler, handler)
			check(f, key)
		})
	})
}
