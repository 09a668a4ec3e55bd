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
		scheduler.WithRetention(scheduler.Retention{MaxAge: 24 * time.Hour, FailedMaxAge: 30 * 24 * time.Hour, MaxRuns: 1_000_000, MaxBytes: 8 << 30}),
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

// A customer's finished runs are deleted, and their data is removed from the nodes' files.
func ExampleScheduler_DeleteMany() {
	invoice := scheduler.NewJob[string]("invoice")
	ctx := context.Background()
	s := begin(scheduler.WithFunc(invoice, func(context.Context, string) error { return nil }))
	defer s.Shutdown(ctx)
	future, err := invoice.Enqueue(ctx, s, "March", scheduler.ForTenant("acme"))
	if err == nil {
		_, err = future.Wait(ctx)
	}
	if err != nil {
		log.Fatal(err)
	}

	n, err := s.DeleteMany(ctx, scheduler.RunFilter{Tenants: []string{"acme"}})
	if err != nil {
		log.Fatal(err)
	}
	if err := s.Purge(ctx); err != nil {
		log.Fatal(err)
	}
	fmt.Println("deleted", n)
	// Output: deleted 1
}
