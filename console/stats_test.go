package console_test

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestTasks_PercentilesSpanQueues(t *testing.T) {
	nap := scheduler.NewJob[time.Duration]("nap")
	withConsole(t, console.Config{}, func(w *fixture) {
		for range 5 {
			apitest.Enqueue(w.T, w.s, nap, 10*time.Second)
		}
		apitest.Enqueue(w.T, w.s, nap, time.Millisecond, scheduler.InQueue("rare"))
		time.Sleep(time.Minute)

		var all console.Tasks
		w.mustDo(&all, "GET tasks", "")
		got := all.Tasks[slices.IndexFunc(all.Tasks, func(task console.Task) bool { return task.Task == "nap" })]
		if median, _ := time.ParseDuration(got.Took50); median < 8*time.Second || got.N != 6 || !slices.Equal(got.Queues, []string{"default", "rare"}) {
			w.Errorf("got %+v, want 6 runs in two queues with a median near 10s", got)
		}
	}, scheduler.WithFunc(nap, func(_ context.Context, d time.Duration) error { time.Sleep(d); return nil }))
}
