package runs_test

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// Runs blocked by a limit create no demand for workers.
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
		apitest.Enqueue(t, s, minute, 0) // seed the duration estimate
		time.Sleep(time.Minute)
		apitest.NoError(t, s.PauseQueue(t.Context(), "paused"))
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
		apitest.WantEqual(t, "demand", got, want)
		if n := got[0].Slots(time.Minute); n != 3 {
			t.Errorf("Slots = %d, want 3", n)
		}
	})
}

func TestDemand_GrowsBeforeFirstRunFinishes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		long := scheduler.NewTask[int, int]("long")
		handle, release := apitest.Blocker()
		defer close(release)
		s := apitest.Start(t, scheduler.WithConcurrency(32), scheduler.WithHandler(long, handle))
		apitest.NoError(t, apitest.ErrOf(long.EnqueueMany(t.Context(), s, make([]int, 200))))

		for _, want := range []int{32 + 56, 32 + 112, 200, 200} { // 168 runs of at least 20 s, 40 s and so on
			time.Sleep(20 * time.Second)
			all, err := s.Demand(t.Context())
			apitest.NoError(t, err)
			if d := all[0]; d.Running != 32 || d.Slots(time.Minute) != want {
				t.Errorf("got %+v and %d slots, want 32 running and %d slots", d, d.Slots(time.Minute), want)
			}
		}
	})
}

func TestDemand_IgnoresOneStuckAttempt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		job := scheduler.NewJob[time.Duration]("sleep")
		s := apitest.Start(t, scheduler.WithConcurrency(4), scheduler.WithFunc(job, func(ctx context.Context, d time.Duration) error {
			select {
			case <-time.After(d):
			case <-ctx.Done():
			}
			return nil
		}))
		apitest.Enqueue(t, s, job, 10*time.Minute)
		time.Sleep(5 * time.Minute)
		apitest.NoError(t, apitest.ErrOf(job.EnqueueMany(t.Context(), s, slices.Repeat([]time.Duration{time.Second}, 100))))
		time.Sleep(2500 * time.Millisecond)

		all, err := s.Demand(t.Context())
		apitest.NoError(t, err)
		if d := all[0]; d.Ready == 0 || d.Work != time.Duration(d.Ready)*time.Second {
			t.Errorf("got %+v, want a second of work for each ready run", d)
		}
		time.Sleep(5 * time.Minute)
	})
}

// A lock is stored as a run but occupies no slot.
func TestDemand_IgnoresLocks(t *testing.T) {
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
				t.Errorf("queue %q: Slots = %d, want 0", d.Queue, n)
			}
		}
	})
}

// A two-second run every six seconds needs one slot, whenever it is sampled.
func TestDemand_StableUnderRateLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		brief := scheduler.NewJob[int]("brief", scheduler.InQueue("slow"))
		s := apitest.Start(t, scheduler.WithConcurrency(2), scheduler.WithQueue("slow", scheduler.Queue{Rate: scheduler.Rate{N: 10, Per: time.Minute}}),
			scheduler.WithFunc(brief, func(context.Context, int) error { time.Sleep(2 * time.Second); return nil }))
		if _, err := brief.EnqueueMany(t.Context(), s, make([]int, 1000)); err != nil {
			t.Fatal(err)
		}
		time.Sleep(2500 * time.Millisecond) // seed the duration estimate
		for range 40 {
			time.Sleep(time.Second)
			all, err := s.Demand(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			if d := all[len(all)-1]; d.Queue != "slow" || d.Ready < 9 || d.Ready > 10 || d.Slots(time.Minute) != 1+d.Running {
				t.Errorf("got %+v and %d slots, want 9 or 10 ready and Running+1 slots", d, d.Slots(time.Minute))
			}
		}
	})
}

// The estimate must not depend on the order in which tasks are scanned.
func TestDemand_StableWithMixedTasks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sleepFor := func(d time.Duration) func(context.Context, int) error {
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
			scheduler.WithFunc(long, sleepFor(time.Minute)), scheduler.WithFunc(short, sleepFor(time.Second)))
		apitest.Enqueue(t, s, long, 0) // seed the duration estimate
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
				t.Fatalf("demand changed (-first +later):\n%s", diff)
			}
		}
		for _, d := range first {
			if d.Queue == "narrow" && d.Work < 90*time.Minute {
				t.Errorf("got %+v, want Work to cover all pending runs", d)
			}
		}
	})
}
