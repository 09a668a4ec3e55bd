package ai_test

import (
	"encoding/json"
	"runtime"
	"testing"

	"github.com/escapement-go/scheduler/ai"
	"github.com/escapement-go/scheduler/schedulertest"
)

func TestRollups_HaveBoundedSize(t *testing.T) {
	used := func() uint64 {
		runtime.GC()
		var m runtime.MemStats
		runtime.ReadMemStats(&m)
		return m.HeapAlloc
	}
	before := used()
	hours, days := ai.FullRollups(1000)
	took := float64(used()-before) / (1 << 20)
	t.Logf("%d hours and %d days take %.1f MiB", len(hours), len(days), took)
	if took > 32 {
		t.Errorf("rollups use %.1f MiB, want at most 32", took)
	}

	if len(hours[0]) < 100 || hours[0]["a-task-with-a-name-000999"][2] != 999 {
		t.Errorf("retained %d of 1000 tasks, want the busiest", len(hours[0]))
	}
	for _, v := range []any{hours[0], days[0]} {
		if data, err := json.Marshal(v); err != nil || len(data) > 60<<10 {
			t.Errorf("a record has %d bytes, %v; want 60 KiB at most", len(data), err)
		}
	}
	runtime.KeepAlive(hours)
	runtime.KeepAlive(days)
}

// Followers never prune, so reads must evict.
func TestRollups_EvictOnRead(t *testing.T) {
	withAdvisor(t, ai.Config{}, func(t *testing.T, _ *testApp, _ *schedulertest.Scheduler, a *ai.Advisor) {
		if n, err := ai.CachedHours(t.Context(), a, 30); err != nil || n == 0 || n > 12 {
			t.Errorf("cached %d of 30 days, %v, want about nine", n, err)
		}
	})
}
