package store

import (
	"math/bits"
	"slices"
)

// A Field is a bit set of the dimensions by which runs are grouped.
type Field uint8

// The dimensions by which runs can be grouped for counting.
const (
	ByMinute Field = 1 << iota // of the time in the run's ID
	ByHour
	ByTask
	ByState
	ByQueue
	ByTenant
	ByCause
)

// A Group is the key under which runs are counted. Unused dimensions are zero.
type Group struct {
	Time                int64 // start of the minute or hour, in Unix ms
	Task, Queue, Tenant string
	State               RunState
	Cause               Cause
}

// GroupOf returns the key under which a run is counted when grouping by these fields.
func (by Field) GroupOf(r *Run, wall, elapsed int64) (g Group) {
	g = by.Of(Group{Time: r.ID.millis(), Task: r.Spec.Task, Queue: r.Spec.Queue, Tenant: r.Spec.Tenant})
	if by&ByState != 0 {
		g.State = r.Phase(wall, elapsed)
	}
	if by&ByCause != 0 {
		g.Cause = r.Cause()
	}
	return g
}

// Of returns a copy of the grouping key g with only the receiver's dimensions kept. For
// example, ByTask.Of(g) keeps g.Task and zeroes the other fields.
func (by Field) Of(g Group) Group {
	g.Time = by.Time(g.Time)
	if by&ByTask == 0 {
		g.Task = ""
	}
	if by&ByQueue == 0 {
		g.Queue = ""
	}
	if by&ByTenant == 0 {
		g.Tenant = ""
	}
	if by&ByState == 0 {
		g.State = 0
	}
	if by&ByCause == 0 {
		g.Cause = 0
	}
	return g
}

// Time truncates a Unix time in ms to the minute for [ByMinute] or the hour for
// [ByHour]. It returns 0 if neither is selected.
func (by Field) Time(ms int64) int64 {
	switch {
	case by&ByMinute != 0:
		return ms - ms%60_000
	case by&ByHour != 0:
		return ms - ms%3_600_000
	}
	return 0
}

// A Tally holds run counts grouped by attributes such as task, queue and state.
type Tally map[Group]*Counted

// Counted holds the statistics of a group of runs: their number, durations and failures.
type Counted struct {
	N    int64
	Took Histogram // durations of the finished runs

	FailedAttempts int64 // sum of [Run.FailedAttempts]
	EverFailed     int64 // runs with at least one failed attempt
}

// Of returns the counter for a group of runs, creating it if necessary.
func (t Tally) Of(g Group) *Counted {
	c := t[g]
	if c == nil {
		c = new(Counted)
		t[g] = c
	}
	return c
}

// Clone returns a deep copy.
func (c *Counted) Clone() *Counted {
	clone := *c
	clone.Took = slices.Clone(c.Took)
	return &clone
}

// Merge adds the run counts and durations of o to c.
func (c *Counted) Merge(o *Counted) {
	c.N += o.N
	c.FailedAttempts += o.FailedAttempts
	c.EverFailed += o.EverFailed
	c.Took.Merge(o.Took)
}

// Add counts n runs with the given duration in ns (0 if unfinished). n may be negative.
func (c *Counted) Add(n int64, duration int64) {
	c.N += n
	if duration > 0 {
		c.Took.Add(BinOf(duration), n)
	}
}

// AddRun adds n copies of r to c's run count, duration histogram and failure counts.
// A negative n removes them.
func (c *Counted) AddRun(n int64, r *Run) {
	c.Add(n, r.Took())
	if failed := r.FailedAttempts(); failed > 0 {
		c.FailedAttempts += n * failed
		c.EverFailed += n
	}
}

// A Histogram counts runs by duration. It is accurate to 1%, or to 1 µs for durations
// below 64 µs.
type Histogram []Bin

// A Bin is a histogram bucket.
type Bin struct {
	At uint16 // bucket number; see [BinOf]
	N  int64
}

// binsPerOctave is the number of bins between consecutive powers of two.
const binsPerOctave = 64

// BinOf returns the histogram bucket for a duration in ns. Buckets ascend with duration.
func BinOf(duration int64) uint16 {
	us := uint64(max(duration, 0)) >> 10 // approximately µs
	if us < binsPerOctave {
		return uint16(us)
	}
	shift := bits.Len64(us) - bits.Len64(binsPerOctave)
	return uint16(shift*binsPerOctave + int(us>>shift))
}

// BinTime returns the midpoint of a histogram bucket in ns.
func BinTime(bin uint16) int64 {
	shift := max(int(bin)/binsPerOctave-1, 0)
	us := int64(bin) - int64(shift)*binsPerOctave
	return (us<<10 + 1<<9) << shift
}

// Add adds n runs to a histogram bucket.
func (h *Histogram) Add(bin uint16, n int64) {
	i, found := slices.BinarySearchFunc(*h, bin, func(b Bin, at uint16) int { return int(b.At) - int(at) })
	if !found {
		*h = slices.Insert(*h, i, Bin{At: bin})
	}
	if (*h)[i].N += n; (*h)[i].N == 0 {
		*h = slices.Delete(*h, i, i+1)
	}
}

// Merge adds all runs of another histogram.
func (h *Histogram) Merge(other Histogram) {
	merged := *h
	if !merged.covers(other) {
		merged = make(Histogram, 0, len(*h)+len(other))
		for i, j := 0, 0; i < len(*h) || j < len(other); {
			switch {
			case j == len(other) || i < len(*h) && (*h)[i].At <= other[j].At:
				if j < len(other) && (*h)[i].At == other[j].At {
					j++
				}
				merged, i = append(merged, (*h)[i]), i+1
			default:
				merged, j = append(merged, Bin{At: other[j].At}), j+1
			}
		}
	}
	i := 0
	for _, b := range other {
		for merged[i].At != b.At {
			i++
		}
		merged[i].N += b.N
	}
	*h = merged
}

func (h Histogram) covers(other Histogram) bool {
	i := 0
	for _, b := range other {
		for i < len(h) && h[i].At < b.At {
			i++
		}
		if i == len(h) || h[i].At != b.At {
			return false
		}
	}
	return true
}

// N returns the number of runs in the histogram.
func (h Histogram) N() (n int64) {
	for _, b := range h {
		n += b.N
	}
	return n
}

// Quantile returns the duration in ns at a quantile from 0 to 1, or 0 if h is empty.
func (h Histogram) Quantile(quantile float64) int64 {
	rank := max(int64(quantile*float64(h.N())+0.999999), 1)
	for _, b := range h {
		if rank -= b.N; rank <= 0 {
			return BinTime(b.At)
		}
	}
	return 0
}
