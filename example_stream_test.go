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
