package scheduler_test

import (
	"context"
	"errors"
	"fmt"
	"log"

	"github.com/escapement-go/scheduler"
)

// The bank confirms a transfer whose handler failed, so an operator records its result.
func ExampleScheduler_Resolve() {
	ctx := context.Background()
	transfer := scheduler.NewTask[int, string]("transfer", scheduler.AtMostOnce())
	s, err := scheduler.New(scheduler.WithHandler(transfer, func(context.Context, int) (string, error) {
		return "", errors.New("no answer from the bank")
	}))
	if err != nil {
		log.Fatal(err)
	}
	if err := s.Start(ctx); err != nil {
		log.Fatal(err)
	}
	defer s.Shutdown(ctx)

	run, _ := transfer.Enqueue(ctx, s, 100)
	if _, err := run.Wait(ctx); err != nil {
		_, err = s.Resolve(scheduler.By(ctx, "mei", "confirmed by phone"), run.ID(), "TX-4711")
		fmt.Println("resolve:", err)
	}
	fmt.Println(run.Wait(ctx))
	// Output:
	// resolve: <nil>
	// TX-4711 <nil>
}
