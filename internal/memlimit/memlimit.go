// Package memlimit measures how close the process is to its memory limit, and counts the
// kills that enforce it.
package memlimit

import (
	"math"
	"runtime"
	"runtime/metrics"
	"time"
)

// unlimited is the value of an unset limit, as in [runtime/debug.SetMemoryLimit].
const unlimited = math.MaxInt64

// A memoryUsage is the Go runtime's memory use, in bytes.
type memoryUsage struct {
	live uint64 // heap after the last collection
	peak uint64 // total expected just before the next collection
	gogc uint64 // percent by which the heap grows between collections
}

func (m memoryUsage) plus(live uint64) memoryUsage {
	m.live += live
	m.peak += live + live/100*m.gogc
	return m
}

func readMemoryUsage() memoryUsage {
	s := []metrics.Sample{
		{Name: "/gc/heap/live:bytes"},
		{Name: "/gc/heap/goal:bytes"},
		{Name: "/gc/gogc:percent"},
		{Name: "/memory/classes/total:bytes"},
		{Name: "/memory/classes/heap/objects:bytes"},
		{Name: "/memory/classes/heap/free:bytes"},
		{Name: "/memory/classes/heap/released:bytes"},
	}
	metrics.Read(s)
	value := func(i int) uint64 { return s[i].Value.Uint64() }
	live, goal, gogc, total, objects, idle := value(0), value(1), int64(value(2)), value(3), value(4), value(5)+value(6)

	m := memoryUsage{live: live, peak: total - idle, gogc: uint64(max(gogc, 0))}
	if gogc >= 0 && goal > objects { // GOGC=off has no meaningful goal
		m.peak += goal - objects
	}
	return m
}

// fractionOfLimit returns memory use as a fraction of the soft limit (GOMEMLIMIT) or the hard
// limit (the cgroup's), whichever is lower. For the soft limit it ignores garbage,
// which the runtime collects to stay below that limit. For the hard limit it uses
// the peak, since by default the heap grows to twice its live size.
func (m memoryUsage) fractionOfLimit(soft, hard uint64) float64 {
	if soft <= hard {
		return float64(m.live) / float64(max(soft, 1))
	}
	return float64(m.peak) / float64(max(hard, 1))
}

// A Collector keeps [Meter.Usage] current. Usage changes only with a garbage collection, and a
// process that allocates little may go two minutes without one. The zero value is ready;
// calls must not overlap.
type Collector struct {
	cycles uint64    // collections completed at the previous call
	next   time.Time // earliest time to force another
}

// Forced collections take at most a tenth of the time.
const (
	collectorShare   = 10
	minCollectionGap = 2 * time.Second
)

// Refresh collects garbage and waits for that, unless the runtime has done so since the
// previous call or the last forced collection was too recent.
func (c *Collector) Refresh() {
	if started := time.Now(); completedCycles() == c.cycles && !started.Before(c.next) {
		runtime.GC()
		c.next = started.Add(max(collectorShare*time.Since(started), minCollectionGap))
	}
	c.cycles = completedCycles()
}

func completedCycles() uint64 {
	s := []metrics.Sample{{Name: "/gc/cycles/total:gc-cycles"}}
	metrics.Read(s)
	return s[0].Value.Uint64()
}
