package dispatch

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// followRevoked limits how long the leader waits for canceled handlers to stop. A
// workflow's cleanup steps, and runs that need such a handler's permit, wait for its report.
// A lost worker never reports, so each worker with such handlers gets a deadline. If
// the worker is disconnected at its deadline, [leaseTracker.endRevoked] ends the wait.
func (r *leaseTracker) followRevoked(st *store.State, elapsed int64) {
	maps.DeleteFunc(r.revoked, func(session uint64, _ int64) bool { return !st.HasRevoked(session) })
	for session := range st.RevokedSessions() {
		ses, exists := st.Session(session)
		gone := ses.Ended && !ses.Worker && restarted(st, &ses)
		switch _, tracked := r.revoked[session]; {
		case !exists || gone:
			r.revoked[session] = elapsed
		case !tracked || r.workers[session] != nil:
			r.revoked[session] = elapsed + r.lostAfter(&ses)
		}
	}
}

// endRevoked adds commands to e that end the leases of canceled or timed-out
// attempts. Normally the worker's report ends such a lease. endRevoked covers the
// cases in which no report will come: the worker was lost, or never received the run.
func (r *leaseTracker) endRevoked(e *logEntryBuilder) {
	lost := r.deliveries.takeUnstarted(e.st)
	for session, due := range r.revoked {
		if due > e.elapsed || r.workers[session] != nil {
			continue
		}
		r.revoked[session] = e.elapsed + int64(time.Second) // the entry is in flight
		for l := range e.st.RevokedLeases() {
			if l.Session == session {
				lost = append(lost, l)
			}
		}
	}

	// A fixed order keeps simulations reproducible.
	slices.SortFunc(lost, func(a, b store.RevokedLease) int { return cmp.Compare(a.Fence, b.Fence) })
	for _, l := range lost[:min(len(lost), maxOrphans.Get())] {
		e.add(store.Command{Kind: store.KindEndLease, EndLease: &store.EndLease{Run: l.Run, Fence: l.Fence, Reason: store.WorkerLost}})
	}
}

// followHeldKey makes a workflow count toward its concurrency key's limit while its
// cleanup steps execute. Otherwise another run with that key could start during the
// cleanup. The workflow counts for as long as [store.Run.HoldsKey] is true.
func (r *leaseTracker) followHeldKey(run *store.Run) {
	switch k, counted := r.heldKeys[run.ID]; {
	case counted == run.HoldsKey():
	case counted:
		delete(r.heldKeys, run.ID)
		k.permits[store.PlaceHeld]--
		k.unblock()
	default:
		if k = r.limits.keyOf(run); k != nil {
			r.heldKeys[run.ID] = k
			k.permits[store.PlaceHeld]++
			k.last = run.ID
		}
	}
}
