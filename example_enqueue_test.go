package scheduler_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"time"

	"github.com/escapement-go/scheduler"
)

func ExampleDebounce() {
	ctx := context.Background()
	reindex := scheduler.NewTask[string, string]("reindex", scheduler.DebounceMaxDelay(10*time.Minute))
	s := begin(scheduler.WithHandler(reindex, func(_ context.Context, text string) (string, error) {
		return "indexed " + text, nil
	}))
	defer s.Shutdown(ctx)

	var run scheduler.Future[string]
	var err error
	for _, text := range []string{"first draft", "second draft", "final text"} {
		run, err = reindex.Enqueue(ctx, s, text, scheduler.Debounce("page 7", time.Minute))
		if err != nil {
			log.Fatal(err)
		}
	}
	if err := s.RetryNow(ctx, run.ID()); err != nil { // skip the rest of the delay
		log.Fatal(err)
	}
	fmt.Println(run.Wait(ctx))
	// Output: indexed final text <nil>
}

func ExampleScheduler_Reschedule() {
	ctx := context.Background()
	s := begin(scheduler.WithTasks(SendEmail.Name()))
	defer s.Shutdown(ctx)
	id, err := s.Enqueue(ctx, SendEmail.With(Email{}, scheduler.In(time.Hour)))
	if err != nil {
		log.Fatal(err)
	}

	meeting := time.Date(2100, 3, 1, 9, 0, 0, 0, time.UTC)
	err = s.Reschedule(ctx, id, scheduler.At(meeting), scheduler.Priority(scheduler.High))
	if err != nil {
		log.Fatal(err)
	}
	run, err := s.Get(ctx, id)
	fmt.Println(run.Due, run.Priority, err)
	// Output: 2100-03-01 09:00:00 +0000 UTC high <nil>
}

func ExampleScheduler_EnqueueEach() {
	ctx := context.Background()
	s := begin(scheduler.WithTasks(SendEmail.Name()))
	defer s.Shutdown(ctx)

	var calls []scheduler.Call
	for _, to := range []string{"a@example.com", "b@example.com", "a@example.com"} {
		calls = append(calls, SendEmail.With(Email{To: to}, scheduler.Unique(to)))
	}
	results, err := s.EnqueueEach(ctx, calls)
	if err != nil {
		log.Fatal(err)
	}
	for _, r := range results {
		fmt.Println(r.Outcome)
	}
	// Output:
	// created
	// created
	// duplicate
}

func ExampleUniquePerTenant() {
	ctx := context.Background()
	invoice := scheduler.NewJob[int]("invoice.send", scheduler.UniquePerTenant())
	s := begin(scheduler.WithTasks(invoice.Name()))
	defer s.Shutdown(ctx)

	for _, tenant := range []string{"acme", "globex", "acme"} {
		_, err := invoice.Enqueue(ctx, s, 1, scheduler.ForTenant(tenant), scheduler.Unique("invoice 1"))
		fmt.Println(tenant, "duplicate:", errors.Is(err, scheduler.ErrConflict))
	}
	// Output:
	// acme duplicate: false
	// globex duplicate: false
	// acme duplicate: true
}

func ExampleAtMostOnce() {
	ctx := context.Background()
	transfer := scheduler.NewJob[int]("bank.transfer", scheduler.AtMostOnce())
	s := begin(scheduler.WithFunc(transfer, func(_ context.Context, cents int) error {
		fmt.Println("sending", cents)
		return errors.New("connection reset")
	}))
	defer s.Shutdown(ctx)

	run, err := transfer.Enqueue(ctx, s, 500)
	if err != nil {
		log.Fatal(err)
	}
	switch _, err := run.Wait(ctx); {
	case errors.Is(err, scheduler.ErrInterrupted):
		fmt.Println("interrupted: check the bank statement")
	case err != nil:
		fmt.Println("failed without a retry")
	}
	// Output:
	// sending 500
	// failed without a retry
}
