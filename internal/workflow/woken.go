package workflow

import (
	"time"

	"github.com/escapement-go/scheduler/internal/chansync"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/spawn"
)

// A census counts a goroutine as blocked even after a channel or a lock has woken it. This
// file makes a [releaseOrder] wait for such goroutines.

// maxWokenPause ends the doubling pauses in which a woken goroutine may get a processor. One
// that is still runnable then has either run, so that a census shows it, or is not the
// handler's: an inline step, for example, may have started it.
const maxWokenPause = 128 * time.Millisecond

// mayHaveWokenLocked reports whether the order of t depends on the true states of the
// goroutines that count has as blocked. It does not in the usual case, where only the handler
// is blocked, to join the others.
func (o *releaseOrder) mayHaveWokenLocked(t *turn, count spawn.Count) bool {
	blocked := count.Live - (len(o.queue) - 1)
	if !o.handlerWaits && count.Joining > 0 {
		blocked--
	}
	// Virtual time has passed since the last change, which it does only while all are blocked.
	return (blocked > 0 || o.log.overtakes(t.position)) && !clock.Virtual()
}

// awaitWokenLocked waits while one of the handler's goroutines is runnable and the order does
// not change. It returns false if the caller needs another census to know that none is running.
func (o *releaseOrder) awaitWokenLocked(t *turn) (idle bool) {
	changes := o.changes
	for pause := firstCensusAfter; pause <= maxWokenPause && o.changes == changes; pause *= 2 {
		var activity spawn.Activity
		o.unlocked(func() { activity = spawn.ActivityOf(o.classify) })
		if activity != spawn.Runnable {
			return activity == spawn.Idle
		}
		o.unlocked(func() { chansync.Wait(t.wake, pause) })
	}
	return false
}

// classify reports whether the named goroutine is known to work for the handler, and whether
// it is in a wait or an inline step.
func (o *releaseOrder) classify(name string) (known, waiting bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if name == o.handler {
		return true, o.handlerWaits
	}
	waiting, known = o.callers[name]
	return known, waiting
}
