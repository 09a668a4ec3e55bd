package scheduler_test

import (
	"context"
	"fmt"
	"log"
	"log/slog"

	"github.com/escapement-go/scheduler"
)

// JSON would drop the unexported amount, so the handler would refund nothing.
func ExampleWithStrictValues() {
	type refund struct {
		Order string
		cents int
	}

	ctx := context.Background()
	s, err := scheduler.New(scheduler.WithStrictValues(), scheduler.WithTasks("refund"), scheduler.WithLogger(slog.New(slog.DiscardHandler)))
	if err != nil {
		log.Fatal(err)
	}
	if err := s.Start(ctx); err != nil {
		log.Fatal(err)
	}
	defer func() { _ = s.Shutdown(ctx) }()

	_, err = scheduler.NewJob[refund]("refund").Enqueue(ctx, s, refund{Order: "A-17", cents: 900})
	fmt.Println(err)
	// Output: scheduler: enqueue "refund": WithStrictValues: field scheduler_test.refund.cents is unexported, so it is dropped: export it, or tag it json:"-" if it is not needed
}
