package scheduler_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler"
)

// An order whose shipping fails is retried after a fix, instead of being refunded.
func ExamplePauseOnFailure() {
	var fixed atomic.Bool
	do := scheduler.NewJob[string]("do")
	order := scheduler.NewJob[string]("order", scheduler.StrictRetry(), scheduler.PauseOnFailure(24*time.Hour))
	ctx := context.Background()
	s := begin(
		scheduler.WithFunc(do, func(_ context.Context, work string) error {
			if work == "ship" && !fixed.Load() {
				return scheduler.Permanent(errors.New("no courier"))
			}
			fmt.Println(work)
			return nil
		}),
		scheduler.WithFunc(order, func(ctx context.Context, _ string) error {
			paid := scheduler.Needs(do.Step(ctx, "pay", "pay"))
			do.Step(ctx, "refund", "refund", paid, scheduler.Undo())
			_, err := do.Step(ctx, "ship", "ship", paid).Wait(ctx)
			return err
		}),
	)
	defer s.Shutdown(ctx)

	id, err := s.Enqueue(ctx, order.With("shoes"))
	for run := (scheduler.Run{}); err == nil && run.PausedUntil.IsZero(); time.Sleep(10 * time.Millisecond) {
		run, err = s.Get(ctx, id) // in production, an alert reports the pause
	}
	if err != nil {
		log.Fatal(err)
	}

	fixed.Store(true)
	if err := s.RetryNow(ctx, id); err != nil {
		log.Fatal(err)
	}
	run, err := s.Await(ctx, id)
	fmt.Println(run.State, err)
	// Output:
	// pay
	// ship
	// succeeded <nil>
}
