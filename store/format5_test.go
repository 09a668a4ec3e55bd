package store_test

import (
	"testing"

	"github.com/escapement-go/scheduler/store"
)

// format5Records extends the level-4 records with every field and command that
// level 5 adds. Commands are appended in the order of their kinds.
func format5Records() map[string]record {
	records := format4Records()

	pruned := &store.PrunedSchedule{Spec: &store.Spec{Task: "t"}, Input: []byte("1"), Meta: []store.Pair{{Key: "k", Value: "v"}}, Next: 2}
	pruned.Canary = &store.Canary{Version: 3, Spec: pruned.Spec}
	records["pruned-schedule"] = &store.Schedule{ID: "s", Deleted: 1, Pruned: pruned}
	records["skip-gap"] = &store.PutSchedule{SkipGap: true}
	records["session-slots"] = &store.SetDefaults{Update: &store.SessionUpdate{Slots: 1}}

	meta := records["meta"].(*store.Meta)
	meta.Format, meta.Level = store.Level5, store.Level5

	move := &store.Move{Fence: 1, From: "w", Cause: "cpu"}
	records["moved-run"] = &store.RunMore{Move: move}

	batch := records["batch"].(*store.Batch)
	batch.Level = store.Level5

	records["tenant-quota"] = &store.Queue{Name: store.TenantQueue("free"), MaxUses: "cpu=4\ngpu=0\n", MaxUsesPerRun: "cpu=1\n"}

	quarantine := store.Quarantine{
		Losses: 1, At: 2, Suspect: true, Group: 3, Guard: true, Pause: 4, Trials: 5, Alone: 6, Shortest: 7, Longest: 8,
		Control: 9, Baseline: 10, Fence: 11, Since: 12, Task: "t", Returned: true,
	}
	tasks := []store.Quarantine{quarantine}
	records["quarantined-run"] = &store.RunMore{Quarantine: &quarantine}
	records["quarantine-end-lease"] = &store.EndLease{Run: id(1), Fence: 2, Quarantine: &quarantine}
	records["loss-meta"] = &store.Meta{Losses: &store.LossHistory{Unexplained: 1, Recent: []int64{2}, Tasks: tasks, CrashedAt: 3, Cooldown: 4}}
	exit := store.ProcessExit{Session: 1, Cause: store.ExitCrash, Summary: "panic", Task: "t", Queue: "q", Node: "n", Until: 2}
	records["exit-open-session"] = &store.OpenSession{Node: "n", Exit: &exit}
	records["exit-meta"] = &store.Meta{Exits: []store.ProcessExit{exit}}
	records["exit-run"] = &store.RunMore{Lost: []store.LostAttempt{{Fence: 1, Shared: true, Interrupted: true, Blamed: true, Error: "panic"}}}
	records["lost-session"] = &store.Session{Lost: true, Exit: &store.ProcessExit{Cause: store.ExitCrash, Report: "panic", Lived: 1, Run: id(2), Fence: 3, Task: "t"}}
	batch.Commands = append(batch.Commands, store.Command{Kind: store.KindLoseSession, Lose: &store.LoseSession{ID: 1, At: 2, Explained: true, Cooldown: 3, Tasks: tasks}})
	lost := &store.Run{ID: store.RunID{1}, Spec: &store.Spec{Task: "pay"}, Fence: 7, More: &store.RunMore{LostFence: 7}}
	batch.Commands = append(batch.Commands, store.Command{Kind: store.KindLateResult, LateResult: &store.LateResult{
		Run:    store.RunCommand{ID: lost.ID, Row: lost},
		Report: store.Report{Run: lost.ID, Fence: 7, Outcome: store.OutcomeSucceeded, Started: 1},
	}})
	batch.Commands = append(batch.Commands, store.Command{Kind: store.KindMove, Move: &store.MoveRun{Run: id(1), Move: *move}})

	binding := &store.SiteBinding{Cluster: "c", Epoch: 1, Token: 2, Contested: true}
	delegation := store.Delegation{
		Cancel: "canceled", WithParent: true, Unknown: true,
		Run: id(1), Hub: "h", Created: 2, Revived: 3, Key: id(4), KeyOf: id(5), Schedule: "s", ScheduledAt: 6,
	}
	lease := store.HubLease{Run: id(1), Fence: 2, Attempt: 3, Copy: id(4), Error: "e"}
	records["site-session"] = &store.Session{Site: binding}
	records["site-open-session"] = &store.OpenSession{Site: binding}
	records["site-run"] = &store.RunMore{Site: &delegation}
	records["site-report"] = &store.Report{Site: &store.SiteOutcome{Expired: true, TimedOut: true, Unknown: true}}
	accepted := store.AcceptedRun{Lease: lease, Source: delegation, New: lost, Retry: &store.RunCommand{ID: id(1)}, Cancel: "c", ExpireIn: 1, EndIn: 2}
	batch.Commands = append(batch.Commands,
		store.Command{Kind: store.KindAcceptRuns, Accept: &store.AcceptRuns{Runs: []store.AcceptedRun{accepted}, AsOf: 1, Reported: []store.HubLease{lease}}},
		store.Command{Kind: store.KindRemoveSite, RemoveSite: "berlin"})

	records["resolution-index"] = &store.Resolution{At: 1, Was: store.Failed, Index: 9}

	return records
}

func TestFormat5_RecordsMatchGoldens(t *testing.T) { checkGoldens(t, store.Level5, format5Records()) }

// A cluster that is held at level 4 must accept everything that release accepted.
func TestFormat5_KeepsLevel4CommandsAtLevel4(t *testing.T) {
	for _, c := range format4Records()["batch"].(*store.Batch).Commands {
		if level, name := c.RequiredLevel(); level > store.Level4 {
			t.Errorf("kind %d requires level %d for %s", c.Kind, level, name)
		}
	}
}
