package store

// These methods generalize those of [Rate] to a start that consumes cost units; see
// [Spec].Cost. A cost of 0 means 1.

// OpensFor returns the earliest monotonic time, in ns, at which the rate limit
// allows a start that consumes cost tokens. A cost above Burst requires only a full
// bucket. next is the limiter's state, as for [Rate.Opens].
func (r Rate) OpensFor(next int64, cost uint32) int64 {
	if cost > 1 {
		r.Burst -= min(r.Burst, cost-1)
	}
	return r.Opens(next)
}

// Scaled adapts r for a run that consumes cost tokens instead of one. Call
// [Rate.After] on the result to charge those tokens, and [Rate.Undo] to refund them.
func (r Rate) Scaled(cost uint32) Rate {
	if cost <= 1 || r.N == 0 {
		return r
	}
	return Rate{N: 1, Per: mulDivCeil(max(r.interval(), 0), int64(cost), 1)}
}
