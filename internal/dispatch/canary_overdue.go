package dispatch

import (
	"maps"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/store"
)

// An attempt that is still running past a canary's latency limit counts against it. It is
// added to the stored count only if that ends the canary. Otherwise it is counted when it
// ends, so no attempt counts twice, even under different leaders.

// overdueGrace (ns) covers the delivery of a lease and its report. It is also the shortest
// time between two scans of the leases.
const overdueGrace = int64(time.Second)

// watchAll finds the schedules whose canary has a latency limit.
func (t *canaryTracker) watchAll(st *store.State, elapsed int64) {
	t.timedSchedules, t.nextCheck = nil, 0
	for sc := range st.Awake() {
		t.watch(sc, elapsed)
	}
	t.checkSoon(elapsed)
}

func (t *canaryTracker) watch(sc *store.Schedule, elapsed int64) {
	if sc.Canary == nil || sc.Canary.MaxTook == 0 {
		return
	}
	if t.timedSchedules == nil {
		t.timedSchedules = make(map[string]bool)
	}
	t.timedSchedules[sc.ID] = true
	t.checkSoon(elapsed)
}

// checkSoon schedules a scan for overdue attempts, if there is a canary.
func (t *canaryTracker) checkSoon(elapsed int64) {
	if len(t.byTask)+len(t.timedSchedules) > 0 {
		t.checkAt(elapsed + overdueGrace)
	}
}

func (t *canaryTracker) checkAt(at int64) {
	if t.nextCheck == 0 || at < t.nextCheck {
		t.nextCheck = at
	}
}

// sleep returns the time until the next scan, capped at limit. Both are in ns.
func (t *canaryTracker) sleep(elapsed, limit int64) int64 {
	if t.nextCheck == 0 {
		return limit
	}
	return min(limit, t.nextCheck-elapsed)
}

// isOverdue reports whether l's attempt counts against a canary with the given latency
// limit, and schedules the next scan. A handler that waits for another run does not count,
// nor does one whose worker may have been lost before the limit.
func (r *leaseTracker) isOverdue(l *leaseState, limit, elapsed int64) bool {
	const running store.Outcome = 0
	took := elapsed - l.since - overdueGrace
	r.canaries.checkAt(elapsed + min(max(limit-took+1, overdueGrace), int64(idle)))
	if w := r.workers[l.session]; w == nil || w.capabilities.Site != nil { // a site's lease includes queueing and retries
		return false
	}
	if aliveAt := r.heartbeatsOf(l.session).at; aliveAt != 0 {
		took = min(took, aliveAt-l.since)
	}
	return l.place == store.PlaceHeld && running.FailsCanary(took, limit)
}

// judgeOverdue ends the canaries that have failed once their overdue attempts are included.
func (r *leaseTracker) judgeOverdue(e *logEntryBuilder) {
	if t := r.canaries; t.nextCheck != 0 && e.elapsed >= t.nextCheck {
		t.nextCheck = 0
		r.judgeOverdueRollouts(e)
		r.judgeOverdueSchedules(e)
	}
}

func (r *leaseTracker) judgeOverdueRollouts(e *logEntryBuilder) {
	if len(r.canaries.byTask) == 0 {
		return
	}
	overdue := make(map[*canaryRolloutState]int)
	for _, l := range r.leases {
		if l.fence == 0 {
			continue
		}
		if c := r.canaryOf(l.spec.Task, l.session); c != nil && c.MaxLatency > 0 && r.isOverdue(&l, int64(c.MaxLatency), e.elapsed) {
			overdue[c]++
		}
	}
	for c, n := range overdue {
		if c.Failed+n > c.Failures {
			c.fail(n, "attempt was still running after "+c.MaxLatency.String())
		}
	}
}

func (r *leaseTracker) judgeOverdueSchedules(e *logEntryBuilder) {
	for _, id := range slices.Sorted(maps.Keys(r.canaries.timedSchedules)) { // sorted for determinism
		sc := e.st.Schedule(id)
		if sc == nil || sc.Canary == nil || sc.Canary.MaxTook == 0 {
			delete(r.canaries.timedSchedules, id)
			continue
		}
		c := sc.Canary
		var overdue []store.RunID
		for _, run := range sc.Live {
			if l := r.leases[run]; l.fence != 0 && e.st.LiveRun(run).More.Version == c.Version && r.isOverdue(&l, c.MaxTook, e.elapsed) {
				overdue = append(overdue, run)
			}
		}
		if len(overdue) > 0 && c.Failures+c.Retried+uint32(len(overdue)) > c.Allowed && format.CanaryAttempts.Open(e.st) {
			e.add(store.Command{Kind: store.KindExpire, Expire: &store.Expire{Overdue: overdue}})
		}
	}
}
