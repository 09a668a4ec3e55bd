package scheduler_test

import (
	"context"
	"fmt"
	"log"

	"go.opentelemetry.io/otel/baggage"

	"github.com/escapement-go/scheduler"
)

// The caller's baggage, like its trace, reaches the steps of a workflow.
func ExampleSharedTrace() {
	order := scheduler.NewTask[int, string]("order", scheduler.SharedTrace())
	charge := scheduler.NewTask[int, string]("charge")
	s := begin(
		scheduler.WithHandler(order, func(ctx context.Context, amount int) (string, error) {
			return charge.Step(ctx, "charge", amount).Wait(ctx)
		}),
		scheduler.WithHandler(charge, func(ctx context.Context, amount int) (string, error) {
			return fmt.Sprint("charged ", amount, " in ", baggage.FromContext(ctx).Member("region").Value()), nil
		}))
	defer s.Shutdown(context.Background())

	bag, err := baggage.Parse("region=eu")
	if err != nil {
		log.Fatal(err)
	}
	ctx := baggage.ContextWithBaggage(context.Background(), bag)
	run, err := order.Enqueue(ctx, s, 30)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(run.Wait(ctx))
	// Output: charged 30 in eu <nil>
}
