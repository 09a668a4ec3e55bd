package node

import (
	"sync"
	"sync/atomic"

	"github.com/escapement-go/scheduler/store"
)

// replyWaiters wakes the callers of updates when their requests stop waiting for a reply.
// The zero value is ready for use.
type replyWaiters struct {
	count atomic.Int64 // number of waiters, readable without mu

	mu     sync.Mutex
	byRun  map[store.RunID]map[chan *store.Run]uint64 // the values are request IDs
	closed bool
}

// add returns a channel that receives nil once awaitsReply may be false, or is closed at
// shutdown. It is buffered so that notify never blocks.
func (w *replyWaiters) add(id store.RunID, request uint64) chan *store.Run {
	ch := make(chan *store.Run, 1)
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.closed {
		close(ch)
		return ch
	}
	if w.byRun == nil {
		w.byRun = make(map[store.RunID]map[chan *store.Run]uint64)
	}
	if w.byRun[id] == nil {
		w.byRun[id] = make(map[chan *store.Run]uint64)
	}
	w.byRun[id][ch] = request
	w.count.Add(1)
	return ch
}

func (w *replyWaiters) remove(id store.RunID, ch chan *store.Run) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.removeLocked(id, ch)
}

func (w *replyWaiters) removeLocked(id store.RunID, ch chan *store.Run) {
	if _, ok := w.byRun[id][ch]; !ok {
		return
	}
	w.count.Add(-1)
	if delete(w.byRun[id], ch); len(w.byRun[id]) == 0 {
		delete(w.byRun, id)
	}
}

func (w *replyWaiters) notify(events []store.Event) {
	if w.count.Load() == 0 {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	for i := range events {
		run := events[i].Run
		if run == nil {
			continue
		}
		for ch, request := range w.byRun[run.ID] {
			if !awaitsReply(run, request) {
				ch <- nil
				w.removeLocked(run.ID, ch)
			}
		}
	}
}

// wakeAll makes every caller check its request, as after a snapshot install.
func (w *replyWaiters) wakeAll() {
	w.mu.Lock()
	defer w.mu.Unlock()
	for id, waiters := range w.byRun {
		for ch := range waiters {
			ch <- nil
			w.removeLocked(id, ch)
		}
	}
}

// close wakes every caller. Those that keep waiting then get a closed channel from add.
func (w *replyWaiters) close() {
	w.mu.Lock()
	w.closed = true
	w.mu.Unlock()
	w.wakeAll()
}
