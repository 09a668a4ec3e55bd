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

func TestLongWorker_KeepsLeasesWithinPatience(t *testing.T) {
	withNode(t, func(t *testing.T, w *fixture) {
		slow, starts := countStarts(10*time.Minute, 1)
		cfg := w.config("edge")
		cfg.Patience = 20 * time.Minute
		w.startWorker(cfg, slow)
		f := apitest.Enqueue(t, w.s, block, 0)
		time.Sleep(time.Second)
		w.startWorker(w.config("idle"), slow)
		w.partition("edge", "a", true)
		time.Sleep(15 * time.Minute)
		w.partition("edge", "a", false)
		result(w, f)
		w.wantStartedOnce(f.ID(), starts)
	})

	for _, d := range []time.Duration{time.Second, remote.MaxPatience + 1, -1} {
		_, err := remote.NewWorker(remote.Config{Addresses: []string{"a:1"}, Patience: d}, echoHandler)
		apitest.WantErr(t, "patience of "+d.String(), err, scheduler.ErrInvalid)
	}
}

func TestWorker_ExclusiveDuringPartition(t *testing.T) {
	for _, cut := range []time.Duration{time.Minute, 8 * time.Second} {
		withNode(t, func(t *testing.T, w *fixture) {
			var running, starts atomic.Int32
			var cause atomic.Value
			work := scheduler.WithHandler(block, func(ctx context.Context, _ int) (int, error) {
				if running.Add(1) > 1 {
					t.Error("attempts overlapped")
				}
				defer running.Add(-1)
				if starts.Add(1) > 1 {
					return 1, nil
				}
				<-ctx.Done()
				cause.Store(context.Cause(ctx))
				time.Sleep(2 * time.Second) // slow to stop
				return 0, ctx.Err()
			})
			w.startWorker(w.config("first"), work)
			f := apitest.Enqueue(t, w.s, block, 0, scheduler.Exclusive(), apitest.ExactBackoff(0, 5))
			time.Sleep(time.Second)
			w.startWorker(w.config("second"), work)
			w.partition("first", "a", true)
			time.AfterFunc(cut, func() { w.partition("first", "a", false) })
			result(w, f)

			err, _ := cause.Load().(error)
			apitest.WantErr(t, "cause of first attempt", err, scheduler.ErrLeaseLost)
			run := apitest.Get(t, w.s, f.ID())
			if back := cut < 10*time.Second; (run.Interrupts == 1) != back || (run.Crashes == 1) == back {
				t.Errorf("cut off for %v: got %d interrupts and %d crashes", cut, run.Interrupts, run.Crashes)
			}
		})
	}
}

// A new process takes the worker's name while the old one is still running.
func TestWorker_ExclusiveDuringReplacement(t *testing.T) {
	for _, cut := range []bool{false, true} {
		withNode(t, func(t *testing.T, w *fixture) {
			var running, starts atomic.Int32
			work := scheduler.WithHandler(block, func(ctx context.Context, _ int) (int, error) {
				if running.Add(1) > 1 {
					t.Errorf("partitioned %t: attempts overlapped", cut)
				}
				defer running.Add(-1)
				if starts.Add(1) == 1 {
					<-ctx.Done()
					time.Sleep(2 * time.Second) // slow to stop
				}
				return 1, nil
			})
			w.startWorker(w.config("press"), work)
			f := apitest.Enqueue(t, w.s, block, 0, scheduler.Exclusive(), apitest.ExactBackoff(0, 5))
			time.Sleep(time.Second)
			w.partition("press", "a", cut)
			again := w.config("press again")
			again.Name = "press"
			w.startWorker(again, work)
			result(w, f)
			if starts.Load() != 2 {
				t.Errorf("cut off %t: started %d times, want twice", cut, starts.Load())
			}
		})
	}
}

func TestWorker_DeliversSpoolAfterRestart(t *testing.T) {
	withNode(t, func(t *testing.T, w *fixture) {
		work, starts := countStarts(2*time.Second, 7)
		cfg := w.config("edge")
		cfg.Name, cfg.Dir = "", filepath.Join(t.TempDir(), "spool")
		first := w.startWorker(cfg, work, scheduler.WithDrainTimeout(0))
		f := apitest.Enqueue(t, w.s, block, 0)
		time.Sleep(time.Second)
		w.partition("edge", "a", true)
		time.Sleep(2 * time.Second)
		if err := first.stop(); !errors.Is(err, worker.ErrNotDrained) {
			t.Errorf("stop without a node: got %v, want ErrNotDrained", err)
		}

		w.partition("edge", "a", false)
		second := w.startWorker(cfg, work)
		if got := result(w, f); got != 7 {
			t.Errorf("result: got %d, want 7", got)
		}
		w.wantStartedOnce(f.ID(), starts)

		// Opening the new session first would end the lease. The late result would then
		// count only if no other worker had taken the run.
		var kinds []string
		for e, err := range w.s.Events(t.Context(), scheduler.EventFilter{Run: f.ID()}) {
			apitest.NoError(t, err)
			kinds = append(kinds, e.Kind)
		}
		apitest.WantEqual(t, "events", kinds, []string{"enqueued", "leased", "finished"})

		if first.Name() != second.Name() {
			t.Errorf("names: got %q and %q, want one", first.Name(), second.Name())
		}
		if left, _ := filepath.Glob(filepath.Join(cfg.Dir, "*.reports")); len(left) != 0 {
			t.Errorf("spool files = %v, want none", left)
		}
	})
}

// Runs finish one by one while offline, then the power fails. None executes twice.
func TestWorker_SpoolsEveryOfflineResult(t *testing.T) {
	withNode(t, func(t *testing.T, w *fixture) {
		var starts atomic.Int32
		work := scheduler.WithHandler(block, func(_ context.Context, n int) (int, error) {
			starts.Add(1)
			time.Sleep(time.Duration(n) * time.Second)
			return n, nil
		})
		cfg := w.config("edge")
		cfg.Dir, cfg.Patience = t.TempDir(), time.Hour
		w.startWorker(cfg, work)
		fs, err := block.EnqueueMany(t.Context(), w.s, []int{2, 4, 6})
		if err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second)
		w.partition("edge", "a", true)
		time.Sleep(8 * time.Second)

		again := w.config("edge again")
		again.Name, again.Dir, again.Patience = cfg.Name, t.TempDir(), cfg.Patience
		if err := os.CopyFS(again.Dir, os.DirFS(cfg.Dir)); err != nil {
			t.Fatal(err)
		}
		w.startWorker(again, work)
		for _, f := range fs {
			result(w, f)
		}
		if starts.Load() != 3 {
			t.Errorf("three runs were started %d times", starts.Load())
		}
	})
}

func TestWorker_SpoolsBeforeFlushingLogs(t *testing.T) {
	withNode(t, func(t *testing.T, w *fixture) {
		cfg := w.config("edge")
		cfg.Dir = t.TempDir()
		w.startWorker(cfg, scheduler.WithHandler(block, func(ctx context.Context, _ int) (int, error) {
			time.Sleep(2 * time.Second)
			scheduler.Current(ctx).Logger().Info("done")
			return 7, nil
		}))
		f := apitest.Enqueue(t, w.s, block, 0)
		time.Sleep(time.Second)
		w.partition("edge", "a", true)
		time.Sleep(1500 * time.Millisecond)
		if kept, _ := filepath.Glob(filepath.Join(cfg.Dir, "*.reports")); len(kept) != 1 {
			t.Errorf("spool files = %q, want one", kept)
		}
		w.partition("edge", "a", false)
		result(w, f)
	})
}

func TestWorker_ToleratesUnwritableSpool(t *testing.T) {
	withNode(t, func(t *testing.T, w *fixture) {
		cfg := w.config("edge")
		cfg.Dir = filepath.Join(t.TempDir(), "file", "spool")
		if err := os.WriteFile(filepath.Dir(cfg.Dir), nil, 0o600); err != nil {
			t.Fatal(err)
		}
		w.startWorker(cfg, scheduler.WithHandler(block, func(context.Context, int) (int, error) {
			time.Sleep(2 * time.Second) // long enough to be spooled first
			return 7, nil
		}))
		if got := result(w, apitest.Enqueue(t, w.s, block, 0)); got != 7 {
			t.Errorf("result: got %d, want 7", got)
		}
	})
}

// The gRPC limit may be below MaxPayload. A single result above it fails its run.
func TestWorker_SplitsOversizedReports(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := serveNode(t, grpc.MaxRecvMsgSize(100<<10))
		size := scheduler.NewTask[int, string]("size", apitest.ExactBackoff(0, 3))
		w.startWorker(w.config("worker"), scheduler.WithHandler(size, func(_ context.Context, n int) (string, error) {
			return strings.Repeat("x", n), nil
		}))

		fs, err := size.EnqueueMany(t.Context(), w.s, []int{60 << 10, 60 << 10, 60 << 10, 200 << 10})
		if err != nil {
			t.Fatal(err)
		}
		for i, f := range fs {
			got, err := f.Wait(w.timeout(time.Hour))
			if fits := i < 3; fits && len(got) != 60<<10 || fits != (err == nil) {
				t.Errorf("result %d: got %d bytes, %v", i, len(got), err)
			}
		}
		if run := apitest.Get(t, w.s, fs[3].ID()); run.Attempt != 1 || !strings.Contains(run.Error, "node rejected the result") {
			t.Errorf("oversized result: got attempt %d, %q", run.Attempt, run.Error)
		}
	})
}

func TestWorker_RetriesRateLimitedCalls(t *testing.T) {
	var opened, refused atomic.Int32
	limit := remote.Authorize(func(_ context.Context, a remote.Access) error {
		if a.Method == "Open" && opened.Add(1) == 1 || a.Method == "Report" && refused.Add(1) == 1 {
			return status.Error(codes.ResourceExhausted, "too many calls")
		}
		return nil
	})
	withNode(t, func(t *testing.T, w *fixture) {
		w.startWorker(w.config("worker"), echoHandler)
		if got := result(w, apitest.Enqueue(t, w.s, echo, "it")); got != "it" || refused.Load() < 2 {
			t.Errorf("result: got %q after %d reports, want it after a second one", got, refused.Load())
		}
	}, limit)
}

func TestWorker_FillsBatchesWithOneSlot(t *testing.T) {
	withNode(t, func(t *testing.T, w *fixture) {
		var sizes []int
		w.startWorker(w.config("gpu"), scheduler.WithConcurrency(1), scheduler.WithBatch(echo, 50, time.Second, func(_ context.Context, in []string) ([]string, error) {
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
			t.Errorf("batch sizes = %v, want [50 50]", sizes)
		}
	})
}

// A run forwarded twice from a global cluster executes once in the regional one.
func TestWorker_ForwardsToRegionOnce(t *testing.T) {
	withNode(t, func(t *testing.T, w *fixture) {
		var starts atomic.Int32
		region := apitest.Start(t, scheduler.WithHandler(block, func(_ context.Context, n int) (int, error) {
			starts.Add(1)
			time.Sleep(time.Minute)
			return n + 1, nil
		}))
		forward := scheduler.WithHandler(block, func(ctx context.Context, n int) (int, error) {
			id := scheduler.Current(ctx).ID()
			if _, err := block.Enqueue(ctx, scheduler.Current(ctx).Client(), n, scheduler.WithID(id)); !errors.Is(err, scheduler.ErrInvalid) {
				t.Errorf("enqueue own ID in own cluster: got %v, want ErrInvalid", err)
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
		w.startWorker(w.config("first"), forward)
		f := apitest.Enqueue(t, w.s, block, 1)
		time.Sleep(10 * time.Second)
		w.startWorker(w.config("second"), forward)
		w.partition("first", "a", true)
		if got := result(w, f); got != 2 || starts.Load() != 1 {
			t.Errorf("got %d after %d starts in the region, want 2 after one", got, starts.Load())
		}
	})
}
