package replica_test

import (
	"testing"

	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/store"
)

func TestWaiters_WakeOnlyMatchingWaiters(t *testing.T) {
	run := &store.Run{ID: store.RunID{1}}
	for removed := range 3 { // each position in the list
		var w replica.Waiters
		var all []*replica.Waiter
		for range 3 {
			all = append(all, w.Add(&replica.Waiter{Run: run.ID}))
		}
		w.Remove(all[removed])
		skipping := w.Add(&replica.Waiter{Run: run.ID, Skip: func(*store.Run) bool { return true }})
		other := w.Add(&replica.Waiter{Run: store.RunID{2}})

		w.Notify([]store.Event{{Kind: store.EventLeased, Run: &store.Run{ID: other.Run}}, {Kind: store.EventFinished, Run: run}}, store.EventFinished)
		for i, waiter := range all {
			if got, want := len(waiter.C) == 1 && <-waiter.C == run, i != removed; got != want {
				t.Errorf("removed %d: waiter %d got the run: %v, want %v", removed, i, got, want)
			}
		}
		if len(skipping.C)+len(other.C) > 0 {
			t.Errorf("removed %d: a waiter that does not match was woken", removed)
		}

		w.Wake(w.Runs()...)
		if len(skipping.C)+len(other.C) != 2 || len(w.Runs()) > 0 {
			t.Errorf("removed %d: Wake left waiters", removed)
		}
	}
}

func TestWaiters_ReuseAllocatesNothing(t *testing.T) {
	var w replica.Waiters
	waiter := &replica.Waiter{Run: store.RunID{1}}
	allocs := testing.AllocsPerRun(10, func() {
		w.Add(waiter)
		w.Wake(waiter.Run)
		w.Remove(waiter) // or the next Wake would block
	})
	if allocs != 0 {
		t.Errorf("got %v allocations per wait, want 0", allocs)
	}
}

func TestWaiters_CloseFailsCurrentAndLaterWaits(t *testing.T) {
	var w replica.Waiters
	waiter := w.Add(new(replica.Waiter))
	w.Close()
	for range 2 {
		if _, open := <-waiter.C; open {
			t.Error("got a wakeup, want a closed channel")
		}
		w.Remove(waiter)
		w.Add(waiter)
	}
}
