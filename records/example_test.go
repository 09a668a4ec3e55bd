package records_test

import (
	"context"
	"errors"
	"fmt"
	"log"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/records"
)

// Export tracks the progress of an export.
type Export struct {
	Done, Of int
}

func Example() {
	ctx := context.Background()
	s, err := scheduler.New(scheduler.WithEdition(2027), scheduler.WithoutDataDir())
	if err != nil {
		log.Fatal(err)
	}
	if err := s.Start(ctx); err != nil {
		log.Fatal(err)
	}
	defer s.Shutdown(ctx)
	exports := records.Open[Export](s, "exports")

	first, err := exports.Put(ctx, "acme", Export{Of: 100}, 0) // version 0 creates the record
	if err != nil {
		log.Fatal(err)
	}
	if _, err = exports.Put(ctx, "acme", Export{Done: 60, Of: 100}, first); err != nil {
		log.Fatal(err)
	}

	// A write based on a stale version is rejected.
	_, err = exports.Put(ctx, "acme", Export{Done: 10, Of: 100}, first)
	fmt.Println(errors.Is(err, scheduler.ErrConflict))
	for r, err := range exports.All(ctx) {
		if err != nil {
			log.Fatal(err)
		}
		fmt.Printf("%s: %d of %d\n", r.Key, r.Value.Done, r.Value.Of)
	}
	// Output:
	// true
	// acme: 60 of 100
}
