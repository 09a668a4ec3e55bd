package sim

import "github.com/escapement-go/scheduler/store"

// checkCrashes verifies that a run's crash count equals the number of leases it has lost
// since it last saved a checkpoint or added a workflow step. A loss does not count if the
// worker was shutting down. Nor does it count if the handler had released its concurrency
// permit to wait, unless the run allows only one attempt and has no steps.
func checkCrashes(s *Trace) (b Violations) {
	stops := make(map[uint64]bool) // by session
	waits := make(map[uint64]bool) // fences of waiting handlers
	crashes := make(map[store.RunID]uint32)
	ended := make(map[store.RunID]bool)
	steps := make(map[store.RunID]uint32)
	for i := range s.Applied {
		a := &s.Applied[i]
		lost := make(map[uint64]bool) // by lost fence: whether the worker was stopping
		for j := range a.Batch.Commands {
			switch c := &a.Batch.Commands[j]; c.Kind {
			case store.KindStopSession:
				stops[c.End.ID] = true
			case store.KindEndLease:
				if _, r := s.leaseOf(c.EndLease.Fence); r != nil {
					lost[c.EndLease.Fence] = stops[r.Session]
				}
			default:
			}
		}

		for j := range a.Events {
			e := &a.Events[j]
			if e.Run == nil {
				continue
			}
			id := e.Run.ID
			switch e.Kind {
			case store.EventYielded:
				waits[e.Fence] = true
			case store.EventResumed:
				delete(waits, e.Fence)
			default:
			}
			stopping, isLost := lost[e.Fence]
			spared := stopping || waits[e.Fence] && (e.Run.Spec.CrashBudget() > 1 || e.Run.Steps() != nil)
			asked := uint32(0)
			if st := e.Run.Steps(); st != nil {
				asked = st.Added
			}
			switch {
			case e.Kind == store.EventCheckpointed, ended[id], asked > steps[id]:
				crashes[id] = 0
			case e.Outcome == store.OutcomeCrashed:
				crashes[id]++
				if spared {
					b.add("entry %d counts a crash of run %v, whose worker was stopping, or whose handler was waiting", a.Index, id)
				}
			case e.Outcome == store.OutcomeInterrupted && isLost && !spared:
				b.add("entry %d does not count a crash of run %v, whose worker was lost", a.Index, id)
			}
			steps[id] = asked
			ended[id] = e.Kind == store.EventFinished
			if e.Run.Crashes != crashes[id] {
				b.add("entry %d has %d crashes for run %v, want %d", a.Index, e.Run.Crashes, id, crashes[id])
				crashes[id] = e.Run.Crashes // report once
			}
		}
	}
	return b
}
