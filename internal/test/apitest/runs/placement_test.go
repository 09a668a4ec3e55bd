package runs_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestUses_AssignsDistinctUnits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		train := scheduler.NewTask[int, []int]("train", scheduler.Uses("gpu", 2))
		s := apitest.Start(t, scheduler.WithResource("gpu", 5), scheduler.WithLabel("kind", "h100"),
			scheduler.WithHandler(train, func(ctx context.Context, _ int) ([]int, error) {
				time.Sleep(time.Second)
				return scheduler.Current(ctx).Units("gpu"), nil
			}))
		began := time.Now()
		runs, err := train.EnqueueMany(t.Context(), s, make([]int, 4))
		if err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
		if explanation, err := s.Explain(t.Context(), runs[3].ID()); err != nil || !strings.Contains(explanation.Reason, "has that much available") {
			t.Errorf("last run: Explain = %q, %v; want insufficient resources", explanation.Reason, err)
		}

		var got [][]int
		for _, f := range runs {
			units, err := f.Wait(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			got = append(got, units)
		}
		slices.SortFunc(got, slices.Compare)
		apitest.WantEqual(t, "units", got, [][]int{{0, 1}, {0, 1}, {2, 3}, {2, 3}})
		if elapsed := time.Since(began); elapsed < 2*time.Second {
			t.Errorf("runs took %v, want at least 2s", elapsed)
		}

		workers, err := s.Workers(t.Context())
		if err != nil || len(workers) != 1 || workers[0].Labels["kind"] != "h100" || workers[0].Resources["gpu"] != 5 {
			t.Errorf("workers: %+v, %v; want one h100 worker with 5 GPUs", workers, err)
		}
	})
}

func TestUses_FullWorkerCapacity(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, apitest.Echoes), scheduler.WithResource("memory_mb", 16384))
		for _, mb := range []int{16384, 16383, 16001} {
			waitCtx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			if _, err := apitest.Enqueue(t, s, apitest.Echo, "", scheduler.Uses("memory_mb", mb)).Wait(waitCtx); err != nil {
				t.Errorf("run using %d MB: %v", mb, err)
			}
		}
	})
}

func TestUses_HeldUntilCanceledHandlerReturns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var busy int // only one handler at a time
		page := scheduler.NewJob[time.Duration]("print", scheduler.Uses("printer", 1))
		s := apitest.Start(t, scheduler.WithResource("printer", 1), scheduler.WithFunc(page, func(_ context.Context, d time.Duration) error {
			if busy++; busy > 1 {
				t.Error("resource has two holders")
			}
			time.Sleep(d)
			busy--
			return nil
		}))
		first := apitest.Enqueue(t, s, page, 10*time.Second)
		synctest.Wait()
		apitest.NoError(t, first.Cancel(t.Context()))
		if _, err := apitest.Enqueue(t, s, page, time.Second).Wait(t.Context()); err != nil {
			t.Error(err)
		}
	})
}

func TestRequires_ExplainsUnmetRequirements(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, apitest.Echoes), scheduler.WithLabel("zone", "eu"), scheduler.WithResource("gpu", 2))
		for want, opts := range map[string][]scheduler.RunOption{
			"no live worker for this task has the labels or resources that the run requires: zone = asia or us":   {scheduler.Requires("zone", "us", "asia")},
			"no live worker for this task has the labels or resources that the run requires: kind, and zone = eu": {scheduler.Requires("kind"), scheduler.Requires("zone", "eu")},
			"run requires 4 of resource gpu, but no live worker for this task has more than 2":                    {scheduler.Uses("gpu", 4)},
			"run requires 4321 of resource memory_mb, but no live worker for this task has more than 0":           {scheduler.Uses("memory_mb", 4321)},
		} {
			f := apitest.Enqueue(t, s, apitest.Echo, "", opts...)
			explanation, err := s.Explain(t.Context(), f.ID())
			if err != nil || explanation.Reason != want {
				t.Errorf("got %q, %v; want %q", explanation.Reason, err, want)
			}
			if all := strings.Join(s.Health(t.Context()).Reasons, "\n"); !strings.Contains(all, `task "echo" cannot run (1 pending): `+want) {
				t.Errorf("Health reasons = %q, want %q", all, want)
			}
		}

		// Call requirements override task requirements.
		near := scheduler.NewTask[string, string]("echo", scheduler.Requires("zone", "us"), scheduler.Uses("gpu", 9))
		if _, err := apitest.Enqueue(t, s, near, "", scheduler.Requires("zone", "eu"), scheduler.Uses("gpu", 0)).Wait(t.Context()); err != nil {
			t.Error(err)
		}
	})
}

func TestPlacement_RejectsInvalidOptions(t *testing.T) {
	for what, o := range map[string]scheduler.Option{
		"label without a name": scheduler.WithLabel("", "x"), "a label without a value": scheduler.WithLabel("zone", ""),
		"zero capacity": scheduler.WithResource("gpu", 0), "a resource without a name": scheduler.WithResource("", 1),
	} {
		_, err := scheduler.New(o)
		apitest.WantErr(t, what, err, scheduler.ErrInvalid)
	}
	_, err := scheduler.New(scheduler.WithQueue("mail", scheduler.Queue{Routing: "randomly"}))
	apitest.WantErr(t, "unknown routing", err, scheduler.ErrInvalid)
	_, err = scheduler.New(scheduler.WithLabel("zone", "eu"), scheduler.WithLabel("zone", "us"))
	apitest.WantErr(t, "two zones", err, scheduler.ErrDuplicate)

	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, apitest.Echoes))
		for what, o := range map[string]scheduler.RunOption{
			"negative amount": scheduler.Uses("gpu", -1), "empty resource name": scheduler.Uses("", 1),
			"no label": scheduler.Requires(""), "an empty value": scheduler.Requires("zone", ""),
		} {
			_, err := apitest.Echo.Enqueue(t.Context(), s, "", o)
			apitest.WantErr(t, what, err, scheduler.ErrInvalid)
		}
	})
}

func TestPreemptible_YieldsAndResumesFromCheckpoint(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		render := scheduler.NewTask[int, int]("render", scheduler.Preemptible(), scheduler.Retry(scheduler.Backoff{Attempts: 1}))
		s := apitest.Start(t, scheduler.WithConcurrency(1), scheduler.WithHandler(apitest.Echo, apitest.Echoes),
			scheduler.WithHandler(render, func(ctx context.Context, frames int) (int, error) {
				x, done := scheduler.Current(ctx), 0
				x.Resume(&done)
				for ; done < frames; done++ {
					select {
					case <-time.After(time.Second):
					case <-ctx.Done():
						apitest.WantErr(t, "cause", context.Cause(ctx), scheduler.ErrPreempted)
						return 0, errors.Join(context.Cause(ctx), x.Checkpoint(done))
					}
				}
				return x.Attempt(), nil
			}))
		began := time.Now()
		long := apitest.Enqueue(t, s, render, 60)
		time.Sleep(20 * time.Second)
		enqueuedAt := time.Now()
		apitest.Wait(t, apitest.Enqueue(t, s, apitest.Echo, "", scheduler.Priority(scheduler.Critical)))
		if elapsed := time.Since(enqueuedAt); elapsed > time.Second {
			t.Errorf("urgent run took %v, want at most 1s", elapsed)
		}
		if attempts, err := long.Wait(t.Context()); err != nil || attempts != 2 {
			t.Errorf("preempted run: got %d attempts, %v; want 2", attempts, err)
		}
		if elapsed := time.Since(began); elapsed > 62*time.Second {
			t.Errorf("60s of work took %v, want at most 62s", elapsed)
		}
	})
}
