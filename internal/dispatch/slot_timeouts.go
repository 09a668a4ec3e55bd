package dispatch

import (
	"slices"
	"time"

	"github.com/escapement-go/scheduler/store"
)

const (
	// A streak counts once it has minTimeouts, which span minTimeoutSpan (ns). One wave of
	// timeouts, as in a brief outage of a dependency, does not.
	minTimeouts    = 3
	minTimeoutSpan = int64(time.Minute)

	maxTimeoutLead = 100 // limits how many other outcomes it takes to end a streak
)

// timeoutStreaks tracks the tasks of which most recent attempts have timed out.
type timeoutStreaks map[slotHolder]timeoutStreak

type timeoutStreak struct {
	lead        int   // timeouts minus other outcomes; the streak ends at 0
	first, last int64 // elapsed ns
	expires     int64 // when it ends without another timeout
	run         store.RunID
}

// record counts the attempt that e ended.
func (s *timeoutStreaks) record(e *store.Event, elapsed int64) {
	limit, timedOut := attemptTimedOut(e)
	if !timedOut && len(*s) == 0 {
		return
	}

	holder := slotHolder{e.Run.Spec.Queue, e.Run.Spec.Task}
	streak, known := (*s)[holder]
	switch {
	case timedOut:
		if !known || elapsed > streak.expires {
			streak = timeoutStreak{first: elapsed}
		}
		streak.lead = min(streak.lead+1, maxTimeoutLead)
		streak.last, streak.run = elapsed, e.Run.ID
		streak.expires = elapsed + 2*limit + minTimeoutSpan
	case e.Outcome == store.OutcomeSucceeded, e.Outcome == store.OutcomeFailed:
		streak.lead--
	}

	if streak.lead <= 0 {
		delete(*s, holder)
		return
	}
	if *s == nil {
		*s = make(timeoutStreaks)
	}
	(*s)[holder] = streak
}

// attemptTimedOut reports whether the attempt that e ended failed at its limit (ns). Workers
// report that as an ordinary failure, so it compares the duration, with a tolerance for
// the difference between their clocks and the leader's.
func attemptTimedOut(e *store.Event) (limit int64, timedOut bool) {
	if e.Outcome != store.OutcomeFailed {
		return e.Run.Spec.EndAfter, e.Outcome == store.OutcomeTimedOut
	}
	timeout, _ := e.Run.Timeout()
	if timeout <= 0 || timeout == store.NoTimeout || e.Run.More == nil || len(e.Run.More.Attempts) == 0 {
		return 0, false
	}
	last := &e.Run.More.Attempts[len(e.Run.More.Attempts)-1]
	return timeout, last.Fence == e.Fence && last.Started != 0 && last.Finished-last.Started >= timeout-timeout/20
}

// A TimingOutTask holds most slots of some workers, with attempts that keep timing out.
type TimingOutTask struct {
	Task, Queue string
	Held, Slots int         // on those workers
	Run         store.RunID // the latest that timed out
	Waiting     string      // another queue whose runs only lack one of those slots, if any
}

// TimingOutTasks returns such tasks in no order, or nil on a follower. It scans the leases
// only while attempts keep timing out, and the ready queue only if it returns a task.
func (d *Dispatcher) TimingOutTasks(view StateView) []TimingOutTask {
	return scanned(d, func(s *scan) []TimingOutTask { return s.timingOutTasks(view) })
}

func (s *scan) timingOutTasks(view StateView) (tasks []TimingOutTask) {
	streaks := s.d.tracker.timeouts
	for holder, streak := range streaks {
		if s.now.elapsed > streak.expires {
			delete(streaks, holder)
		}
		s.step()
	}
	if len(streaks) == 0 {
		return nil
	}

	for holder, filled := range s.filledByTimeouts() {
		t := TimingOutTask{Task: holder.task, Queue: holder.queue, Run: streaks[holder].run}
		for w, held := range filled {
			t.Held += min(held, w.slots)
			t.Slots += w.slots
		}
		isFilled := func(w *workerState) bool { return filled[w] > 0 }
		for p := range s.partitions() {
			name := p.queue.Name
			preferred := name != t.Queue && (t.Waiting == "" || name < t.Waiting)
			if preferred && slices.ContainsFunc(p.group.workers, isFilled) && s.lacksOnlySlot(view, p) {
				t.Waiting = name
			}
		}
		tasks = append(tasks, t)
	}
	return tasks
}

// filledByTimeouts finds the workers on which tasks with a streak together hold most slots.
// It lists each worker under the largest of those tasks, with that task's leases.
func (s *scan) filledByTimeouts() map[slotHolder]map[*workerState]int {
	r, bySession := &s.d.tracker, make(map[uint64]slotCounts)
	for _, l := range s.leases() {
		if !l.holdsSlot() {
			continue
		}
		if streak := r.timeouts[l.holder()]; streak.lead >= minTimeouts && streak.last-streak.first >= minTimeoutSpan {
			if bySession[l.session] == nil {
				bySession[l.session] = make(slotCounts)
			}
			bySession[l.session][l.holder()]++
		}
	}

	filled := make(map[slotHolder]map[*workerState]int)
	for session, counts := range bySession {
		holder, total := counts.largest()
		if w := r.workers[session]; w != nil && w.capabilities.Site == nil && 2*total > w.slots {
			if filled[holder] == nil {
				filled[holder] = make(map[*workerState]int)
			}
			filled[holder][w] = counts[holder]
		}
	}
	return filled
}
