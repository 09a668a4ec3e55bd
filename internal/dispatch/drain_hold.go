package dispatch

import (
	"slices"

	"github.com/escapement-go/scheduler/store"
)

// A drainHold leaves ticks under CatchUpNone undecided while the leader shuts down, unless another
// node's worker can execute them. The leader's own worker and its remote workers take no more runs,
// so those would wait for the restart, however late that is. The next leader decides the ticks as
// after any outage. It applies only to schedules with [store.Schedule].SkipsDrain.
type drainHold struct {
	active bool
	ticks  map[string][]tickTimer // the popped timers, by task
}

// Drain tells the dispatcher that its node is shutting down.
func (d *Dispatcher) Drain() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.timers.drain.active = true
}

// mayHold reports whether the policy of sc allows a hold now.
func (h *drainHold) mayHold(sc *store.Schedule) bool {
	return h.active && sc.SkipsDrain && sc.CatchUp == store.CatchUpNone
}

// holdForDrain reports whether the next tick of sc must stay undecided.
func (a *timerQueue) holdForDrain(sc *store.Schedule) bool {
	h, task := &a.drain, sc.Spec.Task
	if !h.mayHold(sc) || a.isAccepted(task) {
		return false
	}
	if h.ticks == nil {
		h.ticks = make(map[string][]tickTimer)
	}
	h.ticks[task] = append(h.ticks[task], tickTimer{sc.Next, sc.Number})
	return true
}

// isAccepted reports whether an attached worker takes new runs of the task. Remote workers keep
// reconnecting to a node that shuts down, and may be attached for a moment each time.
func (a *timerQueue) isAccepted(task string) bool {
	return slices.ContainsFunc(a.ready.index.workers, func(w *workerState) bool {
		transient := w.late && w.capabilities != nil && w.capabilities.Worker
		return w.tasks[task] && !w.draining() && !transient
	})
}

// hasWorkerForHeld reports whether the next log entry can release ticks that wait for a worker.
func (a *timerQueue) hasWorkerForHeld() bool {
	for task := range a.drain.ticks {
		if a.isAccepted(task) {
			return true
		}
	}
	for task := range a.returning.waiting {
		if a.isAttached(task) {
			return true
		}
	}
	return false
}

// updateDrainHold sets the timers of the held ticks again once another worker has their task.
func (a *timerQueue) updateDrainHold(st *store.State) {
	for task, ticks := range a.drain.ticks {
		if !a.isAccepted(task) {
			continue
		}
		for _, tick := range ticks {
			a.resumeTick(st, tick)
		}
		delete(a.drain.ticks, task)
	}
}
