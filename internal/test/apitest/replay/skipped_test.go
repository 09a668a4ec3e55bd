package replay_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestLongFrom_ChainKeepsOriginalError(t *testing.T) {
	// The chain is skipped by the state machine, or by the handler from the given step on.
	for _, late := range []string{"none", "b", "c"} {
		for level, want := range map[uint16]string{
			2: `step "d": skipped: step "c" skipped`,
			3: `step "d": skipped: step "c" skipped: step "b" skipped: step "a" failed: broken`,
		} {
			t.Run(late, func(t *testing.T) {
				onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
					f.node = []scheduler.Option{apitest.WithMaxLevel(level)}
					f.failSteps("a")
					f.run(func(ctx context.Context, _ string) (string, error) {
						last := effect.Step(ctx, "a", "a")
						for _, name := range []string{"b", "c", "d"} {
							if name == late {
								_ = scheduler.Sleep(ctx, "pause", time.Second)
							}
							last = effect.From(ctx, name, last)
						}
						return last.Wait(ctx)
					})
					if got := f.wantState(scheduler.Failed).Error; got != want {
						t.Errorf("level %d: error = %q, want %q", level, got, want)
					}
				})
			})
		}
	}
}

func TestFrom_LongChainKeepsOriginalError(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		f.failSteps("a")
		f.run(func(ctx context.Context, _ string) (string, error) {
			last := effect.Step(ctx, "a", "a")
			for i := range 100 {
				last = effect.From(ctx, fmt.Sprint("step ", i), last)
			}
			return last.Wait(ctx)
		})
		if got := f.wantState(scheduler.Failed).Error; !strings.HasSuffix(got, `step "a" failed: broken`) || len(got) > 1200 { // the cause is cut to 1 KiB
			t.Errorf("error = %q, want a short one that ends with the failure of a", got)
		}
	})
}

func TestStep_IgnoresInvalidOptionsOnceRecorded(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		deadline := time.Now().Add(time.Minute)
		f.run(func(ctx context.Context, _ string) (string, error) {
			first := effect.Step(ctx, "a", "a", scheduler.TotalTimeout(time.Until(deadline)))
			second := effect.From(ctx, "b", first, scheduler.Timeout(time.Until(deadline)))
			if err := scheduler.Sleep(ctx, "pause", 2*time.Minute); err != nil {
				return "", err
			}
			if _, err := effect.Step(ctx, "new", "new", scheduler.TotalTimeout(time.Until(deadline))).Wait(ctx); !errors.Is(err, scheduler.ErrInvalid) {
				t.Errorf("a new step with an invalid option: got %v, want ErrInvalid", err)
			}
			return second.Wait(ctx)
		})
		f.wantResult("a")
		f.wantEffects("a", "a")
	})
}
