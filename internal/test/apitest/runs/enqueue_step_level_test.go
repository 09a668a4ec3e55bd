package runs_test

import (
	"context"
	"errors"
	"testing"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestStep_OptionsRequireLevel2(t *testing.T) {
	flow := scheduler.NewJob[int]("flow")
	run(t, func(f *fixture) {
		f.must(apitest.ErrOf(apitest.Enqueue(f.t, f.Scheduler.Scheduler, flow, 0).Wait(f.t.Context())))
		f.wantStarts()
	}, apitest.WithMaxLevel(1), scheduler.WithFunc(flow, func(ctx context.Context, _ int) error {
		for feature, err := range map[string]error{
			"AtMostOnce": apitest.ErrOf(save.Step(ctx, "a", "", scheduler.AtMostOnce()).Wait(ctx)),
			"Broadcast":  apitest.ErrOf(scheduler.Broadcast(save, scheduler.SkipIfLost).Step(ctx, "b", "").Wait(ctx)),
			"Cost":       apitest.ErrOf(save.Step(ctx, "c", "", scheduler.Cost(2)).Wait(ctx)),
		} {
			if level, ok := errors.AsType[*scheduler.LevelError](err); !ok || level.Feature != feature {
				t.Errorf("got %v, want a LevelError for %s", err, feature)
			}
		}
		return nil
	}))
}
