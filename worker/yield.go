package worker

import (
	"context"
	"slices"
	"sync"
)

// A permitYield is a period during which a waiting handler holds no concurrency permit.
type leave struct {
	back chan struct{} // closed to request the permit
	over chan struct{} // closed when it is reacquired, or err is set
	err  error
}

// A slotWaiter is a handler queued to reacquire a slot.
type resumer struct {
	x     *Execution
	ready chan struct{} // closed when it may continue
}

// Yield releases the handler's slot and concurrency permit while it waits, for
// example for another run. The pool takes on other work meanwhile, so the number of
// yielded handlers is unbounded.
//
// The handler must call resume before continuing. resume reacquires both, ahead of
// attempts that have not started. If ctx is done before a slot is free, it returns
// the cause and the handler should return. Only the handler's own context
// interrupts the wait for the permit, so that limits are never exceeded. resume is
// idempotent, and with concurrent yields the last one reacquires the slot.
//
// If the pool is draining, the handler is canceled with [ErrShutdown], since the
// awaited run may never start.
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

	if x.yields++; x.yields == 1 {
		p.leaveLocked(x)
	}

	p.standAsideLocked(x, now)

	var once sync.Once
	return func(ctx context.Context) (err error) {
		once.Do(func() { err = x.resume(ctx) })
		return err
	}, p.state >= draining
}

// yieldSlotLocked releases a running handler's slot.
func (p *Pool) standAsideLocked(x *Execution, now int64) {
	if !x.hasSlot {
		// Another goroutine of the handler may be queued for the slot; release it.
		p.leaveLineLocked(x)
		return
	}
	p.vacateLocked(x)
	p.slots.away++
	x.awayAt = now
	p.resumeLocked(now)
	p.wakeGoroutineLocked(now)
	p.offerLocked()
}

// yieldPermitLocked releases a waiting handler's concurrency permit.
func (p *Pool) leaveLocked(x *Execution) {
	if p.cfg.Yield == nil || p.state == closed {
		x.leave = nil // or resume would close the previous one twice
		return
	}

	last, l := x.leave, &leave{back: make(chan struct{}), over: make(chan struct{})}
	x.leave = l

	p.leaves.Go(func() { // ends with the handler's context at the latest; awaited by Run
		defer close(l.over)
		if last != nil {
			<-last.over // another goroutine of the handler is still resuming
		}
		l.err = p.cfg.Yield((*handlerContext)(x), x.run, l.back)
	})
}

func (x *Execution) resume(ctx context.Context) error {
	p := x.pool

	p.mu.Lock()
	x.yields--
	l := x.leave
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
			return l.err
		}
	}

	p.mu.Lock()
	if x.yields > 0 || x.hasSlot || x.state != stateRunning {
		p.mu.Unlock()
		return nil
	}

	r := p.lineUpLocked(x)
	p.mu.Unlock()

	select {
	case <-r.ready:
		return nil
	case <-ctx.Done():
	}

	p.mu.Lock()
	defer p.mu.Unlock()
	if x.resumer != r { // granted concurrently
		return nil
	}
	p.leaveLineLocked(x)
	return context.Cause(ctx)
}

// awaitSlotLocked queues a handler for a slot.
func (p *Pool) lineUpLocked(x *Execution) *resumer {
	r := &resumer{x, make(chan struct{})}
	x.resumer = r
	p.slots.resuming = append(p.slots.resuming, r)
	p.resumeLocked(p.now().at)
	return r
}

// resumeWaiters hands free slots to resuming handlers.
func (p *Pool) resumeLocked(now int64) {
	if len(p.slots.resuming) == 0 {
		return
	}

	p.slots.resuming = slices.DeleteFunc(p.slots.resuming, func(r *resumer) bool {
		x := r.x
		if !p.admitsLocked(x.class) {
			return false
		}
		p.occupyLocked(x)
		p.slots.away--
		x.awayFor += now - x.awayAt
		x.resumer = nil
		close(r.ready)
		return true
	})

	p.offerLocked()
}

// cancelWait unblocks x without a slot if it is queued for one.
func (p *Pool) leaveLineLocked(x *Execution) {
	if x.resumer == nil {
		return
	}

	p.slots.resuming = slices.DeleteFunc(p.slots.resuming, func(r *resumer) bool { return r == x.resumer })
	close(x.resumer.ready)
	x.resumer = nil
}
