package releasedata_test

import (
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/store"
)

func TestLongBranches_KeepOrderAndChangedOptions(t *testing.T) {
	for release, level := range releases {
		if level >= store.Level9 {
			withFixture(t, release, "branches", "branches", upgradeBranches)
		}
	}
}

func upgradeBranches(t *testing.T, dir string, a *app) {
	opts := append(branchOptions(func(effect string) { a.effects.Add("%s", effect) }), apitest.Quiet,
		apitest.WithClock(apitest.ClockAt(a.written.Taken.Add(time.Second))), scheduler.WithDataDir(filepath.Join(dir, "data")))
	a.checkSnapshot(t, apitest.Start(t, opts...))

	time.Sleep(3 * time.Hour)
	each := []string{"dispatched after ba", "end a after ba", "end b after b", "report within 5m0s"}
	apitest.WantLines(t, "executed work", slices.Sorted(slices.Values(a.effects.Take())), slices.Sorted(slices.Values(slices.Repeat(each, 2)))...)
}
