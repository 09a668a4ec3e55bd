// Package spread summarizes durations as percentiles.
package spread

import (
	"cmp"
	"fmt"
	"slices"
	"sync"
	"time"
)

// A SortedDurations is a set of durations in ascending order.
type SortedDurations []time.Duration

// Of sorts the durations in place and returns them.
func Of(ds []time.Duration) SortedDurations {
	slices.Sort(ds)
	return ds
}

// At returns the nearest-rank percentile p (0 to 100), or 0 if the sample is empty.
func (s SortedDurations) At(p float64) time.Duration {
	if len(s) == 0 {
		return 0
	}
	return s[int(p/100*float64(len(s)-1)+0.5)]
}

// Below counts the durations under the limit.
func (s SortedDurations) Below(limit time.Duration) int {
	n, _ := slices.BinarySearch(s, limit)
	return n
}

// String returns the percentiles of the sample in ms.
func (s SortedDurations) String() string {
	if len(s) == 0 {
		return "no sample"
	}
	return fmt.Sprintf("p50 %-8s p90 %-8s p99 %-8s max %-8s ms (n=%d)",
		Ms(s.At(50)), Ms(s.At(90)), Ms(s.At(99)), Ms(s.At(100)), len(s))
}

// Ms returns a duration in ms with three decimals.
func Ms(d time.Duration) string { return fmt.Sprintf("%.3f", float64(d)/1e6) }

// Median sorts values in place and returns the lower median.
func Median[T cmp.Ordered](values []T) T {
	var none T
	if len(values) == 0 {
		return none
	}
	slices.Sort(values)
	return values[(len(values)-1)/2]
}

// A Recorder collects durations. It is safe for concurrent use.
type Recorder struct {
	mu  sync.Mutex // guards all
	all []time.Duration
}

// Add records d.
func (r *Recorder) Add(d time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.all = append(r.all, d)
}

// Take returns and clears the recorded durations.
func (r *Recorder) Take() SortedDurations {
	r.mu.Lock()
	defer r.mu.Unlock()
	all := r.all
	r.all = nil
	return Of(all)
}
