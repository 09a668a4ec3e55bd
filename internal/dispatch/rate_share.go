package dispatch

import "time"

// A rateShare divides a weighted rate limit ([store.Spec].Cost) among tenants. While
// that limit is the bottleneck of its queue, the next run belongs to the tenant that has
// used the fewest tokens for its weight. Otherwise slot time decides, as in other queues.
//
// The two accounts are separate. With a common one, a tenant that is busy in another
// queue would get no tokens, and one that uses up a rate limit would get no slots.
//
// The method is start-time fair queuing, so an idle tenant earns no credit.
type rateShare struct {
	weighted bool  // a run with a cost has been queued
	until    int64 // the limit is the bottleneck until then, elapsed ns

	level   float64            // the turn of the run that started last
	turns   map[string]float64 // weighted tokens at which each tenant may start next
	highest float64            // of turns
}

const (
	// maxContention limits how long (ns) a rate limit counts as the bottleneck after it opens.
	maxContention = int64(24 * time.Hour)
	// maxTurns is the number of tenants at which a rateShare starts over. A stream of new
	// tenants would otherwise use unlimited memory and starve the others.
	maxTurns = 1 << 14
)

// blocked records that the rate limit holds back a run until opens. The limit counts as
// the bottleneck for as long again, which covers the runs that then share the tokens.
func (s *rateShare) blocked(elapsed, opens int64) {
	wait := min(opens-elapsed, maxContention)
	s.until = max(s.until, opens+max(wait, int64(time.Second)))
}

// active reports whether tokens, rather than slot time, order the queue's tenants.
func (s *rateShare) active(elapsed int64) bool { return s.weighted && elapsed <= s.until }

func (s *rateShare) turn(t *tenantState) float64 { return max(s.turns[t.Name], s.level) }

// charge records the start of one of t's runs.
func (s *rateShare) charge(t *tenantState, cost uint32) {
	if s.turns == nil || len(s.turns) >= maxTurns {
		s.turns, s.level = make(map[string]float64), s.highest
	}
	s.level = s.turn(t)
	next := s.level + float64(max(cost, 1))/t.weight()
	s.turns[t.Name], s.highest = next, max(s.highest, next)
}

// first returns the heap in g whose tenant is next. Ties go to the longest wait. The cost
// is linear in the number of tenants, which is affordable at the pace of a rate limit.
func (s *rateShare) first(g *perQueueReadyRuns) *runHeap {
	best, least := g.shares[0], s.turn(g.shares[0].tenant)
	for _, other := range g.shares[1:] {
		if turn := s.turn(other.tenant); turn < least || turn == least && other.head().before(best.head()) {
			best, least = other, turn
		}
	}
	return best.heaps[0]
}

// precedes reports whether c should be leased before b, which may be no run.
func (c *leaseCandidate) precedes(b *leaseCandidate) bool {
	if q := c.input.queue; b.heap != nil && q == b.input.queue && q.rateShare.active(c.input.elapsed) {
		if x, y := q.rateShare.turn(c.input.tenant), q.rateShare.turn(b.input.tenant); x != y {
			return x < y
		}
	}
	return c.before(&b.runSortKey)
}
