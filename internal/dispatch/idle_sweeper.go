package dispatch

import "time"

// sweepPause is the time (ns) between two slices of a sweep.
const sweepPause = int64(5 * time.Millisecond)

// An idleSweeper drops the queues and tenants that are idle and have no configuration. There
// may be a million, so a sweep visits at most sliceSize of them for each log entry.
type idleSweeper struct {
	queues  sweepList[*queueState]
	tenants sweepList[*tenantState]
	next    int64 // earliest next slice, elapsed ns
}

// A sweepList holds the values of a map in an order in which a sweep can be resumed.
type sweepList[T any] struct {
	items []T
	left  int // the sweep has yet to visit items[:left]
}

func (l *sweepList[T]) add(item T) { l.items = append(l.items, item) }

// sweep visits items until their costs have used up budget, and returns the rest of it.
func (l *sweepList[T]) sweep(budget int, visit func(T) (cost int, remove bool)) int {
	for l.left > 0 && budget > 0 {
		l.left--
		cost, remove := visit(l.items[l.left])
		budget -= cost
		if remove {
			last := len(l.items) - 1
			l.items[l.left] = l.items[last]
			clear(l.items[last:])
			l.items = l.items[:last]
		}
	}
	return budget
}

func (s *idleSweeper) active() bool { return s.queues.left+s.tenants.left > 0 }

// begin starts a sweep, unless one is in progress.
func (s *idleSweeper) begin() {
	if !s.active() {
		s.queues.left, s.tenants.left, s.next = len(s.queues.items), len(s.tenants.items), 0
	}
}

// sleep returns the time until the next slice is due, capped at limit. Both are in ns.
func (s *idleSweeper) sleep(elapsed, limit int64) int64 {
	if !s.active() {
		return limit
	}
	return min(limit, s.next-elapsed)
}

// sweepIdle performs the next slice of a sweep if it is due. It also resets the abandoned
// key breakers of the queues that it visits.
func (lim *rateAndConcurrencyLimiter) sweepIdle(e *logEntryBuilder) {
	s := &lim.fair.sweeper
	if !s.active() || e.elapsed < s.next {
		return
	}
	s.next = e.elapsed + sweepPause

	var abandoned abandonedKeys
	budget := s.queues.sweep(sliceSize.Get(), func(q *queueState) (int, bool) {
		if q.idle() {
			delete(lim.queues, q.Name)
			return 1, true
		}
		return 1 + abandoned.find(lim, e, q), false
	})
	lim.expireKeyBreakers(e, abandoned)
	s.tenants.sweep(budget, func(t *tenantState) (int, bool) { return 1, lim.fair.forgetIfIdle(t, e.elapsed) })
}

// forgetIfIdle drops t if it is idle and has no configuration, and reports whether it did.
func (f *fairShareScheduler) forgetIfIdle(t *tenantState, elapsed int64) bool {
	if t.own != &noSettings || t.inherited || !t.unused() || t.next > elapsed {
		return false
	}
	for _, s := range t.shares {
		delete(s.group.of, t)
	}
	t.shares = nil // a timer may still unblock the tenant
	delete(f.tenants, t.name())
	delete(f.active, t)
	return true
}
