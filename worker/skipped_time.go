package worker

import (
	"time"

	"github.com/escapement-go/scheduler/internal/workerbridge"
	"github.com/escapement-go/scheduler/store"
)

// This file adapts a pool to the clock of schedulertest.RealIO. The pool's own
// monotonic clock stays real, because sockets use the deadlines of contexts.

// delayOnTestClockLocked makes x ready once d has passed on the test's clock. Attempts
// that are due together become ready together, so that their priorities apply.
func (p *Pool) delayOnTestClockLocked(x *Execution, d time.Duration) {
	if p.testDelayed == nil {
		p.testDelayed = make(map[int64][]*Execution)
	}
	due := p.testClock.Now().Add(d).UnixNano()
	if p.testDelayed[due] == nil {
		p.testClock.AfterFunc(d, func() { p.promoteOnTestClock(due) })
	}
	p.testDelayed[due] = append(p.testDelayed[due], x)
}

func (p *Pool) promoteOnTestClock(due int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	now := p.now().at
	for _, x := range p.testDelayed[due] {
		if x.state == stateWaiting {
			x.due, x.readyAt = now, now
			p.readyLocked(x)
		}
	}
	delete(p.testDelayed, due)
	p.wakeGoroutineLocked(now)
}

// activity describes the work that the pool has in progress.
func (p *Pool) activity() (a workerbridge.Activity) {
	p.mu.Lock()
	defer p.mu.Unlock()
	a.Busy = p.timers.offer || p.startableLocked(p.now().at)
	for _, x := range p.live {
		switch x.state {
		case stateWaiting:
		case stateRunning:
			// A batch has one slot for all members, so there the slot proves nothing.
			yielded := x.yields > 0 || !x.hasSlot && x.batch.Load() == nil
			a.Attempts = append(a.Attempts, workerbridge.Attempt{
				Run: x.run.ID, Task: x.Task(), Goroutine: x.g.id,
				Waiting: yielded || x.collectingLocked() || x.Task() == store.Locks,
			})
		default: // its report is not committed yet
			a.Busy = true
		}
	}
	return a
}
