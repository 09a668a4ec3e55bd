package releasedata_test

import (
	"context"
	"fmt"
	"testing"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// checkLevel4Content checks the data of format level 4 that a snapshot does not compare.
func checkLevel4Content(t *testing.T, s *scheduler.Scheduler) {
	t.Helper()
	found := 0
	for _, r := range apitest.Collect(t, s.Runs(t.Context(), scheduler.RunFilter{})) {
		switch r.Task {
		case export.Name():
			var items []string
			for _, item := range apitest.Collect(t, entries.Follow(t.Context(), s, r.ID, 0)) {
				items = append(items, fmt.Sprint(item.Value, " after ", item.Checkpoint))
			}
			apitest.WantLines(t, "export", items, "kept after 0", "abandoned after 1", "resumed after 1")
		case crasher("first").Name(), crasher("second").Name():
			apitest.WantEqual(t, "crashes of a suspect", r.Crashes, 2)
		default:
			continue
		}
		found++
	}
	apitest.WantEqual(t, "exports and suspects", found, 3*len(phases))
}

// finishLevel4Work completes the workflows of [level4Workflows], and checks their results.
func finishLevel4Work(ctx context.Context, t *testing.T, s *scheduler.Scheduler) {
	t.Helper()
	for _, phase := range phases {
		approved, err := approval.Find(ctx, s, phase)
		noError(t, err)
		noError(t, s.RetryNow(ctx, approved.ID()))
		if got, err := approved.Wait(ctx); got != phase || err != nil {
			t.Errorf("approval: got %q, %v; want %q", got, err, phase)
		}

		settled, err := settlement.Find(ctx, s, phase)
		noError(t, err)
		for _, step := range apitest.Collect(t, s.Runs(ctx, scheduler.RunFilter{Parent: settled.ID()})) {
			if step.State == scheduler.Failed { // the generator could not resolve it without a flush
				noError(t, apitest.ErrOf(s.Resolve(ctx, step.ID, "paid by phone")))
			}
		}
		noError(t, proceed.Send(ctx, s, settled.ID(), ""))
		if got, err := settled.Wait(ctx); got != "paid by phone" || err != nil {
			t.Errorf("settlement %s: got %q, %v; want the resolved result", phase, got, err)
		}
	}
}
