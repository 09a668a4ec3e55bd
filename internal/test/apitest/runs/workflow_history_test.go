package runs_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// Step results outlive retention while other runs from that hour are pruned.
func TestLongWorkflow_RetainsStepsUntilFinished(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		shop := new(shop)
		long := scheduler.NewTask[string, string]("long")
		options := append(shop.options(), scheduler.WithDataDir(t.TempDir()), scheduler.WithNodeID("a"),
			scheduler.WithRetention(scheduler.Retention{MaxAge: 24 * time.Hour}),
			scheduler.WithHandler(apitest.Echo, func(_ context.Context, in string) (string, error) { return in, nil }),
			scheduler.WithHandler(long, func(ctx context.Context, card string) (string, error) {
				paid := charge.Step(ctx, "charge", card)
				if err := scheduler.Sleep(ctx, "a month", 30*24*time.Hour); err != nil {
					return "", err
				}
				return paid.Wait(ctx)
			}))
		s := apitest.Start(t, options...)
		run := apitest.Enqueue(t, s, long, "visa")
		var others []scheduler.RunID
		for range 10 {
			other := apitest.Enqueue(t, s, apitest.Echo, "x")
			if _, err := other.Wait(t.Context()); err != nil {
				t.Fatal(err)
			}
			others = append(others, other.ID())
		}
		time.Sleep(10 * 24 * time.Hour)
		for _, id := range others {
			_, err := s.Get(t.Context(), id)
			apitest.WantErr(t, "ten-day-old run", err, scheduler.ErrNotFound)
		}
		apitest.Shutdown(t, s)

		s = apitest.Start(t, options...)
		got, err := long.Future(s, run.ID()).Wait(t.Context())
		if want := "payment of visa"; got != want || err != nil || shop.log() != "charge" {
			t.Errorf("got %q, %v after %s; want %q after one charge", got, err, shop.log(), want)
		}
	})
}
