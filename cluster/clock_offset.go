package cluster

import (
	"cmp"
	"slices"
	"sync"
	"time"
)

// clockOffsetEstimator estimates how far the local wall clock is ahead of a peer's. Like
// NTP's clock filter (RFC 5905 §10), it uses the recent sample with the shortest
// round trip, whose error is at most half that trip.
type clockOffsetEstimator struct {
	mu      sync.Mutex
	samples [8]clockOffsetSample
	n       int

	// Earlier estimates, one driftSpan apart, for measuring drift.
	old, older clockOffsetEstimate
}

type clockOffsetEstimate struct {
	at     time.Time // zero if unset
	offset int64     // ns
}

// driftSpan is the minimum period for measuring drift. With offsets accurate to
// about 100 µs, it resolves about 2 ppm.
const driftSpan = time.Minute

type clockOffsetSample struct{ offset, trip int64 } // ns

// add records a round trip: the local send time, the peer's wall time and the local
// receive time, in ns. The sample is ignored if the local clock stepped back.
func (o *clockOffsetEstimator) add(sent, theirs, received int64) {
	trip := received - sent
	if trip < 0 {
		return
	}

	o.mu.Lock()
	defer o.mu.Unlock()
	o.samples[o.n%len(o.samples)] = clockOffsetSample{sent + trip/2 - theirs, max(trip, 1)}
	o.n++
}

// best returns the clock offset and its error in ns, or zeros without samples.
func (o *clockOffsetEstimator) best() (by, bound int64) {
	o.mu.Lock()
	defer o.mu.Unlock()

	have := o.samples[:min(o.n, len(o.samples))]
	if len(have) == 0 {
		return 0, 0
	}
	s := slices.MinFunc(have, func(a, b clockOffsetSample) int { return cmp.Compare(a.trip, b.trip) })
	return s.offset, (s.trip + 1) / 2
}

// drift returns how fast the clock offset is changing, in seconds per second. It
// compares the current offset with one saved by an earlier call, so it returns 0
// until driftSpan has passed since the first call.
func (o *clockOffsetEstimator) drift(at time.Time) float64 {
	by, bound := o.best()
	if bound == 0 {
		return 0
	}

	o.mu.Lock()
	defer o.mu.Unlock()

	switch {
	case o.old.at.IsZero():
		o.old = clockOffsetEstimate{at, by}
	case at.Sub(o.old.at) >= driftSpan:
		o.older, o.old = o.old, clockOffsetEstimate{at, by}
	}

	if o.older.at.IsZero() {
		return 0
	}
	return float64(by-o.older.offset) / float64(at.Sub(o.older.at))
}

// minimumOffset returns the smallest clock offset consistent with a measurement of
// offset ± by, so that measurement error is not mistaken for clock skew.
func minimumOffset(offset, by int64) int64 {
	if offset < 0 {
		return min(offset+by, 0)
	}
	return max(offset-by, 0)
}

// median returns the median clock offset. For an even count it picks the middle
// value closer to zero, since a tie does not show which clocks are wrong.
func median(offsets []int64) int64 {
	slices.Sort(offsets)
	low, high := offsets[(len(offsets)-1)/2], offsets[len(offsets)/2]
	if abs(low) < abs(high) {
		return low
	}
	return high
}

func abs(n int64) int64 { return max(n, -n) }
