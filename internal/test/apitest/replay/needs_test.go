package replay_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestNeeds_AcceptsSucceededRunOutsideWorkflow(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		var other scheduler.Future[string]
		f.serve(func(ctx context.Context, _ string) (string, error) {
			copied := effect.From(ctx, "copy", other)
			return effect.Step(ctx, "ship", "ship", scheduler.Needs(other, copied)).Wait(ctx)
		})
		other = apitest.Enqueue(t, f.s, effect, "quote")
		time.Sleep(time.Second)
		f.enqueue()
		f.wantResult("ship")
		f.wantEffects("quote", "quote", "ship")
	})
}

func TestNeeds_RejectsOtherRunsOutsideWorkflow(t *testing.T) {
	for name, want := range map[string]string{"failed": "which is not a step of this workflow", "unknown": "not found"} {
		t.Run(name, func(t *testing.T) {
			onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
				other := effect.Future(nil, scheduler.NewRunID())
				f.failSteps("quote")
				f.serve(func(ctx context.Context, _ string) (string, error) {
					_, err := effect.From(ctx, "copy", other).Wait(ctx)
					return "", scheduler.Permanent(err)
				})
				if name == "failed" {
					other = apitest.Enqueue(t, f.s, effect, "quote")
					time.Sleep(time.Second)
				}
				f.enqueue()
				if got := f.wantState(scheduler.Failed).Error; !strings.Contains(got, want) {
					t.Errorf("error = %q, want it to contain %q", got, want)
				}
			})
		})
	}
}
