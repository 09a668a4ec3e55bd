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
	recent, older clockOffsetEstimate
}

type clockOffsetEstimate struct {
	at     time.Time // zero if unset
	offset int64     // ns
}

// driftSpan is the minimum period for measuring drift. With offsets accurate to
// about 100 µs, it resolves about 2 ppm.
const driftSpan = time.Minute

type clockOffsetSample struct{ offset, roundTrip int64 } // ns

// add records a round trip: the local send time, the peer's wall time and the local
// receive time, in ns. The sample is ignored if the local clock stepped back.
func (e *clockOffsetEstimator) add(sent, peerTime, received int64) {
	roundTrip := received - sent
	if roundTrip < 0 {
		return
	}

	e.mu.Lock()
	defer e.mu.Unlock()
	e.samples[e.n%len(e.samples)] = clockOffsetSample{sent + roundTrip/2 - peerTime, max(roundTrip, 1)}
	e.n++
}

// best returns the clock offset and its error in ns, or zeros without samples.
func (e *clockOffsetEstimator) best() (offset, margin int64) {
	e.mu.Lock()
	defer e.mu.Unlock()

	samples := e.samples[:min(e.n, len(e.samples))]
	if len(samples) == 0 {
		return 0, 0
	}
	s := slices.MinFunc(samples, func(a, b clockOffsetSample) int { return cmp.Compare(a.roundTrip, b.roundTrip) })
	return s.offset, (s.roundTrip + 1) / 2
}

// drift returns how fast the clock offset is changing, in seconds per second. It
// compares the current offset with one saved by an earlier call, so it returns 0
// until driftSpan has passed since the first call.
func (e *clockOffsetEstimator) drift(at time.Time) float64 {
	offset, margin := e.best()
	if margin == 0 {
		return 0
	}

	e.mu.Lock()
	defer e.mu.Unlock()

	switch {
	case e.recent.at.IsZero():
		e.recent = clockOffsetEstimate{at, offset}
	case at.Sub(e.recent.at) >= driftSpan:
		e.older, e.recent = e.recent, clockOffsetEstimate{at, offset}
	}

	if e.older.at.IsZero() {
		return 0
	}
	return float64(offset-e.older.offset) / float64(at.Sub(e.older.at))
}

// minimumOffset returns the value closest to zero within offset ± margin, so that
// measurement error is not mistaken for clock skew.
func minimumOffset(offset, margin int64) int64 {
	if offset < 0 {
		return min(offset+margin, 0)
	}
	return max(offset-margin, 0)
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
