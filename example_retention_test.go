package scheduler_test

import (
	"context"
	"fmt"
	"log"
	"time"

	"github.com/escapement-go/scheduler"
)

// Retention can differ by outcome and by task.
func ExampleRetain() {
	payroll := scheduler.NewJob[string]("payroll", scheduler.Retain(400*24*time.Hour))
	ping := scheduler.NewJob[string]("ping", scheduler.Retain(time.Hour), scheduler.RetainFailed(72*time.Hour))
	handle := func(context.Context, string) error { return nil }
	ctx := context.Background()
	s := begin(
		scheduler.WithRetention(scheduler.Retention{MaxAge: 24 * time.Hour, FailedMaxAge: 30 * 24 * time.Hour, MaxRuns: 1_000_000}),
		scheduler.WithFunc(payroll, handle), scheduler.WithFunc(ping, handle),
	)
	defer s.Shutdown(ctx)

	future, err := payroll.Enqueue(ctx, s, "March")
	if err != nil {
		log.Fatal(err)
	}
	run, err := s.Await(ctx, future.ID())
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(run.Options["retain"])
	// Output: 9600h0m0s
}
