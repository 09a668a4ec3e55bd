package dispatch

import (
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/store"
)

// An isolationClass determines which runs may share a process; see [trialPlanner]. Each
// class has a [workerGroup] of its own, so that its runs never block another class.
type isolationClass struct {
	kind isolationKind

	// Set if the runs need a trial.
	guard bool // see [store.Quarantine]
	task  string
	group uint64
	early bool // an operator has ended the pause
}

type isolationKind uint8

const (
	ordinaryRuns isolationKind = iota
	fragileRuns                // they fail with their process
	probeRuns                  // of a task that is a suspect or held: they start one at a time
	suspectRuns
)

func (c *isolationClass) needsTrial() bool { return c.kind >= probeRuns }

// isolationOf returns the class that follows from the run's options and its own history.
func isolationOf(r *store.Run) isolationClass {
	if r.More != nil && r.More.Quarantine != nil {
		if q := r.Quarantine(); q.Suspect {
			early := r.Clock == store.Elapsed && r.Due < q.At+q.Pause
			return isolationClass{kind: suspectRuns, guard: q.Guard, task: r.Spec.Task, group: q.Group, early: early}
		}
	}
	return initialIsolation(r.Spec)
}

// initialIsolation returns the class of a run that has never been lost.
func initialIsolation(spec *store.Spec) isolationClass {
	if fragile(spec) && spec.Task != store.Locks {
		return isolationClass{kind: fragileRuns}
	}
	return isolationClass{}
}

// A taskRestriction is the effect of a task's crashes on its pending runs.
type taskRestriction struct {
	probing bool  // each run is a trial
	until   int64 // no run starts earlier, elapsed ns
	guard   bool  // see [store.Quarantine]

	guilty bool
	held   bool
	queue  string // resuming it clears a guilty task
}

// crashingTasks derives each task's [taskRestriction] from the state.
type crashingTasks struct {
	byTask  map[string]taskRestriction
	onTrial string // a task whose trial is in its window, on any of its workers

	blamed  []store.TaskCrashes // immutable
	losses  *store.LossHistory  // immutable
	expires int64               // when time alone next changes byTask, elapsed ns
}

// outdated reports whether the records, or their meaning at this time, have changed.
func (t *crashingTasks) outdated(blamed []store.TaskCrashes, losses *store.LossHistory, elapsed int64) bool {
	same := len(blamed) == len(t.blamed) && (len(blamed) == 0 || &blamed[0] == &t.blamed[0])
	return !same || losses != t.losses || elapsed >= t.expires
}

func newCrashingTasks(blamed []store.TaskCrashes, losses *store.LossHistory, elapsed int64) crashingTasks {
	t := crashingTasks{byTask: make(map[string]taskRestriction), blamed: blamed, losses: losses, expires: math.MaxInt64}
	for i := 0; losses != nil && i < len(losses.Tasks); i++ {
		q := &losses.Tasks[i]
		switch probed := q.Since + min(trialWindow(q), maxFirstWindow); {
		case !q.Suspect:
		case q.Fence == 0:
			t.byTask[q.Task] = taskRestriction{probing: true, until: q.At + q.Pause, guard: q.Guard}
		case elapsed < probed:
			if !q.Returned {
				t.byTask[q.Task] = taskRestriction{probing: true, until: probed, guard: q.Guard}
			}
			t.onTrial = q.Task
			t.expires = min(t.expires, probed)
		}
	}

	for i := range blamed {
		c := &blamed[i]
		r := t.byTask[c.Task]
		if c.Pause > 0 {
			r = taskRestriction{probing: true, until: c.Until, guard: true, held: true}
		}
		if until := c.BlamedUntil(); until > elapsed {
			r.guilty = true
			t.expires = min(t.expires, until)
		}
		r.queue = c.Queue
		t.byTask[c.Task] = r
	}
	return t
}

func (t *crashingTasks) isHeld(task string) bool { return t.byTask[task].held }

// classify combines the class of a run with the restriction of its task.
func (t *crashingTasks) classify(task string, own isolationClass) (isolationClass, taskRestriction) {
	switch r := t.byTask[task]; {
	case own.kind == suspectRuns:
		return own, r
	case r.probing:
		return isolationClass{kind: probeRuns, guard: r.guard, task: task}, r
	}
	return own, taskRestriction{}
}

// isolated reports whether isolation keeps the run from w.
func (l *runStartCandidate) isolated(w *workerState) bool {
	switch l.group.class.kind {
	case ordinaryRuns:
		return false
	case fragileRuns:
		return w.isolation.guarded
	default:
		return l.group.trials.obstacle(l, w) != noObstacle
	}
}

// awaitsIsolation reports whether isolation keeps the run from every worker that accepts runs.
func (l *runStartCandidate) awaitsIsolation() (blocked bool) {
	for _, w := range l.group.workers {
		if w.draining() {
			continue
		}
		if !l.isolated(w) {
			return false
		}
		blocked = true
	}
	return blocked
}

// awaitsVoter reports whether only the return of a voter lets the run start.
func (l *runStartCandidate) awaitsVoter() bool {
	return l.group.restriction.guilty && l.awaitsIsolation() && !slices.ContainsFunc(l.group.workers, func(w *workerState) bool {
		return !w.draining() && l.group.trials.obstacle(l, w) != missingVoter
	})
}

// crashHarm ranks how much a crash would cost if the run executed on w.
func (l *runStartCandidate) crashHarm(w *workerState) int {
	switch {
	case l.group.class.needsTrial():
		return l.group.trials.quorum.importance(w.node())
	case w.isolation.trial.needsTrial():
		return 1
	}
	return 0
}

func (l *runStartCandidate) isolationReason() string {
	switch {
	case l.awaitsVoter():
		return fmt.Sprintf(message.TaskAwaitsVoter, l.at.task, l.group.restriction.queue)
	case l.group.class.needsTrial():
		return message.SuspectAwaitsWorker
	}
	return message.FragileAwaitsTrial
}

func (l *runStartCandidate) crashHoldReason() string {
	r := &l.group.restriction
	wait := time.Duration(r.until - l.elapsed).Round(time.Millisecond)
	if r.held {
		return fmt.Sprintf(message.TaskHeld, l.at.task, wait, r.queue)
	}
	return fmt.Sprintf(message.TaskProbing, l.at.task, wait)
}
