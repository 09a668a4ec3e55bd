package store

import (
	"math"
	"math/bits"
)

// changeRate switches a limiter to a new rate, carrying over its available tokens. It
// resets the limiter instead if either rate is unlimited or the format is below [Level2].
func (t *rateAndConcurrencyTable) changeRate(id KeyID, from, to Rate) {
	switch u := t.byKey.Get(id); {
	case u == nil || from == to:
	case t.AtLevel(Level2) && from.N > 0 && to.N > 0:
		t.convertBucket(u, from, to)
	case u.permits == 0:
		t.evict(u)
	default:
		u.excess = 0
		t.set(u, 0)
	}
}

// convertBucket converts u's token bucket to a new rate limit, preserving the number of
// available tokens. A lower Burst caps that number, and a higher Burst adds to it.
//
// Tokens that were spent under an earlier, higher Burst are not granted again until
// they have refilled. Otherwise, repeatedly lowering and raising Burst would bypass
// the limit.
func (t *rateAndConcurrencyTable) convertBucket(u *rateAndConcurrencyUsage, from, to Rate) {
	now := t.meta.Elapsed
	if u.refilledAt() <= now {
		return // other nodes may have evicted it
	}

	// All amounts are refill times at the new rate, in ns.
	oldGap, newGap := max(from.interval(), 1), max(to.interval(), 1)
	spent := mulDivCeil(u.refilledAt()-now, newGap, oldGap)
	missing := mulDivCeil(max(u.next-now, 0), newGap, oldGap)
	if growth := int64(max(to.Burst, 1)) - int64(max(from.Burst, 1)); growth >= 0 {
		missing += min(mulDivCeil(growth, newGap, 1), spent-missing)
	} else {
		missing -= min(mulDivCeil(-growth, newGap, 1), missing)
	}

	u.excess = spent - missing
	t.set(u, saturatingAdd(now, missing))
}

// mulDivCeil returns a*b/c for a, b >= 0 and c > 0, rounded up and capped at MaxInt64.
func mulDivCeil(a, b, c int64) int64 {
	hi, lo := bits.Mul64(uint64(a), uint64(b))
	if hi >= uint64(c) {
		return math.MaxInt64
	}
	quo, rem := bits.Div64(hi, lo, uint64(c))
	return saturatingAdd(int64(min(quo, math.MaxInt64)), int64(min(rem, 1)))
}

// saturatingAdd returns a+b for b >= 0, capped at MaxInt64.
func saturatingAdd(a, b int64) int64 { return min(a, math.MaxInt64-b) + b }
