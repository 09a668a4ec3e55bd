package sim_test

import (
	"time"

	"github.com/escapement-go/scheduler/internal/test/sim"
	"github.com/escapement-go/scheduler/store"
)

// debounceMutations append a debounced call and a faulty execution of it.
func debounceMutations() []mutation {
	event := func(kind store.EventKind, n byte, attempt uint32, input string) store.Event {
		return store.Event{Kind: kind, Run: &store.Run{
			ID: store.RunID{n}, Attempt: attempt, Input: []byte(input), More: &store.RunMore{Debounce: &store.DebounceState{Key: "k"}},
		}}
	}
	after := func(events ...store.Event) func(*sim.Trace) {
		return func(s *sim.Trace) {
			call := store.NewRun{ID: store.RunID{1}, Input: []byte("new"), Debounce: &store.Debounce{Key: "k", Delay: 1, MaxDelay: 1}}
			s.Applied = append(s.Applied, sim.AppliedEntry{
				Batch:   &store.Batch{Elapsed: epoch.Add(time.Hour).UnixNano(), Commands: []store.Command{{Enqueue: &store.Enqueue{Runs: []store.NewRun{call}}}}},
				Results: []store.Result{{}},
				Events:  append([]store.Event{event(store.EventEnqueued, 1, 0, "new")}, events...),
			})
		}
	}
	leased, second := event(store.EventLeased, 1, 1, "new"), event(store.EventEnqueued, 2, 0, "")
	return []mutation{
		{"debounce", "lost its last input", after(event(store.EventLeased, 1, 1, "old"))},
		{"debounce", "before its delay ended", after(leased)},
		{"debounce", "instead of merging", after(second)},
		{"debounce", "has finished", after(leased, second, event(store.EventLeased, 2, 1, ""))},
		{"debounce", "never reached", func(s *sim.Trace) { s.Calls[0].Op = sim.OpDebounce }},
	}
}
