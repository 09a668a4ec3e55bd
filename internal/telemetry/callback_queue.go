package telemetry

import (
	"sync"
	"sync/atomic"
	"time"
)

// A callbackQueue passes values to application code, which may block, panic or call
// the scheduler, on a dedicated goroutine. Producers never block: overflow is
// dropped and counted.
type callbackQueue[T any] struct {
	capacity int
	gather   time.Duration // batching delay after a wake-up
	deliver  func(T)       // calls the application
	missed   func(n int)   // if set, receives the number dropped
	begin    func()        // if set, runs after each wake-up

	woken     chan struct{}
	ended     chan struct{} // closed when run returns
	abandoned atomic.Bool   // set to discard undelivered values

	mu      sync.Mutex // guards all below
	waiting []T
	lost    int  // dropped since the last take
	closing bool // run returns once empty
}

// maxKept limits the buffer retained after a burst.
const maxKept = 1 << 14

func newQueue[T any](room int, deliver func(T)) *callbackQueue[T] {
	return &callbackQueue[T]{capacity: room, deliver: deliver, woken: make(chan struct{}, 1), ended: make(chan struct{})}
}

// put enqueues values, dropping any overflow. It may be called under any lock.
func (q *callbackQueue[T]) put(all ...T) {
	q.mu.Lock()
	before := len(q.waiting)
	fit := min(len(all), q.capacity-before)
	q.waiting = append(q.waiting, all[:fit]...)
	q.lost += len(all) - fit
	q.mu.Unlock()

	half := q.capacity / 2 // a half-full queue ends the batching delay
	if before == 0 || before < half && before+fit >= half {
		q.wake()
	}
}

func (q *callbackQueue[T]) wake() {
	select {
	case q.woken <- struct{}{}:
	default: // already signaled
	}
}

// run passes values to the callback until the queue is drained after close, or abandoned.
func (q *callbackQueue[T]) run() {
	defer close(q.ended)
	var batch []T
	for {
		if q.begin != nil {
			q.guard(q.begin)
		}

		// Report drops after the batch, which preserves their position.
		var lost int
		var closing bool
		batch, lost, closing = q.take(batch)
		for rest := batch; len(rest) > 0 && !q.abandoned.Load(); {
			if !q.guard(func() { q.deliverAll(&rest) }) {
				lost++
			}
		}
		if lost > 0 && q.missed != nil && !q.abandoned.Load() {
			q.guard(func() { q.missed(lost) })
		}

		switch {
		case q.abandoned.Load(), closing && len(batch) == 0:
			return
		case len(batch) == 0:
			q.wait()
		}
	}
}

// deliverAll delivers the values in rest. It removes each value first, so that
// delivery can resume after a panic.
func (q *callbackQueue[T]) deliverAll(rest *[]T) {
	for len(*rest) > 0 && !q.abandoned.Load() {
		v := (*rest)[0]
		*rest = (*rest)[1:]
		q.deliver(v)
	}
}

// wait blocks until values are queued, and then briefly to let a batch form.
func (q *callbackQueue[T]) wait() {
	<-q.woken
	if q.gather == 0 {
		return
	}
	timer := time.NewTimer(q.gather)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-q.woken: // the batch is full, or the queue is closed
	}
}

// take returns the pending values and the drop count, and resets both. The previous
// batch is reused as the queue's buffer.
func (q *callbackQueue[T]) take(previous []T) (batch []T, lost int, closing bool) {
	clear(previous)
	if cap(previous) > maxKept {
		previous = nil
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	batch, lost = q.waiting, q.lost
	q.waiting, q.lost = previous[:0], 0
	return batch, lost, q.closing
}

// guard runs application code and returns false if it panicked.
func (q *callbackQueue[T]) guard(call func()) (returned bool) {
	defer func() {
		if !returned {
			_ = recover() // counted as dropped
		}
	}()
	call()
	return true
}

// close makes the delivery goroutine exit once the queue is empty.
func (q *callbackQueue[T]) close() {
	q.mu.Lock()
	q.closing = true
	q.mu.Unlock()
	q.wake()
}
