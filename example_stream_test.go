package scheduler_test

import (
	"context"
	"fmt"
	"log"
	"strings"

	"github.com/escapement-go/scheduler"
)

func ExampleStream() {
	ctx := context.Background()

	var (
		Answer = scheduler.NewTask[string, scheduler.None]("answer")
		Tokens = scheduler.NewStream[string]("tokens")
	)

	answer := func(ctx context.Context, question string) (scheduler.None, error) {
		for token := range strings.FieldsSeq("it depends") {
			if err := Tokens.Append(ctx, token); err != nil {
				return scheduler.None{}, err
			}
		}
		return scheduler.None{}, nil
	}

	s := begin(scheduler.WithHandler(Answer, answer))
	defer s.Shutdown(ctx)

	run, err := Answer.Enqueue(ctx, s, "Is it fast?")
	if err != nil {
		log.Fatal(err)
	}
	for item, err := range Tokens.Read(ctx, s, run.ID(), 0) {
		if err != nil {
			log.Fatal(err)
		}
		fmt.Println(item.Offset, item.Value)
	}
	// Output:
	// 0 it
	// 1 depends
}

func ExampleStream_Follow() {
	ctx := context.Background()

	var (
		Countdown = scheduler.NewTask[int, scheduler.None]("countdown")
		Numbers   = scheduler.NewStream[int]("numbers")
	)

	countdown := func(ctx context.Context, n int) (scheduler.None, error) {
		if err := Numbers.Append(ctx, n); err != nil || n == 1 {
			return scheduler.None{}, err
		}
		return scheduler.None{}, Countdown.ContinueAsNew(ctx, n-1)
	}

	s := begin(scheduler.WithHandler(Countdown, countdown))
	defer s.Shutdown(ctx)

	run, err := Countdown.Enqueue(ctx, s, 3)
	if err != nil {
		log.Fatal(err)
	}
	for item, err := range Numbers.Follow(ctx, s, run.ID(), 0) {
		if err != nil {
			log.Fatal(err)
		}
		fmt.Println(item.Value, "from the first run:", item.Owner == run.ID())
	}
	// Output:
	// 3 from the first run: true
	// 2 from the first run: false
	// 1 from the first run: false
}
