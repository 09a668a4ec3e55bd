package store_test

import (
	"testing"
	"time"

	"github.com/escapement-go/scheduler/store"
)

const answerTime = int64(time.Hour)

// newEarlyWait returns a machine in which the running workflow 1 has the early wait 2.
func newEarlyWait(t *testing.T, guard store.SignalGuard) *machine {
	t.Helper()
	m := newMachine(t)
	m.mustApply(enqueue(mail, store.NewRun{ID: id(1)}))
	m.mustApply(lease(id(1)))

	wait, spec := step(2, "question"), mail.Copy()
	wait.Step.Kind, wait.Step.More, spec.ExpireAfter = store.StepSignal, &store.StepMore{Guard: guard}, answerTime
	add := m.addSteps(1, wait)
	add.Steps.Specs, add.Steps.Waits = [][]byte{spec.Encode()}, &store.WaitUpdate{Early: []store.RunID{id(2)}}
	m.mustApply(add)
	m.sleep(2 * answerTime)
	return m
}

// A worker of an earlier release reports only how its attempt ended.
func TestEarlyWait_StartsWhenHandlerWaitsOrReturns(t *testing.T) {
	for outcome, starts := range map[store.Outcome]bool{
		store.OutcomeWaits: true, store.OutcomeSucceeded: true, store.OutcomeRetryAfter: false, store.OutcomeInterrupted: false,
	} {
		m := newEarlyWait(t, store.GuardNone)
		report := store.Report{Run: id(1), Fence: m.s.LiveRun(id(1)).Fence, Outcome: outcome, Awaits: []store.RunID{id(2)}, Follow: id(2)}
		m.mustApply(store.Command{Kind: store.KindComplete, Complete: &store.Complete{Session: 1, Reports: []store.Report{report}}})

		var want int64
		if starts {
			want = m.s.Meta().Elapsed + answerTime
		}
		if got := m.s.LiveRun(id(2)).Deadline(); got != want {
			t.Errorf("outcome %v: deadline is %d, want %d", outcome, got, want)
		}
	}
}

func TestEarlyWait_ExpiresOnlyAfterHeldSignalIsRejected(t *testing.T) {
	m := newEarlyWait(t, store.GuardHandler)
	m.mustApply(send(2, `"yes"`, "ann"))
	update := func(u store.WaitUpdate) int64 {
		add := m.addSteps(1)
		add.Steps.Waits = &u
		m.mustApply(add)
		return m.s.LiveRun(id(2)).Deadline()
	}

	if got := update(store.WaitUpdate{StartEarly: []store.RunID{id(2)}}); got != 0 {
		t.Errorf("deadline is %d before the verdict, want none", got)
	}
	want := m.s.Meta().Elapsed + answerTime
	if got := update(store.WaitUpdate{Verdict: &store.SignalVerdict{Number: 1, Rejected: true}}); got != want {
		t.Errorf("deadline is %d after the rejection, want %d", got, want)
	}
}
