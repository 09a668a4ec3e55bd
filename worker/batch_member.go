package worker

import (
	"context"
	"reflect"
	"sync/atomic"
	"time"
)

// A batchMember is the state of an attempt whose handler is a [Batch]. Such an attempt
// starts only when the batch function receives its input:
//
//	preparing ── Batch.Do ──▶ collecting ── the function is called ──▶ received
//
// Preparing covers middleware and decoding. It has its own timeout, so that it cannot
// hang, and the clock starts again from zero when the input is received.
type batchMember struct {
	received atomic.Pointer[clockReading] // nil until then
	joined   atomic.Bool                  // it has finished preparing
	values   atomic.Pointer[context.Context]

	declared  bool                        // its task is in Config.Batched
	timer     *time.Timer                 // enforces the timeout; nil if there is none or the task is undeclared
	onCollect func(collecting bool) error // see [Execution.OnCollect]

	// Guarded by pool.mu.
	collecting bool
	share      int64 // its share of the batch's duration, ns
}

// beginBatched makes x a batch member with the given timeout (ns), or none if it is 0.
// A context's deadline cannot move, so a timer enforces it. It requires pool.mu.
func (x *Execution) beginBatched(timeout int64) {
	m := &batchMember{declared: true}
	if timeout > 0 {
		m.timer = time.AfterFunc(time.Duration(timeout), x.timeOut)
	}
	x.batch.Store(m)
}

func (x *Execution) timeOut() {
	p := x.pool
	p.mu.Lock()
	p.watchdog.expectReturn(x, p.now().at)
	p.mu.Unlock()
	x.end((*handlerContext)(x).timedOut())
}

// OnCollect sets a function that is called with true before the attempt starts to wait
// for a [Batch] to fill, and with false before the batch function is called. An error
// from the second call is returned by [Batch.Do] instead of calling the function.
// Call OnCollect before Do. It has no effect unless the task is in [Config].Batched.
func (x *Execution) OnCollect(f func(collecting bool) error) {
	if m := x.batch.Load(); m != nil {
		m.onCollect = f
	}
}

// endPreparing stops the attempt's clocks before it joins a batch. ctx is the context
// passed to [Batch.Do].
func (x *Execution) endPreparing(ctx context.Context) {
	x.batch.CompareAndSwap(nil, new(batchMember))
	m := x.batch.Load()
	m.values.Store(new(context.WithoutCancel(ctx)))
	m.joined.Store(true)
	if m.received.Load() != nil { // middleware calls the handler again
		return
	}
	if m.timer != nil {
		m.timer.Stop()
	}
	if m.onCollect != nil {
		_ = m.onCollect(true) // at worst, the attempt still counts as started
	}
}

// endCollecting calls the function passed to [Execution.OnCollect].
func (x *Execution) endCollecting() error {
	if m := x.batch.Load(); m.onCollect != nil && m.received.Load() == nil {
		return m.onCollect(false)
	}
	return nil
}

// receive starts the attempt, just before the batch function is called.
func (x *Execution) receive(now clockReading) {
	m := x.batch.Load()
	if !m.received.CompareAndSwap(nil, &now) || !m.declared {
		return
	}
	if m.timer != nil {
		m.timer.Reset(time.Duration(x.timeout()))
	}
	x.observeStart(now)
}

// startTime returns when the handler received the attempt. ok is false for a batch
// member that has not been received.
func (x *Execution) startTime() (at clockReading, ok bool) {
	m := x.batch.Load()
	if m == nil {
		return x.started, true
	}
	if received := m.received.Load(); received != nil {
		return *received, true
	}
	return x.started, false
}

// collectingLocked reports whether the attempt is waiting for its batch to begin.
func (x *Execution) collectingLocked() bool {
	m := x.batch.Load()
	return m != nil && m.collecting
}

// BatchContext returns a context for a call that the batch function makes on behalf of
// this attempt. [Current] returns x for it. It has the cancellation and values of ctx
// and, where those do not differ, the values that were passed to [Batch.Do], such as the
// attempt's tracing span. It returns ctx if x is nil or is not in a batch.
func (x *Execution) BatchContext(ctx context.Context) context.Context {
	if !x.InBatch() || ctx == nil {
		return ctx
	}
	return batchMemberContext{ctx, x}
}

// InBatch reports whether x is not nil and has been passed to [Batch.Do].
func (x *Execution) InBatch() bool {
	if x == nil {
		return false
	}
	m := x.batch.Load()
	return m != nil && m.joined.Load()
}

type batchMemberContext struct {
	context.Context //nolint:containedctx // implements a context
	x               *Execution
}

func (c batchMemberContext) Value(key any) any {
	if key == (executionContextKey{}) {
		return c.x
	}

	// Both contexts derive from the pool's, whose values must not hide the attempt's.
	v := c.Context.Value(key)
	if v != nil && (!reflect.ValueOf(v).Comparable() || v != c.x.pool.base.Value(key)) {
		return v
	}
	if own := (*c.x.batch.Load().values.Load()).Value(key); own != nil {
		return own
	}
	return v
}
