package dispatch

import "time"

// Tenants normally compete for worker slots, and are charged for slot time. While a
// rate limit with weighted runs ([store.Spec].Cost) is the bottleneck, they compete for
// its tokens instead. A run of that queue is then metered: it is charged the time that
// the limit takes to refill its tokens, and nothing for its slot.
//
// Such a queue charges one second per second in total, like one busy slot, so it barely
// affects its tenants' share of the slots in other queues.

// A rateContention records whether a queue's rate limit is the bottleneck.
type rateContention struct {
	until   int64  // elapsed ns
	maxCost uint32 // highest cost of a run that was queued or leased
}

// blocked records that the rate limit holds back a run until opens. The limit counts as
// the bottleneck for as long again, which covers the runs that then share the tokens.
func (c *rateContention) blocked(elapsed, opens int64) {
	wait := min(opens-elapsed, maxContention)
	c.until = max(c.until, opens+max(wait, int64(time.Second)))
}

const maxContention = int64(24 * time.Hour) // ns

// meteredCharge returns the usage, in seconds, for starting a run of the given cost, or
// 0 if the run pays for its slot time. See [fairShareScheduler.maxLead] for maxLead.
func (q *queueState) meteredCharge(cost uint32, elapsed int64, maxLead float64) float64 {
	c := &q.contention
	if c.maxCost = max(c.maxCost, cost); q.Rate.N == 0 || c.maxCost <= 1 || elapsed > c.until {
		return 0
	}
	// Scale a slow rate down. Usage is compared only within maxLead, so a larger
	// charge would be forgotten.
	perToken := min(float64(q.Rate.Per)/float64(q.Rate.N)/1e9, maxLead/2/float64(c.maxCost))
	return float64(max(cost, 1)) * perToken
}
