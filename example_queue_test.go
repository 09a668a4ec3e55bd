package scheduler_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"time"

	"github.com/escapement-go/scheduler"
)

// A retry does not let later changes to the same account overtake.
func ExampleQueue_ordered() {
	ctx := context.Background()
	apply := scheduler.NewJob[string]("apply", scheduler.Timeout(time.Minute), scheduler.InQueue("accounts"))
	s := begin(
		scheduler.WithQueue("accounts", scheduler.Queue{Ordered: true}),
		scheduler.WithFunc(apply, func(ctx context.Context, change string) error {
			if change == "create" && scheduler.Current(ctx).Attempt() == 1 {
				return scheduler.RetryAfter(errors.New("busy"), time.Millisecond)
			}
			fmt.Println(change)
			return nil
		}),
	)
	defer s.Shutdown(ctx)

	if _, err := apply.EnqueueMany(ctx, s, []string{"create", "update"}, scheduler.Key("account-7")); err != nil {
		log.Fatal(err)
	}
	runToEnd(ctx, s, apply.With("delete", scheduler.Key("account-7")))
	// Output:
	// create
	// update
	// delete
}

// The service refuses one call, and the whole queue waits for as long as it asks.
func ExampleBreaker_onRetryAfter() {
	ctx := context.Background()
	push := scheduler.NewJob[string]("crm.push", scheduler.Timeout(time.Minute), scheduler.InQueue("crm"))
	s := begin(
		scheduler.WithQueue("crm", scheduler.Queue{Limit: 8, Breaker: scheduler.Breaker{OnRetryAfter: true}}),
		scheduler.WithFunc(push, func(context.Context, string) error {
			return scheduler.RetryAfter(errors.New("429 Too Many Requests"), time.Hour)
		}),
	)
	defer s.Shutdown(ctx)

	// With one attempt, the refusal ends this run.
	refused, err := push.Enqueue(ctx, s, "ada", scheduler.Retry(scheduler.Backoff{Attempts: 1}))
	if err != nil {
		log.Fatal(err)
	}
	if _, err := s.Await(ctx, refused.ID()); err != nil {
		log.Fatal(err)
	}
	fmt.Println(blockingGate(ctx, s, push.With("grace")))
	// Output: breaker
}

// A deployment occupies the staging environment even while it waits for a signal.
func ExampleQueue_maxActive() {
	ctx := context.Background()
	deploy := scheduler.NewJob[string]("deploy", scheduler.Timeout(time.Minute), scheduler.InQueue("staging"))
	tested := scheduler.NewSignal[bool]("tested")
	s := begin(
		scheduler.WithQueue("staging", scheduler.Queue{MaxActive: 1}),
		scheduler.WithFunc(deploy, func(ctx context.Context, _ string) error {
			_, err := tested.Next(ctx).Wait(ctx)
			return err
		}),
	)
	defer s.Shutdown(ctx)

	first, err := s.Enqueue(ctx, deploy.With("v1"))
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(blockingGate(ctx, s, deploy.With("v2")))
	fmt.Println(tested.Send(ctx, s, first, true))
	run, err := s.Await(ctx, first)
	fmt.Println(run.State, err)
	// Output:
	// queue_active
	// <nil>
	// succeeded <nil>
}

// One customer's failing endpoint does not delay the webhooks of the others.
func ExampleQueue_keyBreaker() {
	ctx := context.Background()
	deliver := scheduler.NewJob[string]("deliver", scheduler.Timeout(time.Minute), scheduler.InQueue("webhooks"), scheduler.Retry(scheduler.Backoff{Attempts: 1}))
	s := begin(
		scheduler.WithQueue("webhooks", scheduler.Queue{KeyBreaker: scheduler.Breaker{Min: 3}}),
		scheduler.WithFunc(deliver, func(_ context.Context, customer string) error {
			if customer == "acme" {
				return errors.New("connection refused")
			}
			return nil
		}),
	)
	defer s.Shutdown(ctx)

	failing := deliver.With("acme", scheduler.Key("acme"))
	for range 3 {
		runToEnd(ctx, s, failing)
	}
	fmt.Println(blockingGate(ctx, s, failing))
	fmt.Println(runToEnd(ctx, s, deliver.With("globex", scheduler.Key("globex"))).State)
	// Output:
	// key_breaker
	// succeeded
}

// The queue's rate limit counts model tokens instead of starts.
func ExampleCost() {
	ctx := context.Background()
	summarize := scheduler.NewJob[string]("summarize", scheduler.Timeout(time.Minute), scheduler.InQueue("llm"))
	s := begin(
		scheduler.WithQueue("llm", scheduler.Queue{Rate: scheduler.Rate{N: 90_000, Per: time.Hour, Burst: 90_000}}),
		scheduler.WithFunc(summarize, func(context.Context, string) error { return nil }),
	)
	defer s.Shutdown(ctx)

	book := summarize.With("book.txt", scheduler.Cost(60_000))
	fmt.Println(runToEnd(ctx, s, book).State)
	fmt.Println(blockingGate(ctx, s, book))
	// Output:
	// succeeded
	// queue_rate
}

// blockingGate enqueues a run and returns the name of its first closed gate.
func blockingGate(ctx context.Context, s *scheduler.Scheduler, call scheduler.Call) string {
	id, err := s.Enqueue(ctx, call)
	if err != nil {
		log.Fatal(err)
	}
	why, err := s.Explain(ctx, id)
	if err != nil {
		log.Fatal(err)
	}
	for _, gate := range why.Gates {
		if !gate.Open {
			return gate.Name
		}
	}
	return ""
}

func ExampleScheduler_UpdateTenant() {
	ctx := context.Background()
	s, err := scheduler.New(
		scheduler.WithEdition(2027),
		scheduler.WithoutDataDir(),
		scheduler.WithTenant("pro", scheduler.Tenant{Limit: 50}),
		scheduler.WithTenant("acme", scheduler.Tenant{Like: "pro"}),
	)
	if err == nil {
		err = s.Start(ctx)
	}
	if err != nil {
		panic(err)
	}
	defer s.Shutdown(ctx)

	err = s.UpdateTenant(ctx, "acme", func(t *scheduler.Tenant) error {
		t.MaxWaiting = 1000
		return nil
	})
	if err != nil {
		panic(err)
	}

	own, _ := s.Tenant(ctx, "acme")
	stats, _ := s.StatsFor(ctx, "acme")
	fmt.Println("own:", own.Like, own.Limit, own.MaxWaiting)
	fmt.Println("effective limit:", stats.Tenants[0].Limit)
	// Output:
	// own: pro 0 1000
	// effective limit: 50
}

func ExampleWithBatch() {
	ctx := context.Background()
	index := scheduler.NewJob[string]("search.index", scheduler.Timeout(time.Minute))
	s := begin(scheduler.WithBatch(index, 3, time.Minute, func(_ context.Context, pages []string) ([]scheduler.None, error) {
		fmt.Println(len(pages), "pages in one call")
		failed := make(scheduler.BatchError, len(pages)) // a plain error would fail every run
		for i, page := range pages {
			if page == "" {
				failed[i] = scheduler.Permanent(errors.New("a page needs a name"))
			}
		}
		return nil, failed
	}))
	runs, err := index.EnqueueMany(ctx, s, []string{"home", "", "news"})
	if err != nil {
		log.Fatal(err)
	}
	for _, run := range runs {
		_, err := run.Wait(ctx)
		fmt.Println(errors.Unwrap(err))
	}
	if err := s.Shutdown(ctx); err != nil {
		log.Fatal(err)
	}
	// Output:
	// 3 pages in one call
	// <nil>
	// a page needs a name
	// <nil>
}
