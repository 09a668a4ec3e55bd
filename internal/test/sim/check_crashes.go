package sim

import "github.com/escapement-go/scheduler/store"

// checkCrashes verifies each run's crash count. Losing a lease adds one to the count.
// Saving a checkpoint or adding a workflow step resets it.
// A lost lease must not count as a crash in two cases:
//   - The worker was shutting down.
//   - The handler had given up its place under the concurrency limits to wait, for
//     example for another run. This applies only if the run has steps or allows retries.
func checkCrashes(s *Trace) (b Violations) {
	stops := make(map[uint64]bool) // by session
	waits := make(map[uint64]bool) // fences of waiting handlers
	crashes := make(map[store.RunID]uint32)
	ended := make(map[store.RunID]bool)
	steps := make(map[store.RunID]uint32)
	type attemptStart struct {
		checkpoint string
		crashes    uint32
	}
	saved, leased := make(map[store.RunID]string), make(map[store.RunID]attemptStart)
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
			if e.Kind == store.EventLeased {
				leased[id] = attemptStart{saved[id], crashes[id]}
			}
			switch {
			case e.Kind == store.EventCheckpointed:
				crashes[id] = 0
				if e.Run.More.Progress == nil { // below format level 3
					break
				}
				if saved[id] = string(e.Run.More.Checkpoint); saved[id] == leased[id].checkpoint {
					crashes[id] = leased[id].crashes
				}
			case ended[id], asked > steps[id]:
				crashes[id], leased[id] = 0, attemptStart{checkpoint: leased[id].checkpoint}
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
