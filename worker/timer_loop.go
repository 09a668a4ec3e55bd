package worker

import (
	"log/slog"
	"math"
	"time"

	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/store"
)

// timerState holds the timer loop's deadlines, in ns on the pool's clock or never.
type chores struct {
	alarmAt int64  // an attempt becomes due
	lineAt  int64  // check for attempts that waited too long for a slot
	stuckAt int64  // look for handlers that ignore the end of their context
	mark    uint64 // slots.started when overdueAt was set
	offer   bool   // the capacity has changed
}

const (
	never    = int64(math.MaxInt64)
	patience = int64(100 * time.Millisecond) // before an attempt is released
)

// timerLoop serves all of the pool's timers until it is closed.
func (p *Pool) keep() {
	alarm := clock.NewTimer()
	defer alarm.Close()
	timer := time.NewTimer(time.Hour)
	defer timer.Stop()

	for {
		if due := p.doChores(); due != never {
			alarm.Reset(p.until(due))
		} else {
			alarm.Stop()
		}

		if at := p.nextChore(); at != never {
			timer.Reset(p.until(at))
		} else {
			timer.Stop()
		}

		select {
		case <-p.keeper:
		case <-alarm.C():
		case <-timer.C:
		case <-p.closed:
			return
		}
	}
}

func (p *Pool) until(at int64) time.Duration { return time.Duration(at) - time.Since(p.epoch) }

// wake signals a channel of capacity 1 without blocking.
func wake(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default: // already signaled
	}
}

// fireTimers handles expired deadlines and returns the next attempt's due time.
func (p *Pool) doChores() (due int64) {
	now := p.now()
	p.mu.Lock()
	p.rouseLocked(now.at)
	p.wakeGoroutineLocked(now.at)

	released := p.releaseOverdueLocked(now)
	stuck := p.takeStuckLocked(now.at)
	tell, capacity := p.chores.offer, p.capacityLocked()
	p.chores.offer = false

	due, ok := p.waiting.next()
	if !ok {
		due = never
	}
	p.chores.alarmAt = due
	p.mu.Unlock()

	if tell && p.cfg.OnCapacity != nil {
		p.cfg.OnCapacity(capacity)
	}
	if released > 0 {
		p.cfg.Logger.LogAttrs(p.base, slog.LevelDebug, "released runs that found no free slot", slog.Int(keyRuns, released))
	}
	p.logStuck(stuck, now.at)
	return due
}

func (p *Pool) nextChore() int64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	return min(p.chores.lineAt, p.chores.stuckAt)
}

// watchOverdueLocked schedules a check for attempts that wait too long for a slot.
func (p *Pool) watchLineLocked(now int64) {
	if p.chores.lineAt == never {
		p.chores.lineAt, p.chores.mark = now+patience, p.slots.started
		wake(p.keeper)
	}
}

// releaseOverdueLocked releases attempts that waited too long, so that other
// workers can take them. It keeps as many as started since the last check, since
// those will start soon.
func (p *Pool) releaseOverdueLocked(now moment) (released int) {
	if now.at < p.chores.lineAt {
		return 0
	}

	moving := int(p.slots.started - p.chores.mark)
	p.chores.lineAt = never
	if p.ready.n == 0 || p.startableLocked(now.at) {
		return 0
	}

	for _, x := range p.ready.overdue(now.at-patience, moving) {
		if x.state == stateWaiting {
			p.dropLocked(x, store.OutcomeReleased, now)
			released++
			if _, batched := p.slots.places[x.Task()]; !batched {
				p.slots.sated = now.at + satedFor
			}
		}
	}

	// Handlers have slowed down, so stop prefetching.
	if released > 0 {
		p.prefetch.collapse()
		p.offerLocked()
	}

	if p.ready.n > 0 {
		p.watchLineLocked(now.at)
	}
	return released
}
