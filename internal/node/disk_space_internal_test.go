package node

import (
	"testing"

	"github.com/escapement-go/scheduler/internal/node/storageops"
	"github.com/escapement-go/scheduler/store/boltstore"
)

func TestDiskMonitor_PressureLevel(t *testing.T) {
	const mib, gib = 1 << 20, 1 << 30
	for name, test := range map[string]struct {
		space   boltstore.Space
		reserve *int64
		want    overloadLevel
	}{
		"little data, little space": {space: boltstore.Space{Free: 5 * mib, LiveRuns: 100, LiveBytes: 40_000, HistoryBytes: mib}},
		"long history, no backlog":  {space: boltstore.Space{Free: 200 * mib, HistoryBytes: 100 * gib}},
		"history fills the disk":    {space: boltstore.Space{Free: 50 * mib, HistoryBytes: gib}, want: red},
		"history was pruned":        {space: boltstore.Space{Free: 50 * mib, Reusable: gib, HistoryBytes: gib}},
		"large backlog fits":        {space: boltstore.Space{Free: gib, LiveRuns: 1e6, LiveBytes: 50 * gib}},
		"large backlog barely fits": {space: boltstore.Space{Free: 700 * mib, LiveRuns: 1e6, LiveBytes: 50 * gib}, want: yellow},
		"many small runs":           {space: boltstore.Space{Free: gib, LiveRuns: 1e7, LiveBytes: gib}, want: red},
		"free space not reported":   {space: boltstore.Space{Reusable: mib, LiveBytes: gib}},
		"fixed reserve":             {space: boltstore.Space{Free: gib}, reserve: new(int64(gib)), want: red},
		"disabled":                  {space: boltstore.Space{Free: 1, LiveBytes: gib}, reserve: new(int64)},
	} {
		t.Run(name, func(t *testing.T) {
			c := backpressureController{disk: storageops.DiskMonitor{FixedReserve: test.reserve}}
			c.disk.SetSpace(test.space)
			got := green
			if m := c.diskMetric(); m != nil {
				got = m.level(1)
			}
			if got != test.want {
				t.Errorf("got level %q, want %q", got, test.want)
			}
		})
	}
}
