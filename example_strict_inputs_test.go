package scheduler_test

import (
	"context"
	"fmt"
	"log"
	"log/slog"
	"time"

	"github.com/escapement-go/scheduler"
)

// A release has renamed the field Cents. Its handler does not charge 0 for an older run,
// which waits for a worker that can read it.
func ExampleWithStrictInputs() {
	type oldBill struct{ Cents int }
	type bill struct{ AmountCents int }

	ctx := context.Background()
	s, err := scheduler.New(
		scheduler.WithStrictInputs(),
		scheduler.WithLogger(slog.New(slog.DiscardHandler)),
		scheduler.WithFunc(scheduler.NewJob[bill]("bill"), func(_ context.Context, b bill) error {
			fmt.Println("charged", b.AmountCents)
			return nil
		}),
	)
	if err != nil {
		log.Fatal(err)
	}
	if err := s.Start(ctx); err != nil {
		log.Fatal(err)
	}
	defer func() { _ = s.Shutdown(ctx) }()

	old, err := scheduler.NewJob[oldBill]("bill").Enqueue(ctx, s, oldBill{900})
	var run scheduler.Run
	for err == nil && run.Error == "" {
		time.Sleep(time.Millisecond)
		run, err = s.Get(ctx, old.ID())
	}
	fmt.Println(run.Error, err)
	// Output: decode input: scheduler_test.bill lacks the fields Cents (did the input type change?) <nil>
}
