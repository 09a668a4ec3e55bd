package runs_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// What waits for a limit calls for no worker.
func TestDemand(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		minute := scheduler.NewJob[int]("minute")
		s := apitest.Start(t, scheduler.WithConcurrency(2), scheduler.WithQueue("narrow", scheduler.Queue{Limit: 3}), scheduler.WithQueue("paused", scheduler.Queue{}),
			scheduler.WithFunc(minute, func(ctx context.Context, _ int) error {
				select {
				case <-time.After(time.Minute):
				case <-ctx.Done():
				}
				return nil
			}))
		apitest.Enqueue(t, s, minute, 0) // so that it is known how long one takes
		time.Sleep(time.Minute)
		if err := s.PauseQueue(t.Context(), "paused"); err != nil {
			t.Fatal(err)
		}
		for queue, n := range map[string]int{"narrow": 10, "paused": 4} {
			if _, err := minute.EnqueueMany(t.Context(), s, make([]int, n), scheduler.InQueue(queue)); err != nil {
				t.Fatal(err)
			}
		}
		time.Sleep(10 * time.Second)

		got, err := s.Demand(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		want := []scheduler.Demand{
			{Queue: "narrow", Running: 2, Ready: 1, Held: 7, Oldest: 10 * time.Second, Work: 8 * time.Minute},
			{Queue: "paused", Held: 4, Oldest: 10 * time.Second},
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("demand (-want +got):\n%s", diff)
		}
		if n := got[0].Slots(time.Minute); n != 3 {
			t.Errorf("%d slots would have all started within a minute, want 3", n)
		}
	})
}

// A lock is kept as a run, but takes no slot: it must not call for workers for as long as somebody has it.
func TestDemand_of_locks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, apitest.Echoes))
		lock, err := s.Lock(t.Context(), "reindex")
		if err != nil {
			t.Fatal(err)
		}
		defer lock.Unlock()
		all, err := s.Demand(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		for _, d := range all {
			if n := d.Slots(time.Minute); n != 0 {
				t.Errorf("queue %q wants %d slots, and nothing runs", d.Queue, n)
			}
		}
	})
}

// A rate lets one run start every six seconds, each of which takes two: whoever asks, and when, is told that one slot is enough.
func TestDemand_of_a_rate_is_steady(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		brief := scheduler.NewJob[int]("brief", scheduler.InQueue("slow"))
		s := apitest.Start(t, scheduler.WithConcurrency(2), scheduler.WithQueue("slow", scheduler.Queue{Rate: scheduler.Rate{N: 10, Per: time.Minute}}),
			scheduler.WithFunc(brief, func(context.Context, int) error { time.Sleep(2 * time.Second); return nil }))
		if _, err := brief.EnqueueMany(t.Context(), s, make([]int, 1000)); err != nil {
			t.Fatal(err)
		}
		time.Sleep(2500 * time.Millisecond) // so that it is known how long one takes
		for range 40 {
			time.Sleep(time.Second)
			all, err := s.Demand(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			if d := all[len(all)-1]; d.Queue != "slow" || d.Ready < 9 || d.Ready > 10 || d.Slots(time.Minute) != 1+d.Running {
				t.Errorf("got %+v and %d slots, want 10 that may start within a minute, and one slot beside what runs", d, d.Slots(time.Minute))
			}
		}
	})
}

// Runs of a minute and of a second wait in the same queues. Whoever asks twice is told the same, whatever is looked at first.
func TestDemand_of_several_tasks_is_steady(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		lasts := func(d time.Duration) func(context.Context, int) error {
			return func(ctx context.Context, _ int) error {
				select {
				case <-time.After(d):
				case <-ctx.Done():
				}
				return nil
			}
		}
		long, short := scheduler.NewJob[int]("long"), scheduler.NewJob[int]("short")
		s := apitest.Start(t, scheduler.WithConcurrency(2), scheduler.WithQueue("narrow", scheduler.Queue{Limit: 3}),
			scheduler.WithQueue("slow", scheduler.Queue{Rate: scheduler.Rate{N: 10, Per: time.Minute}}),
			scheduler.WithFunc(long, lasts(time.Minute)), scheduler.WithFunc(short, lasts(time.Second)))
		apitest.Enqueue(t, s, long, 0) // so that it is known how long one takes
		apitest.Enqueue(t, s, short, 0)
		time.Sleep(2 * time.Minute)
		for _, queue := range []string{"narrow", "slow"} {
			if _, err := long.EnqueueMany(t.Context(), s, make([]int, 100), scheduler.InQueue(queue)); err != nil {
				t.Fatal(err)
			}
			if _, err := short.EnqueueMany(t.Context(), s, make([]int, 100), scheduler.InQueue(queue)); err != nil {
				t.Fatal(err)
			}
			time.Sleep(time.Second)
		}

		var first []scheduler.Demand
		for range 20 {
			got, err := s.Demand(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			if first == nil {
				first = got
			}
			if diff := cmp.Diff(first, got); diff != "" {
				t.Fatalf("demand has changed (-before +now):\n%s", diff)
			}
		}
		for _, d := range first {
			if d.Queue == "narrow" && d.Work < 90*time.Minute {
				t.Errorf("got %+v, want the work of all runs that wait", d)
			}
		}
	})
}
