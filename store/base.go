package store

import (
	"iter"
	"math"
	"slices"
)

// base is what all parts of a [State] stand on: where in the log the state is, what time it is there, what the entry that is
// being applied has told, and which rows have changed since they were last written to disk.
//
// A part changes its own data, puts the new row into dirty, and emits an event. So a flush has all that changed, without a
// search.
type base struct {
	meta   Meta
	specs  Specs
	events []Event // of the entry that is being applied

	dirty  *Flush // what has changed since the last flush was taken
	taken  *Flush // the flush that is being written; nil: there is none
	window uint32 // number of the flush that dirty becomes, from 1

	between func() // see [State.Rest]; mostly nil
}

func newBase() *base {
	return &base{meta: Meta{Format: Level1, Level: Level1}, dirty: newFlush(0), window: 1}
}

// Meta returns the state's position and clocks.
func (s *base) Meta() Meta { return s.meta }

// follow moves the clocks to the times of an entry. It returns what has to be corrected if the entry says that a part of a
// leap has not been, nil if nothing has.
func (s *base) follow(b *Batch) *correction {
	before := s.meta
	s.meta.Wall = b.Wall
	s.meta.Elapsed = max(before.Elapsed, b.Elapsed)
	if b.Known {
		s.meta.Known = &Moment{s.meta.Wall, s.meta.Elapsed}
	}

	switch leap := before.Leap; {
	case b.Leap == LeapInDoubt && (leap == nil || leap.Term != s.meta.Term): // the leader says it until it is applied
		next := &Leap{Wall: before.Wall, Term: s.meta.Term}
		if leap != nil {
			next.Wall, next.Over = leap.Wall, slices.Clip(leap.Over)
		}
		next.Over = append(next.Over, Span{before.Elapsed, s.meta.Elapsed})
		s.meta.Leap = next
	case b.Leap == LeapSettled && leap != nil:
		s.meta.Leap = nil
		if known := before.Known; known != nil && !b.Known { // the elapsed clock stays ahead of where it was
			s.meta.Known = &Moment{known.Wall, known.Elapsed + b.False}
		}
		if b.False > 0 {
			return leap.correction(b.False)
		}
	}
	return nil
}

// now returns the stamped time of a clock.
func (s *base) now(c Clock) int64 {
	if c == Wall {
		return s.meta.Wall
	}
	return s.meta.Elapsed
}

// in returns the elapsed time in d ns, now if d is negative; the end of the clock's
// range if it is beyond.
func (s *base) in(d int64) int64 {
	return s.meta.Elapsed + min(max(d, 0), math.MaxInt64-s.meta.Elapsed)
}

// until returns the nanoseconds until r is due by the stamped clocks.
func (s *base) until(r *Run) int64 {
	if r.Clock == Wall {
		return r.Due - s.meta.Wall
	}
	return r.Due - s.meta.Elapsed
}

// elapsedAt returns the elapsed time at which a clock shows, or has shown, a time.
func (s *base) elapsedAt(c Clock, t int64) int64 { return s.meta.Elapsed + t - s.now(c) }

// over reports whether an elapsed time has come for what cannot be undone.
func (s *base) over(t int64) bool { return t <= s.meta.Elapsed && !s.meta.Leap.Passed(t) }

// expired reports whether a run has expired for sure. One that is in doubt may not start
// either, see [RunMore.expiredBy].
func (s *base) expired(m *RunMore) bool { return m.ExpireAt != 0 && s.over(m.ExpireAt) }

func (s *base) emit(e Event) {
	s.events = append(s.events, e)
	if s.between != nil {
		s.between()
	}
}

// unflushed returns the flushes whose rows are not yet known to be durable, the older one first.
func (s *base) unflushed() []*Flush {
	if s.taken == nil {
		return []*Flush{s.dirty}
	}
	return []*Flush{s.taken, s.dirty}
}

// Unflushed returns the number of rows not yet known to be durable.
func (s *base) Unflushed() int {
	n := s.dirty.rows()
	if s.taken != nil {
		n += s.taken.rows()
	}
	return n
}

// UnflushedEvents yields the journal rows not yet known to be durable, in log
// order.
func (s *base) UnflushedEvents() iter.Seq[PackedEvents] {
	return func(yield func(PackedEvents) bool) {
		for _, f := range s.unflushed() {
			for _, row := range f.Events {
				if !yield(row) {
					return
				}
			}
		}
	}
}

// UnflushedTicks yields the ledger rows that are not yet known to be durable, in
// the order of deciding.
func (s *base) UnflushedTicks() iter.Seq[*Tick] {
	return func(yield func(*Tick) bool) {
		for _, f := range s.unflushed() {
			rows := f.Ticks // they are never changed, but a prune may put others in their place
			for i := range rows {
				if !yield(&rows[i].Tick) {
					return
				}
			}
		}
	}
}

// A ChangedVersion is a version of a schedule that was made, or forgotten: then it is nil.
type ChangedVersion struct {
	Key     VersionKey
	Version *ScheduleVersion
}

// UnflushedVersions yields the changes of versions that are not yet known to be durable. The changes of one version are in order.
func (s *base) UnflushedVersions() iter.Seq[ChangedVersion] {
	return func(yield func(ChangedVersion) bool) {
		for _, f := range s.unflushed() {
			for key, v := range f.Versions {
				if !yield(ChangedVersion{key, v}) {
					return
				}
			}
		}
	}
}
