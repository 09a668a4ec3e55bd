package store_test

import (
	"testing"

	"github.com/escapement-go/scheduler/store"
)

// format3Records extends the level-2 records with every field and command that
// level 3 adds. Commands are appended in the order of their kinds.
func format3Records() map[string]record {
	records := format2Records()

	meta := records["meta"].(*store.Meta)
	meta.Format, meta.Level = store.Level3, store.Level3

	batch := records["batch"].(*store.Batch)
	batch.Level = store.Level3

	more := records["run"].(*store.Run).More
	more.Effects = store.EffectsUnknown
	more.Progress = &store.CheckpointProgress{Sum: 1, Fence: 2, StartSum: 3, Crashes: 4, Interrupts: 5}
	more.Steps.FailurePause = &store.FailurePause{Until: 6, FailedSteps: 7}
	run := records["run"].(*store.Run)
	run.Spec = run.Spec.Copy()
	run.Spec.PauseOnFailure = 8
	run.Step.More = run.Step.More.Clone()
	run.Step.More.Order = 9

	more.Streams = &store.Streams{
		List:  []store.Stream{{Name: "tokens", Since: 1, Length: 2, Pages: []uint32{1}, Tail: []byte{3}, Source: []byte{4}}},
		Bytes: 5, Fence: 6, Seq: 7, Position: 8, Epoch: 9,
	}
	more.EndedWithParent = true
	more.Steps.StrictSteps, more.Steps.EndBy = true, 6
	run.Spec = run.Spec.Copy()
	run.Spec.StrictRetry, run.Spec.SharedTrace = true, true
	run.Step.Rerun = store.RerunRecorded | store.RerunWithNeeds
	run.Step.More.AfterFailures, run.Step.More.Winner, run.Step.More.Due, run.Step.More.EndBy = []uint32{1}, id(2), 3, 4
	for _, c := range batch.Commands {
		if c.Steps != nil && len(c.Steps.Steps) > 0 {
			c.Steps.Steps[0].Checkpoint, c.Steps.Steps[0].Answer = []byte("7"), &store.Signal{Name: "s", Value: []byte("8")}
		}
	}

	records["updated_run"] = &store.Run{
		ID: id(1), Spec: run.Spec,
		Step: &store.Step{Parent: id(2), Name: "s", More: &store.StepMore{Update: true, Reply: &store.Reply{Update: "add", Request: 2, Rejected: true}}},
		More: &store.RunMore{Steps: &store.Steps{
			Signals: []store.Signal{{Name: "add", Value: []byte("1"), Request: 1}},
			Waits:   &store.Waits{Requests: &store.Requests{Open: []uint64{1}, Closed: []store.ClosedRequest{{ID: 2, Reply: id(3), Undecodable: true}}}},
		}},
	}

	meta.Unpurged, meta.Purge, meta.PurgeDue = 1, 2, 3
	id := store.RunID{1, 2, 3, 4, 5, 6, 0x70, 8, 0x80}
	retained := store.Spec{Task: "payroll", Queue: "default", Retain: 1, RetainFailed: 2}
	records["retained_step"] = &store.Run{ID: id, Spec: &retained, Step: &store.Step{Parent: id, Name: "s", Root: id}}
	records["classified_segment"] = &store.Segment{
		Time: 1, Rows: 2, Opened: 3, Class: store.ClassFailed, Retain: 4, KeptFor: 5, KeptAt: 6, Pages: 1,
		Workflows: &store.SegmentWorkflows{IDs: []store.RunID{id}, Steps: 7, Pages: 2, Sum: 8},
	}
	defaults := store.TaskDefaults{
		Task: "payroll", Spec: &retained, Meta: []store.Pair{{Key: "k", Value: "v"}}, Unique: "u", Clock: store.Wall, Due: 1, Debounce: &store.Debounce{Key: "d"},
	}
	setDefaults := &store.SetDefaults{Session: 1, Tasks: []store.TaskDefaults{defaults}, Started: true}
	batch.Commands = append(batch.Commands,
		store.Command{Kind: store.KindReschedule, Reschedule: &store.Reschedule{ID: id}},
		store.Command{Kind: store.KindDeleteRuns, DeleteRuns: &store.DeleteRuns{
			AsOf: 1, Runs: []store.DeletedRun{{ID: id, Part: 2, Bytes: 3, Steps: 4, Pages: 1, IsStep: true, IsPage: true, Signaled: true}},
		}},
		store.Command{Kind: store.KindPurge, Purge: &store.Purge{Delay: 1}},
		store.Command{Kind: store.KindSetDefaults, Defaults: setDefaults},
		store.Command{Kind: store.KindAppendItems, Append: &store.AppendItems{Session: 1, Appends: []store.Append{
			{Run: id, Fence: 2, Seq: 3, Position: 4, Items: []store.StreamItem{{Stream: "tokens", Step: "s", Value: []byte("5")}}},
		}}},
	)
	records["task-versions"] = &store.TaskVersions{All: []store.TaskVersion{{ID: 1, Defaults: defaults, App: "shop", Gen: 2, Unused: true, Since: 3}}}
	records["task-session"] = &store.Session{ID: 1, Defaults: []uint64{2}}
	records["task-open"] = &store.OpenSession{Node: "n", Defaults: setDefaults}
	records["task-run"] = &store.NewRun{ID: id, ByName: store.Inherits | store.OwnFileFields}

	misuse := &store.Misuse{Fence: 1, Error: "duplicate name"}
	records["wait-concurrent"] = &store.Waits{Concurrent: true, Misuse: misuse}
	records["wait-concurrent-update"] = &store.WaitUpdate{Concurrent: true, Misuse: misuse}
	records["wait-concurrent-step"] = &store.StepMore{FinishedAfter: 2}

	typed := &store.TypedErrors{Names: []string{"declined"}, Payloads: []byte(`{"declined":1}`)}
	records["typed-run"] = &store.RunMore{Typed: typed, Steps: &store.Steps{FailedTyped: typed}}
	records["typed-report"] = &store.Report{Run: id, Typed: typed}
	records["typed-step"] = &store.NewStep{Typed: typed, Step: store.Step{More: &store.StepMore{Inherited: &store.InheritedOutcome{Typed: typed}}}}

	records["heartbeat-run"] = &store.Run{ID: id, Spec: &store.Spec{Task: "t", HeartbeatTimeout: 1}}
	records["sender-waits"], records["sender-signal"] = &store.Waits{SentKeys: []uint64{1}}, &store.SendSignal{Run: id, Sender: id}
	records["logged-steps"], records["logged-report"] = &store.Steps{Logged: 1}, &store.Report{Run: id, Logged: 2}

	return records
}

func TestFormat3_RecordsMatchGoldens(t *testing.T) { checkGoldens(t, store.Level3, format3Records()) }

func TestFormat3_NewKindsRequireLevel3(t *testing.T) {
	for _, c := range format3Records()["batch"].(*store.Batch).Commands {
		if level, _ := c.RequiredLevel(); c.Kind > store.KindReschedule && level != store.Level3 {
			t.Errorf("kind %d requires level %d, want 3", c.Kind, level)
		}
	}
}

// A cluster that is held at level 2 must accept everything that release accepted.
func TestFormat3_KeepsLevel2CommandsAtLevel2(t *testing.T) {
	for _, c := range format2Records()["batch"].(*store.Batch).Commands {
		if level, name := c.RequiredLevel(); level > store.Level2 {
			t.Errorf("kind %d requires level %d for %s", c.Kind, level, name)
		}
	}
}
