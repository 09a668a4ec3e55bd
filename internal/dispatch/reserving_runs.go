package dispatch

import "github.com/escapement-go/scheduler/store"

// A run at the front of its tier may reserve capacity, at the expense of
// others: rate limit tokens ([rateLimitReservation]), worker resources
// ([resourceReservation]) or, by preemption, a slot. It may do so only if it could use
// them. The gates alone do not establish that, because they stop at the first closed
// one and do not see the state or the key of a run in a shared partition.

// reservesAt reports whether the run reserves something while it waits at gate g.
func (l *runStartCandidate) reservesAt(g *runStartCondition) bool {
	if g.reserve != nil {
		return l.cost > 1
	}
	return g.name == "worker" && (l.class == store.Critical || len(l.at.uses()) > 0)
}

// removeUnready removes the first run of w if it cannot start for a reason that its
// gates, given by l, do not show. It reports whether it did.
func (b *readyQueue) removeUnready(w *runHeap, st *store.State, l *runStartCandidate) bool {
	head := w.head()
	if !w.isReady(head, st) {
		b.pop(w) // an event queues it again if it becomes ready
		return true
	}

	if head.loose == 0 {
		return false
	}
	keyed := *l
	if keyed.key = b.looseKeys.keys[head.loose-1]; !keyed.keyBlocks() {
		return false
	}
	e, key := b.pop(w)
	return !b.admitKey(key, st.LiveRun(e.id), l)
}

// isReady reports whether entry e of w is current, and its run is neither paused nor behind
// another run of an ordered key.
func (w *runHeap) isReady(e *queuedRun, st *store.State) bool {
	r := st.LiveRun(e.id)
	return w.isCurrent(e, r) && st.PausedBy(r) == nil && (!w.partition.queue.Ordered || !st.AwaitsTurn(r))
}

// lastingGate returns the gate at which a run should wait, given the first closed one.
// That is a later gate if the run would still be blocked once it had its reservation.
// Busy workers do not count: a run that needed both at one instant could starve.
func (l *runStartCandidate) lastingGate(first *runStartCondition) *runStartCondition {
	for i := len(gates) - 1; &gates[i] != first; i-- {
		if g := &gates[i]; g.name != "worker" && g.name != "due" && g.blocks(l) {
			return g
		}
	}
	return first
}
