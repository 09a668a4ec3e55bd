package node

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler/internal/chansync"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/store"
)

// anyEvent is a placeholder run ID for waiters that wake on every applied log entry.
var anyEvent store.RunID

// runWaiters wakes callers that wait for a run to finish or for the next log entry to
// be applied ([anyEvent]). It is event-driven, so runs without waiters cost nothing.
type runWaiters struct {
	count  atomic.Int64  // number of waiters, readable without mu
	rescan chan struct{} // signaled when runs may have finished without an event

	replies replyWaiters

	mu     sync.Mutex
	byRun  map[store.RunID][]chan *store.Run
	closed bool
}

// add returns a channel that receives the finished run, or is closed at shutdown.
// It is buffered so that notify never blocks.
func (w *runWaiters) add(id store.RunID) chan *store.Run {
	ch := make(chan *store.Run, 1)
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.closed {
		close(ch)
		return ch
	}
	if w.byRun == nil {
		w.byRun = make(map[store.RunID][]chan *store.Run)
	}
	w.byRun[id] = append(w.byRun[id], ch)
	w.count.Add(1)
	return ch
}

func (w *runWaiters) remove(id store.RunID, ch chan *store.Run) {
	w.mu.Lock()
	defer w.mu.Unlock()
	list := w.byRun[id]
	i := slices.Index(list, ch)
	if i < 0 {
		return
	}

	w.count.Add(-1)
	if last := len(list) - 1; last == 0 {
		delete(w.byRun, id)
	} else {
		list[i], list[last] = list[last], nil
		w.byRun[id] = list[:last]
	}
}

func (w *runWaiters) notify(events []store.Event) {
	w.replies.notify(events)
	if w.count.Load() == 0 {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.sendLocked(anyEvent, nil)
	for i := range events {
		if e := &events[i]; e.Kind == store.EventFinished {
			w.sendLocked(e.Run.ID, e.Run)
		}
	}
}

// notifyAll wakes every waiter with a nil run.
func (w *runWaiters) notifyAll() {
	w.mu.Lock()
	defer w.mu.Unlock()
	for id := range w.byRun {
		w.sendLocked(id, nil)
	}
}

func (w *runWaiters) sendLocked(id store.RunID, run *store.Run) {
	for _, ch := range w.byRun[id] {
		ch <- run
		w.count.Add(-1)
	}
	delete(w.byRun, id)
}

func (w *runWaiters) close() {
	w.replies.close()
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, list := range w.byRun {
		for _, ch := range list {
			close(ch)
		}
	}
	w.byRun, w.closed = nil, true
}

// wake rechecks awaited runs after a snapshot install, which emits no events.
func (w *runWaiters) wake() { chansync.Notify(w.rescan) }

// watch wakes the waiters of runs whose completion arrived in a Raft snapshot, which
// emits no events. It checks all awaited runs after each w.wake, until ctx is done.
func (w *runWaiters) watch(ctx context.Context, find func(store.RunID) (*store.Run, error)) {
	for {
		select {
		case <-w.rescan:
		case <-ctx.Done():
			return
		}

		w.replies.wakeAll()
		w.mu.Lock()
		ids := slices.Collect(maps.Keys(w.byRun))
		w.mu.Unlock()

		var finished []store.Event
		for _, id := range ids {
			switch r, err := find(id); {
			case err == nil && r.State.Final():
				finished = append(finished, store.Event{Kind: store.EventFinished, Run: r})
			case err != nil && !errors.Is(err, store.ErrNotFound):
				w.wake() // retry the read
			}
		}
		w.notify(finished)

		clock.Sleep(ctx, time.Second) // limits the rescan rate
	}
}
