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

// The upgraded application has changed the task's defaults. Schedules of level 6 must not
// adopt them until they are set again, whereas later ones follow their task.
func upgradeCustomers(t *testing.T, dir string, a *app) {
	changed := scheduler.NewTask[string, string](statement.Name(), scheduler.Timeout(time.Hour))
	handle := func(ctx context.Context, in string) (string, error) {
		deadline, _ := ctx.Deadline()
		a.effects.Add("%s of %s within %v", in, scheduler.Current(ctx).Run().Tenant, time.Until(deadline).Round(time.Minute))
		return in, nil
	}

	// Start shortly before the next tick of the schedules.
	tick, err := time.Parse(time.RFC3339, a.written.Fields["schedule/statement-acme/Next"])
	noError(t, err)
	start := func(task scheduler.Task[string, string], before time.Duration) *scheduler.Scheduler {
		return apitest.Start(t, apitest.Quiet, apitest.WithClock(apitest.ClockAt(tick.Add(-before))),
			scheduler.WithDataDir(filepath.Join(dir, "data")), scheduler.WithHandler(task, handle))
	}
	var s *scheduler.Scheduler
	timeout := time.Minute
	if a.level == store.Level6 {
		s = start(changed, time.Minute)
		a.checkSnapshot(t, s)
	} else {
		s = start(statement, 2*time.Minute) // the snapshot has the inherited options
		a.checkSnapshot(t, s)
		apitest.Shutdown(t, s)
		s, timeout = start(changed, time.Minute), time.Hour
	}

	var late []string
	for _, r := range apitest.Collect(t, s.Runs(t.Context(), scheduler.RunFilter{Tasks: []string{remit.Name()}})) {
		for _, kept := range r.LateResults {
			late = append(late, fmt.Sprint(r.State, " ", string(kept.Result)))
		}
	}
	apitest.WantLines(t, "late results", late, `canceled "sent anyway"`)
	apitest.WantEqual(t, "versions of the purged schedule", len(apitest.Collect(t, s.ScheduleVersions(t.Context(), "statement-gone"))), 0)

	time.Sleep(2 * time.Minute)
	apitest.WantLines(t, "executed work", slices.Sorted(slices.Values(a.effects.Take())), "acme of acme within "+timeout.String(), "large of large within 10m0s")
}
