package dispatch

import "github.com/escapement-go/scheduler/store"

// ManyRestarts is the number of interruptions without a checkpoint from which a run may
// never finish.
const ManyRestarts = 3

// OftenRestarted reports whether r is unfinished and has had [ManyRestarts] since its checkpoint
// last changed. It is false for a workflow with steps, whose restarts do not repeat them.
func OftenRestarted(r *store.Run) bool {
	return r.Interrupts >= ManyRestarts && !r.State.Final() && (r.Steps() == nil || r.Steps().Added == 0)
}

// A restartedRunIndex holds the runs for which [OftenRestarted] was true at their last event.
type restartedRunIndex map[store.RunID]struct{}

// track updates the index with the latest record of a run.
func (x restartedRunIndex) track(r *store.Run) {
	switch {
	case OftenRestarted(r):
		x[r.ID] = struct{}{}
	case len(x) > 0:
		delete(x, r.ID)
	}
}

// RestartedRuns returns, in no order, the runs for which [OftenRestarted] may be true, so check
// them against the state. It visits no others, and returns nil on a follower.
func (d *Dispatcher) RestartedRuns() []store.RunID {
	return scanned(d, func(s *scan) (ids []store.RunID) {
		for id := range d.restarted {
			ids = append(ids, id)
			s.step()
		}
		return ids
	})
}
