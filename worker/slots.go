package worker

import (
	"slices"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// A slotManager tracks a pool's slots, each of which runs one handler. The pool's
// mu guards it.
type slotManager struct {
	limit    int // Config.Slots
	reserved int // additional slots for critical runs

	used     int            // slots in use
	ordinary int            // slots used by non-critical runs
	yielded  int            // running handlers without a slot
	lost     int            // running handlers without a lease
	lostBy   map[string]int // number of lost handlers by schedule
	resuming []*slotWaiter  // FIFO; served before new attempts
	started  uint64         // attempts ever started

	batchVacancies  map[string]int // room left in open batches, by task
	fillPausedUntil int64          // see batchFillPause
}

// A slotWaiter is a handler that gave up its worker slot and is queued to get one back.
type slotWaiter struct {
	x     *Execution
	ready chan struct{} // closed when it may continue
}

// reservedOf returns how many extra worker slots a pool of size n reserves for
// critical-priority runs.
func reservedOf(n int) int {
	if n < 4 {
		return 0
	}
	return max(1, n/8)
}

func (s *slotManager) admits(class store.Priority) bool {
	if s.used >= s.limit+s.reserved {
		return false
	}
	return class == store.Critical || s.ordinary < s.limit
}

func (s *slotManager) occupy(x *Execution) {
	x.hasSlot = true
	s.used++
	if x.class != store.Critical {
		s.ordinary++
	}
}

func (s *slotManager) vacate(x *Execution) {
	x.hasSlot = false
	s.used--
	if x.class != store.Critical {
		s.ordinary--
	}
}

// atStuckLimit reports whether attempt x must wait because too many canceled handlers
// of the same schedule are still running. Otherwise a schedule that cancels its stuck
// run each time it fires would fill the pool. The limit is an eighth of the slots, but
// at least two. In a pool of one or two slots, it is one.
func (s *slotManager) atStuckLimit(x *Execution) bool {
	schedule := x.Schedule()
	return schedule != "" && s.lostBy[schedule] >= max(1, min(2, s.limit-1), s.limit/8)
}

// markLost records that attempt x has no lease but its handler is still running. The
// handler still occupies a slot, so the pool's capacity drops by one until it returns.
func (s *slotManager) markLost(x *Execution) {
	x.lost = true
	s.lostBy[x.Schedule()]++
	s.lost++
}

func (s *slotManager) release(x *Execution, now int64) {
	if x.lost {
		s.lost--
		if s.lostBy[x.Schedule()]--; s.lostBy[x.Schedule()] == 0 {
			delete(s.lostBy, x.Schedule())
		}
	}

	if x.hasSlot {
		s.vacate(x)
	} else {
		s.yielded--
		x.yieldedFor += now - x.yieldedAt
		s.cancelWait(x) // a leaked goroutine of the handler must not get a slot
	}
}

// resumeWaiters gives free worker slots to handlers that released theirs to wait.
func (s *slotManager) resumeWaiters(now int64) {
	s.resuming = slices.DeleteFunc(s.resuming, func(r *slotWaiter) bool {
		x := r.x
		if !s.admits(x.class) {
			return false
		}
		s.occupy(x)
		s.yielded--
		x.yieldedFor += now - x.yieldedAt
		x.waiter = nil
		close(r.ready)
		return true
	})
}

// cancelWait wakes a handler that is waiting for a worker slot, without granting one.
func (s *slotManager) cancelWait(x *Execution) {
	if x.waiter == nil {
		return
	}

	s.resuming = slices.DeleteFunc(s.resuming, func(r *slotWaiter) bool { return r == x.waiter })
	close(x.waiter.ready)
	x.waiter = nil
}

// batchDemand returns how many more attempts could join the batches still being filled.
// A [Batch] runs many attempts of a task in one slot. The pool adds this number to its
// capacity, so that even a worker with few slots receives enough runs to fill a batch.
func (s *slotManager) batchDemand(epoch time.Time) (n int) {
	if len(s.batchVacancies) == 0 || int64(time.Since(epoch)) < s.fillPausedUntil {
		return 0
	}
	for _, vacancies := range s.batchVacancies {
		n += vacancies
	}
	return n
}
