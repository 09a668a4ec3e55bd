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
	kind   isolationKind
	cohort cohortID // for suspectRuns and probeRuns
	struck bool     // for suspectRuns; see [store.Suspicion]
	until  int64    // for confinedRuns, elapsed ns
}

type isolationKind uint8

const (
	ordinaryRuns isolationKind = iota
	waryRuns                   // lost before, or of a blamed task: they would obscure a trial's result
	confinedRuns               // like waryRuns, and kept from endangering the quorum for a while
	probeRuns                  // of a probing task: each is a trial
	suspectRuns
)

func (c *isolationClass) needsTrial() bool { return c.kind >= probeRuns }

// isolationOf returns the class that follows from the run's own history. The task is
// added by [crashingTasks.classify].
func isolationOf(r *store.Run) isolationClass {
	if r.Crashes == 0 {
		return isolationClass{}
	}
	switch s := r.Suspicion(); {
	case s.Suspect:
		return isolationClass{kind: suspectRuns, cohort: cohortID{group: s.Group}, struck: s.Struck}
	case s.Confined != 0:
		return isolationClass{kind: confinedRuns, until: s.Confined}
	}
	return isolationClass{kind: waryRuns}
}

// crashingTasks is the dispatcher's copy of [store.Meta].Crashing.
type crashingTasks struct {
	records []store.TaskCrashes // immutable
	asOf    int64               // elapsed ns
	expires int64               // when the next blame ends, elapsed ns
}

// refresh reports whether the records, or their meaning at this time, have changed.
func (t *crashingTasks) refresh(records []store.TaskCrashes, elapsed int64) (changed bool) {
	if len(records) == len(t.records) && (len(records) == 0 || &records[0] == &t.records[0] && elapsed < t.expires) {
		return false
	}
	*t = crashingTasks{records, elapsed, math.MaxInt64}
	for i := range records {
		if until := records[i].BlamedUntil(); until > elapsed {
			t.expires = min(t.expires, until)
		}
	}
	return true
}

func (t *crashingTasks) of(task string) *store.TaskCrashes {
	for i := range t.records {
		if t.records[i].Task == task {
			return &t.records[i]
		}
	}
	return nil
}

func (t *crashingTasks) blames(task string) bool {
	c := t.of(task)
	return c != nil && c.BlamedUntil() > t.asOf
}

// classify combines the class of a run with the evidence against its task. hold is nil
// unless the task is probing.
func (t *crashingTasks) classify(task string, own isolationClass) (class isolationClass, hold *store.TaskCrashes) {
	if c := t.of(task); c != nil && c.Probing() {
		hold = c
	}
	switch {
	case task == store.Locks:
		return isolationClass{}, nil
	case own.kind == suspectRuns:
		own.cohort.task = task
	case hold != nil:
		own = isolationClass{kind: probeRuns, cohort: cohortID{task: task}}
	case own.kind == ordinaryRuns && t.blames(task):
		own.kind = waryRuns
	}
	return own, hold
}

// workerIsolation restricts the runs that a worker gets. The [trialPlanner] sets it for
// each pass. The zero value admits every run that needs no trial and is not confined.
type workerIsolation struct {
	trial      isolationClass // the runs of the current or next trial on this worker
	restricted bool           // any of the next four is set

	hosts     bool // it executes a suspect, possibly past the window
	guarded   bool // no run starts that a crash would fail, or that would obscure the result
	closed    bool // no other run starts at all, unless it is Critical
	resources bool // no run starts that needs resources, which the trial awaits

	admitsTrial bool // runs of class trial may start
	mayCrash    bool // the cluster would keep its quorum
}

// isolated reports whether isolation keeps the run from w.
func (l *runStartCandidate) isolated(w *workerState) bool {
	class, is := &l.group.class, &w.isolation
	switch {
	case !is.restricted && class.kind <= waryRuns, l.group.locks:
		return false
	case class.needsTrial():
		return !is.admitsTrial || is.trial != *class
	case class.kind == confinedRuns && l.elapsed < class.until && !is.mayCrash:
		return true
	case is.closed && l.class != store.Critical, is.resources && len(l.at.uses()) > 0:
		return true
	case class.kind == ordinaryRuns && !l.lastAttempt:
		return false
	}
	return is.guarded || is.hosts && class.kind != confinedRuns && slices.ContainsFunc(l.group.workers, func(other *workerState) bool {
		return !other.isolation.restricted && !other.draining()
	})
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

func (l *runStartCandidate) isolationReason() string {
	class := &l.group.class
	safe := slices.ContainsFunc(l.group.workers, func(w *workerState) bool { return w.isolation.mayCrash })
	switch {
	case class.kind >= confinedRuns && !safe:
		return message.SuspectRisksQuorum
	case class.kind == suspectRuns:
		return message.SuspectAwaitsWorker
	case class.kind == probeRuns:
		return fmt.Sprintf(message.ProbeAwaitsWorker, l.at.task)
	}
	for _, w := range l.group.workers {
		if task := w.isolation.trial.cohort.task; task != "" {
			return fmt.Sprintf(message.WorkerTriesSuspects, task)
		}
	}
	return message.RedactedIsolation
}

func (l *runStartCandidate) crashHoldReason() string {
	c := l.group.hold
	wait := time.Duration(c.Until - l.elapsed).Round(time.Millisecond)
	if c.Pause == 0 {
		return fmt.Sprintf(message.TaskProbing, c.Task, wait)
	}
	return fmt.Sprintf(message.TaskHeld, c.Task, wait, c.Queue)
}
