package store_test

import (
	"testing"

	"github.com/escapement-go/scheduler/store"
)

// format4Records extends the level-3 records with every field and command that
// level 4 adds. Commands are appended in the order of their kinds.
func format4Records() map[string]record {
	records := format3Records()

	meta := records["meta"].(*store.Meta)
	meta.Format, meta.Level = store.Level4, store.Level4

	suspicion := &store.Suspicion{Shared: 1, Suspect: true, Group: 2, Struck: true, Window: 3, Confined: 4, Fence: 5, Since: 6}
	records["purge-meta"] = &store.Meta{PurgeRedacts: true}
	records["updated-session"] = &store.Session{Updated: true, Warning: "w"}
	records["session-update"] = &store.SetDefaults{Update: &store.SessionUpdate{Tasks: []string{"t"}, Asks: []string{"a"}, Uses: []string{"q"}, Warning: "w"}}
	records["crash-run"] = &store.RunMore{Suspicion: suspicion}
	records["crash-end-lease"] = &store.EndLease{Run: id(1), Fence: 2, Suspicion: suspicion, Blame: store.BlameRun}
	records["crash-meta"] = &store.Meta{Crashing: []store.TaskCrashes{{Task: "t", Queue: "q", Fence: 1, At: 2, Lost: 3, Crashes: 4, Run: id(5), Pause: 6, Until: 7, Window: 8, LastPause: 9}}}

	order := &store.ReleaseOrder{Version: 2, From: 1, Outcomes: []uint32{7}}
	records["wait-order"] = &store.Waits{Order: order}
	records["wait-order-update"] = &store.WaitUpdate{Order: order, Unordered: "busy"}
	records["wait-order-lost"] = &store.OmittedStep{Task: "t", Unordered: true}
	records["signal-index"] = &store.Signal{Name: "n", Value: []byte("1"), Index: 3}
	records["starting-signal"] = &store.Signal{Name: "n", Value: []byte("1"), Starts: true}
	records["child-deadlines"] = &store.WaitUpdate{RenewDeadline: []store.RunID{id(1)}, KeepDeadline: []store.RunID{id(2)}}
	digests := &store.AppendDigests{Sums: []uint64{1}, Key: []byte("k")}
	records["stream-retry"] = &store.Streams{Digests: digests, Checkpoint: []uint32{2}, Uncovered: 1}
	records["stream-retry-append"] = &store.Append{Run: id(1), Digests: digests, StartsOver: true}
	records["stream-retry-step"] = &store.NewStep{Checkpoint: []byte("1"), StreamOffsets: []uint32{2}}
	records["published-position"] = &store.Published{Value: []byte("1"), Position: &store.PublishPosition{Calls: 1, Steps: 2, Inline: true}}

	batch := records["batch"].(*store.Batch)
	batch.Level = store.Level4

	records["redacting-prune"] = &store.Prune{RedactThrough: 1, Gone: []store.RunID{id(2)}}
	records["chain-waits"] = &store.Waits{Origin: id(1), LowestID: id(2)}
	records["superseded-debounce"] = &store.DebounceState{Key: "k", Superseded: true}
	records["overdue-attempts"] = &store.Expire{Overdue: []store.RunID{{1}}}
	records["retried-canary"] = &store.Canary{Version: 1, Spec: goldenSpec, Retried: 2}

	run := records["run"].(*store.Run)
	run.More.Resolution = &store.Resolution{By: "mei", Note: "confirmed", At: 7, Was: store.Failed, Generation: 2}
	batch.Commands = append(batch.Commands, store.Command{Kind: store.KindResolve, Resolve: &store.Resolve{
		Run: store.RunCommand{ID: run.ID, AsOf: 3}, Result: []byte(`"paid"`), Finished: []store.RunID{run.ID}, Paused: run.ID, PausedFence: 5, Generation: 2,
	}})

	return records
}

func TestFormat4_RecordsMatchGoldens(t *testing.T) { checkGoldens(t, store.Level4, format4Records()) }

// A cluster that is held at level 3 must accept everything that release accepted.
func TestFormat4_KeepsLevel3CommandsAtLevel3(t *testing.T) {
	for _, c := range format3Records()["batch"].(*store.Batch).Commands {
		if level, name := c.RequiredLevel(); level > store.Level3 {
			t.Errorf("kind %d requires level %d for %s", c.Kind, level, name)
		}
	}
}
