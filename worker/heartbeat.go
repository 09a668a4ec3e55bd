package worker

import (
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler/internal/threshold"
	"github.com/escapement-go/scheduler/store"
)

// ErrHeartbeatTimeout is wrapped, along with [ErrTimeout], by the cancellation cause of an
// attempt that reported no progress for its [store.Spec].HeartbeatTimeout.
var ErrHeartbeatTimeout = errors.New("no progress within the heartbeat timeout")

var errNoProgress = fmt.Errorf("%w: %w", ErrTimeout, ErrHeartbeatTimeout)

// errAbandoned is reported for a handler that has not returned.
var errAbandoned = fmt.Errorf("%w, and the handler ignored cancellation", errNoProgress)

// maxSlotless limits the abandoned handlers, per slot of the pool, that release their slots.
// Further ones keep them, which bounds the goroutines that a hanging task can leak.
var maxSlotless = threshold.New(32, 1)

// A heartbeatMonitor enforces the heartbeat timeout of one attempt:
//
//	watching ── silence ──▶ canceled ── no return ──▶ abandoned
//
// An abandoned attempt is reported as failed while its handler is still executing.
type heartbeatMonitor struct {
	pulse atomic.Pointer[pulse] // shared by the attempts of a batch

	// Guarded by pool.mu.
	timer     *time.Timer
	canceled  bool
	returned  bool
	abandoned bool
}

// A pulse holds a handler's signs of life.
type pulse struct {
	last   atomic.Int64 // ns on the pool's clock
	paused atomic.Int32 // calls that are waiting for the scheduler
}

// watchHeartbeat starts to enforce the attempt's heartbeat timeout. It requires pool.mu.
func (x *Execution) watchHeartbeat(now int64) {
	x.heartbeat = new(heartbeatMonitor)
	x.usePulse(new(pulse), now)
	x.heartbeat.timer = time.AfterFunc(time.Duration(x.run.Spec.HeartbeatTimeout), x.checkHeartbeat)
}

// usePulse makes the attempt depend on the signs of life in p, starting now.
func (x *Execution) usePulse(p *pulse, now int64) {
	if x.heartbeat != nil {
		p.last.Store(now)
		x.heartbeat.pulse.Store(p)
	}
}

func (x *Execution) beat() {
	if x.heartbeat != nil {
		x.heartbeat.pulse.Load().last.Store(int64(time.Since(x.pool.epoch)))
	}
}

// pauseHeartbeat suspends the attempt's heartbeat timeout, if any, while the handler
// waits for the scheduler. Call resume once; it counts as progress.
func (x *Execution) pauseHeartbeat() (resume func()) {
	if x == nil || x.heartbeat == nil {
		return func() {}
	}
	p := x.heartbeat.pulse.Load()
	p.paused.Add(1)
	return func() {
		x.beat() // first, so that no check sees the old time without the pause
		p.paused.Add(-1)
	}
}

// checkHeartbeat is called by the monitor's timer.
func (x *Execution) checkHeartbeat() {
	p, m, timeout := x.pool, x.heartbeat, time.Duration(x.run.Spec.HeartbeatTimeout)
	p.mu.Lock()
	now, pulse := p.now(), m.pulse.Load()
	var silence time.Duration
	if pulse.paused.Load() == 0 {
		silence = time.Duration(now.at - pulse.last.Load())
	}

	switch {
	case m.returned, x.lost, p.state == closed:
		p.mu.Unlock()
	case m.canceled:
		p.abandonLocked(x, now.at)
		p.mu.Unlock()
		p.reportAbandoned(x, now)
	case silence < timeout:
		m.timer.Reset(timeout - silence)
		p.mu.Unlock()
	default:
		m.canceled = true
		p.watchdog.expectReturn(x, now.at)
		if !x.run.Spec.Exclusive { // otherwise the next attempt must not overlap this one
			m.timer.Reset(min(timeout, p.cfg.StuckAfter))
		}
		p.mu.Unlock()
		x.end(errNoProgress)
	}
}

// abandonLocked stops waiting for the handler of x, which keeps its resources.
func (p *Pool) abandonLocked(x *Execution, now int64) {
	x.heartbeat.abandoned, x.state, x.logged = true, stateDone, true
	x.stuckAt = now - min(x.run.Spec.HeartbeatTimeout, int64(p.cfg.StuckAfter)) + int64(p.cfg.StuckAfter) // as logStuck expects
	p.running.remove(x)
	p.abandoned.push(x)
	p.unreported++

	if x.hasSlot && p.abandoned.n > maxSlotless.Get()*p.cfg.Slots {
		p.slots.markLost(x)
	} else {
		p.slots.release(x, now)
	}
	p.offerLocked()
	p.resumeLocked(now)
	p.wakeGoroutineLocked(now)
}

// reportAbandoned ends an attempt whose handler is still executing.
func (p *Pool) reportAbandoned(x *Execution, now clockReading) {
	x.mu.Lock()
	verdict := x.verdict
	x.mu.Unlock()
	if verdict == nil { // the call that cancels it is late
		verdict = errNoProgress
	}
	x.end(ErrLeaseLost) // closes Lost

	started, _ := x.startTime()
	rep := store.Report{Run: x.run.ID, Fence: x.fence, Started: started.wall, Finished: now.wall, Error: errAbandoned.Error()}
	rep.Outcome, _ = classify(errAbandoned, verdict)
	markHeartbeatTimeout(&rep)
	p.watchdog.logStuck(p.base, []*Execution{x}, now.at)
	if f := p.cfg.Observer.Finished; f != nil {
		f(x, rep, nil)
	}

	p.mu.Lock()
	defer p.mu.Unlock()
	if p.unreported--; rep.Outcome == 0 {
		p.forgetLocked(Lease{Run: x.run.ID, Fence: x.fence})
	} else {
		p.reporter.sendLocked(rep)
	}
	p.notifyLocked()
}

// stopHeartbeat is called when the handler of x has returned. If its attempt was
// abandoned, it releases what the handler still held and returns true.
func (p *Pool) stopHeartbeat(x *Execution) (abandoned bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	m := x.heartbeat
	m.timer.Stop()
	if m.returned = true; !m.abandoned {
		return false
	}

	now := p.now().at
	p.abandoned.remove(x)
	p.resources.drop(x)
	if x.hasSlot {
		p.slots.release(x, now)
	}
	p.offerLocked()
	p.resumeLocked(now)
	return true
}

// markHeartbeatTimeout records in rep, if it is a failure, that a lack of progress caused it.
func markHeartbeatTimeout(rep *store.Report) {
	if rep.Outcome != store.OutcomeFailed {
		return
	}
	if rep.Typed == nil {
		rep.Typed = new(store.TypedErrors)
	}
	rep.Typed.Names = append(rep.Typed.Names, store.HeartbeatTimeoutType)
	slices.Sort(rep.Typed.Names)
}
