package store_test

import (
	"testing"

	"github.com/escapement-go/scheduler/store"
)

// format7Records extends the level-6 records with every field and command that
// level 7 adds. Commands are appended in the order of their kinds.
func format7Records() map[string]record {
	records := format6Records()

	records["following-schedule"] = &store.Schedule{ID: "digest", Spec: &store.Spec{Task: "t", Timeout: 1, Own: store.FollowsTask | 1<<4, Assumed: 1 << 4, AssumedEntries: []string{"meta=k"}}}
	records["task-history"] = &store.TaskVersions{
		All:   []store.TaskVersion{{ID: 1, Unused: true, Last: &store.LastHandler{Node: "w", Remote: true, Pool: 2, Peers: []string{"u"}}}},
		First: &store.TaskVersion{Defaults: store.TaskDefaults{Task: "t"}, Gen: 3},
	}

	meta := records["meta"].(*store.Meta)
	meta.Format, meta.Level = store.Level7, store.Level7

	batch := records["batch"].(*store.Batch)
	batch.Level = store.Level7

	handler := &store.HandlerInfo{Input: 1, Fields: []store.InputField{{Object: 1, Name: "next", Value: 1}}}
	described := store.TaskDefaults{Task: "t", Handler: handler}
	records["described-handlers"] = &store.SetDefaults{Tasks: []store.TaskDefaults{described}}
	records["earlier-task-versions"] = &store.TaskVersions{
		All:     []store.TaskVersion{{ID: 2, Defaults: described, OnNode: true, OnWorker: true}},
		Earlier: []store.TaskVersion{{ID: 1, Defaults: described}},
	}
	deletion := store.SiteDeletion{Number: 1, Site: "berlin", Tenant: "acme", Runs: []store.SiteRunRef{{ID: store.RunID{15: 1}, Created: 2}}, Before: 3, Confirmed: true, Purge: 4}
	records["site-deletion"] = &store.DeleteRuns{AtSites: []store.SiteDeletion{deletion}}
	records["deletion-report"] = &store.ClaimRuns{Session: 1, Deleted: &store.DeletionReport{Numbers: []uint64{1}, Purge: 4, Purged: 2}}
	records["erased-versions"] = &store.Prune{Versions: []store.ErasedVersions{{Schedule: "nightly", Number: 1, Versions: []uint64{2}}}}
	records["step-changes"] = &store.PutSchedule{Steps: &store.StepChanges{
		Version: 1, Steps: []store.StepChange{{Name: "bill", Spec: &store.Spec{Task: "t"}, NewTask: true, Input: []byte("1")}},
	}}
	records["schedule-conversion"] = &store.PutSchedule{Converts: 1}

	period := store.PeriodState{Tick: 1, Day: 2, Closed: store.Span{From: 3, To: 4}, Through: 5, Moved: 6}
	records["once-per-period"] = &store.PutSchedule{
		Schedule: store.Schedule{ID: "bill", Trigger: store.Trigger{Kind: store.TriggerCron, OncePer: store.PeriodMonth}, Period: &period},
		Period:   &store.PeriodPlan{Version: 1, Armed: 2, Deleted: 3, State: period, Reopen: store.Span{From: 4, To: 5}, Next: 6, Suppressed: []int64{7}, Carry: true},
	}

	operation := store.RunID{15: 7}
	records["bulk-delete"] = &store.Command{Kind: store.KindDeleteSchedule, Delete: &store.DeleteSchedule{ID: "nightly"}, Operation: operation}
	records["bulk-tombstone"] = &store.Schedule{
		ID: "nightly", Deleted: 1, PausedBy: &store.PauseOrigin{Author: "ann", Operation: operation, Last: 2},
		DeletedBy: &store.BulkDeletion{Operation: operation, Saved: store.PrunedSchedule{Input: []byte("1"), Next: 3}},
	}
	removal := &store.ScheduleDeletion{Author: "ann", At: 1}
	records["signed-tombstone"] = &store.Schedule{ID: "nightly", Deleted: 1, Deletion: removal}
	records["version-after-deletion"] = &store.ScheduleVersion{Number: 1, Version: 2, Follows: removal}
	records["signed-calendar"] = &store.Calendar{Name: "holidays", Version: 1, Author: "ann"}
	records["remote-change"] = &store.Change{Author: store.Author{Name: "shop", From: "192.0.2.1", Remote: true}, Operation: operation}
	records["approval-wait"] = &store.StepMore{Shape: "{}", SignalKind: store.SignalApproval}
	batch.Commands = append(batch.Commands, store.Command{Kind: store.KindUndoSchedule, Undo: &store.UndoSchedule{ID: "nightly", Operation: operation, Next: 4}})

	return records
}

func TestFormat7_RecordsMatchGoldens(t *testing.T) { checkGoldens(t, store.Level7, format7Records()) }

// A cluster that is held at level 6 must accept everything that release accepted.
func TestFormat7_KeepsLevel6CommandsAtLevel6(t *testing.T) {
	for _, c := range format6Records()["batch"].(*store.Batch).Commands {
		if level, name := c.RequiredLevel(); level > store.Level6 {
			t.Errorf("kind %d requires level %d for %s", c.Kind, level, name)
		}
	}
}
