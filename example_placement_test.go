package scheduler_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"time"

	"github.com/escapement-go/scheduler"
)

func ExampleWithLabel() {
	ctx := context.Background()
	s := begin(scheduler.WithHandler(SendEmail, send), scheduler.WithLabel("zone", "eu"))
	defer s.Shutdown(ctx)

	here, err := SendEmail.Enqueue(ctx, s, Email{To: "a@example.com"}, scheduler.Requires("zone", "eu", "uk"))
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(here.Wait(ctx))

	there, err := SendEmail.Enqueue(ctx, s, Email{To: "b@example.com"}, scheduler.Requires("zone", "us"))
	if err != nil {
		log.Fatal(err)
	}
	why, err := s.Explain(ctx, there.ID())
	fmt.Println(why.Reason, err)
	// Output:
	// sent to a@example.com <nil>
	// no live worker for this task has the labels or resources that the run requires: zone = us <nil>
}

func ExampleWithResource() {
	ctx := context.Background()
	scan := scheduler.NewTask[string, string]("scan", scheduler.Timeout(time.Minute), scheduler.Uses("scanner", 1))
	s := begin(scheduler.WithResource("scanner", 2), scheduler.WithHandler(scan, func(ctx context.Context, page string) (string, error) {
		return fmt.Sprint(page, " by scanner ", scheduler.Current(ctx).Units("scanner")), nil // reserved for this run
	}))
	defer s.Shutdown(ctx)

	f, err := scan.Enqueue(ctx, s, "page 1")
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(f.Wait(ctx))
	// Output: page 1 by scanner [0] <nil>
}

func ExampleScheduler_Lock() {
	ctx := context.Background()
	s := begin()
	defer s.Shutdown(ctx)

	lock, err := s.Lock(ctx, "reindex") // exclusive across the cluster
	if err != nil {
		log.Fatal(err)
	}
	defer lock.Unlock()
	fmt.Println(lock.Context().Err())
	// Output: <nil>
}

func ExampleByKey() {
	ctx := context.Background()
	s := begin(scheduler.WithHandler(SendEmail, send), scheduler.WithQueue("mail", scheduler.Queue{Routing: scheduler.ByKey}))
	defer s.Shutdown(ctx)
	// Runs with the same key go to the same worker while it is available.
	f, err := SendEmail.Enqueue(ctx, s, Email{To: "a@example.com"}, scheduler.InQueue("mail"), scheduler.Key("a@example.com"))
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(f.Wait(ctx))
	// Output: sent to a@example.com <nil>
}

func ExamplePreemptible() {
	ctx := context.Background()
	render := scheduler.NewTask[int, int]("render", scheduler.Timeout(time.Hour), scheduler.Preemptible())
	s := begin(scheduler.WithHandler(render, func(ctx context.Context, frames int) (int, error) {
		done := 0
		scheduler.Current(ctx).Resume(&done)
		for ; done < frames; done++ {
			if ctx.Err() != nil { // preempted: save progress for the next attempt
				return 0, errors.Join(context.Cause(ctx), scheduler.Current(ctx).Checkpoint(done))
			}
		}
		return done, nil
	}))
	defer s.Shutdown(ctx)
	f, err := render.Enqueue(ctx, s, 24)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(f.Wait(ctx))
	// Output: 24 <nil>
}

func ExampleScheduler_SetCanary() {
	ctx := context.Background()
	s := begin(scheduler.WithHandler(SendEmail, send), scheduler.WithLabel("version", "2.4"))
	defer s.Shutdown(ctx)

	// Route 5% of tenants, plus "friend", to version 2.4. Stop at the fourth failure.
	trial := scheduler.Canary{Share: 0.05, Tenants: []string{"friend"}, Failures: 3}
	if err := s.SetCanary(ctx, SendEmail.Name(), "2.4", trial); err != nil {
		log.Fatal(err)
	}
	sent, err := SendEmail.Enqueue(ctx, s, Email{To: "a@example.com"}, scheduler.ForTenant("friend"))
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(sent.Wait(ctx))
	fmt.Println(s.EndCanary(ctx, SendEmail.Name())) // the rollout is complete
	// Output:
	// sent to a@example.com <nil>
	// <nil>
}

func ExampleBroadcast() {
	ctx := context.Background()
	reindex := scheduler.NewTask[string, string]("reindex", scheduler.Timeout(time.Minute))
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
