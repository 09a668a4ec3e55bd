package runs_test

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestEnqueue(t *testing.T) {
	t.Run("Future returns the result", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, apitest.Echoes))
			got, err := apitest.Enqueue(t, s, apitest.Echo, "hello").Wait(t.Context())
			if err != nil || got != "hello" {
				t.Errorf("Wait: got %q, %v; want %q", got, err, "hello")
			}
			if !time.Now().Equal(apitest.Epoch) {
				t.Errorf("run took %v on an idle scheduler, want 0", time.Since(apitest.Epoch))
			}
		})
	})
	t.Run("In starts on time", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			var started time.Time
			s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, func(context.Context, string) (string, error) {
				started = time.Now()
				return "", nil
			}))
			const delay = 90*time.Minute + 3*time.Nanosecond
			f := apitest.Enqueue(t, s, apitest.Echo, "", scheduler.In(delay))
			apitest.WantState(t, s, f.ID(), scheduler.Scheduled)
			if got := apitest.Get(t, s, f.ID()).Due; !got.Equal(apitest.Epoch.Add(delay)) {
				t.Errorf("Due: got %v, want %v", got, apitest.Epoch.Add(delay))
			}
			if _, err := f.Wait(t.Context()); err != nil {
				t.Error(err)
			}
			if !started.Equal(apitest.Epoch.Add(delay)) {
				t.Errorf("start delay = %v, want 0", started.Sub(apitest.Epoch.Add(delay)))
			}
		})
	})
	t.Run("At starts on time, or immediately if past", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, apitest.Echoes))
			due := apitest.Epoch.Add(time.Hour)
			if _, err := apitest.Enqueue(t, s, apitest.Echo, "", scheduler.At(due)).Wait(t.Context()); err != nil {
				t.Error(err)
			}
			if !time.Now().Equal(due) {
				t.Errorf("finished at %v, want %v", time.Now(), due)
			}
			if _, err := apitest.Enqueue(t, s, apitest.Echo, "", scheduler.At(apitest.Epoch)).Wait(t.Context()); err != nil {
				t.Error(err)
			}
			if !time.Now().Equal(due) {
				t.Errorf("overdue run was delayed until %v", time.Now())
			}
		})
	})
	t.Run("options are stored on the run", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			s := apitest.Start(t, scheduler.WithTasks("echo"))
			id := apitest.Get(t, s, apitest.Enqueue(t, s, apitest.Echo, "").ID()).ID // any valid ID
			id[15] ^= 1
			f := apitest.Enqueue(t, s, apitest.Echo, "in", scheduler.WithID(id), scheduler.InQueue("mail"), scheduler.Priority(scheduler.High),
				scheduler.ForTenant("acme"), scheduler.Unique("k"), scheduler.Meta("b", "2"), scheduler.Meta("a", "1"),
				scheduler.Meta("b", "3"), scheduler.In(time.Minute))
			got := apitest.Get(t, s, f.ID())
			want := scheduler.Run{
				ID: id, Task: "echo", Queue: "mail", Tenant: "acme", Priority: scheduler.High, State: scheduler.Scheduled,
				Due: apitest.Epoch.Add(time.Minute), Created: apitest.Epoch, UniqueKey: "k", Meta: map[string]string{"a": "1", "b": "3"},
				Input: []byte(`"in"`),
			}
			apitest.WantEqual(t, "run", got, want, cmp.AllowUnexported(scheduler.Run{}))
		})
	})
	t.Run("call options override task options", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			task := scheduler.NewTask[string, string]("echo", scheduler.InQueue("slow"), scheduler.Meta("from", "task"))
			s := apitest.Start(t, scheduler.WithTasks("echo"))
			first := apitest.Enqueue(t, s, task, "", scheduler.Meta("from", "call"), scheduler.Priority(scheduler.Low))
			second := apitest.Enqueue(t, s, task, "")
			if r := apitest.Get(t, s, first.ID()); r.Queue != "slow" || r.Meta["from"] != "call" || r.Priority != scheduler.Low {
				t.Errorf("with options: got %q, %v, %v; want slow, from=call, low", r.Queue, r.Meta, r.Priority)
			}
			if r := apitest.Get(t, s, second.ID()); r.Queue != "slow" || r.Meta["from"] != "task" || r.Priority != scheduler.Normal {
				t.Errorf("without options: got %q, %v, %v; want slow, from=task, normal", r.Queue, r.Meta, r.Priority)
			}
		})
	})
	t.Run("tasks without a result", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			job := scheduler.NewJob[int]("job")
			var got int
			s := apitest.Start(t, scheduler.WithFunc(job, func(_ context.Context, n int) error {
				got = n
				return nil
			}))
			f := apitest.Enqueue(t, s, job, 7)
			if _, err := f.Wait(t.Context()); err != nil || got != 7 {
				t.Errorf("got %d, %v; want 7", got, err)
			}
			if r := apitest.Get(t, s, f.ID()); r.Result != nil {
				t.Errorf("Result: got %q, want none", r.Result)
			}
		})
	})
}

func TestEnqueue_WithID(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, apitest.Echoes))
		first := apitest.Enqueue(t, s, apitest.Echo, "a")
		apitest.Wait(t, first)
		for _, age := range []time.Duration{0, time.Hour} { // in memory, and in the history
			time.Sleep(age)
			_, err := apitest.Echo.Enqueue(t.Context(), s, "b", scheduler.WithID(first.ID()))
			apitest.WantErr(t, "duplicate ID", err, scheduler.ErrConflict)
		}
		if r := apitest.Get(t, s, first.ID()); string(r.Input) != `"a"` || r.State != scheduler.Succeeded {
			t.Errorf("first run = %+v, want succeeded with its original input", r)
		}
		id := first.ID()
		id[15] ^= 1
		calls := []scheduler.Call{apitest.Echo.With("c", scheduler.WithID(id)), apitest.Echo.With("d", scheduler.WithID(id))}
		_, err := s.EnqueueMany(t.Context(), calls)
		apitest.WantErr(t, "duplicate ID in one call", err, scheduler.ErrConflict)
		_, err = s.Get(t.Context(), id)
		apitest.WantErr(t, "Get after rejected call", err, scheduler.ErrNotFound)
	})
}

// Exactly one call is accepted, however quickly its run finishes.
func TestLongEnqueue_ConcurrentWithID(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var runs atomic.Int64
		s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, func(context.Context, string) (string, error) {
			runs.Add(1)
			return "", nil
		}))
		const rounds = 300
		for range rounds {
			id := scheduler.NewRunID()
			var callers sync.WaitGroup
			for range 32 {
				callers.Go(func() {
					if _, err := apitest.Echo.Enqueue(t.Context(), s, "", scheduler.WithID(id)); err != nil {
						apitest.WantErr(t, "Enqueue", err, scheduler.ErrConflict)
					}
				})
			}
			callers.Wait()
		}
		time.Sleep(time.Second)
		if got := runs.Load(); got != rounds {
			t.Errorf("%d IDs produced %d runs, want one each", rounds, got)
		}
	})
}

func TestLongEnqueueMany(t *testing.T) {
	t.Run("returns IDs in input order", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, apitest.Echoes))
			var in []string
			for i := range 1000 {
				in = append(in, fmt.Sprint(i))
			}
			futures, err := apitest.Echo.EnqueueMany(t.Context(), s, in, scheduler.Meta("bulk", "yes"))
			if err != nil || len(futures) != len(in) {
				t.Fatalf("got %d futures, %v; want %d", len(futures), err, len(in))
			}
			for i, f := range futures {
				got, err := f.Wait(t.Context())
				if err != nil || got != in[i] {
					t.Fatalf("run %d: got %q, %v; want %q", i, got, err, in[i])
				}
			}
			if r := apitest.Get(t, s, futures[17].ID()); r.Meta["bulk"] != "yes" {
				t.Errorf("Meta: got %v", r.Meta)
			}
		})
	})
	t.Run("IDs ascend within a millisecond", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			c := apitest.ClockAt(apitest.Epoch)
			s := apitest.Start(t, scheduler.WithTasks("echo"), apitest.WithClock(c))
			var last scheduler.RunID
			wantAscendingIDs := func(what string) {
				t.Helper()
				for range 10 { // virtual time does not advance
					futures, err := apitest.Echo.EnqueueMany(t.Context(), s, make([]string, 1000))
					if err != nil {
						t.Fatal(err)
					}
					for _, f := range futures {
						if f.ID().Compare(last) <= 0 {
							t.Fatalf("%s: got ID %v, want one greater than %v", what, f.ID(), last)
						}
						last = f.ID()
					}
				}
			}
			wantAscendingIDs("same instant")
			c.Step(-500 * time.Millisecond)
			wantAscendingIDs("clock set back slightly")
			c.Step(-time.Hour)
			last = scheduler.RunID{}
			wantAscendingIDs("clock set back an hour")
			if at := last.Time(); at.After(apitest.Epoch.Add(-50 * time.Minute)) {
				t.Errorf("ID time = %v, want it to follow the clock", at)
			}
		})
	})
	t.Run("is atomic", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			other := scheduler.NewTask[string, string]("unknown")
			s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, apitest.Echoes))
			held := apitest.Enqueue(t, s, apitest.Echo, "x", scheduler.Unique("held"), scheduler.In(time.Hour))
			for _, c := range []struct {
				name string
				bad  scheduler.Call
				want error
			}{
				{"unknown task", other.With("x"), scheduler.ErrUnknownTask},
				{"unique key held", apitest.Echo.With("x", scheduler.Unique("held")), scheduler.ErrConflict},
				{"too large", apitest.Echo.With(strings.Repeat("x", 256<<10)), scheduler.ErrPayloadTooLarge},
				{"zero call", scheduler.Call{}, scheduler.ErrInvalid},
				{"ID in use", apitest.Echo.With("x", scheduler.WithID(held.ID())), scheduler.ErrConflict},
			} {
				ids, err := s.EnqueueMany(t.Context(), []scheduler.Call{apitest.Echo.With("a", scheduler.In(time.Hour)), c.bad})
				apitest.WantErr(t, c.name, err, c.want)
				if ids != nil || apitest.Live(t, s) != 1 {
					t.Errorf("%s: got IDs %v and %d runs, want none and 1", c.name, ids, apitest.Live(t, s))
				}
			}
		})
	})
	t.Run("mixed tasks and options", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			s := apitest.Start(t, scheduler.WithTasks("echo", "block"))
			ids, err := s.EnqueueMany(t.Context(), []scheduler.Call{
				apitest.Echo.With("a"), apitest.Block.With(1, scheduler.InQueue("q")), apitest.Echo.With("b", scheduler.Priority(scheduler.Low)), apitest.Echo.With("c"),
			})
			if err != nil {
				t.Fatal(err)
			}
			var got []string
			for _, id := range ids {
				r := apitest.Get(t, s, id)
				got = append(got, fmt.Sprintf("%s %s %d %s", r.Task, r.Queue, r.Priority, r.Input))
			}
			apitest.WantLines(t, "runs", got, `echo default 1 "a"`, `block q 1 1`, `echo default 0 "b"`, `echo default 1 "c"`)
		})
	})
	t.Run("empty input", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			s := apitest.Start(t)
			if ids, err := s.EnqueueMany(t.Context(), nil); err != nil || ids != nil {
				t.Errorf("got %v, %v; want nil, nil", ids, err)
			}
		})
	})
	t.Run("many small calls fit in one entry", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			nothing := scheduler.NewJob[scheduler.None]("nothing")
			s := apitest.Start(t, scheduler.WithTasks("nothing"))
			const n = 120_000
			if _, err := nothing.EnqueueMany(t.Context(), s, make([]scheduler.None, n)); err != nil {
				t.Fatal(err)
			}
			if got := apitest.Live(t, s); got != n {
				t.Errorf("live: got %d, want %d", got, n)
			}
		})
	})
	t.Run("rejects an oversized log entry", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			s := apitest.Start(t, scheduler.WithTasks("echo"))
			in := make([]string, 25)
			for i := range in {
				in[i] = strings.Repeat("x", 200<<10)
			}
			_, err := apitest.Echo.EnqueueMany(t.Context(), s, in)
			apitest.WantErr(t, "5 MB in one call", err, scheduler.ErrPayloadTooLarge)
			if text := fmt.Sprint(err); !regexp.MustCompile(`5[12]\d{5} bytes in one call, limit is 4194304`).MatchString(text) {
				t.Errorf("error = %s, want the size and the limit", text)
			}
			if n := apitest.Live(t, s); n != 0 {
				t.Errorf("live runs = %d, want 0", n)
			}
			apitest.Enqueue(t, s, apitest.Echo, "x")
		})
	})
}

func TestTask_Future(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, apitest.Echoes))
		id := apitest.Enqueue(t, s, apitest.Echo, "x", scheduler.In(time.Minute)).ID()
		parsed, err := scheduler.ParseRunID(id.String())
		if err != nil || parsed != id {
			t.Fatalf("ParseRunID: got %v, %v", parsed, err)
		}
		f := apitest.Echo.Future(s, parsed)
		for _, when := range []string{"before it ended", "after"} {
			if got, err := f.Wait(t.Context()); got != "x" || err != nil {
				t.Errorf("%s: got %q, %v; want %q", when, got, err, "x")
			}
		}
		id[15] ^= 1
		_, err = apitest.Echo.Future(s, id).Wait(t.Context())
		apitest.WantErr(t, "unknown run", err, scheduler.ErrNotFound)
		_, err = scheduler.Future[string]{}.Wait(t.Context())
		apitest.WantErr(t, "zero Future", err, scheduler.ErrInvalid)
		apitest.WantErr(t, "zero Future", scheduler.Future[string]{}.Cancel(t.Context()), scheduler.ErrInvalid)
		if _, err := scheduler.ParseRunID("nonsense"); err == nil {
			t.Error("ParseRunID accepted an invalid ID")
		}
	})
}

func TestLongFuture_CancelingManyWaitersIsCheap(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithTasks("echo"))
		f := apitest.Enqueue(t, s, apitest.Echo, "")
		ctx, cancel := context.WithCancel(t.Context())
		var all sync.WaitGroup
		for range 10_000 {
			all.Go(func() { _, _ = f.Wait(ctx) })
		}
		synctest.Wait()
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		cancel()
		all.Wait()
		runtime.ReadMemStats(&after)
		if got := (after.TotalAlloc - before.TotalAlloc) >> 20; got > 50 {
			t.Errorf("cancellation allocated %d MB, want at most 50", got)
		}
	})
}

func TestFuture_Wait(t *testing.T) {
	t.Run("honors its context", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			s := apitest.Start(t, scheduler.WithTasks("echo"))
			f := apitest.Enqueue(t, s, apitest.Echo, "x")
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			_, err := f.Wait(ctx)
			apitest.WantErr(t, "Wait", err, context.DeadlineExceeded)
			why := errors.New("a reason")
			withCause, end := context.WithCancelCause(t.Context())
			end(why)
			_, err = f.Wait(withCause)
			if !errors.Is(err, why) && !errors.Is(err, context.Canceled) {
				t.Errorf("Wait: got %v", err)
			}
			apitest.WantState(t, s, f.ID(), scheduler.Ready)
		})
	})
	t.Run("reports failure as a RunError", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, func(context.Context, string) (string, error) {
				return "", errors.New("no paper")
			}))
			f := apitest.Enqueue(t, s, apitest.Echo, "x", scheduler.Retry(scheduler.Backoff{Attempts: 2}))
			_, err := f.Wait(t.Context())
			var re *scheduler.RunError
			if !errors.As(err, &re) || re.Run != f.ID() || re.Attempt != 2 || re.Err.Error() != "no paper" {
				t.Errorf("got %#v, want a RunError for attempt 2 with the handler's error", err)
			}
		})
	})
	t.Run("shutdown unblocks waiters", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			s := apitest.Start(t, scheduler.WithTasks("echo"))
			f := apitest.Enqueue(t, s, apitest.Echo, "x")
			got := make(chan error)
			go func() {
				_, err := f.Wait(t.Context())
				got <- err
			}()
			synctest.Wait()
			go apitest.Shutdown(t, s)
			apitest.WantErr(t, "Wait", <-got, scheduler.ErrClosed)
		})
	})
	t.Run("rejects a mismatched result type", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, apitest.Echoes))
			id := apitest.Enqueue(t, s, apitest.Echo, "text").ID()
			if n, err := scheduler.NewTask[string, int]("echo").Future(s, id).Wait(t.Context()); err == nil {
				t.Errorf("got %d, want an error", n)
			}
		})
	})
}

func TestEnqueue_Unique(t *testing.T) {
	t.Run("one run per key and task", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			s := apitest.Start(t, scheduler.WithTasks("echo", "block"))
			holder := apitest.Enqueue(t, s, apitest.Echo, "a", scheduler.Unique("k"))
			_, err := apitest.Echo.Enqueue(t.Context(), s, "b", scheduler.Unique("k"))
			var ue *scheduler.UniqueError
			if !errors.As(err, &ue) || ue.Key != "k" || ue.Holder != holder.ID() || !errors.Is(err, scheduler.ErrConflict) {
				t.Errorf("got %v, want a UniqueError that names the key and its holder", err)
			}
			apitest.Enqueue(t, s, apitest.Echo, "c", scheduler.Unique("K"))
			apitest.Enqueue(t, s, apitest.Block, 1, scheduler.Unique("k"))
			_, err = apitest.Echo.EnqueueMany(t.Context(), s, []string{"d", "e"}, scheduler.Unique("twice"))
			apitest.WantErr(t, "duplicate key in one call", err, scheduler.ErrConflict)
			apitest.Enqueue(t, s, apitest.Echo, "f", scheduler.Unique("twice"))
		})
	})
	t.Run("UniqueFor outlasts the run", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, apitest.Echoes))
			opts := []scheduler.RunOption{scheduler.Unique("k"), scheduler.UniqueFor(time.Hour)}
			apitest.Wait(t, apitest.Enqueue(t, s, apitest.Echo, "a", opts...))
			time.Sleep(time.Hour - time.Millisecond)
			_, err := apitest.Echo.Enqueue(t.Context(), s, "b", opts...)
			apitest.WantErr(t, "within the window", err, scheduler.ErrConflict)
			time.Sleep(time.Millisecond)
			apitest.Enqueue(t, s, apitest.Echo, "c", opts...)
		})
	})
}

func TestEnqueue_ExpireAfter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		handle, release := apitest.Blocker()
		s := apitest.Start(t, scheduler.WithHandler(apitest.Block, handle), scheduler.WithConcurrency(1))
		first := apitest.Enqueue(t, s, apitest.Block, 1, scheduler.ExpireAfter(time.Minute))
		second := apitest.Enqueue(t, s, apitest.Block, 2, scheduler.ExpireAfter(time.Minute))
		delayed := apitest.Enqueue(t, s, apitest.Block, 3, scheduler.In(2*time.Minute), scheduler.ExpireAfter(time.Minute))
		time.Sleep(time.Minute - time.Millisecond)
		apitest.WantState(t, s, second.ID(), scheduler.Ready)
		time.Sleep(200 * time.Millisecond)
		apitest.WantState(t, s, first.ID(), scheduler.Running) // started before expiry
		apitest.WantState(t, s, second.ID(), scheduler.Expired)
		apitest.WantState(t, s, delayed.ID(), scheduler.Expired)
		_, err := second.Wait(t.Context())
		apitest.WantErr(t, "Wait", err, scheduler.ErrExpired)
		close(release)
		if _, err := first.Wait(t.Context()); err != nil {
			t.Error(err)
		}
	})
}

func TestEnqueue_UnknownTask(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithTasks("declared"))
		_, err := apitest.Echo.Enqueue(t.Context(), s, "x")
		apitest.WantErr(t, "unregistered task", err, scheduler.ErrUnknownTask)
		f := apitest.Enqueue(t, s, scheduler.NewTask[string, string]("declared"), "x")
		e, err := s.Explain(t.Context(), f.ID())
		if err != nil || apitest.ClosedGate(e).Name != "handler" || !strings.Contains(e.Reason, `"declared"`) {
			t.Errorf("Explain: got %+v, %v; want the handler gate", e, err)
		}
	})
}

func TestEnqueue_CanceledContext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithTasks("echo"))
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		calls := map[string]func() error{
			"Enqueue":     func() error { _, err := apitest.Echo.Enqueue(ctx, s, "x"); return err },
			"EnqueueMany": func() error { _, err := apitest.Echo.EnqueueMany(ctx, s, []string{"x", "y"}); return err },
			"Schedule":    func() error { return s.Schedule(ctx, "s", scheduler.Every(time.Hour), apitest.Echo.With("x")) },
			"PauseQueue":  func() error { return s.PauseQueue(ctx, "q") },
		}
		for name, call := range calls {
			apitest.WantErr(t, name, call(), context.Canceled)
		}
		synctest.Wait()
		stats, err := s.Stats(t.Context())
		if err != nil || stats.Live != 0 || stats.Schedules != 0 || len(stats.Queues) != 0 {
			t.Errorf("Stats = %+v, %v; want empty", stats, err)
		}
	})
}

func TestEnqueue_AtAndInWhenTheClockSteps(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		c := apitest.ClockAt(apitest.Epoch)
		opts := []scheduler.Option{scheduler.WithDataDir(dir), apitest.WithClock(c), scheduler.WithHandler(apitest.Echo, apitest.Echoes)}
		s := apitest.Start(t, opts...)
		in := apitest.Enqueue(t, s, apitest.Echo, "", scheduler.In(3*time.Hour))
		abs := apitest.Enqueue(t, s, apitest.Echo, "", scheduler.At(apitest.Epoch.Add(time.Hour)))
		far := apitest.Enqueue(t, s, apitest.Echo, "", scheduler.At(apitest.Epoch.Add(90*time.Minute)))
		c.Step(-time.Hour)
		time.Sleep(90 * time.Minute) // clock reads 00:30
		apitest.WantState(t, s, abs.ID(), scheduler.Scheduled)
		c.Step(45 * time.Minute) // 01:15
		time.Sleep(2 * time.Second)
		synctest.Wait()
		apitest.WantState(t, s, abs.ID(), scheduler.Succeeded)
		apitest.WantState(t, s, far.ID(), scheduler.Scheduled)
		apitest.WantState(t, s, in.ID(), scheduler.Scheduled)
		c.Step(10 * 365 * 24 * time.Hour)
		time.Sleep(2 * time.Second)
		apitest.WantState(t, s, far.ID(), scheduler.Succeeded)
		apitest.WantState(t, s, in.ID(), scheduler.Scheduled)
		time.Sleep(90*time.Minute - 5*time.Second)
		apitest.WantState(t, s, in.ID(), scheduler.Scheduled)
		time.Sleep(2 * time.Second)
		synctest.Wait()
		apitest.WantState(t, s, in.ID(), scheduler.Succeeded)
	})
}
