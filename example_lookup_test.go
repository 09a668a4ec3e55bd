package scheduler_test

import (
	"context"
	"fmt"
	"log"

	"github.com/escapement-go/scheduler"
)

// A webhook knows the order number, but not the run's ID.
func ExampleTask_Find() {
	order := scheduler.NewTask[string, string]("order")
	paid := scheduler.NewSignal[string]("paid")
	ctx := context.Background()
	s := begin(scheduler.WithHandler(order, func(ctx context.Context, item string) (string, error) {
		method, err := paid.Receive(ctx, "payment").Wait(ctx)
		return item + " paid by " + method, err
	}))
	defer s.Shutdown(ctx)
	if _, err := order.Enqueue(ctx, s, "lamp", scheduler.Unique("order-4711")); err != nil {
		log.Fatal(err)
	}

	run, err := order.Find(ctx, s, "order-4711")
	if err != nil {
		log.Fatal(err)
	}
	if err := paid.Send(ctx, s, run.ID(), "card"); err != nil {
		log.Fatal(err)
	}
	fmt.Println(run.Wait(ctx))
	// Output: lamp paid by card <nil>
}

func ExampleWatch() {
	type status struct{ Stage string }
	order := scheduler.NewJob[string]("order")
	paid := scheduler.NewSignal[string]("paid")
	ctx := context.Background()
	s := begin(scheduler.WithFunc(order, func(ctx context.Context, _ string) error {
		if err := scheduler.Publish(ctx, status{"awaiting payment"}); err != nil {
			return err
		}
		if _, err := paid.Receive(ctx, "payment").Wait(ctx); err != nil {
			return err
		}
		return scheduler.Publish(ctx, status{"shipped"})
	}))
	defer s.Shutdown(ctx)
	run, err := order.Enqueue(ctx, s, "lamp")
	if err != nil {
		log.Fatal(err)
	}

	for state, err := range scheduler.Watch[status](ctx, s, run.ID()) {
		if err == nil && state.Stage == "awaiting payment" {
			err = paid.Send(ctx, s, run.ID(), "card")
		}
		if err != nil {
			log.Fatal(err)
		}
		fmt.Println(state.Stage)
	}
	// Output:
	// awaiting payment
	// shipped
}
