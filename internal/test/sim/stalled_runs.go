package sim

import (
	"context"
	"slices"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/store"
)

// maxStartDelay is how long a due, unblocked run may take to start once the cluster
// has recovered from all faults.
const maxStartDelay = 50 * time.Millisecond

// watchStalledRuns reports due runs that do not start although nothing blocks them.
// For a blocked run, it records the reason that Explain gives, for later verification.
func (w *simulation) watchStalledRuns(ctx context.Context, stable time.Duration) {
	end := time.Now().Add(stable)
	for time.Now().Before(end) && clock.Sleep(ctx, min(time.Second, time.Until(end))) {
		leader := w.leader()
		if leader == nil || w.o.Idle {
			continue
		}
		l := leader.current()
		free := l.unblockedRuns(ctx, nil)
		for _, pause := range [...]time.Duration{maxStartDelay, time.Millisecond} { // recheck, in case a rate limit opened at that instant
			if len(free) > 0 && clock.Sleep(ctx, pause) && w.leader() == leader {
				free = l.unblockedRuns(ctx, free)
			} else {
				free = nil
			}
		}
		for id := range free {
			w.rec.failf(leader.id, "run %v is stalled: it is due and no limit blocks it", id)
		}
	}
}

// unblockedRuns finds due runs that should be starting, as Explain shows nothing
// blocking them. It maps each run's ID to its attempt count. To detect stuck runs,
// call it again later with that map as the last argument. The second call considers
// only the runs in the map whose attempt count has not changed.
func (l *nodeProcess) unblockedRuns(ctx context.Context, of map[scheduler.RunID]int) map[scheduler.RunID]int {
	free := make(map[scheduler.RunID]int)
	for r, err := range l.s.Runs(ctx, scheduler.RunFilter{States: []scheduler.RunState{scheduler.Ready}}) {
		if err != nil {
			return nil
		}
		if had, named := of[r.ID]; of != nil && (!named || had != r.Attempt) {
			continue
		}
		claim := BlockedRunReport{Run: store.RunID(r.ID), Index: l.sim.o.ClusterNode(l.s).Status().Applied, At: time.Now()}
		e, err := l.s.Explain(ctx, r.ID)
		if err != nil || len(e.Gates) < 2 { // started, or blocked at the run level
			continue
		}
		closed := slices.IndexFunc(e.Gates, func(g scheduler.Gate) bool { return !g.Open })
		if closed < 0 {
			free[r.ID] = r.Attempt
			continue
		}
		claim.Gate = e.Gates[closed].Name
		l.sim.rec.gateReport(claim)
	}
	return free
}
