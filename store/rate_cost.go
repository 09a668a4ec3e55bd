package store

// These methods generalize those of [Rate] to a start that consumes cost units; see
// [Spec].Cost. A cost of 0 means 1.

// OpensFor is like [Rate.Opens], but waits until cost rate limit tokens are
// available, or Burst tokens if that is less.
func (r Rate) OpensFor(next int64, cost uint32) int64 {
	if cost > 1 {
		r.Burst -= min(r.Burst, cost-1)
	}
	return r.Opens(next)
}

// Scaled returns a rate whose [Rate.After] and [Rate.Undo] treat one start as cost
// tokens of r.
func (r Rate) Scaled(cost uint32) Rate {
	if cost <= 1 || r.N == 0 {
		return r
	}
	return Rate{N: 1, Per: mulDivCeil(max(r.gap(), 0), int64(cost), 1)}
}
