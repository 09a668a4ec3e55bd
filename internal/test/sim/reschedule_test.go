package sim_test

import (
	"github.com/escapement-go/scheduler/internal/test/sim"
	"github.com/escapement-go/scheduler/store"
)

// rescheduleMutations append a Reschedule call and a faulty execution of it.
func rescheduleMutations() []mutation {
	change := store.Reschedule{ID: store.RunID{1}, Queue: "new"}
	move := func(queue string) store.Event {
		in := func(queue string) *store.Run {
			return &store.Run{ID: change.ID, State: store.Scheduled, Spec: &store.Spec{Queue: queue}}
		}
		return store.Event{Kind: store.EventRescheduled, Run: in(queue), Previous: in("old")}
	}
	after := func(outcome sim.CallOutcome, code store.Code, events ...store.Event) func(*sim.Trace) {
		return func(s *sim.Trace) {
			s.Calls = append(s.Calls, sim.ClientCall{Op: sim.OpReschedule, Change: change, Outcome: outcome})
			s.Applied = append(s.Applied, sim.AppliedEntry{
				Batch: &store.Batch{Commands: []store.Command{{Reschedule: &change}}}, Results: []store.Result{{Code: code}}, Events: events,
			})
		}
	}
	return []mutation{
		{"reschedules", "as requested", after(sim.Done, store.OK, move("old"))},
		{"reschedules", "without a new command", after(sim.Done, store.OK, move("new"), move("new"))},
		{"reschedules", "is lost", after(sim.Done, store.CodeConflict)},
		{"reschedules", "although it was rejected", after(sim.Conflict, store.OK, move("new"))},
	}
}
