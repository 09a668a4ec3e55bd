package store

import (
	"iter"
	"math"
	"slices"

	"github.com/escapement-go/scheduler/internal/format"
)

// stateMachineContext is shared by all components of a [State]: the log position, the
// clocks, the current log entry's events and the changes not yet on disk.
// Components add each change to dirty, so a flush needs no scan.
type stateMachineContext struct {
	meta   Meta
	specs  Specs
	events []Event // emitted by the current entry

	dirty       *Flush // changes since the last TakeFlush
	flushing    *Flush // the flush being written, or nil
	flushNumber uint32 // sequence number of dirty, from 1

	throttle func() // see [State.Rest]; usually nil
}

func newStateMachineContext() *stateMachineContext {
	return &stateMachineContext{meta: Meta{Format: Level1, Level: Level1}, dirty: newFlush(0), flushNumber: 1}
}

// Meta returns the state's log position and clocks.
func (s *stateMachineContext) Meta() Meta { return s.meta }

// advanceClocks copies the wall time and monotonic time of log entry b into the state.
// After an outage, the monotonic time jumps by the estimated downtime (see [Leap]). If
// b reports that the jump was too long, the result describes how to correct the
// timestamps already stored. Otherwise the result is nil.
func (s *stateMachineContext) advanceClocks(b *Batch) *LeapCorrection {
	before := s.meta
	s.meta.Wall = b.Wall
	s.meta.Elapsed = max(before.Elapsed, b.Elapsed)
	if b.Known {
		s.meta.Known = &Moment{s.meta.Wall, s.meta.Elapsed}
	}
	if b.Boot != nil && format.BootClock.Open(s) {
		s.meta.Boot = b.Boot
	}

	switch leap := before.Leap; {
	case b.Leap == LeapInDoubt && (leap == nil || leap.Term != s.meta.Term): // the leader repeats it until it is applied
		next := &Leap{Wall: before.Wall, Term: s.meta.Term}
		if leap != nil {
			next.Wall, next.Over = leap.Wall, slices.Clip(leap.Over)
		}
		next.Over = append(next.Over, Span{before.Elapsed, s.meta.Elapsed})
		s.meta.Leap = next
	case b.Leap == LeapSettled && leap != nil && before.Correction == nil: // likewise
		s.meta.Leap = nil
		if known := before.Known; known != nil && !b.Known { // the elapsed clock keeps the excess
			s.meta.Known = &Moment{known.Wall, known.Elapsed + b.False}
		}
		if b.False > 0 {
			return &LeapCorrection{Leap: leap, Excess: b.False, At: s.meta.Elapsed}
		}
	}
	return nil
}

// now returns the time of the log entry being applied, in ns. Each entry has both a
// wall-clock time and a monotonic time, and c selects which one to return.
func (s *stateMachineContext) now(c Clock) int64 {
	if c == Wall {
		return s.meta.Wall
	}
	return s.meta.Elapsed
}

// after returns the monotonic time d ns from now, or now if d < 0, capped at MaxInt64.
func (s *stateMachineContext) after(d int64) int64 {
	return s.meta.Elapsed + min(max(d, 0), math.MaxInt64-s.meta.Elapsed)
}

// timeUntilDue returns the time left until r is due, in ns, as of the current log entry.
func (s *stateMachineContext) timeUntilDue(r *Run) int64 { return r.Due - s.now(r.Clock) }

// elapsedAt converts a time on clock c to the monotonic clock.
func (s *stateMachineContext) elapsedAt(c Clock, t int64) int64 { return s.meta.Elapsed + t - s.now(c) }

// passed reports whether t, a time on the cluster's monotonic clock, has certainly
// been reached. Use it for irreversible decisions, such as expiry.
// After an outage, the clock jumps ahead by the estimated downtime (see [Leap]).
// The estimate comes from a wall clock, which may be wrong. If the jump skipped
// over t, passed returns false until the wall clock is verified and any error in
// the estimate is corrected.
func (s *stateMachineContext) passed(t int64) bool {
	c := s.meta.Correction
	return t <= s.meta.Elapsed && !s.meta.Leap.Passed(t) && (c == nil || !c.Leap.Passed(t))
}

// expired reports whether a run's start deadline has certainly passed. Unlike
// [RunMore.expiredBy], it allows for clock errors; see [stateMachineContext.passed].
func (s *stateMachineContext) expired(m *RunMore) bool {
	return m.ExpireAt != 0 && s.passed(m.ExpireAt)
}

// sleepEnded reports whether r is a workflow's timer that is due. As for a delayed run,
// unverified downtime counts, unless it has proved wrong and is being corrected.
func (s *stateMachineContext) sleepEnded(r *Run) bool {
	if r.Step == nil || r.Step.Kind != StepSleep || !format.SleepAcrossLeap.Open(s) {
		return false
	}
	return r.More.expiredBy(s.meta.Elapsed) && !s.CorrectingLeap()
}

func (s *stateMachineContext) emit(e Event) {
	s.events = append(s.events, e)
	if s.throttle != nil {
		s.throttle()
	}
}

// emitOutcome emits an event for n, the new version of run r. If r was leased, the
// event identifies the lease that ended.
func (s *stateMachineContext) emitOutcome(kind EventKind, r, n *Run, outcome Outcome) {
	e := Event{Kind: kind, Run: n, Outcome: outcome}
	if r.State == Running {
		e.Session, e.Fence = r.Session, r.Fence
	}
	s.emit(e)
}

// unflushed returns the batches of changes that may not be on disk yet. The batch being
// written, if any, comes first. The batch that is collecting new changes comes last.
func (s *stateMachineContext) unflushed() []*Flush {
	if s.flushing == nil {
		return []*Flush{s.dirty}
	}
	return []*Flush{s.flushing, s.dirty}
}

// Unflushed returns the number of changed records not yet known to be on disk.
func (s *stateMachineContext) Unflushed() int {
	n := s.dirty.rows()
	if s.flushing != nil {
		n += s.flushing.rows()
	}
	return n
}

// UnflushedEvents yields the encoded events not yet known to be durable, in log order.
func (s *stateMachineContext) UnflushedEvents() iter.Seq[PackedEvents] {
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

// UnflushedTicks yields the tick outcomes not yet known to be durable, oldest first.
func (s *stateMachineContext) UnflushedTicks() iter.Seq[*Tick] {
	return func(yield func(*Tick) bool) {
		for _, f := range s.unflushed() {
			rows := f.Ticks // immutable, but a prune may replace the slice
			for i := range rows {
				if !yield(&rows[i].Tick) {
					return
				}
			}
		}
	}
}

// A ChangedVersion is a schedule version that was written or, if Version is nil, deleted.
type ChangedVersion struct {
	Key     VersionKey
	Version *ScheduleVersion
}

// UnflushedVersions yields the writes and deletions of schedule versions that may not
// be on disk yet. If one version changed several times, the changes come in order.
func (s *stateMachineContext) UnflushedVersions() iter.Seq[ChangedVersion] {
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
