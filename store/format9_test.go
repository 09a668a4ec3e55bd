package store_test

import (
	"testing"

	"github.com/escapement-go/scheduler/store"
)

// format9Records extends the level-8 records with every field and command that
// level 9 adds. Commands are appended in the order of their kinds.
func format9Records() map[string]record {
	records := format8Records()
	records["step-repeated"] = &store.OmittedStep{Task: "t", Repeated: true}
	records["step-repeated-update"] = &store.WaitUpdate{Repeated: "r"}
	records["branch-blocked"] = &store.OmittedStep{Task: "t", Blocked: true}
	records["branch-blocked-update"] = &store.WaitUpdate{Blocked: "b"}
	records["wait-unordered-steps"] = &store.Waits{UnorderedSteps: 2}
	records["wait-unordered-steps-update"] = &store.WaitUpdate{UnorderedSteps: 3}

	progress := &store.BranchProgress{LastStep: 1, Provisional: []store.ProvisionalTurn{{Outcome: 2, Cleanup: []uint32{3}}}}
	records["branch-progress"] = &store.Waits{Branches: progress}
	records["branch-progress-update"] = &store.WaitUpdate{Branches: progress, Cleanup: &store.CleanupInput{Step: id(4), Input: []byte("5")}}

	records["marked-task"] = &store.TaskVersions{All: []store.TaskVersion{{ID: 1}}, Marks: &store.PlacementMarks{
		All: []store.PlacementMark{
			{Option: "requires=region", Number: 1, Pinned: store.PlacementValue{Labels: []store.Pair{{Key: "region", Value: "eu"}}}},
			{Option: "tenant", Number: 2, Regions: []store.PlacementValue{{Tenant: "a"}}, Unreplaced: []store.PlacementValue{{Tenant: "b"}}},
		},
		Last: 2, Omitted: []string{"requires=region"}, LeftAt: 5,
	}}
	records["marked-caller"] = &store.CallerOptions{Mark: 2}
	records["ended-marks"] = &store.Command{Kind: store.KindSettleVarying, Varying: &store.SettleVarying{Task: "t", Ended: []string{"tenant"}}}

	declaration := &store.Declaration{Own: 1, Fields: []uint64{2, 3}, Input: 4, InputSince: 5, Paused: true, PauseIgnored: true}
	records["declared-schedule"] = &store.Schedule{
		ID: "report", Declaration: declaration, HasOlderRun: true, Waiting: []store.Wait{{Kind: store.WaitMissed, From: 1, To: 2, Queued: 1}},
	}
	records["declared-put"] = &store.PutSchedule{Declared: 1, Declaration: declaration}
	records["tracked-run"] = &store.RunMore{Tracked: true}

	meta := records["meta"].(*store.Meta)
	meta.Format, meta.Level = store.Level9, store.Level9

	batch := records["batch"].(*store.Batch)
	batch.Level = store.Level9
	batch.Commands = append(batch.Commands, store.Command{Kind: store.KindChangeRun, ChangeRun: &store.ChangeRun{
		Run: store.RunCommand{ID: id(1)}, From: &store.Spec{Task: "t"}, To: &store.Spec{Task: "t", Timeout: 1}, Detail: "timeout=1ns",
	}})
	records["overridden-run"] = &store.RunMore{Overridden: 1 << 4}
	records["overridden-step"] = &store.NewStep{Overridden: 1 << 4, Overrides: &store.Spec{Task: "t", Timeout: 1}}

	return records
}

func TestFormat9_RecordsMatchGoldens(t *testing.T) { checkGoldens(t, store.Level9, format9Records()) }

// A cluster that is held at level 8 must accept everything that release accepted.
func TestFormat9_KeepsLevel8CommandsAtLevel8(t *testing.T) {
	for _, c := range format8Records()["batch"].(*store.Batch).Commands {
		if level, name := c.RequiredLevel(); level > store.Level8 {
			t.Errorf("kind %d requires level %d for %s", c.Kind, level, name)
		}
	}
}
