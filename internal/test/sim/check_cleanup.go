package sim

import (
	"slices"

	"github.com/escapement-go/scheduler/store"
)

// checkHandlersStopped verifies that two actions wait until the canceled handlers of a
// run and of its descendants have stopped:
//   - starting one of the run's cleanup steps
//   - finishing the run, if it is debounced or has a key in an ordered queue, because
//     finishing lets the next run with that key start
//
// A handler counts as stopped once it reports a result, is declared lost, or exceeds
// [store.StopTimeout]. Both rules apply from data format version 2 on.
func checkHandlersStopped(s *Trace) (b Violations) {
	type leaseRevocation struct {
		run      store.RunID
		fence    uint64
		giveUpAt int64
	}
	upgradedAt, stoppedAt := handlerStops(s)
	revoked := make(map[store.RunID][]leaseRevocation) // by the run and by each ancestor
	ordered := make(map[store.RunID]bool)
	followAdmissions(s, func(m *runAdmissionModel, _ uint64, r *store.Run) {
		ordered[r.ID] = r.Key != "" && m.queues[r.Spec.Queue].Ordered
	})

	s.walkSteps(func(m *workflowStepModel, a *AppliedEntry, e *store.Event) {
		if e.Fence != 0 && a.Index > upgradedAt && (e.Outcome == store.OutcomeCanceled || e.Outcome == store.OutcomeTimedOut) {
			for r := e.Run; r != nil; r = m.parent(r) {
				revoked[r.ID] = append(revoked[r.ID], leaseRevocation{e.Run.ID, e.Fence, a.Elapsed + int64(store.StopTimeout)})
			}
		}
		wantStopped := func(owner store.RunID, action string) {
			for _, l := range revoked[owner] {
				if at, stopped := stoppedAt[l.fence]; (!stopped || at > a.Index) && a.Elapsed < l.giveUpAt {
					b.add("entry %d %s %v before the canceled handler of run %v has stopped", a.Index, action, e.Run.ID, l.run)
				}
			}
		}
		switch step := e.Run.Step; {
		case e.Kind == store.EventFinished:
			if ordered[e.Run.ID] || e.Run.DebounceState() != nil {
				wantStopped(e.Run.ID, "releases the key of run")
			}
			delete(revoked, e.Run.ID)
		case e.Kind == store.EventLeased && step != nil && step.When != store.StepNow:
			wantStopped(step.Owner(), "starts cleanup step")
		}
	})
	return b
}

// handlerStops finds when each attempt's handler stopped. stoppedAt maps the
// attempt's fencing token to the first log index that reported its result or
// declared it lost. upgradedAt is the index that activated data format version 2.
func handlerStops(s *Trace) (upgradedAt uint64, stoppedAt map[uint64]uint64) {
	upgradedAt, stoppedAt = store.Never, make(map[uint64]uint64)
	for i := range slices.Backward(s.Applied) {
		a := &s.Applied[i]
		for j := range a.Batch.Commands {
			switch c := &a.Batch.Commands[j]; {
			case c.Cluster != nil && c.Cluster.Level >= store.Level2:
				upgradedAt = a.Index
			case c.EndLease != nil:
				stoppedAt[c.EndLease.Fence] = a.Index
			case c.Complete != nil:
				for _, report := range c.Complete.Reports {
					stoppedAt[report.Fence] = a.Index
				}
			}
		}
	}
	return upgradedAt, stoppedAt
}
