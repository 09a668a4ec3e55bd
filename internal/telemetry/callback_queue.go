package telemetry

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler/internal/chansync"
)

// A callbackQueue passes values to application code, which may block, panic or call
// the scheduler, on a dedicated goroutine. Producers never block: overflow is
// dropped and counted.
type callbackQueue[T any] struct {
	capacity    int
	batchDelay  time.Duration // batching delay after a wake-up
	deliver     func(T)       // calls the application
	onDropped   func(n int)   // if set, receives the number dropped
	beforeBatch func()        // if set, runs after each wake-up

	wakeup    chan struct{}
	done      chan struct{} // closed when run returns
	abandoned atomic.Bool   // set to discard undelivered values

	mu      sync.Mutex // guards all below
	pending []T
	dropped int  // dropped since the last take
	closing bool // run returns once empty
}

// maxRetainedCapacity limits the buffer retained after a burst.
const maxRetainedCapacity = 1 << 14

func newCallbackQueue[T any](capacity int, deliver func(T)) *callbackQueue[T] {
	return &callbackQueue[T]{capacity: capacity, deliver: deliver, wakeup: make(chan struct{}, 1), done: make(chan struct{})}
}

// put enqueues values, dropping any overflow. It may be called under any lock.
func (q *callbackQueue[T]) put(values ...T) {
	q.mu.Lock()
	before := len(q.pending)
	accepted := min(len(values), q.capacity-before)
	q.pending = append(q.pending, values[:accepted]...)
	q.dropped += len(values) - accepted
	q.mu.Unlock()

	half := q.capacity / 2 // a half-full queue ends the batching delay
	if before == 0 || before < half && before+accepted >= half {
		chansync.Notify(q.wakeup)
	}
}

// run delivers values until the queue is closed and empty, or q.abandoned is set.
func (q *callbackQueue[T]) run() {
	defer close(q.done)
	var batch []T
	for {
		if q.beforeBatch != nil {
			q.callSafely(q.beforeBatch)
		}

		// Report drops after the batch, which preserves their position.
		var dropped int
		var closing bool
		batch, dropped, closing = q.take(batch)
		for rest := batch; len(rest) > 0 && !q.abandoned.Load(); {
			if !q.callSafely(func() { q.deliverAll(&rest) }) {
				dropped++
			}
		}
		if dropped > 0 && q.onDropped != nil && !q.abandoned.Load() {
			q.callSafely(func() { q.onDropped(dropped) })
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
	<-q.wakeup
	if q.batchDelay != 0 {
		chansync.Wait(q.wakeup, q.batchDelay) // ends early if the batch is full or the queue is closed
	}
}

// take returns the pending values and the drop count, and resets both. The previous
// batch is reused as the queue's buffer.
func (q *callbackQueue[T]) take(previous []T) (batch []T, dropped int, closing bool) {
	clear(previous)
	if cap(previous) > maxRetainedCapacity {
		previous = nil
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	batch, dropped = q.pending, q.dropped
	q.pending, q.dropped = previous[:0], 0
	return batch, dropped, q.closing
}

func (q *callbackQueue[T]) callSafely(call func()) (returned bool) {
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
	chansync.Notify(q.wakeup)
}
