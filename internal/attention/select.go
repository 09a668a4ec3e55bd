package attention

import (
	"iter"
	"math"
)

// These are functions, not methods, because applications can reach the methods of an Index
// through store.State, which would make them permanent.

// DueBefore is like [Index.With] for the unpaused schedules that may tick before the wall time
// t, which include all with a custom trigger. shift is wall minus elapsed time.
func DueBefore(x *Index, t, shift int64) iter.Seq[*Summary] {
	due := func(tick nextTick, shift int64) bool { return tick.at != 0 && tick.at+shift < t }
	return x.summaries(
		func(d *pageDigest) bool {
			return d.traits&unpredictable != 0 || due(d.soonestWall, 0) || due(d.soonestElapsed, shift)
		},
		func(s *Summary) bool {
			return s.traits()&unpredictable != 0 || s.armed() && s.WallTime(s.Next, shift) < t
		},
	)
}

// Health holds the recent outcomes of a schedule, or the worst outcomes in a page.
type Health struct {
	LastSuccess    int64 // or the creation, if that is later; ns wall
	Failing, Skips uint32
}

// HealthOf returns the health of a schedule. shift is wall minus elapsed time.
func HealthOf(s *Summary, shift int64) Health {
	return Health{max(s.WallTime(s.Done, shift), s.Created), s.Failing, s.Skips}
}

// Unpaused is like [Index.With] for the unpaused schedules. It calls matters before each page,
// with worst-case bounds on the health of its schedules, and skips the page if the result is
// false. matters must not use x.
func Unpaused(x *Index, shift int64, matters func(worst Health) bool) iter.Seq[*Summary] {
	return x.summaries(
		func(d *pageDigest) bool { return matters(d.health.worst(shift)) },
		func(s *Summary) bool { return !s.Paused },
	)
}

// healthBounds holds the extremes of a page's unpaused schedules.
type healthBounds struct {
	lastSuccess    int64 // the earliest among those on the wall clock
	done, created  int64 // the earliest among those on the monotonic clock, whose shift varies
	failing, skips uint32
}

func newHealthBounds() healthBounds {
	return healthBounds{lastSuccess: math.MaxInt64, done: math.MaxInt64, created: math.MaxInt64}
}

func (b *healthBounds) add(s *Summary) {
	b.failing, b.skips = max(b.failing, s.Failing), max(b.skips, s.Skips)
	if s.Elapsed {
		b.done, b.created = min(b.done, s.Done), min(b.created, s.Created)
	} else {
		b.lastSuccess = min(b.lastSuccess, HealthOf(s, 0).LastSuccess)
	}
}

func (b *healthBounds) worst(shift int64) Health {
	h := Health{b.lastSuccess, b.failing, b.skips}
	if b.created != math.MaxInt64 {
		h.LastSuccess = min(h.LastSuccess, max(b.done+shift, b.created))
	}
	return h
}
