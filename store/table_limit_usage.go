package store

import (
	"cmp"
	"slices"

	"github.com/escapement-go/scheduler/internal/threshold"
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
	permits    uint32 // runs holding a permit for the key
	changedPos uint32 // 1 + index in rateAndConcurrencyTable.changed, or 0
	next       int64  // see [Rate.Opens]
	excess     int64  // see [Rated].Excess
	stored     bool   // may have a stored row
}

// refilledAt returns the monotonic time by which all spent tokens are refilled,
// including those spent under an earlier, higher Burst (see [Rated].Excess).
func (u *rateAndConcurrencyUsage) refilledAt() int64 { return saturatingAdd(u.next, u.excess) }

func (u *rateAndConcurrencyUsage) row() *Rated { return &Rated{u.Name(), u.next, u.excess} }

// minSweepSize is the number of concurrency keys above which idle ones are purged.
var minSweepSize = threshold.New(4096, 1)

func (t *rateAndConcurrencyTable) ensure(id KeyID) *rateAndConcurrencyUsage {
	return t.byKey.At(t.byKey.Hash(id), id)
}

func (t *rateAndConcurrencyTable) keyUsage(r *Run) *rateAndConcurrencyUsage {
	if t.last.byKey == nil || t.last.key != r.Key || t.last.spec != r.Spec {
		t.last.spec, t.last.key, t.last.byKey = r.Spec, r.Key, t.byKey.At(r.keyHash, r.KeyID())
	}
	return t.last.byKey
}

func (t *rateAndConcurrencyTable) acquire(r *Run) { t.keyUsage(r).permits++ }

func (t *rateAndConcurrencyTable) release(r *Run) {
	u := t.keyUsage(r)
	if u.permits--; t.idle(u) {
		t.evict(u)
	}
}

// idle reports whether u can be deleted: it has no concurrency permits in use, and
// all its spent tokens are refilled.
func (t *rateAndConcurrencyTable) idle(u *rateAndConcurrencyUsage) bool {
	return u.permits == 0 && t.rateExpired(u)
}

func (t *rateAndConcurrencyTable) rateExpired(u *rateAndConcurrencyUsage) bool {
	// Unverified downtime (see [Leap]) does not count toward the refill.
	return t.passed(u.next) && (u.excess == 0 || t.passed(u.refilledAt()))
}

func (t *rateAndConcurrencyTable) evict(u *rateAndConcurrencyUsage) {
	if u.stored {
		t.dirty.Paces[u.Name()] = nil
	}
	if u.changedPos > 0 {
		last := len(t.changed) - 1
		t.changed[u.changedPos-1], t.changed[last].changedPos = t.changed[last], u.changedPos
		t.changed[last] = nil
		t.changed = t.changed[:last]
	}
	if t.last.byKey == u {
		t.last.byKey = nil
	}
	t.byKey.Delete(u)
}

// allows reports whether the rate limit permits a run of the given cost to start now.
func (t *rateAndConcurrencyTable) allows(r Rate, u *rateAndConcurrencyUsage, cost uint32) bool {
	return u.next <= t.meta.Elapsed || r.OpensFor(u.next, cost) <= t.meta.Elapsed
}

func (t *rateAndConcurrencyTable) charge(r Rate, u *rateAndConcurrencyUsage) {
	if unused := t.meta.Elapsed - u.next; unused > 0 {
		u.excess = max(u.excess-unused, 0)
	}
	t.set(u, r.After(u.next, t.meta.Elapsed))
}

// refund gives back to rate limiter u the tokens that one run spent to start. It does
// nothing if u's token bucket is full. Other nodes may already have deleted a full
// limiter, so changing u would leave the nodes with different states.
func (t *rateAndConcurrencyTable) refund(r Rate, u *rateAndConcurrencyUsage) {
	if !t.passed(u.next) {
		t.set(u, r.Undo(u.next))
	}
}

func (t *rateAndConcurrencyTable) set(u *rateAndConcurrencyUsage, next int64) {
	if u.next = next; u.changedPos == 0 {
		t.changed = append(t.changed, u)
		u.changedPos = uint32(len(t.changed))
	}
}

func (t *rateAndConcurrencyTable) load(r *Rated) {
	u := t.ensure(KeyNamed(r.Key))
	u.next, u.excess, u.stored = r.Next, r.Excess, true
}

// addToFlush adds the changed rate limiters to f, the next write to disk.
func (t *rateAndConcurrencyTable) addToFlush(f *Flush) {
	for _, u := range t.changed {
		u.changedPos = 0
		switch {
		case !t.rateExpired(u):
			row := u.row()
			u.stored, f.Paces[row.Key] = true, row
		case u.stored:
			// Delete a refilled limiter's row. Otherwise the row could throttle runs
			// again after a clock correction.
			u.stored = false
			f.Paces[u.Name()] = nil
		}
	}
	clear(t.changed)
	t.changed = t.changed[:0]
}

// sweep deletes idle concurrency keys' counters each time the table doubles in size.
func (t *rateAndConcurrencyTable) sweep() {
	if t.byKey.Len() <= max(t.sweepAt, minSweepSize.Get()) {
		return
	}
	for _, u := range slices.Collect(t.byKey.All()) { // order does not matter
		if t.idle(u) {
			t.evict(u)
		}
	}
	t.sweepAt = 2 * t.byKey.Len()
}

// unexpiredRates returns the rate limiters that have not fully refilled, sorted by key.
func (t *rateAndConcurrencyTable) unexpiredRates() (list []*Rated) {
	for u := range t.byKey.All() {
		if u.refilledAt() > t.meta.Elapsed {
			list = append(list, u.row())
		}
	}
	slices.SortFunc(list, func(a, b *Rated) int { return cmp.Compare(a.Key, b.Key) })
	return list
}

func (t *rateAndConcurrencyTable) correctLeap(c *clockJumpAdjuster) {
	for u := range t.byKey.All() { // order does not matter
		if corrected := c.shift(u.next, false); corrected != u.next {
			t.set(u, corrected)
		}
	}
}

// NextStart returns the monotonic time, in ns, at which a rate limiter's token bucket
// is full again, or 0 if none is recorded. Pass it to [Rate.Opens] to find when the
// next run may start. id names a concurrency key or, if only id.Queue is set, a whole
// queue.
func (t *queueTable) NextStart(id KeyID) int64 {
	if u := t.usage.byKey.Get(id); u != nil {
		return u.next
	}
	return 0
}

// StartsAhead returns the state of each queue, tenant and concurrency key rate limiter
// that is ahead of the clock. A limiter is ahead when recent run starts have spent
// tokens that are not yet refilled.
func (t *queueTable) StartsAhead() []*Rated {
	return slices.DeleteFunc(t.usage.unexpiredRates(), func(r *Rated) bool {
		return r.Next <= t.meta.Elapsed || r.Key[0] == 1 // omit call quotas
	})
}
