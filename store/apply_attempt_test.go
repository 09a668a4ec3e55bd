package store_test

import (
	"testing"

	"github.com/escapement-go/scheduler/store"
)

// Even a single-attempt run survives workers that are killed during shutdown.
func TestEndLease_StoppingWorkerIsNotACrash(t *testing.T) {
	m := newMachine(t)
	once := mail
	once.Retry.Attempts = 1
	m.mustApply(enqueue(once, store.NewRun{ID: id(1)}))
	lose := func() *store.Run {
		m.mustApply(store.Command{Kind: store.KindEndLease, EndLease: &store.EndLease{
			Run: id(1), Fence: m.s.Run(id(1)).Fence, Reason: "worker lost", Backoff: second,
		}})
		return m.s.Run(id(1))
	}

	lease := func(session uint32) store.Command {
		return store.Command{Kind: store.KindLease, Lease: &store.Lease{Session: uint64(session), Runs: []store.RunID{id(1)}}}
	}

	for n := range uint32(5) {
		m.mustApply(lease(n + 1))
		m.mustApply(store.Command{Kind: store.KindStopSession, End: &store.EndSession{ID: uint64(n + 1)}})
		if r := lose(); r.State != store.Scheduled || r.Crashes != 0 || r.Interrupts != n+1 || r.Due != m.elapsed {
			t.Fatalf("after %d kills during shutdown: %+v, want due now without crashes", n+1, r)
		}
		if res := m.do(lease(n + 1)); res.Code != store.CodeSessionGone {
			t.Fatalf("lease for a stopping worker: %+v, want CodeSessionGone", res)
		}
		m.mustApply(store.Command{Kind: store.KindOpenSession, Open: &store.OpenSession{Node: "a"}})
	}

	m.mustApply(lease(6))
	if r := lose(); r.State != store.Failed || r.Crashes != 1 {
		t.Errorf("after a crash: %+v, want failed", r)
	}
}

// A single-attempt payment must not be repeated because its handler was waiting.
func TestEndLease_FailsWaitingSingleAttemptRun(t *testing.T) {
	m := newMachine(t)
	once := mail
	once.Retry.Attempts = 1
	m.mustApply(enqueue(once, store.NewRun{ID: id(1)}))
	m.mustApply(lease(id(1)))
	fence := m.s.Run(id(1)).Fence
	m.mustApply(store.Command{Kind: store.KindYield, Yield: &store.Yield{Run: id(1), Fence: fence}})
	m.mustApply(store.Command{Kind: store.KindEndLease, EndLease: &store.EndLease{Run: id(1), Fence: fence, Reason: store.WorkerLost}})
	if r := m.s.Run(id(1)); r.State != store.Failed {
		t.Errorf("state = %v, want failed", r.State)
	}
}

// A handler may wait in one goroutine and exhaust memory in another.
func TestEndLease_BoundsInterruptionsWhileWaiting(t *testing.T) {
	m := newMachine(t)
	m.mustApply(enqueue(mail, store.NewRun{ID: id(1)}))
	lost := 0
	for ; lost < 1000 && m.s.LiveRun(id(1)) != nil; lost++ {
		m.mustApply(lease(id(1)))
		fence := m.s.Run(id(1)).Fence
		m.mustApply(store.Command{Kind: store.KindYield, Yield: &store.Yield{Run: id(1), Fence: fence}})
		m.mustApply(store.Command{Kind: store.KindEndLease, EndLease: &store.EndLease{Run: id(1), Fence: fence, Reason: store.WorkerLost}})
	}
	if r := m.s.Run(id(1)); r.State != store.Failed || r.Crashes != 3 || lost != 103 {
		t.Errorf("after %d lost workers: %+v, want it failed after 103, of which three count", lost, r)
	}
}

func TestCheckpoint_ResetsInterrupts(t *testing.T) {
	m := newMachine(t)
	m.mustApply(enqueue(mail, store.NewRun{ID: id(1)}))
	for want := range uint32(3) {
		m.mustApply(lease(id(1)))
		if r := m.s.Run(id(1)); r.Interrupts != want {
			t.Errorf("attempt %d: %d interrupts, want %d", r.Attempt, r.Interrupts, want)
		}
		m.mustApply(store.Command{Kind: store.KindComplete, Complete: &store.Complete{Session: 1, Reports: []store.Report{{
			Run: id(1), Fence: m.s.Run(id(1)).Fence, Outcome: store.OutcomeInterrupted,
		}}}})
	}
	m.mustApply(lease(id(1)))
	m.mustApply(store.Command{Kind: store.KindCheckpoint, Checkpoint: &store.Checkpoint{Run: id(1), Fence: m.s.Run(id(1)).Fence, Data: []byte("so far")}})
	if r := m.s.Run(id(1)); r.Interrupts != 0 {
		t.Errorf("after a checkpoint: %d interrupts, want none", r.Interrupts)
	}
}
