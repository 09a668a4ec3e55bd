package docs_test

import (
	"context"
	"fmt"
	"log"
	"time"

	"github.com/escapement-go/scheduler"
)

// Train fits a model.
var Train = scheduler.NewTask[string, string]("model.train", scheduler.Timeout(12*time.Hour), scheduler.Requires("gpu", "h100", "a100"), scheduler.Uses("gpu", 4))

func train(ctx context.Context, model string) (string, error) {
	return fmt.Sprint(model, " on ", scheduler.Current(ctx).Units("gpu")), nil
}

func Example_placement() {
	s, err := scheduler.New(
		scheduler.WithEdition(2027),
		scheduler.WithoutDataDir(),
		scheduler.WithHandler(Train, train),
		scheduler.WithLabel("gpu", "h100"),
		scheduler.WithResource("gpu", 8),
	)
	if err != nil {
		log.Fatal(err)
	}
	ctx := context.Background()
	if err := s.Start(ctx); err != nil {
		log.Fatal(err)
	}
	defer s.Shutdown(ctx)
	run, err := Train.Enqueue(ctx, s, "llama")
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(run.Wait(ctx))
	// Output: llama on [0 1 2 3] <nil>
}

func reindex(context.Context, uint64) error { return nil }

func locked(ctx context.Context, s *scheduler.Scheduler) error {
	lock, err := s.Lock(ctx, "reindex") // ctx limits only the wait
	if err != nil {
		return err
	}
	defer lock.Unlock()
	return reindex(lock.Context(), lock.Fence())
}

func Example_lock() {
	s, err := scheduler.New(scheduler.WithEdition(2027), scheduler.WithoutDataDir())
	if err != nil {
		log.Fatal(err)
	}
	ctx := context.Background()
	if err := s.Start(ctx); err != nil {
		log.Fatal(err)
	}
	defer s.Shutdown(ctx)
	fmt.Println(locked(ctx, s))
	// Output: <nil>
}

func canary(ctx context.Context, s *scheduler.Scheduler) error {
	trial := scheduler.Canary{Share: 0.05, Tenants: []string{"friend"}, Failures: 3}
	err := s.SetCanary(ctx, Train.Name(), "2.4", trial)
	return err
}

func Example_canary() {
	s, err := scheduler.New(scheduler.WithEdition(2027), scheduler.WithoutDataDir(), scheduler.WithHandler(Train, train), scheduler.WithLabel("version", "2.4"))
	if err != nil {
		log.Fatal(err)
	}
	ctx := context.Background()
	if err := s.Start(ctx); err != nil {
		log.Fatal(err)
	}
	defer s.Shutdown(ctx)
	fmt.Println(canary(ctx, s))
	// Output: <nil>
}
