package store_test

import (
	"testing"

	"github.com/escapement-go/scheduler/store"
)

// newMachineAt is newMachine at the given format level.
func newMachineAt(tb testing.TB, level uint16) *machine {
	tb.Helper()
	m := newMachine(tb)
	m.mustApply(store.Command{Kind: store.KindSetCluster, Cluster: &store.SetCluster{Level: level}})
	return m
}

// format2Records extends the level-1 records with every field and command that
// level 2 adds. Commands are appended in the order of their kinds.
func format2Records() map[string]record {
	records := goldenRecords()

	meta := records["meta"].(*store.Meta)
	meta.Format, meta.Level = store.Level2, store.Level2
	meta.Correction = &store.LeapCorrection{Leap: meta.Leap, Excess: 1, At: 2, Last: id(3)}
	meta.Legacy = &store.Legacy{Revivals: []store.LegacyRevival{{ID: id(1), Index: 2}}, RevivedBefore: 1}

	run := records["run"].(*store.Run)
	run.Worker, run.More.Attempts[0].Worker, run.More.FailedAttempts = "a", "b", 3

	except := &records["schedule"].(*store.Schedule).Trigger.Except[0]
	except.WorkingDays, except.DefinesZones = true, true

	change := records["change"].(*store.Change)
	change.Author.Operation, change.Author.Filter = 5, "state=failed"
	change.Value, change.ValueOmitted, change.Task, change.Queue, change.Tenant, change.Schedule = "v", true, "k", "q", "n", "s"

	batch := records["batch"].(*store.Batch)
	batch.Level = store.Level2

	return records
}

func TestFormat2_RecordsMatchGoldens(t *testing.T) { checkGoldens(t, store.Level2, format2Records()) }

func TestFormat2_NewKindsRequireLevel2(t *testing.T) {
	for _, c := range format2Records()["batch"].(*store.Batch).Commands {
		if level, _ := c.RequiredLevel(); c.Kind > store.KindRefused && level != store.Level2 {
			t.Errorf("kind %d requires level %d, want 2", c.Kind, level)
		}
	}
}

func TestEncodeCommand_KeepsLevel1CommandsAtLevel1(t *testing.T) {
	for _, c := range goldenBatch().Commands {
		data, err := store.EncodeCommand(c)
		if err != nil {
			t.Fatal(err)
		}
		if b, err := store.DecodeBatch(data); err != nil || b.Level != store.Level1 {
			t.Errorf("kind %d: got %+v, %v, want a level-1 batch", c.Kind, b, err)
		}
	}
}

func TestState_FormatFollowsActiveLevel(t *testing.T) {
	for _, level := range []uint16{store.Level1, store.Level2, store.Level3} {
		s := newMachineAt(t, level).s
		if got := s.TakeFlush().Meta.Format; got != level {
			t.Errorf("level %d is stored as format %d", level, got)
		}
		if !s.AtLevel(level) || s.AtLevel(level+1) {
			t.Errorf("AtLevel disagrees with level %d", level)
		}
	}
}
