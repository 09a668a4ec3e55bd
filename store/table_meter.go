package store

import (
	"cmp"
	"iter"
	"slices"
)

// meterTable tracks usage against per-key concurrency limits and rate limits.
//
// An idle meter is equivalent to none. A key's meter is evicted when its last run
// ends, if possible; the rest are swept whenever the table has doubled.
type meterTable struct {
	*base
	byKey   KeyMap[meter, *meter] // queues, tenants and call quotas set only KeyID.Queue
	changed []*meter              // changed since the last flush
	sweepAt int                   // size that triggers the next sweep

	last struct { // caches the last lookup
		spec  *Spec
		key   string
		byKey *meter
	}
}

type meter struct {
	Keyed
	busy       uint32 // runs holding a permit for the key
	changedPos uint32 // 1 + index in meterTable.changed, or 0
	next       int64  // see [Rate.Opens]
	stored     bool   // may have a stored row
}

// minSweepSize is the size up to which the table is never swept.
const minSweepSize = 4096

func newMeterTable(b *base) meterTable { return meterTable{base: b} }

// ensure returns a meter, creating it if necessary.
func (s *meterTable) ensure(id KeyID) *meter { return s.byKey.At(s.byKey.Hash(id), id) }

// ofRun returns the meter of a run's key.
func (s *meterTable) ofRun(r *Run) *meter {
	if s.last.byKey == nil || s.last.key != r.Key || s.last.spec != r.Spec {
		s.last.spec, s.last.key, s.last.byKey = r.Spec, r.Key, s.byKey.At(r.hash, r.KeyID())
	}
	return s.last.byKey
}

// acquire counts a run against its key.
func (s *meterTable) acquire(r *Run) { s.ofRun(r).busy++ }

// release reverts acquire.
func (s *meterTable) release(r *Run) {
	m := s.ofRun(r)
	if m.busy--; s.idle(m) {
		s.evict(m)
	}
}

// idle reports whether a meter can be evicted. One within an unsettled leap cannot,
// because it may need correcting.
func (s *meterTable) idle(m *meter) bool { return m.busy == 0 && s.passed(m.next) }

func (s *meterTable) evict(m *meter) {
	if m.stored {
		s.dirty.Paces[m.Name()] = nil
	}
	if m.changedPos > 0 {
		last := len(s.changed) - 1
		s.changed[m.changedPos-1], s.changed[last].changedPos = s.changed[last], m.changedPos
		s.changed[last] = nil
		s.changed = s.changed[:last]
	}
	if s.last.byKey == m {
		s.last.byKey = nil
	}
	s.byKey.Delete(m)
}

// allows reports whether a rate permits a start now. The first test is a fast path.
func (s *meterTable) allows(r Rate, m *meter) bool {
	return m.next <= s.meta.Elapsed || r.Opens(m.next) <= s.meta.Elapsed
}

// charge counts a start.
func (s *meterTable) charge(r Rate, m *meter) { s.set(m, r.After(m.next, s.meta.Elapsed)) }

// refund reverts a start, unless the meter has lapsed: other nodes may have evicted it.
func (s *meterTable) refund(r Rate, m *meter) {
	if !s.passed(m.next) {
		s.set(m, r.Undo(m.next))
	}
}

func (s *meterTable) set(m *meter, next int64) {
	if m.next = next; m.changedPos == 0 {
		s.changed = append(s.changed, m)
		m.changedPos = uint32(len(s.changed))
	}
}

func (s *meterTable) load(r *Rated) {
	m := s.ensure(KeyNamed(r.Key))
	m.next, m.stored = r.Next, true
}

// take adds the changed meters to a flush. A lapsed meter needs no row, and its old
// row is deleted so that a leap correction cannot revive it.
func (s *meterTable) take(f *Flush) {
	for _, m := range s.changed {
		m.changedPos = 0
		switch {
		case !s.passed(m.next):
			name := m.Name()
			m.stored, f.Paces[name] = true, &Rated{name, m.next}
		case m.stored:
			m.stored = false
			f.Paces[m.Name()] = nil
		}
	}
	clear(s.changed)
	s.changed = s.changed[:0]
}

// reset clears the rate state of the selected meters.
func (s *meterTable) reset(of iter.Seq[KeyID], which func(KeyID) bool) {
	for id := range of { // order does not matter
		m := s.byKey.Get(id)
		if m == nil || !which(id) {
			continue
		}
		if m.busy == 0 {
			s.evict(m)
		} else {
			s.set(m, 0)
		}
	}
}

// sweep evicts idle meters once the table has doubled.
func (s *meterTable) sweep() {
	if s.byKey.Len() <= max(s.sweepAt, minSweepSize) {
		return
	}
	for _, m := range slices.Collect(s.byKey.All()) { // order does not matter
		if s.idle(m) {
			s.evict(m)
		}
	}
	s.sweepAt = 2 * s.byKey.Len()
}

// ahead returns the rate states that have not lapsed, sorted by key.
func (s *meterTable) ahead() (list []*Rated) {
	for m := range s.byKey.All() {
		if m.next > s.meta.Elapsed {
			list = append(list, &Rated{m.Name(), m.next})
		}
	}
	slices.SortFunc(list, func(a, b *Rated) int { return cmp.Compare(a.Key, b.Key) })
	return list
}

func (s *meterTable) correctLeap(c *leapCorrection) {
	for m := range s.byKey.All() { // order does not matter
		if right := c.shift(m.next, false); right != m.next {
			s.set(m, right)
		}
	}
}

// NextStart returns the argument for [Rate.Opens] for a key or, if only Queue is
// set, for a queue.
func (s *queueTable) NextStart(of KeyID) int64 {
	if m := s.meters.byKey.Get(of); m != nil {
		return m.next
	}
	return 0
}

// StartsAhead returns the rate states of all keys, queues and tenants whose
// theoretical next start is in the future.
func (s *queueTable) StartsAhead() []*Rated {
	return slices.DeleteFunc(s.meters.ahead(), func(r *Rated) bool { return r.Key[0] == 1 }) // omit call quotas
}
