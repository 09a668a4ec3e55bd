package node

import (
	"context"
	"errors"
	"time"

	"github.com/escapement-go/scheduler/internal/chansync"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/store"
)

// anyEvent is a placeholder run ID for waiters that wake on every applied log entry.
var anyEvent store.RunID

// runWaiters wakes callers that wait for a run to finish or for the next log entry to
// be applied ([anyEvent]).
type runWaiters struct {
	replica.Waiters
	rescan chan struct{} // signaled when runs may have finished without an event
}

func (w *runWaiters) notify(events []store.Event) {
	w.Wake(anyEvent)
	w.Notify(events, store.EventFinished)
}

// recheck reads the awaited runs again after a snapshot install, which emits no events.
func (w *runWaiters) recheck() { chansync.Notify(w.rescan) }

// watch wakes the waiters of runs whose completion arrived in a Raft snapshot, which
// emits no events. It checks all awaited runs after each w.recheck, until ctx is done.
func (w *runWaiters) watch(ctx context.Context, find func(store.RunID) (*store.Run, error)) {
	for {
		select {
		case <-w.rescan:
		case <-ctx.Done():
			return
		}

		var finished []store.Event
		for _, id := range w.Runs() {
			switch r, err := find(id); {
			case err == nil && r.State.Final():
				finished = append(finished, store.Event{Kind: store.EventFinished, Run: r})
			case err != nil && !errors.Is(err, store.ErrNotFound):
				w.recheck() // retry the read
			}
		}
		w.notify(finished)

		clock.Sleep(ctx, time.Second) // limits the rescan rate
	}
}
