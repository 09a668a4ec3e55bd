package dispatch

import (
	"fmt"

	"github.com/escapement-go/scheduler/store"
)

// auditStalls returns the first inconsistency that explains a stalled queue: a leaked permit or a
// missed wake-up. Its cost depends on the leases, not on the backlog. No entry may be in flight.
func (d *Dispatcher) auditStalls(st *store.State, now clockReading) error {
	held := d.tracker.confirmedPermits(st)
	for _, s := range d.stalls.suspects {
		if p := d.ready.partitions.get(d.fair.tenants[s.at.tenant], s.at); s.confirmed && p != nil {
			if err := d.ready.auditPartition(p, held, now); err != nil {
				return err
			}
		}
	}
	return nil
}

// confirmedPermits counts the permits in use. It ignores the leases that st does not confirm.
func (r *leaseTracker) confirmedPermits(st *store.State) permitCounts {
	counts := make(permitCounts)
	for id, l := range r.leases {
		if run := st.LiveRun(id); run != nil && run.State == store.Running && run.Place == store.PlaceHeld {
			counts.add(&l)
		}
	}
	for fence, l := range r.stopping.byFence {
		if stoppingIn(st).HoldsPermit(fence) {
			counts.add(&l)
		}
	}
	for id, k := range r.heldKeys {
		if run := st.LiveRun(id); run != nil && run.HoldsKey() {
			counts[&k.rateAndConcurrencyUsage]++
		}
	}
	return counts
}

// auditPartition checks that p's limits count the given permits, and that dispatch can reach
// its runs unless a closed gate holds them.
func (b *readyQueue) auditPartition(p *pendingRunPartition, held permitCounts, now clockReading) error {
	limits := map[string]*rateAndConcurrencyUsage{"queue": &p.queue.rateAndConcurrencyUsage, "tenant": &p.tenant.rateAndConcurrencyUsage}
	if p.at.key != nil {
		limits["key"] = &p.at.key.rateAndConcurrencyUsage
	}
	for kind, u := range limits {
		if u.busy() != held[u] {
			return fmt.Errorf("%s of the stalled runs in queue %q counts %d permits, but should count %d", kind, p.at.queue, u.busy(), held[u])
		}
	}

	for w := range p.heaps() {
		if !w.isRanked() && !b.heldWithCause(w, now) {
			return fmt.Errorf("run %v of queue %q is blocked although its gates are open", w.head().id, p.at.queue)
		}
	}
	return nil
}

// isRanked reports whether w is in the dispatch order.
func (w *runHeap) isRanked() bool {
	s := w.share
	return s != nil && w.at >= 0 && s.at >= 0 && s.group.at >= 0 && !s.group.held
}
