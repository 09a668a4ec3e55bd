package releasedata_test

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/store"
)

func TestCustomers_KeepTheirSchedulesAndLateResults(t *testing.T) {
	for release, level := range releases {
		if level >= store.Level6 {
			withFixture(t, release, "customers", "customers", upgradeCustomers)
		}
	}
}

// The upgraded application has changed the task's defaults, which the stored schedules
// must not adopt until they are set again.
func upgradeCustomers(t *testing.T, dir string, a *app) {
	changed := scheduler.NewTask[string, string](statement.Name(), scheduler.Timeout(time.Hour))
	handle := func(ctx context.Context, in string) (string, error) {
		deadline, _ := ctx.Deadline()
		a.effects.Add("%s of %s within %v", in, scheduler.Current(ctx).Run().Tenant, time.Until(deadline).Round(time.Minute))
		return in, nil
	}

	// Start shortly before the next tick of the schedules.
	denver, err := time.LoadLocation("America/Denver")
	noError(t, err)
	year, month, _ := a.written.Taken.In(denver).Date()
	tick := time.Date(year, month+1, 1, 9, 0, 0, 0, denver)
	s := apitest.Start(t, apitest.Quiet, apitest.WithClock(apitest.ClockAt(tick.Add(-time.Minute))),
		scheduler.WithDataDir(filepath.Join(dir, "data")), scheduler.WithHandler(changed, handle))
	a.checkSnapshot(t, s)

	var late []string
	for _, r := range apitest.Collect(t, s.Runs(t.Context(), scheduler.RunFilter{Tasks: []string{remit.Name()}})) {
		for _, kept := range r.LateResults {
			late = append(late, fmt.Sprint(r.State, " ", string(kept.Result)))
		}
	}
	apitest.WantLines(t, "late results", late, `canceled "sent anyway"`)
	apitest.WantEqual(t, "versions of the purged schedule", len(apitest.Collect(t, s.ScheduleVersions(t.Context(), "statement-gone"))), 0)

	time.Sleep(2 * time.Minute)
	apitest.WantLines(t, "executed work", slices.Sorted(slices.Values(a.effects.Take())), "acme of acme within 1m0s", "large of large within 10m0s")
}
