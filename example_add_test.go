package scheduler_test

import (
	"context"
	"fmt"
	"log"
	"time"

	"github.com/escapement-go/scheduler"
)

var sendReminder = scheduler.NewJob[string]("reminder.send", scheduler.Timeout(time.Minute))

// reminders both enqueues a task and handles it.
type reminders struct{ jobs scheduler.Client }

func (r *reminders) request(ctx context.Context, to string) (scheduler.Future[scheduler.None], error) {
	return sendReminder.Enqueue(ctx, r.jobs, to)
}

func (r *reminders) send(_ context.Context, to string) error {
	fmt.Println("reminding", to)
	return nil
}

func ExampleScheduler_Add() {
	s, err := scheduler.New(scheduler.WithEdition(2027), scheduler.WithoutDataDir())
	if err != nil {
		log.Fatal(err)
	}
	service := &reminders{jobs: s}
	if err := s.Add(scheduler.WithFunc(sendReminder, service.send)); err != nil {
		log.Fatal(err)
	}

	ctx := context.Background()
	if err := s.Start(ctx); err != nil {
		log.Fatal(err)
	}
	defer s.Shutdown(ctx)

	run, err := service.request(ctx, "a@example.com")
	if err == nil {
		_, err = run.Wait(ctx)
	}
	if err != nil {
		fmt.Println(err)
	}
	// Output: reminding a@example.com
}
