package releasedata_test

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/store"
)

func TestLongRegions_KeepTenantsAndTicks(t *testing.T) {
	for release, level := range releases {
		if level >= store.Level8 {
			withFixture(t, release, "regions", "regions", upgradeRegions)
		}
	}
}

// Only one region's process returns, and the other's schedule must not move to it.
func upgradeRegions(t *testing.T, dir string, a *app) {
	tick, err := os.ReadFile(filepath.Join(dir, "tick"))
	noError(t, err)

	opts := append(regionOptions("east", func(effect string) { a.effects.Add("%s", effect) }), apitest.Quiet,
		apitest.WithClock(apitest.ClockAt(a.written.Taken.Add(time.Second))), scheduler.WithDataDir(filepath.Join(dir, "data")))
	a.checkSnapshot(t, apitest.Start(t, opts...))

	time.Sleep(2 * time.Hour)
	apitest.WantLines(t, "executed work", slices.Sorted(slices.Values(a.effects.Take())),
		"books of "+string(tick), "levy of east for east", "levy of west for west")
}
