package remote_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/worker"
	"github.com/escapement-go/scheduler/worker/remote"
)

// A worker whose network comes and goes keeps its runs for as long as it has said.
func TestWorker_Patience(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		var starts atomic.Int32
		slow := scheduler.WithHandler(block, func(context.Context, int) (int, error) {
			starts.Add(1)
			time.Sleep(10 * time.Minute)
			return 1, nil
		})
		cfg := w.config("edge")
		cfg.Patience = 20 * time.Minute
		w.work(cfg, slow)
		f := apitest.Enqueue(t, w.s, block, 0)
		time.Sleep(time.Second)
		w.work(w.config("idle"), slow)
		w.cut("edge", "a", true)
		time.Sleep(15 * time.Minute)
		w.cut("edge", "a", false)
		result(w, f)
		if run := apitest.Get(t, w.s, f.ID()); starts.Load() != 1 || run.Attempt != 1 {
			t.Errorf("started %d times, attempt %d; want once", starts.Load(), run.Attempt)
		}
	})

	for _, d := range []time.Duration{time.Second, remote.MaxPatience + 1, -1} {
		_, err := remote.NewWorker(remote.Config{Addresses: []string{"a:1"}, Patience: d}, echos)
		apitest.WantErr(t, "patience of "+d.String(), err, scheduler.ErrInvalid)
	}
}

// Of an exclusive run no two attempts execute at a time, whatever the network does.
func TestWorker_Exclusive(t *testing.T) {
	for _, cut := range []time.Duration{time.Minute, 8 * time.Second} {
		inWorld(t, func(t *testing.T, w *world) {
			var running, starts atomic.Int32
			var why atomic.Value
			work := scheduler.WithHandler(block, func(ctx context.Context, _ int) (int, error) {
				if running.Add(1) > 1 {
					t.Error("two attempts at a time")
				}
				defer running.Add(-1)
				if starts.Add(1) > 1 {
					return 1, nil
				}
				<-ctx.Done()
				why.Store(context.Cause(ctx))
				time.Sleep(2 * time.Second) // it needs a moment to stop
				return 0, ctx.Err()
			})
			w.work(w.config("first"), work)
			f := apitest.Enqueue(t, w.s, block, 0, scheduler.Exclusive(), apitest.Exact(0, 5))
			time.Sleep(time.Second)
			w.work(w.config("second"), work)
			w.cut("first", "a", true)
			time.AfterFunc(cut, func() { w.cut("first", "a", false) })
			result(w, f)

			err, _ := why.Load().(error)
			apitest.WantErr(t, "why the first attempt has ended", err, scheduler.ErrLeaseLost)
			run := apitest.Get(t, w.s, f.ID())
			if back := cut < 10*time.Second; (run.Interrupts == 1) != back || (run.Crashes == 1) == back {
				t.Errorf("cut off for %v: got %d interrupts and %d crashes", cut, run.Interrupts, run.Crashes)
			}
		})
	}
}

// Nor when another process takes the worker's name while the first one lives on.
func TestWorker_Exclusive_Replaced(t *testing.T) {
	for _, cut := range []bool{false, true} {
		inWorld(t, func(t *testing.T, w *world) {
			var running, starts atomic.Int32
			work := scheduler.WithHandler(block, func(ctx context.Context, _ int) (int, error) {
				if running.Add(1) > 1 {
					t.Errorf("cut off %t: two attempts at a time", cut)
				}
				defer running.Add(-1)
				if starts.Add(1) == 1 {
					<-ctx.Done()
					time.Sleep(2 * time.Second) // it needs a moment to stop
				}
				return 1, nil
			})
			w.work(w.config("press"), work)
			f := apitest.Enqueue(t, w.s, block, 0, scheduler.Exclusive(), apitest.Exact(0, 5))
			time.Sleep(time.Second)
			w.cut("press", "a", cut)
			again := w.config("press again")
			again.Name = "press"
			w.work(again, work)
			result(w, f)
			if starts.Load() != 2 {
				t.Errorf("cut off %t: started %d times, want twice", cut, starts.Load())
			}
		})
	}
}

// A result outlives the process that no node has taken it from.
func TestWorker_Dir(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		var starts atomic.Int32
		work := scheduler.WithHandler(block, func(context.Context, int) (int, error) {
			starts.Add(1)
			time.Sleep(2 * time.Second)
			return 7, nil
		})
		cfg := w.config("edge")
		cfg.Name, cfg.Dir = "", filepath.Join(t.TempDir(), "spool")
		first := w.work(cfg, work, scheduler.WithDrainTimeout(0))
		f := apitest.Enqueue(t, w.s, block, 0)
		time.Sleep(time.Second)
		w.cut("edge", "a", true)
		time.Sleep(2 * time.Second)
		if err := first.stop(); !errors.Is(err, worker.ErrNotDrained) {
			t.Errorf("stop without a node: got %v, want ErrNotDrained", err)
		}

		w.cut("edge", "a", false)
		second := w.work(cfg, work)
		if got := result(w, f); got != 7 {
			t.Errorf("result: got %d, want 7", got)
		}
		if run := apitest.Get(t, w.s, f.ID()); starts.Load() != 1 || run.Attempt != 1 {
			t.Errorf("started %d times, attempt %d; want once", starts.Load(), run.Attempt)
		}
		if first.Name() != second.Name() {
			t.Errorf("names: got %q and %q, want one", first.Name(), second.Name())
		}
		if left, _ := filepath.Glob(filepath.Join(cfg.Dir, "*.reports")); len(left) != 0 {
			t.Errorf("left in the folder: %v", left)
		}
	})
}

// Without network one run ends after another, and then the power fails. None of them is executed again.
func TestWorker_Dir_has_all_results(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		var starts atomic.Int32
		work := scheduler.WithHandler(block, func(_ context.Context, n int) (int, error) {
			starts.Add(1)
			time.Sleep(time.Duration(n) * time.Second)
			return n, nil
		})
		cfg := w.config("edge")
		cfg.Dir, cfg.Patience = t.TempDir(), time.Hour
		w.work(cfg, work)
		fs, err := block.EnqueueMany(t.Context(), w.s, []int{2, 4, 6})
		if err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second)
		w.cut("edge", "a", true)
		time.Sleep(8 * time.Second)

		again := w.config("edge again")
		again.Name, again.Dir, again.Patience = cfg.Name, t.TempDir(), cfg.Patience
		if err := os.CopyFS(again.Dir, os.DirFS(cfg.Dir)); err != nil {
			t.Fatal(err)
		}
		w.work(again, work)
		for _, f := range fs {
			result(w, f)
		}
		if starts.Load() != 3 {
			t.Errorf("three runs were started %d times", starts.Load())
		}
	})
}

// What has taken long is on disk before the worker waits for anything: also for a node that takes what the handler has said.
func TestWorker_Dir_comes_first(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		cfg := w.config("edge")
		cfg.Dir = t.TempDir()
		w.work(cfg, scheduler.WithHandler(block, func(ctx context.Context, _ int) (int, error) {
			time.Sleep(2 * time.Second)
			scheduler.Current(ctx).Logger().Info("done")
			return 7, nil
		}))
		f := apitest.Enqueue(t, w.s, block, 0)
		time.Sleep(time.Second)
		w.cut("edge", "a", true)
		time.Sleep(1500 * time.Millisecond)
		if kept, _ := filepath.Glob(filepath.Join(cfg.Dir, "*.reports")); len(kept) != 1 {
			t.Errorf("half a second after the handler has returned there is %q in the folder, want its result", kept)
		}
		w.cut("edge", "a", false)
		result(w, f)
	})
}

// A folder that cannot be written costs the safety of a result, and not the result.
func TestWorker_Dir_Broken(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		cfg := w.config("edge")
		cfg.Dir = filepath.Join(t.TempDir(), "file", "spool")
		if err := os.WriteFile(filepath.Dir(cfg.Dir), nil, 0o600); err != nil {
			t.Fatal(err)
		}
		w.work(cfg, scheduler.WithHandler(block, func(context.Context, int) (int, error) {
			time.Sleep(2 * time.Second) // what takes so long is written before it is sent
			return 7, nil
		}))
		if got := result(w, apitest.Enqueue(t, w.s, block, 0)); got != 7 {
			t.Errorf("result: got %d, want 7", got)
		}
	})
}

// The gRPC server of a host may take less than its scheduler does. Then results go one by one, and one that is too large alone fails its run.
func TestWorker_SmallMessages(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := &world{t: t, net: newNetwork(), options: []grpc.ServerOption{grpc.MaxRecvMsgSize(100 << 10)}}
		w.s = apitest.Start(t, scheduler.WithConcurrency(scheduler.NoWorkers))
		w.serve("a", w.s)
		size := scheduler.NewTask[int, string]("size", apitest.Exact(0, 3))
		w.work(w.config("worker"), scheduler.WithHandler(size, func(_ context.Context, n int) (string, error) {
			return strings.Repeat("x", n), nil
		}))

		fs, err := size.EnqueueMany(t.Context(), w.s, []int{60 << 10, 60 << 10, 60 << 10, 200 << 10})
		if err != nil {
			t.Fatal(err)
		}
		for i, f := range fs {
			got, err := f.Wait(w.soon(time.Hour))
			if fits := i < 3; fits && len(got) != 60<<10 || fits != (err == nil) {
				t.Errorf("result %d: got %d bytes, %v", i, len(got), err)
			}
		}
		if run := apitest.Get(t, w.s, fs[3].ID()); run.Attempt != 1 || !strings.Contains(run.Error, "no node takes the result") {
			t.Errorf("a result that nobody takes: got attempt %d, %q", run.Attempt, run.Error)
		}
	})
}

// A host may let in so many calls a second. What it refuses then is taken later, and costs no result.
func TestWorker_RateLimit(t *testing.T) {
	var opened, refused atomic.Int32
	limit := remote.Authorize(func(_ context.Context, a remote.Access) error {
		if a.Method == "Open" && opened.Add(1) == 1 || a.Method == "Report" && refused.Add(1) == 1 {
			return status.Error(codes.ResourceExhausted, "too many calls")
		}
		return nil
	})
	inWorld(t, func(t *testing.T, w *world) {
		w.work(w.config("worker"), echos)
		if got := result(w, apitest.Enqueue(t, w.s, echo, "it")); got != "it" || refused.Load() < 2 {
			t.Errorf("result: got %q after %d reports, want it after a second one", got, refused.Load())
		}
	}, limit)
}

// A worker with one slot, as for a GPU, gets as many runs as its batches take.
func TestWorker_Batch(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		var sizes []int
		w.work(w.config("gpu"), scheduler.WithConcurrency(1), scheduler.WithBatch(echo, 50, time.Second, func(_ context.Context, in []string) ([]string, error) {
			sizes = append(sizes, len(in))
			time.Sleep(time.Second)
			return in, nil
		}))
		fs, err := echo.EnqueueMany(t.Context(), w.s, slices.Repeat([]string{"x"}, 100))
		if err != nil {
			t.Fatal(err)
		}
		for _, f := range fs {
			result(w, f)
		}
		synctest.Wait()
		if !slices.Equal(sizes, []int{50, 50}) {
			t.Errorf("sizes of the calls: got %v, want two full ones", sizes)
		}
	})
}

// A cluster of a region is a worker of a global one: a run that is handed over twice is executed once there.
func TestWorker_Region(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		var starts atomic.Int32
		region := apitest.Start(t, scheduler.WithHandler(block, func(_ context.Context, n int) (int, error) {
			starts.Add(1)
			time.Sleep(time.Minute)
			return n + 1, nil
		}))
		hand := scheduler.WithHandler(block, func(ctx context.Context, n int) (int, error) {
			id := scheduler.Current(ctx).ID()
			if _, err := block.Enqueue(ctx, scheduler.Current(ctx).Client(), n, scheduler.WithID(id)); !errors.Is(err, scheduler.ErrInvalid) {
				t.Errorf("a call for its own cluster with its own ID: got %v, want ErrInvalid", err)
			}
			run, err := block.Enqueue(ctx, region, n, scheduler.WithID(id))
			if errors.Is(err, scheduler.ErrConflict) {
				run, err = block.Future(region, id), nil
			}
			if err != nil {
				return 0, err
			}
			return run.Wait(ctx)
		})
		w.work(w.config("first"), hand)
		f := apitest.Enqueue(t, w.s, block, 1)
		time.Sleep(10 * time.Second)
		w.work(w.config("second"), hand)
		w.cut("first", "a", true)
		if got := result(w, f); got != 2 || starts.Load() != 1 {
			t.Errorf("got %d after %d starts in the region, want 2 after one", got, starts.Load())
		}
	})
}
