package worker

import (
	"context"
	"sync"

	"github.com/escapement-go/scheduler/internal/edition"
)

// A releasedConcurrencyPermit tracks a waiting handler that has temporarily stopped
// counting against its run's concurrency limits; see [Config].Yield.
type releasedConcurrencyPermit struct {
	back chan struct{} // closed to request the permit
	over chan struct{} // closed when it is reacquired, or err is set
	err  error
}

// Yield lets other runs execute while the handler waits, for example for another run.
// It releases two things: the handler's worker slot, and the run's share of its
// concurrency limits (its permit). Any number of handlers can be yielded at once.
//
// The handler must call resume before continuing. resume reacquires both, ahead of
// unstarted attempts:
//   - First it waits for the permit. So that limits are never exceeded, this wait
//     ignores the ctx passed to resume and obeys only the handler's context.
//   - Then it waits for a slot. If ctx is done first, resume returns the cause of ctx,
//     and the handler should return.
//
// resume is idempotent. If several goroutines of one handler yield at once, only the
// last to call resume reacquires the slot. Yielding in a draining pool cancels the
// handler with [ErrShutdown], since the awaited run may never start, unless the run is
// at-most-once; see [Pool.Drain].
func (x *Execution) Yield() (resume func(ctx context.Context) error) {
	resume, over := x.yield()
	if over {
		x.end(ErrShutdown)
	}
	return resume
}

func (x *Execution) yield() (resume func(ctx context.Context) error, over bool) {
	p := x.pool
	now := p.now().at
	p.mu.Lock()
	defer p.mu.Unlock()
	if x.state != stateRunning {
		return func(context.Context) error { return nil }, false
	}

	p.testClock.NoteChange()
	if x.yields++; x.yields == 1 {
		p.yieldPermitLocked(x)
	}

	p.yieldSlotLocked(x, now)

	var once sync.Once
	resumeHeartbeat := x.pauseHeartbeat()
	return func(ctx context.Context) (err error) {
		once.Do(func() {
			defer resumeHeartbeat()
			err = x.resume(ctx)
		})
		return err
	}, p.state == closed || p.state == draining && !x.waitsThroughDrain()
}

func (p *Pool) yieldSlotLocked(x *Execution, now int64) {
	if !x.hasSlot {
		// Another goroutine of the handler may be queued for the slot; release it.
		p.slots.cancelWait(x)
		return
	}
	p.slots.vacate(x)
	p.slots.yielded++
	x.yieldedAt = now
	p.resumeLocked(now)
	p.wakeGoroutineLocked(now)
	p.offerLocked()
}

func (p *Pool) yieldPermitLocked(x *Execution) {
	if p.cfg.Yield == nil || p.state == closed {
		x.permit = nil // or resume would close the previous one twice
		return
	}

	last, l := x.permit, &releasedConcurrencyPermit{back: make(chan struct{}), over: make(chan struct{})}
	x.permit = l

	p.yields.Go(func() { // ends with the wait or the pool at the latest; awaited by Run
		if last != nil {
			<-last.over // another goroutine of the handler is still resuming
		}
		l.err = p.cfg.Yield((*handlerContext)(x), x.run, l.back)
		close(l.over)
		if l.err != nil && p.edition.Has(edition.CanceledHandlersCount) {
			p.yieldCanceled(x, l.back)
		}
	})
}

func (x *Execution) resume(ctx context.Context) error {
	p := x.pool

	p.mu.Lock()
	x.yields--
	l := x.permit
	if x.yields > 0 || x.state != stateRunning {
		p.mu.Unlock()
		return nil
	}
	p.mu.Unlock()

	// Acquire the permit before the slot, as a starting run does, to avoid deadlock.
	if l != nil {
		close(l.back)
		<-l.over
		if l.err != nil {
			x.noteRejection(l.err)
			return l.err
		}
	}

	p.mu.Lock()
	if x.yields > 0 || x.hasSlot || x.state != stateRunning {
		p.mu.Unlock()
		return nil
	}

	r := p.awaitSlotLocked(x)
	p.mu.Unlock()
	return r.wait(ctx)
}

// wait blocks until r has a slot or no longer needs one. If ctx is done first, it returns the cause.
func (r *slotWaiter) wait(ctx context.Context) error {
	x, p := r.x, r.x.pool
	select {
	case <-r.ready:
		return nil
	case <-ctx.Done():
	}

	p.mu.Lock()
	defer p.mu.Unlock()
	if x.waiter != r { // granted concurrently
		return nil
	}
	p.slots.cancelWait(x)
	return context.Cause(ctx)
}

func (p *Pool) awaitSlotLocked(x *Execution) *slotWaiter {
	r := &slotWaiter{x, make(chan struct{})}
	x.waiter = r
	p.slots.resuming = append(p.slots.resuming, r)
	p.resumeLocked(p.now().at)
	return r
}

func (p *Pool) resumeLocked(now int64) {
	if len(p.slots.resuming) > 0 {
		p.slots.resumeWaiters(now)
		p.offerLocked()
	}
}
