package replay_test

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestLongStrictRetry_RenewsOnlyDeadlineOfCause(t *testing.T) {
	bid := scheduler.NewSignal[string]("bid")
	inspect := scheduler.NewJob[string]("inspect")
	for name, failAfter := range map[string]time.Duration{"wait expires in the pause": 0, "wait expires before the failure": 3 * time.Minute} {
		t.Run(name, func(t *testing.T) {
			onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
				var fixed atomic.Bool
				f.serve(func(ctx context.Context, _ string) (string, error) {
					auction := bid.Receive(ctx, "auction", scheduler.ExpireAfter(2*time.Minute))
					if _, err := inspect.Step(ctx, "inspect", "", scheduler.TotalTimeout(5*time.Minute)).Wait(ctx); err != nil {
						return "", err
					}
					winner, err := auction.Wait(ctx)
					if errors.Is(err, scheduler.ErrExpired) {
						return "closed", nil
					}
					return winner, err
				}, scheduler.WithFunc(inspect, func(context.Context, string) error {
					if fixed.Load() {
						return nil
					}
					time.Sleep(failAfter)
					return scheduler.Permanent(errors.New("broken"))
				}))
				f.id = apitest.Enqueue(t, f.s, parent, "", scheduler.StrictRetry(), scheduler.PauseOnFailure(time.Hour)).ID()

				time.Sleep(6 * time.Minute)
				fixed.Store(true)
				apitest.NoError(t, bid.Send(t.Context(), f.s, f.id, "too late"))
				apitest.NoError(t, f.s.RetryNow(t.Context(), f.id))
				f.wantResult("closed")
			})
		})
	}
}

// Both children reach their deadline before the retry, but only one failed the workflow.
func TestLongStrictRetry_RenewsOnlyDeadlineOfFailedChild(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		f.failSteps("ship")
		f.runStrictly(func(ctx context.Context, _ string) (string, error) {
			shipped := child.Step(ctx, "shipping", "ship", scheduler.TotalTimeout(5*time.Minute))
			offer := child.Step(ctx, "offer", "accept", scheduler.TotalTimeout(long+30*time.Second))
			if _, err := shipped.Wait(ctx); err != nil {
				return "", err
			}
			if _, err := offer.Wait(ctx); err != nil {
				return "lapsed", nil //nolint:nilerr // an expired offer is a result
			}
			return "accepted", nil
		}, scheduler.WithHandler(child, func(ctx context.Context, in string) (string, error) {
			if err := scheduler.Sleep(ctx, "prepare", 2*long); err != nil {
				return "", err
			}
			return step(ctx, in)
		}))
		time.Sleep(time.Hour)
		f.retry(scheduler.Failed)
		f.wantResult("lapsed")
		f.wantEffects("ship")
	})
}
