package store_test

import (
	"testing"

	"github.com/escapement-go/scheduler/store"
)

func TestFormat2_EnqueueRecordsMatchGoldens(t *testing.T) {
	enqueue := func(spec store.Spec, n store.NewRun, skip bool) store.Command {
		return store.Command{Kind: store.KindEnqueue, Enqueue: &store.Enqueue{Specs: [][]byte{spec.Encode()}, Runs: []store.NewRun{n}, SkipDuplicates: skip}}
	}
	commands := []store.Command{
		enqueue(store.Spec{AtMostOnce: true}, store.NewRun{}, false),
		enqueue(store.Spec{UniquePerTenant: true}, store.NewRun{}, false),
		enqueue(store.Spec{}, store.NewRun{Exists: true}, true),
		enqueue(store.Spec{}, store.NewRun{Debounce: &store.Debounce{Key: "k", Delay: 1, MaxDelay: 2, Relayed: true, Redelivered: true, Written: 3, Committed: 4}}, false),
		{Kind: store.KindReschedule, Reschedule: &store.Reschedule{
			ID: id(1), SetDue: true, Clock: store.Wall, Due: 2, SetPriority: true, Priority: store.High, Queue: "q",
		}},
	}
	for i, c := range commands {
		if level, _ := c.RequiredLevel(); level != store.Level2 {
			t.Errorf("command %d requires level %d, want 2", i, level)
		}
	}
	lookalike := enqueue(store.Spec{Task: "ao", Queue: "ut"}, store.NewRun{}, false)
	if level, name := lookalike.RequiredLevel(); level != store.Level1 {
		t.Errorf("names that equal field tags were taken for %s", name)
	}

	checkGoldens(t, store.Level2, map[string]record{
		"enqueue_batch":  &store.Batch{Level: store.Level2, Commands: commands},
		"enqueue_result": &store.Result{Runs: []store.RunID{id(1)}, Each: []store.Code{store.CodeUnique}},
		"merged_calls":   &store.Arrivals{Runs: []store.RunID{id(1), id(2)}, MergedInto: []store.RunID{{}, id(1)}, Entries: []store.Arrived{{Index: 3, Runs: 2}}},
		"debounced_run":  &store.RunMore{Rescheduled: 1, Debounce: &store.DebounceState{Key: "k", Calls: 2, Since: 3, Due: 4, Behind: id(5)}},
	})
}
