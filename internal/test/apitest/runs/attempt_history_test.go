package runs_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestAttempts_WorkerAndFailuresSurviveRetryAndRestart(t *testing.T) {
	const failures = 12 // more than a run retains
	job := scheduler.NewJob[int]("pay", apitest.ExactBackoff(time.Millisecond, failures))
	for name, level := range map[string]uint16{"level 1": 1, "level 2": 2} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx, calls := t.Context(), 0
				opts := []scheduler.Option{
					scheduler.WithDataDir(t.TempDir()), apitest.WithMaxLevel(level),
					scheduler.WithFunc(job, func(context.Context, int) error {
						if calls++; calls <= failures {
							return errors.New("declined")
						}
						return nil
					}),
				}
				s := apitest.Start(t, opts...)
				id := apitest.Enqueue(t, s, job, 1).ID()
				if r, err := s.Await(ctx, id); err != nil || r.State != scheduler.Failed {
					t.Fatalf("Await = %v, %v, want failed", r.State, err)
				}
				apitest.NoError(t, s.RetryNow(ctx, id))
				before, err := s.Await(ctx, id)
				if err != nil || before.State != scheduler.Succeeded || before.Worker == "" {
					t.Fatalf("Await = %+v, %v, want a success with a worker", before, err)
				}
				apitest.Shutdown(t, s)
				s = apitest.Start(t, opts...)

				worker, recorded := before.Worker, 1
				if level == 1 {
					worker, recorded = "", 0
				}
				if r := apitest.Get(t, s, id); r.Attempts[0].Worker != worker || level > 1 && r.Worker != worker {
					t.Errorf("workers are %q and %q, want %q", r.Attempts[0].Worker, r.Worker, worker)
				}
				for name, want := range map[string]int{before.Worker: recorded, "other": 0} {
					if got := apitest.Collect(t, s.Runs(ctx, scheduler.RunFilter{Workers: []string{name}})); len(got) != want {
						t.Errorf("worker %q has %d runs, want %d", name, len(got), want)
					}
				}
				counts, err := s.Count(ctx, scheduler.RunFilter{})
				if err != nil || len(counts) != 1 || counts[0].EverFailed != recorded || counts[0].FailedAttempts != recorded*failures {
					t.Errorf("Count = %+v, %v, want %d failed attempts", counts, err, recorded*failures)
				}
			})
		})
	}
}
