package store_test

import (
	"testing"

	"github.com/escapement-go/scheduler/store"
)

// format10Records extends the level-9 records with every field and command that
// level 10 adds. Commands are appended in the order of their kinds.
func format10Records() map[string]record {
	records := format9Records()
	records["merged-tick"] = &store.RunMore{Merged: &store.MergedTick{At: 1, Since: 2}}
	records["tick-period"] = &store.RunTick{At: 2, Since: 1}
	records["worker-declaration"] = &store.Declaration{Own: 1, Input: 2, ByWorker: true}
	records["drain-schedule"] = &store.Schedule{ID: "s", SkipsDrain: true}
	records["drain-put"] = &store.PutSchedule{Schedule: store.Schedule{ID: "s"}, SkipsDrain: true}
	records["server-wait-report"] = &store.Report{Outcome: store.OutcomeRetryAfter, Delay: 2, ServerDelay: 1}
	records["server-wait-run"] = &store.RunMore{ServerWait: &store.ServerWait{Until: 1, Session: 2, Fence: 3}}
	records["server-wait-session"] = &store.Session{ID: 1, Node: "n", ReloadFence: 2}
	records["edition-defaults"] = &store.SetDefaults{Session: 1, Edition: 2027}
	records["counts-canceled-defaults"] = &store.SetDefaults{Session: 1, CountsCanceled: true}
	records["counts-canceled-session"] = &store.Session{ID: 1, Node: "n", CountsCanceled: true}
	records["revised-segment"] = &store.Segment{Time: 1, Revised: 2}
	records["reused-id-run"] = &store.RunMore{PriorFence: 1}
	records["reused-id-meta"] = &store.Meta{FreedIDs: 1}
	records["edition-session"] = &store.Session{ID: 1, Node: "n", Edition: 2027}
	records["chosen-attempts"] = &store.Spec{Task: "t", ChosenAttempts: true}
	records["chosen-attempts-run"] = &store.NewRun{ChosenAttempts: true}
	records["chosen-attempts-task"] = &store.TaskDefaults{Task: "t", ChosenAttempts: true}
	records["lifted-attempts"] = &store.Spec{Task: "t", LiftedAttempts: true}
	records["lifted-attempts-steps"] = &store.AddSteps{LiftAttempts: true}
	records["objective-task"] = &store.TaskDefaults{Task: "t", Objective: &store.Objective{Within: 1, Tolerate: 0.5, Every: 2}}
	records["objective-run"] = &store.RunMore{FirstDue: 1, Missed: true}

	records["holding-queue"] = &store.Queue{
		Name: "q", Breaker: store.Breaker{Min: 1, OnRetryAfter: true}, KeyBreaker: store.Breaker{Min: 1, MaxPause: 2},
		Shut: store.Shut{Since: 1, Asked: 2, Announced: 3, Spent: 4, Overdue: true},
	}
	records["debounce-delays"] = &store.DebounceState{Key: "k", Delay: 1, MaxDelay: 2}
	records["holding-run"] = &store.RunMore{Holds: 1}

	meta := records["meta"].(*store.Meta)
	meta.Format, meta.Level = store.Level10, store.Level10

	batch := records["batch"].(*store.Batch)
	batch.Level = store.Level10

	unreceived := []store.UnreceivedFailure{{Number: 1, Error: "e", Since: 2}}
	records["unreceived-steps"] = &store.Steps{Unawaited: unreceived}
	records["unreceived-branches"] = &store.Waits{Branches: &store.BranchProgress{Failed: unreceived}}
	meta.Unawaited = []store.OmittedStep{{Task: "t", Run: id(1), Error: "e", Until: 2}}
	records["branch-step"] = &store.StepMore{BranchCanceled: true, Held: true, Deferred: true}
	records["branch-step-update"] = &store.WaitUpdate{Cancel: []store.RunID{id(1)}, Hold: []store.RunID{id(2)}, Release: []store.RunID{id(3)}}

	records["early-waits"] = &store.Waits{Early: []store.RunID{id(1)}}
	records["early-waits-update"] = &store.WaitUpdate{Early: []store.RunID{id(1)}, StartEarly: []store.RunID{id(2)}}

	started, watched := id(2), &store.RunEnding{Missing: true, State: store.Failed, Attempt: 3, Error: "e", Last: store.OutcomeCrashed, TimedOut: true, Unknown: true}
	records["started-run"] = &store.RunMore{StartedBy: &started}
	records["started-step"] = &store.StepMore{Started: &store.IndependentRun{Task: "t", Run: started}, Watch: &store.RunWatch{Run: started, Ended: watched}}
	records["starting-step"] = &store.NewStep{Enqueue: &store.Enqueue{Specs: [][]byte{{1}}, Runs: []store.NewRun{{ID: started}}}}
	records["traced-request"] = &store.Signal{Name: "n", Value: []byte("1"), Trace: "t"}

	return records
}

func TestFormat10_RecordsMatchGoldens(t *testing.T) {
	checkGoldens(t, store.Level10, format10Records())
}

// A cluster that is held at level 9 must accept everything that release accepted.
func TestFormat10_KeepsLevel9CommandsAtLevel9(t *testing.T) {
	for _, c := range format9Records()["batch"].(*store.Batch).Commands {
		if level, name := c.RequiredLevel(); level > store.Level9 {
			t.Errorf("kind %d requires level %d for %s", c.Kind, level, name)
		}
	}
}

func TestFormat10_NestingOfValuesRequiresLevel10(t *testing.T) {
	for _, flag := range []store.RerunFlags{store.RerunTopLevel, store.RerunNested} {
		add := &store.AddSteps{Steps: []store.NewStep{{Step: store.Step{Kind: store.StepValue, Rerun: flag}}}}
		c := store.Command{Kind: store.KindAddSteps, Steps: add}
		if level, _ := c.RequiredLevel(); level != store.Level10 {
			t.Errorf("flag %d requires level %d, want 10", flag, level)
		}
	}
}
