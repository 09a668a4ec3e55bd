package cluster_test

import (
	"context"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// A node of the old release that restarts in the middle of a rollout must not take a queue
// back to its old limit, as it does not take schedules back.
func TestWithApp_an_older_generation_leaves_queues_alone(t *testing.T) {
	release := make(map[string]int)
	apitest.InBubble(t, func(id string) []scheduler.Option {
		return []scheduler.Option{
			scheduler.WithApp("pay", uint64(1+release[id])), scheduler.WithQueue("bank", scheduler.Queue{Limit: 5 - 4*release[id]}),
		}
	}, func(w *apitest.World) {
		t := w.T
		again := func(id string) {
			w.Stop(id)
			if err := w.Make(id, cluster.Config{Peers: w.Peers()}).Start(w.Soon(time.Minute)); err != nil {
				t.Fatal(err)
			}
		}
		release["a"] = 1
		again("a")
		again("b") // of the old release still
		st, err := w.Nodes["b"].Stats(scheduler.Linearizable(t.Context()))
		if err != nil || len(st.Queues) != 1 || st.Queues[0].Limit != 1 {
			t.Errorf("queues: got %+v, %v, want the limit of the new release, 1", st.Queues, err)
		}
	})
}

// All nodes are down when a schedule has its tick, and start with another release: no handler has the tick's run before that has had its say.
func TestWithSchedule_a_missed_tick_runs_as_the_new_release_declares_it(t *testing.T) {
	var notes apitest.Journal
	release, inputs := uint64(1), []string{1: "wrong", 2: "right"}
	apitest.InBubble(t, func(id string) []scheduler.Option {
		return []scheduler.Option{
			scheduler.WithApp("pay", release), scheduler.WithSchedule("payroll", scheduler.Cron("@hourly"), apitest.Echo.With(inputs[release])),
			scheduler.WithHandler(apitest.Echo, func(ctx context.Context, in string) (string, error) {
				notes.Add("%s for %v", in, scheduler.Current(ctx).ScheduledAt().Sub(apitest.Epoch))
				return "", nil
			}),
		}
	}, func(w *apitest.World) {
		t := w.T
		for _, id := range w.Ids {
			w.Stop(id)
		}
		time.Sleep(90 * time.Minute)

		release = 2
		started := make(chan error, len(w.Ids))
		for _, id := range w.Ids {
			s := w.Make(id, cluster.Config{Peers: w.Peers()})
			go func() { started <- s.Start(w.Soon(time.Minute)) }()
		}
		for range w.Ids {
			if err := <-started; err != nil {
				t.Fatal(err)
			}
		}
		time.Sleep(10 * time.Second)
		apitest.WantLines(t, "runs", notes.Take(), "right for 1h0m0s")
	})
}
