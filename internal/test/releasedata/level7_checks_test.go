package releasedata_test

import (
	"context"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/store"
)

func TestBilling_KeepsPeriodsAndUndo(t *testing.T) {
	for release, level := range releases {
		if level >= store.Level7 {
			withFixture(t, release, "billing", "billing", upgradeBilling)
		}
	}
}

// The fixture was written early in a month, in which "billed" and "left" have had their tick.
func upgradeBilling(t *testing.T, dir string, a *app) {
	start := func(at time.Time) *scheduler.Scheduler {
		return apitest.Start(t, apitest.Quiet, apitest.WithClock(apitest.ClockAt(at)), scheduler.WithDataDir(filepath.Join(dir, "data")),
			scheduler.WithFunc(bill, func(_ context.Context, customer string) error {
				a.effects.Add("%s", customer)
				return nil
			}))
	}

	s := start(a.written.Taken.Add(time.Second))
	a.checkSnapshot(t, s)
	for _, operation := range []scheduler.RunID{bulkPause, bulkDeletion} {
		counts, err := s.UndoSchedules(t.Context(), operation)
		noError(t, err)
		apitest.WantEqual(t, "restored schedules", counts.Changed, 1)
	}
	for _, customer := range []string{"billed", "left"} {
		noError(t, setBill(t.Context(), s, customer, "0 9 30L * *"))
	}
	due, err := scheduler.SchedulesOf(s).Get(t.Context(), "bill-due")
	noError(t, err)
	apitest.Shutdown(t, s)

	start(due.Next.Add(-time.Minute))
	time.Sleep(2 * time.Minute)
	apitest.WantLines(t, "bills", slices.Sorted(slices.Values(a.effects.Take())), "deleted", "due", "paused")
}
