package scheduler_test

import (
	"context"
	"fmt"
	"log"

	"github.com/escapement-go/scheduler"
)

// A pool of two branches works through a list, without a lock or a channel.
func ExampleGo() {
	measure := scheduler.NewTask[string, int]("measure")
	measureAll := scheduler.NewTask[[]string, int]("measure all")
	handler := func(ctx context.Context, words []string) (int, error) {
		total := 0
		work := func(ctx context.Context) (scheduler.None, error) {
			for len(words) > 0 {
				word := words[0]
				words = words[1:]
				length, err := measure.Step(ctx, "measure "+word, word).Wait(ctx)
				if err != nil {
					return scheduler.None{}, err
				}
				total += length
			}
			return scheduler.None{}, nil
		}
		pool := []scheduler.Future[scheduler.None]{scheduler.Go(ctx, "first", work), scheduler.Go(ctx, "second", work)}
		_, err := scheduler.WaitAll(ctx, pool)
		return total, err
	}

	ctx := context.Background()
	s := begin(scheduler.WithHandler(measureAll, handler),
		scheduler.WithHandler(measure, func(_ context.Context, word string) (int, error) { return len(word), nil }))
	defer s.Shutdown(ctx)

	run, err := measureAll.Enqueue(ctx, s, []string{"anchor", "balance", "crown"})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(run.Wait(ctx))
	// Output: 18 <nil>
}

// A listener adds up payments until they cover the price, and is then canceled.
func ExampleWaitUntil() {
	collect := scheduler.NewTask[int, int]("collect")
	payment := scheduler.NewSignal[int]("payment")
	ctx := context.Background()
	s := begin(scheduler.WithHandler(collect, func(ctx context.Context, price int) (int, error) {
		paid := 0
		listener := scheduler.Go(ctx, "payments", func(ctx context.Context) (scheduler.None, error) {
			for {
				amount, err := payment.Next(ctx).Wait(ctx)
				if err != nil {
					return scheduler.None{}, err
				}
				paid += amount
			}
		})
		if err := scheduler.WaitUntil(ctx, func() bool { return paid >= price }); err != nil {
			return 0, err
		}
		return paid, listener.Cancel(ctx)
	}))
	defer s.Shutdown(ctx)

	run, err := collect.Enqueue(ctx, s, 100)
	if err != nil {
		log.Fatal(err)
	}
	for _, amount := range []int{60, 45} {
		if err := payment.Send(ctx, s, run.ID(), amount); err != nil {
			log.Fatal(err)
		}
	}
	fmt.Println(run.Wait(ctx))
	// Output: 105 <nil>
}
