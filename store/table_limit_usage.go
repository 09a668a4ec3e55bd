package store

import (
	"cmp"
	"slices"
)

// rateAndConcurrencyTable tracks usage against per-key concurrency limits and rate limits.
//
// An entry is idle if it holds no permits and its token bucket is full. Deleting an
// idle entry does not change behavior. A key's entry is deleted when its last run
// ends, if it is idle by then. Other idle entries are deleted each time the table
// doubles in size.
type rateAndConcurrencyTable struct {
	*stateMachineContext
	byKey   KeyMap[rateAndConcurrencyUsage, *rateAndConcurrencyUsage] // queues, tenants and call quotas set only KeyID.Queue
	changed []*rateAndConcurrencyUsage                                // changed since the last flush
	sweepAt int                                                       // size that triggers the next sweep

	last struct { // caches the last lookup
		spec  *Spec
		key   string
		byKey *rateAndConcurrencyUsage
	}
}

type rateAndConcurrencyUsage struct {
	Keyed
	busy       uint32 // runs holding a permit for the key
	changedPos uint32 // 1 + index in rateAndConcurrencyTable.changed, or 0
	next       int64  // see [Rate.Opens]
	excess     int64  // see [Rated].Excess
	stored     bool   // may have a stored row
}

// paidOffAt returns the monotonic time by which all tokens spent from m will have
// refilled, including those spent under an earlier, higher Burst.
func (m *rateAndConcurrencyUsage) paidOffAt() int64 { return saturatingAdd(m.next, m.excess) }

func (m *rateAndConcurrencyUsage) row() *Rated { return &Rated{m.Name(), m.next, m.excess} }

// minSweepSize is the size up to which the table is never swept.
const minSweepSize = 4096

func (s *rateAndConcurrencyTable) ensure(id KeyID) *rateAndConcurrencyUsage {
	return s.byKey.At(s.byKey.Hash(id), id)
}

func (s *rateAndConcurrencyTable) ofRun(r *Run) *rateAndConcurrencyUsage {
	if s.last.byKey == nil || s.last.key != r.Key || s.last.spec != r.Spec {
		s.last.spec, s.last.key, s.last.byKey = r.Spec, r.Key, s.byKey.At(r.hash, r.KeyID())
	}
	return s.last.byKey
}

func (s *rateAndConcurrencyTable) acquire(r *Run) { s.ofRun(r).busy++ }

// release frees r's permit for its concurrency key, and deletes the key's counters if idle.
func (s *rateAndConcurrencyTable) release(r *Run) {
	m := s.ofRun(r)
	if m.busy--; s.idle(m) {
		s.evict(m)
	}
}

// idle reports whether m holds no concurrency permits and its rate limit has fully
// recovered. Unverified downtime (see [Leap]) does not count toward recovery.
func (s *rateAndConcurrencyTable) idle(m *rateAndConcurrencyUsage) bool {
	return m.busy == 0 && s.rateExpired(m)
}

func (s *rateAndConcurrencyTable) rateExpired(m *rateAndConcurrencyUsage) bool {
	return s.passed(m.next) && (m.excess == 0 || s.passed(m.paidOffAt()))
}

func (s *rateAndConcurrencyTable) evict(m *rateAndConcurrencyUsage) {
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

// allows reports whether the rate limit permits a run of the given cost to start now.
func (s *rateAndConcurrencyTable) allows(r Rate, m *rateAndConcurrencyUsage, cost uint32) bool {
	return m.next <= s.meta.Elapsed || r.OpensFor(m.next, cost) <= s.meta.Elapsed
}

func (s *rateAndConcurrencyTable) charge(r Rate, m *rateAndConcurrencyUsage) {
	if unused := s.meta.Elapsed - m.next; unused > 0 {
		m.excess = max(m.excess-unused, 0)
	}
	s.set(m, r.After(m.next, s.meta.Elapsed))
}

// refund returns the tokens of one run start to the rate limiter m. It does nothing
// if the bucket has already refilled: other nodes may have deleted m as idle, and
// all replicas must reach the same state.
func (s *rateAndConcurrencyTable) refund(r Rate, m *rateAndConcurrencyUsage) {
	if !s.passed(m.next) {
		s.set(m, r.Undo(m.next))
	}
}

func (s *rateAndConcurrencyTable) set(m *rateAndConcurrencyUsage, next int64) {
	if m.next = next; m.changedPos == 0 {
		s.changed = append(s.changed, m)
		m.changedPos = uint32(len(s.changed))
	}
}

func (s *rateAndConcurrencyTable) load(r *Rated) {
	m := s.ensure(KeyNamed(r.Key))
	m.next, m.excess, m.stored = r.Next, r.Excess, true
}

// addToFlush adds the changed rate limit states to f. Expired states are deleted
// instead, so that a later clock correction cannot make them apply again.
func (s *rateAndConcurrencyTable) addToFlush(f *Flush) {
	for _, m := range s.changed {
		m.changedPos = 0
		switch {
		case !s.rateExpired(m):
			row := m.row()
			m.stored, f.Paces[row.Key] = true, row
		case m.stored:
			m.stored = false
			f.Paces[m.Name()] = nil
		}
	}
	clear(s.changed)
	s.changed = s.changed[:0]
}

// sweep deletes idle concurrency keys' counters each time the table doubles in size.
func (s *rateAndConcurrencyTable) sweep() {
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

// ahead returns the unexpired rate limit states, sorted by key.
func (s *rateAndConcurrencyTable) ahead() (list []*Rated) {
	for m := range s.byKey.All() {
		if m.paidOffAt() > s.meta.Elapsed {
			list = append(list, m.row())
		}
	}
	slices.SortFunc(list, func(a, b *Rated) int { return cmp.Compare(a.Key, b.Key) })
	return list
}

func (s *rateAndConcurrencyTable) correctLeap(c *clockJumpAdjuster) {
	for m := range s.byKey.All() { // order does not matter
		if right := c.shift(m.next, false); right != m.next {
			s.set(m, right)
		}
	}
}

// NextStart returns a rate limiter's state, which [Rate.Opens] converts to the time
// of the next allowed start. The argument identifies a concurrency key or, if only
// its Queue field is set, a whole queue.
func (s *queueTable) NextStart(of KeyID) int64 {
	if m := s.meters.byKey.Get(of); m != nil {
		return m.next
	}
	return 0
}

// StartsAhead returns the state of every concurrency key, queue and tenant rate
// limiter whose token bucket is not full.
func (s *queueTable) StartsAhead() []*Rated {
	return slices.DeleteFunc(s.meters.ahead(), func(r *Rated) bool {
		return r.Next <= s.meta.Elapsed || r.Key[0] == 1 // omit call quotas
	})
}
