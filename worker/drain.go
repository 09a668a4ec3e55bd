package worker

import (
	"context"
	"log/slog"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// Drain shuts the pool down. It returns unstarted attempts to the scheduler and lets
// handlers run until ctx is done. It then cancels them and waits up to twice
// Config.Grace. It returns nil if every attempt finished and was reported, and a
// [*DrainError] otherwise. Concurrent calls obey the first context to be done, and
// return the same result. It does not wait for handlers that were abandoned after a
// heartbeat timeout.
//
// Handlers that wait in [Execution.Yield] are canceled at once, since the runs they await
// may never start, and they lose nothing by executing again. An at-most-once handler
// cannot execute again, so it keeps waiting. If ctx has no deadline, it is canceled once
// no handler has been working for Config.StuckAfter.
func (p *Pool) Drain(ctx context.Context) error {
	p.beginDrain()
	p.stop(ErrShutdown, func(x *Execution) bool { return x.collectingLocked() || x.yields > 0 && !x.waitsThroughDrain() })

	last := false // this call closed the pool
	closeLocked := func() bool {
		last = last || p.closeLocked()
		return true
	}

	settled := func() bool { // closes under the same lock, so nothing is assigned in between
		done := p.running.n+p.unreported == 0 && p.reporter.lenLocked() == 0
		return p.state == closed || done && closeLocked()
	}

	if !p.awaitHandlers(ctx, settled) {
		p.stop(ErrShutdown, func(*Execution) bool { return true })
		grace := int64(p.cfg.Grace)
		p.waitFor(func() bool { return p.running.n+p.unreported == 0 || p.state == closed }, nil, grace)
		p.waitFor(func() bool { return p.reporter.lenLocked() == 0 || p.state == closed }, nil, grace)
		p.waitFor(closeLocked, nil, never)
	}

	if last {
		p.end()
	}
	<-p.ended
	return p.drainErr
}

// waitsThroughDrain reports whether the handler may wait for other runs in a draining pool.
func (x *Execution) waitsThroughDrain() bool { return x.run.Spec.AtMostOnce }

// awaitHandlers waits until settled returns true, and returns false if ctx is done first.
// Without a deadline, it cancels waiting handlers that would otherwise block it forever.
func (p *Pool) awaitHandlers(ctx context.Context, settled func() bool) bool {
	if _, bounded := ctx.Deadline(); bounded {
		return p.waitFor(settled, ctx.Done(), never)
	}

	const samples = 10 // per Config.StuckAfter
	for idle := 0; !p.waitFor(settled, ctx.Done(), int64(p.cfg.StuckAfter)/samples); {
		if ctx.Err() != nil {
			return false
		}
		if idle++; p.working() {
			idle = 0
		}
		if idle == samples {
			idle = 0
			p.stop(ErrShutdown, func(x *Execution) bool { return x.yields > 0 && !x.over.Load() })
		}
	}
	return true
}

// working reports whether any handler is doing more than waiting or holding a lock.
func (p *Pool) working() (found bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.running.all(func(x *Execution) { found = found || x.yields == 0 && x.Task() != store.Locks })
	return found
}

// beginDrain starts shutdown by returning unstarted attempts to the scheduler. If
// [Pool.Open] was never called, nothing is running, so the pool closes immediately.
func (p *Pool) beginDrain() {
	now := p.now()
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.state > open {
		return
	}

	unrun := p.state == fresh
	p.state = draining
	p.dropAllLocked(now)
	p.offerLocked()

	if unrun {
		p.state = closed
		p.drainErr = p.lossLocked()
		close(p.closed)
		close(p.ended)
	}
}

// CutOff cancels the handlers of exclusive runs, whose attempts must not overlap. Call
// it when the worker has long been unable to reach the scheduler, before the scheduler
// gives those runs to another worker.
func (p *Pool) CutOff() {
	p.stop(errCutOff, func(x *Execution) bool { return x.run.Spec.Exclusive })
}

// stop cancels the handlers selected by choose, which is called with mu held.
func (p *Pool) stop(cause error, choose func(*Execution) bool) {
	var xs []*Execution
	now := p.now().at
	p.mu.Lock()
	p.running.all(func(x *Execution) {
		if choose(x) {
			xs = append(xs, x)
			p.watchdog.expectReturn(x, now)
		}
	})
	p.mu.Unlock()

	if len(xs) > 0 {
		p.cfg.Logger.LogAttrs(p.base, slog.LevelInfo, "canceling handlers", slog.Int(keyRuns, len(xs)))
	}

	for _, x := range xs {
		x.end(cause)
	}
}

// closeLocked stops the pool's goroutines. It returns false if already closed.
func (p *Pool) closeLocked() bool {
	if p.state == closed {
		return false
	}

	p.state = closed
	p.cancelWrites(ErrShutdown)
	close(p.closed)

	for _, g := range p.executors.idle {
		g.wake <- struct{}{} // never blocks; see wakeGoroutineLocked
	}
	p.executors.idle = nil
	p.notifyLocked()
	return true
}

// end completes a drain. It logs the handlers that are still running, waits for
// result delivery to stop and sets drainErr.
func (p *Pool) end() {
	now := p.now()

	var left []*Execution
	p.mu.Lock()
	p.running.all(func(x *Execution) {
		if !x.logged {
			x.logged = true
			x.stuckAt = now.at - int64(p.cfg.Grace) + int64(p.cfg.StuckAfter)
			left = append(left, x)
		}
	})
	p.mu.Unlock()

	p.watchdog.logStuck(p.base, left, now.at)

	<-p.reporter.done
	p.mu.Lock()
	p.drainErr = p.lossLocked()
	p.mu.Unlock()
	close(p.ended)
}

// lossLocked returns a *DrainError for running handlers and unsent results, or nil.
func (p *Pool) lossLocked() error {
	e := new(DrainError)
	p.running.all(func(x *Execution) { e.Running = append(e.Running, x.snapshotLocked()) })
	e.Unreported = p.reporter.pendingLocked()

	if len(e.Running) == 0 && len(e.Unreported) == 0 {
		return nil
	}
	return e
}

// awaitSlots waits for the executor goroutines to exit, except those stuck in a handler.
func (p *Pool) awaitSlots() {
	p.waitFor(func() bool { return p.executors.goroutines <= p.running.n+p.abandoned.n }, nil, never)
}

// waitFor blocks until ok returns true. It gives up and returns false if stop is
// closed or limit nanoseconds elapse. ok is called with p.mu held, and any code
// that can change its result must call notifyLocked.
func (p *Pool) waitFor(ok func() bool, stop <-chan struct{}, limit int64) bool {
	var expired <-chan time.Time
	if limit != never {
		timer := time.NewTimer(time.Duration(limit))
		defer timer.Stop()
		expired = timer.C
	}

	for {
		p.mu.Lock()
		if ok() {
			p.mu.Unlock()
			return true
		}

		if p.changed == nil {
			p.changed = make(chan struct{})
		}
		changed := p.changed
		p.mu.Unlock()

		select {
		case <-changed:
		case <-stop:
			return false
		case <-expired:
			return false
		}
	}
}

func (p *Pool) notifyLocked() {
	if p.changed != nil {
		close(p.changed)
		p.changed = nil
	}
}
