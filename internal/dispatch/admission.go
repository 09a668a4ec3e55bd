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

// countProposed makes a lease count toward MaxActive and KeyMaxActive while Raft is
// still replicating it. Pass 1 to start counting and -1 to stop. It ignores leases
// that are exempt from those limits, or that the replicated state already counts.
func (l *leaseState) countProposed(n int32) {
	if !l.activates || l.fence != 0 {
		return
	}
	l.queue.active.proposed += n
	if l.key != nil {
		l.key.active.proposed += n
	}
}

// followAdmissions runs after a log entry is applied. It updates the active run counts
// that MaxActive and KeyMaxActive limit. It also schedules runs whose turn has come in
// an ordered queue, where runs with the same key execute one after another.
func (d *Dispatcher) followAdmissions(st *store.State, now clockReading) {
	var q *queueState
	for _, c := range st.AdmissionChanges() {
		if q == nil || q.Name != c.Queue {
			q = d.limits.queue(c.Queue)
			q.syncAdmission(st)
			if q.behind == 0 {
				delete(d.timers.behindKey, q.Name)
			}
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

// claimTurn reserves a concurrency key for a new run in an ordered queue, where runs
// that share a key take turns. It returns false if another run is queued with the key
// or has reserved it in this pass. The check can overlook a run that is not committed
// yet. That is safe, because State.Apply then rejects the new run's lease.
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
