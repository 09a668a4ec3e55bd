package worker

import (
	"log/slog"
	"math"
	"time"

	"github.com/escapement-go/scheduler/internal/chansync"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/store"
)

// poolWakeupTimes records when the pool's timer goroutine must next wake up.
// Times are in ns on the pool's clock. The constant "never" marks an unset deadline.
type poolWakeupTimes struct {
	alarmAt   int64  // an attempt becomes due
	overdueAt int64  // check for attempts that waited too long for a slot
	mark      uint64 // slots.started when overdueAt was set
	offer     bool   // the capacity has changed
}

const (
	never       = int64(math.MaxInt64)
	maxSlotWait = int64(100 * time.Millisecond) // before an attempt is released
)

func (p *Pool) timerLoop() {
	alarm := clock.NewTimer()
	defer alarm.Close()
	timer := time.NewTimer(time.Hour)
	defer timer.Stop()

	for {
		if due := p.fireTimers(); due != never {
			alarm.Reset(p.until(due))
		} else {
			alarm.Stop()
		}

		if at := p.nextCheck(); at != never {
			timer.Reset(p.until(at))
		} else {
			timer.Stop()
		}

		select {
		case <-p.wakeTimers:
		case <-alarm.C():
		case <-timer.C:
		case <-p.closed:
			return
		}
	}
}

func (p *Pool) until(at int64) time.Duration { return time.Duration(at) - time.Since(p.epoch) }

// fireTimers handles expired deadlines and returns when the next delayed attempt is due.
func (p *Pool) fireTimers() (due int64) {
	now := p.now()
	p.mu.Lock()
	p.promoteDueLocked(now.at)
	p.wakeGoroutineLocked(now.at)

	released := p.releaseOverdueLocked(now)
	stuck := p.watchdog.takeStuck(now.at)
	changed, capacity := p.timers.offer, p.capacityLocked()
	p.timers.offer = false
	if changed {
		releaseClock := p.testClock.Hold("a change of capacity")
		defer releaseClock()
	}

	due, ok := p.delayed.next()
	if !ok {
		due = never
	}
	p.timers.alarmAt = due
	p.mu.Unlock()

	if changed && p.cfg.OnCapacity != nil {
		p.cfg.OnCapacity(capacity)
	}
	if released > 0 {
		p.cfg.Logger.LogAttrs(p.base, slog.LevelDebug, "returned runs to the scheduler because no slot was free", slog.Int(keyRuns, released))
	}
	p.watchdog.logStuck(p.base, stuck, now.at)
	return due
}

func (p *Pool) nextCheck() int64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	return min(p.timers.overdueAt, p.watchdog.checkAt)
}

// watchOverdueLocked schedules a check for attempts that wait too long for a worker slot.
// On a test's clock, handlers take no time, so no wait is too long.
func (p *Pool) watchOverdueLocked(now int64) {
	if p.timers.overdueAt == never && p.testClock == nil {
		p.timers.overdueAt, p.timers.mark = now+maxSlotWait, p.slots.started
		chansync.Notify(p.wakeTimers)
	}
}

// releaseOverdueLocked returns attempts that waited too long for a worker slot to
// the scheduler, so that other workers can take them. If n attempts started since
// the last check, it keeps the next n, which will probably start soon.
func (p *Pool) releaseOverdueLocked(now clockReading) (released int) {
	if now.at < p.timers.overdueAt {
		return 0
	}

	moving := int(p.slots.started - p.timers.mark)
	p.timers.overdueAt = never
	if p.ready.n == 0 || p.startableLocked(now.at) {
		return 0
	}

	for _, x := range p.ready.overdue(now.at-maxSlotWait, moving) {
		if x.state == stateWaiting {
			p.dropLocked(x, store.OutcomeReleased, now)
			released++
			if _, batched := p.slots.batchVacancies[x.Task()]; !batched {
				p.slots.fillPausedUntil = now.at + batchFillPause
			}
		}
	}

	// Handlers have slowed down, so stop prefetching.
	if released > 0 {
		p.prefetch.collapse()
		p.offerLocked()
	}

	if p.ready.n > 0 {
		p.watchOverdueLocked(now.at)
	}
	return released
}
