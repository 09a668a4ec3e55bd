package scheduler_test

import (
	"context"
	"fmt"
	"log"
	"time"

	"github.com/escapement-go/scheduler"
)

func ExampleScheduler_ChangeRuns() {
	ctx := context.Background()
	render := scheduler.NewJob[int]("render", scheduler.Timeout(5*time.Minute))
	s := begin(scheduler.WithFunc(render, func(context.Context, int) error { return nil }))
	defer s.Shutdown(ctx)

	// This run has the timeout of an earlier release.
	if _, err := s.Enqueue(ctx, render.With(1, scheduler.Timeout(time.Second), scheduler.In(time.Hour))); err != nil {
		log.Fatal(err)
	}

	renders := scheduler.RunFilter{Tasks: []string{render.Name()}}
	result, err := s.ChangeRuns(ctx, renders, scheduler.FromTask("timeout"), scheduler.Priority(scheduler.High))
	fmt.Println(result.Changed, result.Differences, err)
	// Output: 1 map[priority: normal -> high:1 timeout: 1s -> 5m0s:1] <nil>
}
