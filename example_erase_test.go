package scheduler_test

import (
	"context"
	"fmt"
	"log"
	"time"

	"github.com/escapement-go/scheduler"
)

func ExampleScheduler_EraseTenant() {
	digest := scheduler.NewJob[string]("digest")
	ctx := context.Background()
	s := begin(scheduler.WithFunc(digest, func(context.Context, string) error { return nil }))
	defer s.Shutdown(ctx)

	call := digest.With("ann@example.com", scheduler.ForTenant("Acme, Inc."))
	if err := s.Schedule(ctx, "digest-42", scheduler.Every(24*time.Hour), call); err != nil {
		log.Fatal(err)
	}
	runToEnd(ctx, s, call)

	erased, err := s.EraseTenant(ctx, "Acme, Inc.")
	fmt.Println(erased.Schedules, erased.Runs, len(erased.Remaining), err)
	// Output: 1 1 0 <nil>
}
