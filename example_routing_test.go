package scheduler_test

import (
	"context"
	"fmt"
	"log"

	"github.com/escapement-go/scheduler"
)

func ExampleBroadcast() {
	ctx := context.Background()
	reindex := scheduler.NewTask[string, string]("reindex")
	handler := func(ctx context.Context, table string) (string, error) {
		index, count := scheduler.Current(ctx).Shard()
		return fmt.Sprintf("%s where id %% %d = %d", table, count, index), nil
	}
	s := begin(scheduler.WithNodeID("a"), scheduler.WithHandler(reindex, handler))
	defer s.Shutdown(ctx)

	f, err := scheduler.Broadcast(reindex, scheduler.ReassignIfLost).Enqueue(ctx, s, "orders")
	if err != nil {
		log.Fatal(err)
	}
	shards, err := f.Wait(ctx)
	if err != nil {
		log.Fatal(err)
	}
	for _, shard := range shards {
		fmt.Println(shard.Worker, "indexed", shard.Value)
	}
	// Output: a indexed orders where id % 1 = 0
}

func ExampleWithRouter() {
	preferSpot := scheduler.WithRouter(func(_ context.Context, _ string, candidates []scheduler.RouteCandidate) ([]float64, error) {
		scores := make([]float64, len(candidates))
		for i, c := range candidates {
			if c.Worker.Labels["pricing"] == "spot" {
				scores[i] = 1
			}
		}
		return scores, nil
	})

	ctx := context.Background()
	s := begin(preferSpot, scheduler.WithLabel("pricing", "spot"), scheduler.WithHandler(SendEmail, send))
	defer s.Shutdown(ctx)

	f, err := SendEmail.Enqueue(ctx, s, Email{To: "a@example.com"})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(f.Wait(ctx))
	// Output: sent to a@example.com <nil>
}
