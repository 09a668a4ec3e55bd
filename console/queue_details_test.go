package console_test

import (
	"context"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestQueue_EstimatesWhenBacklogClears(t *testing.T) {
	job := scheduler.NewJob[int]("convert", scheduler.InQueue("media"))
	handle := scheduler.WithFunc(job, func(ctx context.Context, _ int) error {
		select {
		case <-time.After(10 * time.Second):
		case <-ctx.Done():
		}
		return nil
	})
	withConsole(t, console.Config{}, func(w *fixture) {
		enqueue := func(n int) {
			for i := range n {
				apitest.Enqueue(w.T, w.s, job, i)
			}
		}
		drain := func() *console.Drain {
			time.Sleep(5 * time.Second)
			var q console.Queue
			w.h = console.New(w.s, console.Config{}) // without cached counts
			w.mustDo(&q, "GET queues/media", "")
			return q.Drain
		}
		apitest.WantEqual(w.T, "without a backlog", drain(), nil)

		enqueue(30)
		time.Sleep(2 * time.Minute)
		apitest.WantEqual(w.T, "after a burst", drain(), &console.Drain{Window: "1m2.5s", Finished: 6, Trend: "shrinking", ClearsIn: "2m57s"})

		enqueue(10)
		if d := drain(); d.Trend != "not_shrinking" || d.ClearsIn != "" || d.Enqueued != 10 {
			t.Errorf("with more arrivals: got %+v, want no estimate", d)
		}
		apitest.NoError(w.T, w.s.PauseQueue(w.Context(), "media"))
		apitest.WantEqual(w.T, "trend when paused", drain().Trend, "stopped")
	}, handle, scheduler.WithQueue("media", scheduler.Queue{Limit: 1}))
}
