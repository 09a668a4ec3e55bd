package effects_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// inEditions runs f in virtual time, without and with the edition.
func inEditions(t *testing.T, f func(t *testing.T, named bool)) {
	t.Helper()
	for _, named := range []bool{false, true} {
		t.Run(fmt.Sprint("edition=", named), func(t *testing.T) { synctest.Test(t, func(t *testing.T) { f(t, named) }) })
	}
}

// withEdition returns opts, and the edition if it is named.
func withEdition(named bool, opts ...scheduler.Option) []scheduler.Option {
	if named {
		return append(opts, scheduler.WithEdition(2027))
	}
	return opts
}

// startIn starts a node on the data directory dir.
func startIn(t *testing.T, dir string, named bool, opts ...scheduler.Option) *scheduler.Scheduler {
	t.Helper()
	return apitest.Start(t, withEdition(named, append(opts, scheduler.WithDataDir(dir))...)...)
}

func TestRetryMany_DefaultStatesFollowEdition(t *testing.T) {
	inEditions(t, func(t *testing.T, named bool) {
		bill := scheduler.NewJob[string]("bill", scheduler.Timeout(time.Minute))
		fixed := make(chan struct{})
		s := startIn(t, t.TempDir(), named, scheduler.WithFunc(bill, func(ctx context.Context, in string) error {
			if in == "paused" {
				_, _ = scheduler.Step(ctx, "open", func(context.Context) (int, error) { return 1, nil })
			}
			select {
			case <-fixed:
				return nil
			default:
				return errors.New("the bank is down")
			}
		}))
		month := scheduler.In(30 * 24 * time.Hour)
		runs := make(map[string]scheduler.RunID)
		for kind, opts := range map[string][]scheduler.RunOption{
			"failed":     {oneTry},
			"in backoff": {apitest.ExactBackoff(time.Hour, 5)},
			"expired":    {month, scheduler.ExpireAfter(time.Second)},
			"paused":     {oneTry, scheduler.PauseOnFailure(time.Hour)},
			"delayed":    {month},
			"canceled":   {month},
		} {
			runs[kind] = apitest.Enqueue(t, s, bill, kind, opts...).ID()
		}
		apitest.NoError(t, s.Cancel(t.Context(), runs["canceled"]))
		time.Sleep(time.Minute)
		close(fixed)

		apitest.WantErr(t, "no condition", apitest.ErrOf(s.RetryMany(t.Context(), scheduler.RunFilter{})), scheduler.ErrInvalid)
		retry := func(f scheduler.RunFilter) int {
			f.Tasks = []string{"bill"}
			n, err := s.RetryMany(t.Context(), f)
			apitest.NoError(t, err)
			time.Sleep(time.Minute)
			return n
		}
		apitest.WantEqual(t, "runs of an empty list of states", retry(scheduler.RunFilter{States: []scheduler.RunState{}}), 0)
		retry(scheduler.RunFilter{})
		for kind, id := range runs {
			spared := named && (kind == "delayed" || kind == "canceled")
			apitest.WantEqual(t, kind+" succeeded", apitest.Get(t, s, id).State == scheduler.Succeeded, !spared)
		}

		retry(scheduler.RunFilter{States: []scheduler.RunState{scheduler.Scheduled, scheduler.Canceled}})
		apitest.WantState(t, s, runs["delayed"], scheduler.Succeeded)
		apitest.WantState(t, s, runs["canceled"], scheduler.Succeeded)
	})
}
