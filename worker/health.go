package worker

import (
	"math"
	"runtime/metrics"
	"slices"
	"sync"

	"github.com/escapement-go/scheduler/internal/clock"
)

// A goroutineLatencySampler measures goroutine scheduling latency between samples.
type goroutineLatencySampler struct {
	mu     sync.Mutex // guards before
	before []uint64   // histogram at the previous sample
}

// A worker's health score falls from 100 to 10 as latency or memory use rises from the
// lower threshold to the higher one.
const (
	shortWait, longWait        = 1e-3, 50e-3 // p99 scheduling latency, seconds
	highMemory, criticalMemory = 0.70, 0.95  // fraction of the memory limit
	minSamples                 = 100         // fewer samples are ignored
)

// Health scores the process from 10 (overloaded) to 100 (healthy). It returns the lower
// of two scores: one for goroutine scheduling latency since the previous call, and one
// for the live heap as a fraction of GOMEMLIMIT.
func (p *Pool) Health() int {
	if clock.Virtual() {
		return 100 // machine load must not affect virtual-time tests
	}
	v := &p.health
	v.mu.Lock()
	defer v.mu.Unlock()

	read := []metrics.Sample{{Name: "/sched/latencies:seconds"}, {Name: "/gc/heap/live:bytes"}, {Name: "/gc/gomemlimit:bytes"}}
	metrics.Read(read)
	wait := v.wait(read[0].Value.Float64Histogram())
	full := float64(read[1].Value.Uint64()) / float64(read[2].Value.Uint64()) // about 0 without a limit
	return min(score(math.Log(wait), math.Log(shortWait), math.Log(longWait)), score(full, highMemory, criticalMemory))
}

// score maps a metric to a health score, from 100 at good down to 10 at bad.
func score(x, good, bad float64) int {
	return int(100 - 90*min(max((x-good)/(bad-good), 0), 1))
}

// wait returns the p99 goroutine scheduling latency since the previous call, in seconds.
func (v *goroutineLatencySampler) wait(h *metrics.Float64Histogram) float64 {
	all, since := uint64(0), slices.Clone(h.Counts)
	for i := range since {
		if i < len(v.before) {
			since[i] -= v.before[i]
		}
		all += since[i]
	}
	v.before = append(v.before[:0], h.Counts...)
	if all < minSamples {
		return shortWait
	}

	longest := all / 100
	for i, n := range slices.Backward(since) {
		if n > longest {
			return max(h.Buckets[i], shortWait)
		}
		longest -= n
	}
	return shortWait
}
