package runs_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// comparedJob fails as many attempts as its input says. Each takes a second.
var comparedJob = scheduler.NewJob[int]("compared", apitest.ExactBackoff(time.Second, 2))

var comparedHandler = scheduler.WithFunc(comparedJob, func(ctx context.Context, failures int) error {
	x := scheduler.Current(ctx)
	fmt.Fprintln(x.Output(), "started at", time.Now().Format(time.RFC3339))
	time.Sleep(time.Second)
	if x.Attempt() > failures {
		return nil
	}
	fmt.Fprintln(x.Output(), "disk is full")
	return errors.New("aborted")
})

func runCompared(t *testing.T, s *scheduler.Scheduler, failures int, opts ...scheduler.RunOption) scheduler.RunID {
	t.Helper()
	id := apitest.Enqueue(t, s, comparedJob, failures, opts...).ID()
	time.Sleep(5 * time.Second)
	return id
}

func TestCompareWithLastSuccess_SelectsRunAndAttempts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, apitest.Quiet, comparedHandler)
		first := runCompared(t, s, 2)
		success := runCompared(t, s, 1)
		runCompared(t, s, 0, scheduler.ForTenant("acme"))
		apitest.NoError(t, apitest.ErrOf(s.Resolve(t.Context(), runCompared(t, s, 2), nil)))
		retrying := apitest.Enqueue(t, s, comparedJob, 2).ID()
		time.Sleep(2500 * time.Millisecond) // into the second attempt

		for _, want := range []scheduler.RunComparison{
			{Run: first},
			{Run: retrying, LastSuccess: success, SucceededAt: apitest.Get(t, s, success).Finished, NewLines: []string{"disk is full"}},
		} {
			got, err := s.CompareWithLastSuccess(t.Context(), want.Run)
			apitest.NoError(t, err)
			apitest.WantEqual(t, "comparison", got, want)
		}
		apitest.WantErr(t, "unknown run", apitest.ErrOf(s.CompareWithLastSuccess(t.Context(), scheduler.NewRunID())), scheduler.ErrNotFound)
	})
}

func TestCompareWithLastSuccess_NamesReleaseOfExitedProcess(t *testing.T) {
	for level, want := range map[uint16]string{format.RunGeneration.Level(): "[release: 7 → 8]", format.RunGeneration.Level() - 1: "[]"} {
		synctest.Test(t, func(t *testing.T) {
			dir := t.TempDir()
			deploy := func(generation uint64) *scheduler.Scheduler {
				return apitest.Start(t, apitest.Quiet, comparedHandler, scheduler.WithDataDir(dir), scheduler.WithApp("shop", generation), apitest.WithMaxLevel(level))
			}
			s := deploy(7)
			runCompared(t, s, 0)
			apitest.Shutdown(t, s)

			s = deploy(8)
			got, err := s.CompareWithLastSuccess(t.Context(), runCompared(t, s, 2))
			apitest.NoError(t, err)
			apitest.WantEqual(t, "changes", fmt.Sprint(got.Changes), want)
		})
	}
}
