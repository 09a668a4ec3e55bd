package runs_test

import (
	"context"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestKeyLimit_SerializesRunsWithSameKey(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		handle, release := apitest.Blocker()
		s := apitest.Start(t, scheduler.WithHandler(apitest.Block, handle), scheduler.WithQueue("sync", scheduler.Queue{KeyLimit: 1}))
		enqueue := func(key, tenant string) scheduler.RunID {
			opts := []scheduler.RunOption{scheduler.InQueue("sync"), scheduler.Key(key)}
			if tenant != "" {
				opts = append(opts, scheduler.ForTenant(tenant))
			}
			return apitest.Enqueue(t, s, apitest.Block, 0, opts...).ID()
		}
		first, second, other, elsewhere := enqueue("a", ""), enqueue("a", ""), enqueue("b", ""), enqueue("a", "acme")
		synctest.Wait()
		for _, id := range []scheduler.RunID{first, other, elsewhere} {
			apitest.WantState(t, s, id, scheduler.Running)
		}
		e, err := s.Explain(t.Context(), second)
		want := `concurrency key "a" in queue "sync" is at its limit of 1 (held by run ` + first.String() + `)`
		if err != nil || apitest.ClosedGate(e).Name != "key_limit" || e.Reason != want {
			t.Errorf("Explain: got %+v, %v, want %s", e, err, want)
		}
		if g := apitest.ClosedGate(e); g.Have != 1 || g.Most != 1 || g.By != first {
			t.Errorf("gate has %d of %d permits held by %v, want 1 of 1 held by %v", g.Have, g.Most, g.By, first)
		}

		apitest.NoError(t, s.Cancel(t.Context(), first))
		synctest.Wait()
		apitest.WantState(t, s, second, scheduler.Running)
		close(release)
	})
}

func TestKeyLimit_AppliesToExistingRuns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		handle, release := apitest.Blocker()
		s := apitest.Start(t, scheduler.WithHandler(apitest.Block, handle), scheduler.WithQueue("sync", scheduler.Queue{Limit: 1}))
		var runs []scheduler.RunID
		for _, key := range []string{"a", "a", "b", "b"} {
			runs = append(runs, apitest.Enqueue(t, s, apitest.Block, 0, scheduler.InQueue("sync"), scheduler.Key(key)).ID())
		}
		for _, c := range []struct {
			queue scheduler.Queue
			at    []scheduler.RunState
		}{
			{scheduler.Queue{KeyLimit: 1}, []scheduler.RunState{scheduler.Running, scheduler.Ready, scheduler.Running, scheduler.Ready}},
			{scheduler.Queue{}, []scheduler.RunState{scheduler.Running, scheduler.Running, scheduler.Running, scheduler.Running}},
		} {
			apitest.NoError(t, s.SetQueue(t.Context(), "sync", c.queue))
			synctest.Wait()
			for i, want := range c.at {
				apitest.WantState(t, s, runs[i], want)
			}
		}
		close(release)
	})
}

// A waiting parent must release its key, or it would deadlock with its child.
func TestKeyLimit_ParentWaitsForChild(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		family := scheduler.NewTask[int, int]("family", scheduler.InQueue("sync"), scheduler.Key("a"))
		var s *scheduler.Scheduler
		s = apitest.Start(t, scheduler.WithQueue("sync", scheduler.Queue{KeyLimit: 1}), scheduler.WithHandler(family, func(ctx context.Context, below int) (int, error) {
			if below == 0 {
				return 1, nil
			}
			child, err := family.Enqueue(ctx, s, below-1)
			if err != nil {
				return 0, err
			}
			n, err := child.Wait(ctx)
			return n + 1, err
		}))
		if n, err := apitest.Enqueue(t, s, family, 3).Wait(t.Context()); n != 4 || err != nil {
			t.Errorf("got %d runs, %v, want 4", n, err)
		}
	})
}

// The rate limit holds across a restart.
func TestRate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var starts apitest.LineRecorder
		mail := scheduler.NewJob[string]("mail", scheduler.InQueue("mail"))
		dir := t.TempDir()
		start := func() *scheduler.Scheduler {
			return apitest.Start(t, scheduler.WithDataDir(dir),
				scheduler.WithQueue("mail", scheduler.Queue{Rate: scheduler.Rate{N: 6, Per: time.Minute, Burst: 2}}),
				scheduler.WithFunc(mail, func(_ context.Context, to string) error {
					starts.Add("%s at %v", to, time.Since(apitest.Epoch).Round(time.Second))
					return nil
				}))
		}
		s := start()
		var pending scheduler.RunID
		for _, to := range []string{"a", "b", "c", "d"} {
			pending = apitest.Enqueue(t, s, mail, to).ID()
		}
		synctest.Wait()
		e, err := s.Explain(t.Context(), pending)
		if err != nil || apitest.ClosedGate(e).Name != "queue_rate" || e.Reason != `queue "mail" is rate limited to 6 per 1m0s (next start in 10s)` {
			t.Errorf("Explain: got %+v, %v; want the queue_rate gate for 10s", e, err)
		}
		time.Sleep(15 * time.Second)

		apitest.Shutdown(t, s)
		s = start()
		apitest.Enqueue(t, s, mail, "e")
		time.Sleep(time.Minute)
		began := starts.Take()
		slices.Sort(began) // the first two start at the same moment
		apitest.WantLines(t, "starts", began, "a at 0s", "b at 0s", "c at 10s", "d at 20s", "e at 30s")
		for range 2 { // the burst has refilled
			apitest.Enqueue(t, s, mail, "f")
		}
		synctest.Wait()
		apitest.WantLines(t, "starts", starts.Take(), "f at 1m15s", "f at 1m15s")
	})
}

// An interrupted run must not wait for the next token, which may take a day.
func TestLongRate_ExemptsInterruptedRuns(t *testing.T) {
	daily := scheduler.Rate{N: 1, Per: 24 * time.Hour}
	for name, queue := range map[string]scheduler.Queue{"key rate": {KeyRate: daily}, "queue rate": {Rate: daily}} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				handle, release := apitest.Blocker()
				opts := []scheduler.Option{
					scheduler.WithDataDir(t.TempDir()), scheduler.WithHandler(apitest.Block, handle), scheduler.WithQueue("reports", queue),
				}
				s := apitest.Start(t, opts...)
				enqueue := func() scheduler.RunID {
					return apitest.Enqueue(t, s, apitest.Block, 0, scheduler.InQueue("reports"), scheduler.Key("a")).ID()
				}
				first, second := enqueue(), enqueue()
				for range 3 { // deploys
					time.Sleep(time.Minute)
					apitest.WantState(t, s, first, scheduler.Running)
					apitest.WantState(t, s, second, scheduler.Ready)
					apitest.Shutdown(t, s)
					s = apitest.Start(t, opts...)
				}

				time.Sleep(time.Minute)
				release <- struct{}{}
				time.Sleep(time.Hour)
				apitest.WantState(t, s, first, scheduler.Succeeded)
				apitest.WantState(t, s, second, scheduler.Ready)
				time.Sleep(23 * time.Hour)
				apitest.WantState(t, s, second, scheduler.Running)
				close(release)
			})
		})
	}
}

func TestRate_ExemptsCrashedRuns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		handle, release := apitest.Blocker()
		defer close(release)
		dir := t.TempDir()
		start := func(dir string) *scheduler.Scheduler {
			return apitest.Start(t, scheduler.WithDataDir(dir), scheduler.WithHandler(apitest.Block, handle),
				scheduler.WithQueue("reports", scheduler.Queue{KeyRate: scheduler.Rate{N: 1, Per: 24 * time.Hour}}))
		}
		run := apitest.Enqueue(t, start(dir), apitest.Block, 0, scheduler.InQueue("reports"), scheduler.Key("a")).ID()
		time.Sleep(time.Minute)

		s := start(apitest.CrashCopy(t, dir))
		time.Sleep(10 * time.Minute)
		apitest.WantState(t, s, run, scheduler.Running)
		if r, err := s.Get(t.Context(), run); err != nil || len(r.Attempts) != 1 {
			t.Errorf("got %+v, %v; want one crashed attempt", r.Attempts, err)
		}
	})
}

func TestKey_SharedByScheduledAndEnqueuedRuns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		handle, release := apitest.Blocker()
		opts := []scheduler.RunOption{scheduler.InQueue("sync"), scheduler.Key("a")}
		s := apitest.Start(t, scheduler.WithHandler(apitest.Block, handle), scheduler.WithQueue("sync", scheduler.Queue{KeyLimit: 1}),
			scheduler.WithSchedule("hourly", scheduler.Every(time.Hour), apitest.Block.With(1, opts...)))
		time.Sleep(time.Hour)
		enqueued := apitest.Enqueue(t, s, apitest.Block, 2, opts...).ID()
		synctest.Wait()
		apitest.WantState(t, s, enqueued, scheduler.Ready)
		release <- struct{}{}
		synctest.Wait()
		apitest.WantState(t, s, enqueued, scheduler.Running)
		close(release)
	})
}

// Neither prefetching nor the slots reserved for critical runs may exceed a queue
// limit equal to the worker's concurrency.
func TestLongLimit_HoldsForCriticalRuns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const slots = 8
		var mu sync.Mutex // guards both
		var busy, peak int
		job := scheduler.NewJob[int]("short", scheduler.InQueue("api"))
		s := apitest.Start(t, scheduler.WithConcurrency(slots), scheduler.WithQueue("api", scheduler.Queue{Limit: slots}),
			scheduler.WithFunc(job, func(context.Context, int) error {
				mu.Lock()
				busy++
				peak = max(peak, busy)
				mu.Unlock()
				time.Sleep(100 * time.Microsecond)
				mu.Lock()
				busy--
				mu.Unlock()
				return nil
			}))

		calls := make([]scheduler.Call, 3000)
		for i := range calls {
			if calls[i] = job.With(i); i%100 == 99 {
				calls[i] = job.With(i, scheduler.Priority(scheduler.Critical))
			}
		}
		ids, err := s.EnqueueMany(t.Context(), calls)
		if err != nil {
			t.Fatal(err)
		}
		for _, id := range ids {
			if _, err := s.Await(t.Context(), id); err != nil {
				t.Fatal(err)
			}
		}
		synctest.Wait()
		if peak != slots {
			t.Errorf("peak concurrency = %d, want %d", peak, slots)
		}
	})
}

// Until is the next permitted start, not the run's due time.
func TestExplain_ReportsRateLimitWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, apitest.Echoes),
			scheduler.WithQueue("hourly", scheduler.Queue{Rate: scheduler.Rate{N: 1, Per: time.Hour}}))
		began := time.Now()
		for _, due := range []scheduler.RunOption{scheduler.In(0), scheduler.At(began)} { // relative and absolute
			first := apitest.Enqueue(t, s, apitest.Echo, "", scheduler.InQueue("hourly"))
			second := apitest.Enqueue(t, s, apitest.Echo, "", scheduler.InQueue("hourly"), due)
			time.Sleep(time.Minute)
			e, err := s.Explain(t.Context(), second.ID())
			if g := apitest.ClosedGate(e); err != nil || g.Name != "queue_rate" || g.Until.Sub(began).Round(time.Minute) != time.Hour {
				t.Errorf("got %+v, %v; want Until one hour after %v", g, err, began)
			}
			for _, id := range []scheduler.RunID{first.ID(), second.ID()} {
				_ = s.Cancel(t.Context(), id) // may already have finished
			}
		}
	})
}
