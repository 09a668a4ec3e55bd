package store_test

import (
	"testing"

	"github.com/escapement-go/scheduler/store"
)

func TestFormat2_WaitRecordsMatchGoldens(t *testing.T) {
	signal := store.Signal{Name: "paid", Value: []byte("1"), By: "billing", At: 2, Key: "evt-1", Direct: true}
	next := &store.Continuation{Run: id(1), Fence: 2, Input: []byte("3")}
	step := store.Step{Parent: id(1), Name: "payment", Marker: true, Nested: true, More: &store.StepMore{
		Shape: "0", ExpireAt: 1, Replaces: id(2), Positions: []store.Position{{Sequence: "paid", Count: 2}}, Resumed: 3,
	}}
	commands := []store.Command{
		{Kind: store.KindAddSteps, Steps: &store.AddSteps{
			Run: id(1), Specs: [][]byte{{1}}, Steps: []store.NewStep{{Step: step}},
			Waits: &store.WaitUpdate{
				Handled: []uint32{1}, Causes: []store.RunID{id(2)}, Next: next, Resume: []store.RunCommand{{ID: id(3)}},
				Withdraw: []store.Withdrawal{{Step: id(4), Number: 2, Signal: &signal, Rejected: true}},
			},
		}},
		{Kind: store.KindEnqueue, Enqueue: &store.Enqueue{Specs: [][]byte{{1}}, Runs: []store.NewRun{{ID: id(1)}}, Signal: &signal}},
		{Kind: store.KindSignal, Signal: &store.SendSignal{Run: id(1), Signal: signal}},
		{Kind: store.KindComplete, Complete: &store.Complete{Reports: []store.Report{{Run: id(1), AwaitsAny: true}}}},
	}
	for _, c := range commands {
		if level, _ := c.RequiredLevel(); level != store.Level2 {
			t.Errorf("kind %d requires level %d, want 2", c.Kind, level)
		}
	}

	checkGoldens(t, store.Level2, map[string]record{
		"wait-commands": &store.Batch{Level: store.Level2, Commands: commands},
		"wait-verdict": &store.WaitUpdate{
			Guard: &store.WaitGuard{Step: id(1), Guard: store.GuardCodec}, Verdict: &store.SignalVerdict{Number: 2, Rejected: true},
			Inline: true, ResumeAfter: []store.NewStep{{Run: store.NewRun{ID: id(4)}, Met: 1}},
		},
		"wait-guarded": &store.StepMore{Guard: store.GuardHandler, Precedes: 1},
		"wait-inherited": &store.StepMore{Inherited: &store.InheritedOutcome{
			State: store.Failed, Error: "declined", TimedOut: true, Crash: &store.Attempt{Number: 1, Outcome: store.OutcomeCrashed},
		}},
		"wait-inherited-signal": &store.InheritedOutcome{State: store.Succeeded, Result: []byte("1"), Signal: &store.Signal{Name: "paid", By: "ann"}},
		"wait-inherit-unread":   &store.WaitUpdate{InheritUnread: true},
		"wait-unread":           &store.WaitUpdate{Unread: []store.Signal{{Name: "paid", Value: []byte("1")}}},
		"wait-held": &store.Steps{
			Signals:       []store.Signal{{Name: "paid", Value: []byte("1"), CheckedFor: id(1)}},
			FailedCleanup: []store.FailedCleanup{{Run: id(2), Late: true}},
			Waits: &store.Waits{
				Held: []store.HeldSignal{{Number: 1, Step: id(2), ExpireAt: 3}}, HeldTotal: 4, WakeHandler: true, Inline: true,
			},
		},
		"wait-state": &store.Steps{AwaitsAny: true, Waits: &store.Waits{
			Handled: store.StepSet{}.With(1, 64), Causes: []store.RunID{id(1)}, Repeat: []store.RunID{id(2)},
			Withdrawn: store.StepSet{}.With(2), Rejected: []store.Signal{signal}, SignalKeys: []uint64{7},
			Origin: id(3), Next: next, ContinuedAs: id(4),
		}},
	})
}
