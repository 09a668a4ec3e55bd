package runs_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

var embed = scheduler.NewTask[int, int]("embed", apitest.ExactBackoff(time.Minute, 3))

// batchRecorder records the start time and inputs of each batch.
type batchRecorder struct {
	mu    sync.Mutex
	calls []string
}

// square is a batch handler that takes one second unless canceled.
func (b *batchRecorder) square(ctx context.Context, in []int) ([]int, error) {
	b.mu.Lock()
	sorted := slices.Sorted(slices.Values(in))
	b.calls = append(b.calls, fmt.Sprintf("%v %v", time.Since(apitest.Epoch).Round(time.Millisecond), sorted))
	b.mu.Unlock()

	select {
	case <-time.After(time.Second):
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	out := make([]int, len(in))
	for i, n := range in {
		out[i] = n * n
	}
	return out, nil
}

func (b *batchRecorder) want(t *testing.T, want ...string) {
	t.Helper()
	b.mu.Lock()
	defer b.mu.Unlock()
	apitest.WantEqual(t, "calls", b.calls, want)
}

func enqueueEmbeds(t *testing.T, s *scheduler.Scheduler, in ...int) []scheduler.Future[int] {
	t.Helper()
	fs, err := embed.EnqueueMany(t.Context(), s, in)
	if err != nil {
		t.Fatal(err)
	}
	return fs
}

func TestBatch_FillsWithSingleSlot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var b batchRecorder
		s := apitest.Start(t, scheduler.WithConcurrency(1), scheduler.WithBatch(embed, 4, 100*time.Millisecond, b.square))
		fs := enqueueEmbeds(t, s, 1, 2, 3, 4, 5, 6)
		for i, f := range fs {
			if got, err := f.Wait(t.Context()); got != (i+1)*(i+1) || err != nil {
				t.Errorf("result of %d: got %d, %v; want its square", i+1, got, err)
			}
		}
		b.want(t, "0s [1 2 3 4]", "1.1s [5 6]")
	})
}

// A run's last attempt executes alone and must not split the pending batch.
func TestBatch_FillsDuringIsolatedAttempt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var b batchRecorder
		twice := scheduler.NewTask[int, int]("embed", apitest.ExactBackoff(time.Minute, 2))
		s := apitest.Start(t, scheduler.WithConcurrency(2), scheduler.WithBatch(twice, 3, 10*time.Second, func(ctx context.Context, in []int) ([]int, error) {
			out, err := b.square(ctx, in)
			if in[0] == 1 && time.Since(apitest.Epoch) < time.Minute {
				err = errors.New("transient failure")
			}
			return out, err
		}))
		apitest.Enqueue(t, s, twice, 1)
		time.Sleep(65 * time.Second)
		apitest.Enqueue(t, s, twice, 2)
		time.Sleep(6500 * time.Millisecond)
		apitest.Enqueue(t, s, twice, 3)
		apitest.Enqueue(t, s, twice, 4)
		time.Sleep(time.Minute)
		b.want(t, "10s [1]", "1m11s [1]", "1m11.5s [2 3 4]")
	})
}

func TestBatch_PerRunOutcomes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var b batchRecorder
		s := apitest.Start(t, scheduler.WithBatch(embed, 5, time.Second, func(ctx context.Context, in []int) ([]int, error) {
			out, _ := b.square(ctx, in) // never canceled
			errs := make(scheduler.BatchError, len(in))
			for i, n := range in {
				switch {
				case n == 2:
					errs[i] = scheduler.Permanent(errors.New("two"))
				case n == 3 && scheduler.CurrentBatch(ctx)[i].Attempt() == 1:
					errs[i] = errors.New("three")
				}
			}
			return out, errs
		}))
		fs := enqueueEmbeds(t, s, 1, 2, 3, 4, 5)
		time.Sleep(time.Hour)
		for i, want := range []scheduler.RunState{scheduler.Succeeded, scheduler.Failed, scheduler.Succeeded, scheduler.Succeeded, scheduler.Succeeded} {
			apitest.WantState(t, s, fs[i].ID(), want)
		}
		b.want(t, "0s [1 2 3 4 5]", "1m2s [3]")
	})
}

func TestBatch_Cancel(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var b batchRecorder
		s := apitest.Start(t, scheduler.WithBatch(embed, 10, time.Second, b.square))
		fs := enqueueEmbeds(t, s, 1, 2, 3)
		cancel := func(fs ...scheduler.Future[int]) {
			for _, f := range fs {
				if err := f.Cancel(t.Context()); err != nil {
					t.Error(err)
				}
			}
		}
		time.Sleep(500 * time.Millisecond)
		cancel(fs[0]) // while the batch fills
		time.Sleep(time.Second)
		cancel(fs[1]) // while the handler runs
		if got, err := fs[2].Wait(t.Context()); got != 9 || err != nil {
			t.Errorf("remaining run: got %d, %v; want 9", got, err)
		}
		b.want(t, "1s [2 3]")

		// Canceling every run cancels the handler.
		start := time.Now()
		fs = enqueueEmbeds(t, s, 4, 5)
		time.Sleep(1500 * time.Millisecond)
		cancel(fs...)
		synctest.Wait()
		enqueueEmbeds(t, s, 6)
		time.Sleep(time.Minute)
		b.want(t, "1s [2 3]", fmt.Sprintf("%v [4 5]", start.Sub(apitest.Epoch)+time.Second), fmt.Sprintf("%v [6]", start.Sub(apitest.Epoch)+2500*time.Millisecond))

		// A fully canceled batch never starts.
		fs = enqueueEmbeds(t, s, 7, 8)
		time.Sleep(500 * time.Millisecond)
		cancel(fs...)
		time.Sleep(time.Minute)
		b.mu.Lock()
		defer b.mu.Unlock()
		if n := len(b.calls); n != 3 {
			t.Errorf("calls: got %v, want three", b.calls)
		}
	})
}

// A faulty handler costs each run one attempt.
func TestBatch_HandlerFailure(t *testing.T) {
	for name, c := range map[string]struct {
		do   func(in []int) ([]int, error)
		want string
	}{
		"error":                      {func([]int) ([]int, error) { return nil, errors.New("no GPU") }, "no GPU"},
		"panic":                      {func([]int) ([]int, error) { panic("no GPU") }, "handler panicked: no GPU"},
		"too few results":            {func(in []int) ([]int, error) { return in[1:], nil }, "batch has 3 runs, but the handler returned 2 results"},
		"too many results":           {func(in []int) ([]int, error) { return append(in, 0), nil }, "batch has 3 runs, but the handler returned 4 results"},
		"too few errors":             {func(in []int) ([]int, error) { return in, scheduler.BatchError{nil} }, "batch has 3 runs, but the handler returned 1 errors"},
		"nil errors without results": {func([]int) ([]int, error) { return nil, make(scheduler.BatchError, 3) }, "batch has 3 runs, but the handler returned 0 results"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var b batchRecorder
				s := apitest.Start(t, scheduler.WithBatch(embed, 3, time.Second, func(ctx context.Context, in []int) ([]int, error) {
					if scheduler.CurrentBatch(ctx)[0].Attempt() == 1 {
						return c.do(in)
					}
					return b.square(ctx, in)
				}))
				fs := enqueueEmbeds(t, s, 1, 2, 3)
				time.Sleep(time.Second)
				for _, f := range fs {
					if got := apitest.Get(t, s, f.ID()).Error; !strings.HasPrefix(got, c.want) {
						t.Errorf("error: got %q, want %q", got, c.want)
					}
				}
				time.Sleep(time.Hour)
				for _, f := range fs {
					apitest.WantState(t, s, f.ID(), scheduler.Succeeded)
				}
			})
		})
	}
}

func TestBatch_IsolatesPoisonInput(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithBatch(embed, 3, time.Second, func(_ context.Context, in []int) ([]int, error) {
			if slices.Contains(in, 13) {
				panic("13")
			}
			return in, nil
		}))
		fs := enqueueEmbeds(t, s, 1, 13, 2)
		time.Sleep(time.Hour)
		for i, want := range []scheduler.RunState{scheduler.Succeeded, scheduler.Failed, scheduler.Succeeded} {
			apitest.WantState(t, s, fs[i].ID(), want)
		}
	})
}

// Shutdown finishes the running batch and releases the pending one.
func TestBatch_Drain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var b batchRecorder
		s := apitest.NewScheduler(t, scheduler.WithBatch(embed, 2, time.Minute, b.square))
		apitest.NoError(t, s.Start(t.Context()))
		fs := enqueueEmbeds(t, s, 1, 2)
		synctest.Wait() // keep run 3 out of the first batch
		fs = append(fs, enqueueEmbeds(t, s, 3)...)
		time.Sleep(500 * time.Millisecond)

		ended := make(chan scheduler.Run, 3)
		for _, f := range fs[:2] {
			go func() {
				run, err := s.Await(t.Context(), f.ID())
				if err != nil {
					t.Error(err)
				}
				ended <- run
			}()
		}
		synctest.Wait()
		apitest.Shutdown(t, s)
		if at := time.Since(apitest.Epoch); at < time.Second || at > 2*time.Second {
			t.Errorf("stopped after %v, want 1s to 2s", at)
		}
		for range 2 {
			if run := <-ended; run.State != scheduler.Succeeded {
				t.Errorf("run in the active batch = %+v, want succeeded", run)
			}
		}
		b.want(t, "0s [1 2]")
	})
}

func TestBatch_NotSharedBetweenSchedulers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var b batchRecorder
		option := scheduler.WithBatch(embed, 2, time.Minute, b.square)
		first, second := apitest.Start(t, option), apitest.Start(t, option)
		fs := enqueueEmbeds(t, first, 1)
		time.Sleep(time.Second)
		fs = append(fs, enqueueEmbeds(t, second, 2)...)
		for i, f := range fs {
			if got, err := f.Wait(t.Context()); got != (i+1)*(i+1) || err != nil {
				t.Errorf("result of %d: got %d, %v; want its square", i+1, got, err)
			}
		}
		b.want(t, "1m0s [1]", "1m1s [2]")
	})
}
