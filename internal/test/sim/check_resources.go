package sim

import "github.com/escapement-go/scheduler/store"

// checkResources verifies that no worker's resources are overcommitted.
func checkResources(s *Trace) (b Violations) {
	has := make(map[store.RunID]*store.Run) // leased runs
	used := make(map[uint64]int)            // by session
	for a, e := range s.events() {
		if e.Run == nil || len(e.Run.Spec.Uses) == 0 {
			continue
		}
		id, n := e.Run.ID, int(e.Run.Spec.Uses[0].N)
		if was := has[id]; was != nil && (e.Kind == store.EventRescheduled || e.Kind == store.EventFinished) {
			used[was.Session] -= n
			delete(has, id)
		}

		if e.Kind != store.EventLeased {
			continue
		}
		has[id] = e.Run
		if used[e.Session] += n; used[e.Session] > gpusPerNode {
			b.add("entry %d leases run %v to session %d, which then uses %d of %s, limit %d", a.Index, id, e.Session, used[e.Session], gpu, gpusPerNode)
		}
	}
	return b
}
