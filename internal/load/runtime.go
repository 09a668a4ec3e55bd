package load

import (
	"math"
	"runtime/metrics"
	"slices"
)

// A runtimeSampler measures goroutine scheduling latency between samples.
type runtimeSampler struct {
	before []uint64 // histogram at the previous sample
}

// A worker's health score falls from 100 to 10 as latency or memory use rises from the
// lower threshold to the higher one.
const (
	shortWait, longWait        = 1e-3, 50e-3 // p99 scheduling latency, seconds
	highMemory, criticalMemory = 0.70, 0.95  // fraction of the memory limit
	minSamples                 = 100         // fewer samples are ignored
)

// score lowers r for scheduling latency, and for the live heap as a fraction of GOMEMLIMIT.
func (v *runtimeSampler) score(r *Report) {
	read := []metrics.Sample{{Name: "/sched/latencies:seconds"}, {Name: "/gc/heap/live:bytes"}, {Name: "/gc/gomemlimit:bytes"}}
	metrics.Read(read)
	wait := v.wait(read[0].Value.Float64Histogram())
	full := float64(read[1].Value.Uint64()) / float64(read[2].Value.Uint64()) // about 0 without a limit
	r.Lower(Score(math.Log(wait), math.Log(shortWait), math.Log(longWait)), CPU)
	r.Lower(Score(full, highMemory, criticalMemory), Memory)
}

// wait returns the p99 goroutine scheduling latency since the previous call, in seconds.
func (v *runtimeSampler) wait(h *metrics.Float64Histogram) float64 {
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
