package dispatch

import "github.com/escapement-go/scheduler/store"

// The replicated state tracks the order of each key's runs, and which runs are active
// (started but unfinished); see [store.Queue.ControlsAdmission]. A run that waits
// behind another of its key is not queued here. Runs that MaxActive or KeyMaxActive may
// block are queued separately, so they never block active runs or their steps.

// activeRunCount counts the started, unfinished runs of a queue or concurrency key.
type activeRunCount struct {
	applied  int32 // copied from the state
	proposed int32 // first leases that are not applied yet
}

func (a activeRunCount) total() int { return int(a.applied + a.proposed) }

// free returns how many more runs may start under limit. A limit of 0 means no limit.
func (a activeRunCount) free(limit uint32) int { return freePermits(limit, a.total()) }

// activates reports whether starting r would add to the count of started,
// unfinished runs that the queue's MaxActive and KeyMaxActive settings limit.
func (q *queueState) activates(r *store.Run) bool { return q.LimitsActive() && r.NeedsAdmission() }

// countProposed adds (n = 1) or removes (n = -1) a lease in the counts that MaxActive
// and KeyMaxActive limit. It does nothing if the lease is already applied from the
// Raft log, or does not add to the number of started, unfinished runs.
func (l *leaseState) countProposed(n int32) {
	if !l.activates || l.fence != 0 {
		return
	}
	l.queue.active.proposed += n
	if l.key != nil {
		l.key.active.proposed += n
	}
}

// followAdmissions updates the MaxActive and KeyMaxActive counts after a log entry
// is applied. In ordered queues, runs with the same key execute one after another,
// so it also schedules each run whose turn has come.
func (d *Dispatcher) followAdmissions(st *store.State, now clockReading) {
	var q *queueState
	for _, c := range st.AdmissionChanges() {
		if q == nil || q.Name != c.Queue {
			q = d.limits.queue(c.Queue)
			q.syncAdmission(st)
		}
		d.limits.syncKeyActive(st, q, c.KeyID)
		if c.Next.IsZero() {
			continue
		}
		if r := st.LiveRun(c.Next); r != nil && r.State == store.Scheduled {
			d.timers.arm(st, r, now)
		}
	}
}

func (q *queueState) syncAdmission(st *store.State) {
	counts := st.Admission(q.Name)
	q.active.applied, q.behind = int32(counts.Active), counts.Behind
	q.unblock()
}

func (lim *rateAndConcurrencyLimiter) syncKeyActive(st *store.State, q *queueState, id store.KeyID) {
	if q.KeyMaxActive == 0 || id.Key == "" {
		return
	}
	if n := st.KeyActive(id); n > 0 || lim.keys.Get(id) != nil {
		k := lim.key(id)
		k.active.applied = int32(n)
		k.unblock()
	}
}

// claimTurn reports whether a new run in an ordered queue may start, which requires
// that no earlier run has the same key. If so, it reserves the key for the rest of
// this scheduling pass. It cannot see earlier runs in uncommitted log entries; in
// that case, State.Apply rejects the new run's lease.
func (g *schedulingPass) claimTurn(key store.KeyID) bool {
	if g.claimed[key] || g.st.OrderedRuns(key) > 0 {
		return false
	}
	if g.claimed == nil {
		g.claimed = make(map[store.KeyID]bool)
	}
	g.claimed[key] = true
	return true
}
