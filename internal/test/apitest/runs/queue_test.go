package runs_test

import (
	"context"
	"fmt"
	"log/slog"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// queueStats returns the counts of one queue.
func queueStats(t *testing.T, s *scheduler.Scheduler, name string) scheduler.QueueStats {
	t.Helper()
	stats := apitest.Stats(t, s)
	for _, q := range stats.Queues {
		if q.Name == name {
			return q
		}
	}
	t.Fatalf("no queue %q in %+v", name, stats.Queues)
	return scheduler.QueueStats{}
}

func TestQueueLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		handle, release := apitest.Blocker()
		s := apitest.Start(t, scheduler.WithHandler(apitest.Block, handle), scheduler.WithConcurrency(10),
			scheduler.WithQueue("narrow", scheduler.Queue{Limit: 2}))
		var futures []scheduler.Future[int]
		for i := range 5 {
			futures = append(futures, apitest.Enqueue(t, s, apitest.Block, i, scheduler.InQueue("narrow")))
		}
		other := apitest.Enqueue(t, s, apitest.Block, 9)
		synctest.Wait()
		want := scheduler.QueueStats{Name: "narrow", Limit: 2, Waiting: 3, Leased: 2}
		apitest.WantEqual(t, "queue", queueStats(t, s, "narrow"), want)
		apitest.WantState(t, s, other.ID(), scheduler.Running)
		e, err := s.Explain(t.Context(), futures[4].ID())
		if err != nil || apitest.ClosedGate(e).Name != "queue_limit" || e.Reason != `queue "narrow" is at its concurrency limit of 2 (2 running)` || e.Ahead != 2 {
			t.Errorf("Explain: got %+v, %v; want the queue_limit gate with 2 runs ahead", e, err)
		}
		for i := range 6 {
			release <- struct{}{}
			synctest.Wait()
			if got := queueStats(t, s, "narrow"); got.Leased > 2 {
				t.Errorf("Leased = %d after %d runs finished, want at most 2", got.Leased, i+1)
			}
		}
		for i, f := range futures {
			if got, err := f.Wait(t.Context()); err != nil || got != i {
				t.Errorf("run %d: got %d, %v; want its input", i, got, err)
			}
		}
	})
}

func TestWorkers_ListsTasksAndSlots(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithNodeID("a"), scheduler.WithApp("shop", 7), scheduler.WithConcurrency(3), scheduler.WithHandler(apitest.Echo, apitest.Echoes))
		want := []scheduler.Worker{{Node: "a", App: "shop", Generation: 7, Connected: true, Slots: 3, Tasks: []string{"echo"}, Since: apitest.Epoch, Health: 100}}
		got, err := s.Workers(t.Context())
		if diff := cmp.Diff(want, got); diff != "" || err != nil {
			t.Errorf("%v (-want +got):\n%s", err, diff)
		}
	})
}

func TestPauseQueue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		handle, release := apitest.Blocker()
		s := apitest.Start(t, scheduler.WithHandler(apitest.Block, handle))
		first := apitest.Enqueue(t, s, apitest.Block, 1, scheduler.InQueue("q"))
		delayed := apitest.Enqueue(t, s, apitest.Block, 2, scheduler.InQueue("q"), scheduler.In(time.Minute))
		synctest.Wait()
		for range 2 { // idempotent
			apitest.NoError(t, s.PauseQueue(t.Context(), "q"))
		}
		second := apitest.Enqueue(t, s, apitest.Block, 3, scheduler.InQueue("q"))
		time.Sleep(time.Hour)
		apitest.WantState(t, s, first.ID(), scheduler.Running)
		apitest.WantState(t, s, second.ID(), scheduler.Ready)
		apitest.WantState(t, s, delayed.ID(), scheduler.Ready)
		if e, err := s.Explain(t.Context(), second.ID()); err != nil || apitest.ClosedGate(e).Name != "paused" || e.Reason != `queue "q" is paused` {
			t.Errorf("Explain: got %+v, %v; want the paused gate", e, err)
		}
		apitest.NoError(t, s.ResumeQueue(t.Context(), "q"))
		synctest.Wait()
		for _, f := range []scheduler.Future[int]{second, delayed} {
			apitest.WantState(t, s, f.ID(), scheduler.Running)
		}
		close(release)
	})
}

func TestExplain_AssignedRunWaitsUntilDue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, apitest.Echoes))
		f := apitest.Enqueue(t, s, apitest.Echo, "", scheduler.In(time.Minute), scheduler.InQueue("q"))
		time.Sleep(time.Minute - 5*time.Millisecond) // already leased
		apitest.WantState(t, s, f.ID(), scheduler.Assigned)
		if e, err := s.Explain(t.Context(), f.ID()); err != nil || apitest.ClosedGate(e).Name != "due" || !apitest.ClosedGate(e).Until.Equal(apitest.Epoch.Add(time.Minute)) {
			t.Errorf("Explain: got %+v, %v; want the due gate until 1m", e, err)
		}
		time.Sleep(5 * time.Millisecond)
		synctest.Wait()
		apitest.WantState(t, s, f.ID(), scheduler.Succeeded)
	})
}

func TestPriority(t *testing.T) {
	t.Run("orders by class, then due time", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			var recorded apitest.LineRecorder
			s := apitest.Start(t, scheduler.WithConcurrency(1), scheduler.WithHandler(apitest.Echo, func(_ context.Context, in string) (string, error) {
				recorded.Add("%s", in)
				return "", nil
			}))
			apitest.NoError(t, s.PauseQueue(t.Context(), scheduler.DefaultQueue))
			classes := []scheduler.PriorityClass{scheduler.Normal, scheduler.Low, scheduler.Critical, scheduler.High}
			for round := range 2 {
				for _, class := range classes {
					apitest.Enqueue(t, s, apitest.Echo, fmt.Sprintf("%d.%d", class, round), scheduler.Priority(class))
				}
				time.Sleep(time.Second)
			}
			apitest.NoError(t, s.ResumeQueue(t.Context(), scheduler.DefaultQueue))
			time.Sleep(time.Second)
			apitest.WantLines(t, "order", recorded.Take(), "3.0", "3.1", "2.0", "2.1", "1.0", "1.1", "0.0", "0.1")
		})
	})
	t.Run("aging prevents starvation", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			hold := scheduler.NewTask[string, string]("hold")
			s := apitest.Start(t, scheduler.WithConcurrency(1), scheduler.WithHandler(hold, func(_ context.Context, in string) (string, error) {
				time.Sleep(2 * time.Second)
				return "", nil
			}))
			var low scheduler.Future[string]
			for i := range 300 { // High runs arrive at twice the capacity
				apitest.Enqueue(t, s, hold, "", scheduler.Priority(scheduler.High))
				if i == 0 {
					low = apitest.Enqueue(t, s, hold, "", scheduler.Priority(scheduler.Low))
				}
				time.Sleep(time.Second)
			}
			r := apitest.Get(t, s, low.ID())
			if r.State != scheduler.Succeeded || r.Finished.Sub(apitest.Epoch) > 5*time.Minute {
				t.Errorf("low-priority run: got %v at %v, want succeeded within 5m", r.State, r.Finished)
			}
			for range apitest.Live(t, s) {
				time.Sleep(2 * time.Second)
			}
		})
	})
}

func TestWithQueue_AfterRestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		opts := func(limit int) []scheduler.Option {
			return []scheduler.Option{
				scheduler.WithDataDir(dir), scheduler.WithHandler(apitest.Echo, apitest.Echoes),
				scheduler.WithQueue("q", scheduler.Queue{Limit: limit}),
			}
		}
		s := apitest.Start(t, opts(3)...)
		apitest.NoError(t, s.PauseQueue(t.Context(), "q"))
		apitest.Shutdown(t, s)
		s = apitest.Start(t, opts(4)...)
		want := scheduler.QueueStats{Name: "q", Limit: 4, Paused: true}
		apitest.WantEqual(t, "queue after a restart with a new limit", queueStats(t, s, "q"), want)

		apitest.NoError(t, s.SetQueue(t.Context(), "q", scheduler.Queue{Limit: 9}))
		apitest.Shutdown(t, s)
		s = apitest.Start(t, opts(4)...)
		if got := queueStats(t, s, "q"); got.Limit != 9 {
			t.Errorf("manually set limit after restart = %d, want 9", got.Limit)
		}
	})
}

func TestSetQueue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		handle, release := apitest.Blocker()
		s := apitest.Start(t, scheduler.WithHandler(apitest.Block, handle), scheduler.WithConcurrency(10), scheduler.WithQueue("q", scheduler.Queue{Limit: 1}))
		for i := range 5 {
			apitest.Enqueue(t, s, apitest.Block, i, scheduler.InQueue("q"))
		}

		// Changes apply immediately, but a lower limit does not interrupt runs.
		for _, c := range []struct{ limit, running int }{{1, 1}, {3, 3}, {2, 3}, {0, 5}} {
			apitest.NoError(t, s.SetQueue(t.Context(), "q", scheduler.Queue{Limit: c.limit}))
			synctest.Wait()
			if got := queueStats(t, s, "q"); got.Limit != c.limit || got.Leased != c.running {
				t.Errorf("limit %d: got %+v, want %d leased", c.limit, got, c.running)
			}
		}
		close(release)

		apitest.WantErr(t, "negative limit", s.SetQueue(t.Context(), "q", scheduler.Queue{Limit: -1}), scheduler.ErrInvalid)
		apitest.WantErr(t, "empty queue name", s.SetQueue(t.Context(), "", scheduler.Queue{}), scheduler.ErrInvalid)
	})
}

func TestWithConcurrency_ExcludesCriticalReserve(t *testing.T) {
	limit := func(n int) scheduler.Option { return scheduler.WithQueue("default", scheduler.Queue{Limit: n}) }
	for name, c := range map[string]struct {
		opts   []scheduler.Option
		want   int
		warned bool
	}{
		"explicit":                 {[]scheduler.Option{scheduler.WithConcurrency(20)}, 20, false},
		"32 by default":            {nil, max(32, 4*runtime.GOMAXPROCS(0)), false},
		"equal to the queue limit": {[]scheduler.Option{scheduler.WithConcurrency(20), limit(20)}, 20, false},
		"below the queue limit":    {[]scheduler.Option{scheduler.WithConcurrency(20), limit(21)}, 20, true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var log apitest.LogBuffer
				handle, release := apitest.Blocker()
				s := apitest.Start(t, append(c.opts, scheduler.WithHandler(apitest.Block, handle), log.Capture(slog.LevelInfo))...)
				for i := range 2 * c.want {
					apitest.Enqueue(t, s, apitest.Block, i)
				}
				urgent := apitest.Enqueue(t, s, apitest.Block, 0, scheduler.Priority(scheduler.Critical), scheduler.InQueue("urgent"))
				synctest.Wait()
				if got := queueStats(t, s, "default").Leased; got != c.want {
					t.Errorf("Leased = %d, want %d", got, c.want)
				}
				apitest.WantState(t, s, urgent.ID(), scheduler.Running)
				want := `msg="queue concurrency limit exceeds this node's worker concurrency: raise --concurrency (in Go, WithConcurrency)" queue=default limit=21 slots=20`
				if got := strings.Contains(log.String(), want); got != c.warned {
					t.Errorf("warned: %v, want %v:\n%s", got, c.warned, log.String())
				}
				close(release)
			})
		})
	}
}

func TestPauseQueue_DoesNotCreateUnknownQueue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t)
		apitest.WantErr(t, "PauseQueue", s.PauseQueue(t.Context(), "mial"), scheduler.ErrNotFound)
		if stats, err := s.Stats(t.Context()); err != nil || len(stats.Queues) > 0 {
			t.Errorf("queues = %+v, %v; want none", stats.Queues, err)
		}
	})
}
