package node

import (
	"sync"
	"sync/atomic"

	"github.com/escapement-go/scheduler/store"
)

// streamWaiters wakes the readers of a run's streams when it gets items or finishes. A
// reader waits once per item, so unlike with [runWaiters], waiting allocates nothing.
type streamWaiters struct {
	count atomic.Int64 // number of waiters, readable without mu

	mu     sync.Mutex
	byRun  map[store.RunID]*streamWaiter // heads of lists
	closed bool
}

// A streamWaiter is reused for all waits of one reader.
type streamWaiter struct {
	run  store.RunID
	wake chan *store.Run // capacity 1; receives nil once per add, or is closed at shutdown
	next *streamWaiter
}

func (w *streamWaiters) add(waiter *streamWaiter) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.closed {
		waiter.wake = make(chan *store.Run)
		close(waiter.wake)
		return
	}
	if w.byRun == nil {
		w.byRun = make(map[store.RunID]*streamWaiter)
	}
	waiter.next, w.byRun[waiter.run] = w.byRun[waiter.run], waiter
	w.count.Add(1)
}

// remove undoes add, and discards a wakeup that the waiter has not received.
func (w *streamWaiters) remove(waiter *streamWaiter) {
	w.mu.Lock()
	defer w.mu.Unlock()
	head := w.byRun[waiter.run]
	link := &head
	for *link != nil && *link != waiter {
		link = &(*link).next
	}
	if *link == nil {
		select {
		case <-waiter.wake:
		default:
		}
		return
	}

	w.count.Add(-1)
	if *link, waiter.next = waiter.next, nil; head == nil {
		delete(w.byRun, waiter.run)
	} else {
		w.byRun[waiter.run] = head
	}
}

// notify wakes the readers that an applied log entry concerns.
func (w *streamWaiters) notify(b *store.Batch, results []store.Result, events []store.Event) {
	if w.count.Load() == 0 {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	for i := range results {
		if b.Commands[i].Kind == store.KindAppendItems {
			for _, id := range results[i].Runs {
				w.wakeLocked(id)
			}
		}
	}
	for i := range events {
		if e := &events[i]; e.Kind == store.EventFinished {
			w.wakeLocked(e.Run.ID)
		}
	}
}

// notifyAll wakes all readers after a snapshot install, which emits no events.
func (w *streamWaiters) notifyAll() {
	w.mu.Lock()
	defer w.mu.Unlock()
	for id := range w.byRun {
		w.wakeLocked(id)
	}
}

func (w *streamWaiters) wakeLocked(id store.RunID) {
	for waiter := w.byRun[id]; waiter != nil; waiter, waiter.next = waiter.next, nil {
		waiter.wake <- nil // never blocks: it is empty while the waiter is listed
		w.count.Add(-1)
	}
	delete(w.byRun, id)
}

// close makes all current and later waits fail.
func (w *streamWaiters) close() {
	w.mu.Lock()
	w.closed = true
	w.mu.Unlock()
	w.notifyAll()
}
