package runs_test

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// A tree run enqueues n children, waits for them and returns the subtree size.
var tree = scheduler.NewTask[int, int]("tree", scheduler.InQueue("narrow"))

// treeWorker handles tree runs and tracks peak concurrency, excluding waits.
type treeWorker struct {
	s       *scheduler.Scheduler
	working atomic.Int32
	peak    atomic.Int32
}

func (w *treeWorker) work(d time.Duration) {
	n := w.working.Add(1)
	for peak := w.peak.Load(); n > peak && !w.peak.CompareAndSwap(peak, n); peak = w.peak.Load() {
	}
	time.Sleep(d)
	w.working.Add(-1)
}

func (w *treeWorker) handle(ctx context.Context, fanOut int) (int, error) {
	w.work(10 * time.Millisecond)
	sum := 1
	var children []scheduler.Future[int]
	for range fanOut {
		childRun, err := tree.Enqueue(ctx, w.s, fanOut-1)
		if err != nil {
			return 0, err
		}
		children = append(children, childRun)
	}
	for _, childRun := range children {
		n, err := childRun.Wait(ctx)
		if err != nil {
			return 0, err
		}
		sum += n
		w.work(time.Millisecond)
	}
	return sum, nil
}

func TestLongYield_AvoidsDeadlockInFullQueue(t *testing.T) {
	for _, limit := range []int{1, 3} {
		synctest.Test(t, func(t *testing.T) {
			f := new(treeWorker)
			f.s = apitest.Start(t, scheduler.WithHandler(tree, f.handle), scheduler.WithConcurrency(4),
				scheduler.WithQueue("narrow", scheduler.Queue{Limit: limit}))
			var roots []scheduler.Future[int]
			for range 5 {
				roots = append(roots, apitest.Enqueue(t, f.s, tree, 3))
			}
			time.Sleep(time.Hour)
			for _, r := range roots {
				apitest.WantState(t, f.s, r.ID(), scheduler.Succeeded)
				if n, err := r.Wait(t.Context()); n != 16 || err != nil {
					t.Errorf("got %d runs, %v, want 16", n, err)
				}
			}
			if peak := f.peak.Load(); peak != int32(limit) {
				t.Errorf("peak concurrency = %d, want %d", peak, limit)
			}
		})
	}
}

// Single-attempt and rate-limited runs are not prefetched. A yielded slot must
// count as free for them.
func TestYield_FreesSlotForNonPrefetchedRuns(t *testing.T) {
	for name, opt := range map[string]scheduler.RunOption{
		"one attempt":  scheduler.Retry(scheduler.Backoff{Attempts: 1}),
		"rate limited": scheduler.InQueue("mail"),
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				outer := scheduler.NewTask[string, string]("outer")
				var s *scheduler.Scheduler
				s = apitest.Start(t, scheduler.WithConcurrency(1), scheduler.WithHandler(apitest.Echo, apitest.Echoes),
					scheduler.WithQueue("mail", scheduler.Queue{Rate: scheduler.Rate{N: 1, Per: time.Second}}),
					scheduler.WithHandler(outer, func(ctx context.Context, in string) (string, error) {
						inner, err := apitest.Echo.Enqueue(ctx, s, in, opt)
						if err != nil {
							return "", err
						}
						return inner.Wait(ctx)
					}))
				ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
				defer cancel()
				if got, err := apitest.Enqueue(t, s, outer, "deep").Wait(ctx); got != "deep" || err != nil {
					t.Errorf("got %q, %v; want the inner run's result", got, err)
				}
			})
		})
	}
}

// eventCounts counts a run's events by kind.
func eventCounts(t *testing.T, s *scheduler.Scheduler, id scheduler.RunID) map[string]int {
	t.Helper()
	n := make(map[string]int)
	for _, e := range apitest.Collect(t, s.Events(t.Context(), scheduler.EventFilter{Run: id})) {
		n[e.Kind]++
	}
	return n
}

func TestYield_DependsOnQueueLimit(t *testing.T) {
	// The parent waits 90s for a child (500ms if short), then works for 1m.
	start := func(t *testing.T, opts ...scheduler.Option) (s *scheduler.Scheduler, parent scheduler.Future[string]) {
		t.Helper()
		child := scheduler.NewTask[string, string]("child", scheduler.InQueue("narrow"))
		s = apitest.Start(t, append(opts, scheduler.WithHandler(child, func(_ context.Context, in string) (string, error) {
			if in == "short" {
				time.Sleep(500 * time.Millisecond)
				return in, nil
			}
			time.Sleep(time.Minute)
			return in, nil
		}), scheduler.WithHandler(apitest.Echo, func(ctx context.Context, in string) (string, error) {
			delay := 30 * time.Second
			if in == "short" {
				delay = 0
			}
			childRun, err := child.Enqueue(ctx, s, in, scheduler.In(delay))
			if err != nil {
				return "", err
			}
			_, err = childRun.Wait(ctx)
			if err == nil {
				time.Sleep(time.Minute)
			}
			return in, err
		}))...)
		parent = apitest.Enqueue(t, s, apitest.Echo, "", scheduler.InQueue("narrow"))
		return s, parent
	}

	t.Run("without a limit only long waits are recorded", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			s, parent := start(t)
			time.Sleep(time.Hour)
			apitest.WantState(t, s, parent.ID(), scheduler.Succeeded)
			if n := eventCounts(t, s, parent.ID()); n["yielded"] != 1 || n["resumed"] != 1 {
				t.Errorf("events of a 90s wait = %v, want one yielded and one resumed", n)
			}

			short := apitest.Enqueue(t, s, apitest.Echo, "short")
			time.Sleep(time.Hour)
			apitest.WantState(t, s, short.ID(), scheduler.Succeeded)
			if n := eventCounts(t, s, short.ID()); n["yielded"]+n["resuming"]+n["resumed"] != 0 {
				t.Errorf("events of a 500ms wait = %v, want no yield or resume", n)
			}
		})
	})

	t.Run("limit set during the wait", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			s, parent := start(t, scheduler.WithConcurrency(2))
			time.Sleep(10 * time.Second)
			apitest.NoError(t, s.SetQueue(t.Context(), "narrow", scheduler.Queue{Limit: 1}))
			time.Sleep(time.Hour)
			apitest.WantState(t, s, parent.ID(), scheduler.Succeeded)
			if n := eventCounts(t, s, parent.ID()); n["yielded"] != 1 || n["resumed"] != 1 {
				t.Errorf("events = %v, want one yielded and one resumed", n)
			}
		})
	})

	t.Run("Explain reports the wait", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			s, parent := start(t, scheduler.WithQueue("narrow", scheduler.Queue{Limit: 1}))
			explain := func(id scheduler.RunID, gate, reason string) {
				t.Helper()
				if e, err := s.Explain(t.Context(), id); err != nil || apitest.ClosedGate(e).Name != gate || !strings.HasSuffix(e.Reason, reason) {
					t.Errorf("Explain: got %+v, %v, want gate %q and %q", e, err, gate, reason)
				}
			}
			time.Sleep(time.Minute)
			explain(parent.ID(), "", `; handler is waiting, so it does not count against concurrency limits in queue "narrow"`)
			slow := scheduler.NewTask[string, string]("child", scheduler.InQueue("narrow"))
			next := apitest.Enqueue(t, s, slow, "")
			apitest.NoError(t, s.PauseQueue(t.Context(), "narrow")) // does not block resuming
			time.Sleep(time.Minute)
			apitest.WantState(t, s, next.ID(), scheduler.Ready)
			if n := eventCounts(t, s, parent.ID()); n["yielded"] != 1 || n["resumed"] != 1 {
				t.Errorf("events = %v, want one yielded and one resumed", n)
			}
			time.Sleep(time.Hour)
			apitest.WantState(t, s, parent.ID(), scheduler.Succeeded)
		})
	})
}

// A handler canceled while reacquiring its permit returns and leaks nothing.
func TestYield_HonorsHandlerContext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		long := scheduler.NewJob[int]("long", scheduler.InQueue("narrow"))
		var s *scheduler.Scheduler
		errs := make(chan error, 1)
		s = apitest.Start(t, scheduler.WithQueue("narrow", scheduler.Queue{Limit: 1}),
			scheduler.WithFunc(long, func(context.Context, int) error { time.Sleep(time.Hour); return nil }),
			scheduler.WithHandler(apitest.Echo, func(ctx context.Context, in string) (string, error) {
				childRun, err := long.Enqueue(ctx, s, 0)
				if err != nil {
					return "", err
				}
				waitCtx, cancel := context.WithTimeout(ctx, time.Second)
				defer cancel()
				_, err = childRun.Wait(waitCtx)
				errs <- err
				return in, err
			}))
		parent := apitest.Enqueue(t, s, apitest.Echo, "", scheduler.InQueue("narrow"), scheduler.Timeout(time.Minute), scheduler.Retry(scheduler.Backoff{Attempts: 1}))
		time.Sleep(30 * time.Second)
		if e, err := s.Explain(t.Context(), parent.ID()); err != nil || apitest.ClosedGate(e).Name != "queue_limit" ||
			!strings.HasSuffix(e.Reason, `waiting to resume: queue "narrow" is at its concurrency limit of 1 (1 running)`) {
			t.Errorf("Explain: got %+v, %v; want a wait to resume at the queue_limit gate", e, err)
		}
		next := apitest.Enqueue(t, s, apitest.Echo, "", scheduler.InQueue("narrow"))
		if e, err := s.Explain(t.Context(), next.ID()); err != nil ||
			!strings.HasSuffix(e.Reason, "(1 running); runs that already started and are waiting to resume (1) take priority over new runs") {
			t.Errorf("Explain: got %+v, %v; want resuming runs to take priority", e, err)
		}
		apitest.NoError(t, s.Cancel(t.Context(), next.ID()))
		apitest.WantErr(t, "Wait", <-errs, context.DeadlineExceeded)
		synctest.Wait()
		apitest.WantState(t, s, parent.ID(), scheduler.Failed)
		if q := queueStats(t, s, "narrow"); q.Leased != 1 || q.Waiting != 0 {
			t.Errorf("queue = %+v, want 1 leased and none waiting", q)
		}
		time.Sleep(time.Hour)
	})
}
