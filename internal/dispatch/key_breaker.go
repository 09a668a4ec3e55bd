package dispatch

import (
	"cmp"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// A concurrencyKeyCircuitBreaker is the [circuitBreaker] of one concurrency key.
type concurrencyKeyCircuitBreaker struct {
	circuitBreaker
	state       store.Shut
	countsUntil int64 // when the counts have left the window, elapsed ns
}

// keyBreakerTTL is how long (ns) a concurrency key's circuit breaker stays tripped if
// no run tests it for recovery. It frees the state of keys that are never used again.
const keyBreakerTTL = int64(24 * time.Hour)

// breakerState returns a concurrency key's circuit breaker state. k may be nil.
func (k *concurrencyKeyUsage) breakerState() store.Shut {
	if k == nil || k.breaker == nil {
		return store.Shut{}
	}
	return k.breaker.state
}

// idle reports whether the breaker, which may be nil, has no state worth keeping.
func (b *concurrencyKeyCircuitBreaker) idle(elapsed int64) bool {
	return b == nil || b.state.Pause == 0 && b.countsUntil <= elapsed
}

func (k *concurrencyKeyUsage) syncBreaker(st *store.State, elapsed int64) {
	was, state := k.breakerState(), st.KeyBreaker(k.KeyID)
	if state == was {
		return
	}
	next := &concurrencyKeyCircuitBreaker{state: state}
	if k.breaker != nil {
		next.drainsUntil = k.breaker.drainsUntil
	}
	next.followRelease(was, state, elapsed)
	k.breaker = next
	k.unblock()
}

func (lim *rateAndConcurrencyLimiter) recordKeyAttempt(l *leaseState, outcome store.Outcome) {
	if l.key.breaker == nil {
		l.key.breaker = new(concurrencyKeyCircuitBreaker)
	}
	b, cfg := l.key.breaker, l.queue.KeyBreaker
	b.countsUntil = lim.elapsed + min(cfg.Within, store.Never-lim.elapsed)
	if next := b.record(cfg, b.state, l.keyProbe, outcome, lim.elapsed); next != b.state {
		lim.setKeyBreaker(l.key, next)
	}
}

// setKeyBreaker trips or resets a concurrency key's circuit breaker;
// proposeBreakers replicates the change.
func (lim *rateAndConcurrencyLimiter) setKeyBreaker(k *concurrencyKeyUsage, next store.Shut) {
	k.breaker = &concurrencyKeyCircuitBreaker{state: next}
	lim.changedKeys = append(lim.changedKeys, &store.Queue{Name: k.Name(), Shut: next})
}

// abandonedKeys lists concurrency keys whose circuit breaker has outlasted keyBreakerTTL.
type abandonedKeys []store.KeyID

// find adds the abandoned keys of q, and returns the number of keys that it examined. It
// examines only a sample, which the map's order makes random.
func (a *abandonedKeys) find(lim *rateAndConcurrencyLimiter, e *logEntryBuilder, q *queueState) (examined int) {
	for id := range e.st.TrippedKeys(q.Name) {
		if state := lim.key(id).breakerState(); state.Pause > 0 && e.elapsed-state.Until > keyBreakerTTL {
			*a = append(*a, id)
		}
		examined++
		if examined == maxDecisions.Get() {
			break
		}
	}
	return examined
}

// expireKeyBreakers resets the circuit breakers of abandoned concurrency keys. A
// tripped breaker normally resets after a probe run succeeds. An unused key gets no
// probe run, so its breaker is reset after keyBreakerTTL instead.
func (lim *rateAndConcurrencyLimiter) expireKeyBreakers(e *logEntryBuilder, expired abandonedKeys) {
	slices.SortFunc(expired, func(a, b store.KeyID) int { return cmp.Compare(a.Name(), b.Name()) }) // sorted for determinism
	for _, id := range expired[:min(len(expired), maxDecisions.Get())] {
		lim.setKeyBreaker(lim.key(id), store.Shut{})
	}
	lim.proposeBreakers(e)
}
