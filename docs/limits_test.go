package docs_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"time"

	"github.com/escapement-go/scheduler"
)

// Sync updates a repository mirror.
var Sync = scheduler.NewJob[string]("repo.sync", scheduler.Timeout(10*time.Minute))

var syncStarted, syncRelease = make(chan string), make(chan struct{})

func syncRepo(_ context.Context, repo string) error {
	syncStarted <- repo
	<-syncRelease
	return nil
}

func Example_tenants() {
	tenants, err := scheduler.New(
		scheduler.WithEdition(2027),
		scheduler.WithoutDataDir(),
		scheduler.WithFunc(Sync, syncRepo),
		scheduler.WithTenant(scheduler.AnyTenant, scheduler.Tenant{Limit: 5}), // defaults for all tenants
		scheduler.WithTenant("pro", scheduler.Tenant{Weight: 4, Limit: 50}),
		scheduler.WithTenant("acme", scheduler.Tenant{Like: "pro", Limit: 200}),
		scheduler.WithTenant("free", scheduler.Tenant{MaxUsesPerRun: scheduler.NewResources(map[string]int{"millicpu": 100})}),
	)
	if err != nil {
		log.Fatal(err)
	}
	ctx := context.Background()
	if err := tenants.Start(ctx); err != nil {
		log.Fatal(err)
	}
	defer tenants.Shutdown(ctx)
	stats, err := tenants.Stats(ctx)
	for _, t := range stats.Tenants {
		fmt.Println(t.Name, t.Weight, t.Limit)
	}
	fmt.Println(err)
	// Output:
	// * 1 5
	// acme 4 200
	// free 1 5
	// pro 4 50
	// <nil>
}

func Example_limits() {
	ctx := context.Background()
	dir, err := os.MkdirTemp("", "docs")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(dir)

	s, err := scheduler.New(
		scheduler.WithEdition(2027),
		scheduler.WithDataDir(dir),
		scheduler.WithFunc(Sync, syncRepo),
		// Up to 20 concurrent runs, one per repository.
		scheduler.WithQueue("sync", scheduler.Queue{Limit: 20, KeyLimit: 1}),
		scheduler.WithQueue("mail", scheduler.Queue{Rate: scheduler.Rate{N: 3000, Per: time.Minute, Burst: 50}}),
	)
	if err != nil {
		log.Fatal(err)
	}
	if err := s.Start(ctx); err != nil {
		log.Fatal(err)
	}
	defer s.Shutdown(ctx)

	first, err := scheduler.ParseRunID("01890a5d-ac96-774b-bcce-b302099a8057")
	if err != nil {
		log.Fatal(err)
	}
	_, err = Sync.Enqueue(ctx, s, "a/b", scheduler.InQueue("sync"), scheduler.Key("a/b"), scheduler.WithID(first))
	if busy := new(scheduler.OverloadedError); errors.As(err, &busy) {
		time.Sleep(busy.RetryAfter)
	}
	fmt.Println(<-syncStarted, err)

	run, err := Sync.Enqueue(ctx, s, "a/b", scheduler.InQueue("sync"), scheduler.Key("a/b"))
	if err != nil {
		log.Fatal(err)
	}
	why, err := s.Explain(ctx, run.ID())
	fmt.Println(why.Reason) // concurrency key "a/b" in queue "sync" is at its limit of 1 (held by run 0189…)
	if err != nil {
		log.Fatal(err)
	}
	demand, err := s.DemandAhead(ctx, 5*time.Minute)
	for _, d := range demand {
		fmt.Println(d.Queue, d.Slots(time.Minute)) // concurrency to start each run within a minute
	}
	if err != nil {
		log.Fatal(err)
	}

	syncRelease <- struct{}{}
	fmt.Println(<-syncStarted)
	syncRelease <- struct{}{}
	// Output:
	// a/b <nil>
	// concurrency key "a/b" in queue "sync" is at its limit of 1 (held by run 01890a5d-ac96-774b-bcce-b302099a8057)
	// mail 0
	// sync 1
	// a/b
}

func _(ctx context.Context, s *scheduler.Scheduler) (_ []scheduler.Option, err error) {
	deployments := scheduler.WithQueue("deployments", scheduler.Queue{MaxActive: 5, KeyMaxActive: 1})
	tokens := scheduler.WithQueue("llm", scheduler.Queue{Rate: scheduler.Rate{N: 90_000, Per: time.Minute, Burst: 20_000}})
	_, err = Sync.Enqueue(ctx, s, "a/b", scheduler.InQueue("llm"), scheduler.Cost(4000))
	return []scheduler.Option{deployments, tokens}, err
}

func Example_updateTenant() {
	ctx := context.Background()
	s, err := scheduler.New(scheduler.WithEdition(2027), scheduler.WithoutDataDir(), scheduler.WithTenant("acme", scheduler.Tenant{Limit: 200}))
	if err != nil {
		log.Fatal(err)
	}
	if err := s.Start(ctx); err != nil {
		log.Fatal(err)
	}
	defer s.Shutdown(ctx)

	err = s.UpdateTenant(ctx, "acme", func(t *scheduler.Tenant) error {
		t.MaxWaiting = 1000
		return nil
	})
	own, _ := s.Tenant(ctx, "acme")
	fmt.Println(own.Limit, own.MaxWaiting, err)
	// Output: 200 1000 <nil>
}
