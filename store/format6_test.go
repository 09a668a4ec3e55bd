package store_test

import (
	"testing"

	"github.com/escapement-go/scheduler/store"
)

// format6Records extends the level-5 records with every field and command that
// level 6 adds. Commands are appended in the order of their kinds.
func format6Records() map[string]record {
	records := format5Records()
	records["copied-new-run"] = &store.NewRun{ID: id(1), InputSchedule: "s"}
	records["copied-run"] = &store.RunMore{InputSchedule: "s"}
	records["run"].(*store.Run).Gen = 3

	records["reloaded-commands"] = &store.SetDefaults{
		Tasks:  []store.TaskDefaults{{Task: "t", Command: &store.CommandInfo{Description: "d", Params: []store.Pair{{Key: "p", Value: "a|b"}}}}},
		Update: &store.SessionUpdate{Reload: "changed t"},
	}
	records["guarded-command"] = &store.Command{
		Kind: store.KindDeleteSchedule, Delete: &store.DeleteSchedule{ID: "digest"}, Guard: &store.ScheduleGuard{ID: "digest", Version: 2},
	}
	records["site-defaults"] = &store.TaskDefaults{Task: "t", Spec: &store.Spec{Task: "t", SiteDefaults: 1 << 4}}
	records["schedule-purge"] = &store.Purge{Schedules: true}

	meta := records["meta"].(*store.Meta)
	meta.Format, meta.Level = store.Level6, store.Level6
	meta.Boot = &store.Boot{ID: "boot", Elapsed: 1}

	batch := records["batch"].(*store.Batch)
	batch.Level = store.Level6
	batch.Boot = meta.Boot

	records["quarantined-run"].(*store.RunMore).Quarantine.Process = 7
	batch.Commands = append(batch.Commands, store.Command{Kind: store.KindAcquit, Acquit: &store.Acquit{Process: 7, Runs: []store.RunID{id(1)}}})

	addKeptResults(records)
	addSiteRestores(records)
	return records
}

func addSiteRestores(records map[string]record) {
	records["site-claim"] = &store.Delegation{Claimed: true, Held: true}
	records["site-removal"] = &store.Command{Kind: store.KindRemoveSite, RemoveSite: "berlin", SiteOffline: true}

	meta := records["meta"].(*store.Meta)
	meta.RestoredHub = true
	meta.Unchecked = []store.UncheckedSite{{Name: "berlin", Session: 2}}

	batch := records["batch"].(*store.Batch)
	batch.Commands = append(batch.Commands, store.Command{Kind: store.KindClaimRuns, Claim: &store.ClaimRuns{
		Session: 2, Leases: []store.HubLease{{Run: id(1), Fence: 3, Reserved: true}}, Copies: []store.RunID{id(2)}, Checked: true,
	}})
}

func addKeptResults(records map[string]record) {
	run := records["run"].(*store.Run)
	kept := store.KeptResult{Attempt: run.More.Attempts[0], Result: []byte("7")}
	run.More.Kept = []store.KeptResult{kept}
	records["meta"].(*store.Meta).Kept = []store.KeptResultNotice{{Run: run.ID, Task: "t", Outcome: store.OutcomeSucceeded, Until: 1, Workflow: run.ID}}
	for _, c := range records["batch"].(*store.Batch).Commands {
		if c.LateResult != nil {
			c.LateResult.Keep = &kept
		}
	}
}

func TestFormat6_RecordsMatchGoldens(t *testing.T) { checkGoldens(t, store.Level6, format6Records()) }

// A cluster that is held at level 5 must accept everything that release accepted.
func TestFormat6_KeepsLevel5CommandsAtLevel5(t *testing.T) {
	for _, c := range format5Records()["batch"].(*store.Batch).Commands {
		if level, name := c.RequiredLevel(); level > store.Level5 {
			t.Errorf("kind %d requires level %d for %s", c.Kind, level, name)
		}
	}
}
