package released_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestPublish_LeavesStepsBuffered(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		order, charge := scheduler.NewJob[string]("order"), scheduler.NewJob[string]("charge")
		declared := make(chan scheduler.RunID, 1)
		s := apitest.Start(t, scheduler.WithFunc(charge, succeed), scheduler.WithFunc(order, func(ctx context.Context, _ string) error {
			id := charge.Step(ctx, "charge", "").ID()
			declared <- id
			if err := scheduler.Publish(ctx, id); err != nil {
				t.Error(err)
			}
			return scheduler.Permanent(errUpstream)
		}))
		if _, err := order.Enqueue(t.Context(), s, ""); err != nil {
			t.Fatal(err)
		}

		time.Sleep(time.Second)
		if _, err := s.Get(t.Context(), <-declared); !errors.Is(err, scheduler.ErrNotFound) {
			t.Errorf("step of the failed handler: got %v, want ErrNotFound", err)
		}
	})
}
