package dispatch_test

import (
	"testing"
	"time"

	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/internal/storebridge/storeops"
	"github.com/escapement-go/scheduler/store"
)

func (w *largeBacklog) declare(o *store.Objective) {
	w.tb.Helper()
	if !format.Objectives.Open(w.st) {
		w.commit(store.Command{Kind: store.KindSetCluster, Cluster: &store.SetCluster{Level: format.Objectives.Level()}})
	}
	tasks := []store.TaskDefaults{{Task: "work", Objective: o}}
	w.commit(store.Command{Kind: store.KindSetDefaults, Defaults: &store.SetDefaults{Session: w.session, Tasks: tasks, Started: true}})
}

// step applies an entry with only the dispatcher's own commands, and returns their number.
func (w *largeBacklog) step() int {
	b := w.prepare()
	if len(b.Commands) > 0 {
		w.index++
		results, events := w.st.Apply(w.index, 1, b)
		w.d.Applied(w.st, b, results, events)
	}
	return len(b.Commands)
}

func TestLongNewObjective_IsCountedOverSeveralEntries(t *testing.T) {
	w := newLargeBacklog(t, 20_000, ownTenant)
	w.declare(&store.Objective{Within: int64(time.Minute)})

	objectives, entries := storeops.Table.Objectives(w.st), 0
	for ; objectives.Facts("work", w.wall, w.elapsed).Partial; entries++ {
		if sleep := w.d.Next(); sleep > 0 || w.step() == 0 {
			t.Fatalf("the dispatcher proposes nothing and sleeps for %v", sleep)
		}
	}
	if entries != 2 || objectives.Scanning() {
		t.Errorf("got %d more entries, want 2 and no scan after them", entries)
	}
}
