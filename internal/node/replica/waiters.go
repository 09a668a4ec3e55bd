package replica

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	nodeerr "github.com/escapement-go/scheduler/internal/node/nodeerr"
	"github.com/escapement-go/scheduler/internal/timeskip"
	"github.com/escapement-go/scheduler/store"
)

// Waiters wakes callers that wait for a change to a run. It is event-driven, so runs
// without waiters cost nothing. The zero value is ready for concurrent use.
type Waiters struct {
	count atomic.Int64 // number of waiters, readable without mu

	mu     sync.Mutex
	byRun  map[store.RunID]*Waiter // heads of lists
	closed bool
}

// A Waiter is one caller's subscription. It can be added again once it has received a
// wakeup or been removed, so that repeated waits allocate nothing.
type Waiter struct {
	Run  store.RunID
	Skip func(*store.Run) bool // optional; reports whether to ignore an event's run

	// C receives one wakeup per Add: the run of an event, or nil. It is closed at
	// shutdown, and buffered so that waking never blocks.
	C chan *store.Run

	prev, next *Waiter
}

// Add subscribes waiter and returns it.
func (w *Waiters) Add(waiter *Waiter) *Waiter {
	if waiter.C == nil {
		waiter.C = make(chan *store.Run, 1)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.closed {
		waiter.C = make(chan *store.Run) // the previous one may be closed
		close(waiter.C)
		return waiter
	}

	if w.byRun == nil {
		w.byRun = make(map[store.RunID]*Waiter)
	}
	if waiter.next = w.byRun[waiter.Run]; waiter.next != nil {
		waiter.next.prev = waiter
	}
	w.byRun[waiter.Run] = waiter
	w.count.Add(1)
	return waiter
}

// Remove undoes Add, and discards a wakeup that the waiter has not received.
func (w *Waiters) Remove(waiter *Waiter) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if waiter.prev != nil || w.byRun[waiter.Run] == waiter {
		w.removeLocked(waiter)
	} else if len(waiter.C) > 0 {
		<-waiter.C
	}
}

func (w *Waiters) removeLocked(waiter *Waiter) {
	switch {
	case waiter.prev != nil:
		waiter.prev.next = waiter.next
	case waiter.next != nil:
		w.byRun[waiter.Run] = waiter.next
	default:
		delete(w.byRun, waiter.Run)
	}
	if waiter.next != nil {
		waiter.next.prev = waiter.prev
	}
	waiter.prev, waiter.next = nil, nil
	w.count.Add(-1)
}

// Runs returns the IDs of the runs that have waiters.
func (w *Waiters) Runs() []store.RunID {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Collect(maps.Keys(w.byRun))
}

// Notify wakes the waiters of the events' runs. If there are kinds, it ignores events of
// other kinds.
func (w *Waiters) Notify(events []store.Event, kinds ...store.EventKind) {
	if w.count.Load() == 0 {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	for i := range events {
		if e := &events[i]; e.Run != nil && (len(kinds) == 0 || slices.Contains(kinds, e.Kind)) {
			w.wakeLocked(e.Run.ID, e.Run)
		}
	}
}

// Wake wakes all waiters of the given runs with nil.
func (w *Waiters) Wake(ids ...store.RunID) {
	if w.count.Load() == 0 {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, id := range ids {
		w.wakeLocked(id, nil)
	}
}

func (w *Waiters) wakeLocked(id store.RunID, run *store.Run) {
	for next := w.byRun[id]; next != nil; {
		waiter := next
		if next = waiter.next; run == nil || waiter.Skip == nil || !waiter.Skip(run) {
			w.removeLocked(waiter)
			waiter.C <- run // never blocks: it is empty while the waiter is listed
		}
	}
}

// Close makes all current and later waits fail.
func (w *Waiters) Close() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.closed = true
	for id := range w.byRun {
		for waiter := w.byRun[id]; waiter != nil; waiter = w.byRun[id] {
			w.removeLocked(waiter)
			close(waiter.C)
		}
	}
}

var errAwaitTimeout = errors.New("timed out waiting for the run")

// Receive waits for a wakeup of waiter. It fails if the node stops or halts, ctx is done,
// or stop, which may be nil, delivers a value.
func (r *Replica) Receive(ctx context.Context, waiter *Waiter, stop <-chan time.Time) (*store.Run, error) {
	endWait := r.TrackWait(ctx)
	defer endWait()
	ctx, endTestWait := timeskip.Of(r.cfg.Clock).BeginWait(ctx, stop != nil)
	defer endTestWait()

	select {
	case run, open := <-waiter.C:
		if !open && r.historical {
			return nil, nodeerr.ErrReadOnly
		}
		if !open {
			return nil, nodeerr.ErrShutDown
		}
		return run, nil
	case <-r.raft.Parked(): // no more entries will be applied
		return nil, r.raft.Status().Parked
	case <-stop:
		return nil, errAwaitTimeout
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}
