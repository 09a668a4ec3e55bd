package dispatch

import (
	"maps"
	"math"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/store"
)

// A failureTracker compares the workers of each task by the outcomes that they report. A
// worker that fails at once always has a free slot, so it would otherwise attract most runs.
//
//	trusted ── fails repeatedly ──▶ doubted ── others do far better ──▶ suspended
//
// Default routing prefers other workers to a doubted one, which also yields the attempts to
// compare it with. A suspended worker leaves the task's [workerGroup], or it would still
// consume any backlog. Both get a probe run after each pause, and successes restore them.
//
// A task is tracked only from its first failure. Nothing is replicated, so a new leader
// starts over.
type failureTracker struct {
	tracker *leaseTracker
	byTask  map[string]*taskFailures
	due     int64 // of the next review, elapsed ns; 0 for never
	regroup bool  // the groups do not reflect a change of suspension
}

const (
	doubtAfter    = 3    // consecutive failures
	judgeAfter    = 5    // failures before a worker's health can fall
	confirmAfter  = 3    // failures at a poor health after which a report waits for no attempt
	outlastEvery  = 16   // consecutive failures between looks at the running attempts of others
	attemptWindow = 32   // attempts that a worker's failure rate averages over
	significant   = 20.0 // G statistic at which health falls; it stays down above half of this
	cleanAfter    = 256  // consecutive successes after which a task is no longer tracked
	lastChanceGap = 20   // attempts between probes by runs that cannot afford to fail

	firstProbePause = int64(time.Second)
	lastProbePause  = int64(time.Minute)
	reportAfter     = int64(5 * time.Second) // lets the start of an outage reach all workers
	reportFor       = int64(time.Hour)       // after the worker's last failure
	forgetFailures  = int64(48 * time.Hour)  // long enough for a daily job
)

// taskFailures holds the recent attempts of one task.
type taskFailures struct {
	bySession map[uint64]*workerAttempts
	attempts  uint64 // numbers the task's attempts
	failure   uint64 // the last one that failed
	doubted   int    // workers
}

// workerAttempts summarizes the recent attempts of one task on one worker.
type workerAttempts struct {
	failed, of float64 // decaying counts
	streak     int     // consecutive failures
	confirmed  int     // of those, the ones since its health became poor
	health     int     // percent of the other workers' success rate

	streakFrom, success, last uint64 // see taskFailures.attempts
	failedAt                  int64  // elapsed ns
	streakBegan, successBegan int64  // when those attempts were leased, elapsed ns
	lastError                 string

	// In elapsed ns: the latest failures, oldest first, and the first lease during the
	// streak that succeeded on another worker.
	recentFailures [confirmAfter]int64
	workedFrom     int64

	suspended   bool
	suspendedAt int64 // elapsed ns
	probeAt     int64 // elapsed ns
	pause       int64 // between probes, ns
	paused      bool  // it is suspended, and probeAt has not been reached
}

func (a *workerAttempts) doubted() bool {
	return a != nil && (a.streak >= doubtAfter || a.health < fullHealth)
}

// of returns the attempts of a task, or nil if it has not failed recently.
func (f *failureTracker) of(task string) *taskFailures {
	if len(f.byTask) == 0 {
		return nil
	}
	return f.byTask[task]
}

// record counts a reported attempt. Incompatible code is not counted: the worker may be the
// only one that can execute other runs of the task.
func (f *failureTracker) record(l *leaseState, rep *store.Report, elapsed int64) {
	failed := rep.Outcome == store.OutcomeFailed || rep.Outcome == store.OutcomePermanent || rep.Outcome == store.OutcomeRetryAfter
	if !failed && (len(f.byTask) == 0 || !isSuccess(rep)) || l.spec == nil {
		return
	}
	task := l.spec.Task
	t := f.byTask[task]
	if !failed && (t == nil || runspec.BroadcastPolicy(l.spec) != "") { // a broadcast calls no handler
		return
	}
	if t == nil {
		if f.byTask == nil {
			f.byTask = make(map[string]*taskFailures)
		}
		t = &taskFailures{bySession: make(map[uint64]*workerAttempts)}
		f.byTask[task] = t
	}
	a := t.bySession[l.session]
	if a == nil {
		a = &workerAttempts{health: fullHealth, pause: firstProbePause}
		t.bySession[l.session] = a
	}

	t.attempts++
	a.count(failed, t.attempts, l.since, elapsed)
	if failed {
		t.failure, a.lastError = t.attempts, shortError(rep.Error)
	}
	if !failed && t.doubted == 0 {
		if t.attempts-t.failure >= cleanAfter {
			delete(f.byTask, task)
		}
		return
	}

	// Only a worker's own failure can penalize it, or the first successes after an outage would.
	t.doubted = 0
	for _, b := range t.bySession {
		if !failed && l.since >= b.streakBegan {
			b.workedFrom = min(b.workedFrom, l.since)
		}
		own := b == a && failed
		if own || b.suspended || b.health < fullHealth {
			f.judge(task, t, b, own, elapsed)
		}
		if b.doubted() {
			t.doubted++
		}
	}
}

// isSuccess reports whether an attempt succeeded or went on to wait. An abandoned replay, which
// reports a wait for its own run, did neither.
func isSuccess(rep *store.Report) bool {
	return rep.Outcome == store.OutcomeSucceeded || rep.Outcome == store.OutcomeWaits && !slices.Contains(rep.Awaits, rep.Run)
}

func (a *workerAttempts) count(failed bool, number uint64, began, elapsed int64) {
	const decay = 1 - 1.0/attemptWindow
	a.failed, a.of, a.last = a.failed*decay, a.of*decay+1, number
	if !failed {
		if a.doubted() { // probes are few, so each one weighs more
			a.failed /= 2
		}
		if a.streak >= judgeAfter && a.health == fullHealth { // an outage, which busy workers may have missed
			a.failed, a.of = 0, 1
		}
		a.successBegan = max(a.successBegan, began)
		a.streak, a.success, a.probeAt, a.pause = 0, number, elapsed, firstProbePause
		return
	}
	if a.streak == 0 {
		a.streakFrom, a.streakBegan, a.confirmed, a.workedFrom = number, began, 0, math.MaxInt64
	}
	copy(a.recentFailures[:], a.recentFailures[1:])
	a.recentFailures[confirmAfter-1] = elapsed
	if a.health < poorHealth {
		a.confirmed++
	} else {
		a.confirmed = 0
	}
	a.failed, a.streak, a.failedAt, a.probeAt = a.failed+1, a.streak+1, elapsed, elapsed+a.pause
}

// judge updates a's health and suspension by comparing it with the workers that are not
// failing. justFailed is set if the latest attempt was a's failure.
func (f *failureTracker) judge(task string, t *taskFailures, a *workerAttempts, justFailed bool, elapsed int64) {
	failed, of, since := a.failed, a.of, uint64(0)
	if a.streak >= judgeAfter { // earlier successes, here or elsewhere, say nothing about this fault
		failed, of, since = float64(a.streak), float64(a.streak), a.streakFrom
	}
	if failed < judgeAfter && a.health == fullHealth && !a.suspended {
		return
	}

	var othersFailed, othersOf float64
	others, overlapped := false, false
	for _, w := range f.tracker.ready.index.workers {
		b := t.bySession[w.session]
		if b == a || !w.tasks[task] || b != nil && b.streak >= doubtAfter {
			continue
		}
		others = true

		// An attempt that began before a's failures, or after them, may have missed an outage.
		if b != nil && b.success > since && (since == 0 || b.successBegan >= a.streakBegan) {
			othersFailed, othersOf = othersFailed+b.failed, othersOf+b.of
			overlapped = overlapped || b.successBegan < a.failedAt
		}
	}

	health, needed := fullHealth, significant
	if a.health < fullHealth {
		needed /= 2
	}
	if othersOf > othersFailed {
		if ratio := (1 - failed/of) / (1 - othersFailed/othersOf); ratio < 0.8 && gStatistic(failed, of, othersFailed, othersOf) >= needed {
			health = max(int(fullHealth*ratio), 1)
		}
	}
	if justFailed || a.suspended && overlapped || health > a.health {
		a.health = health
	}

	// Slow attempts elsewhere prove nothing yet, but a backlog would be lost before they end.
	outlasted := others && othersOf == 0 && a.streak >= judgeAfter &&
		(a.suspended || justFailed && a.streak%outlastEvery == 0 && f.runsElsewhere(task, t))
	suspend := (a.health < poorHealth || outlasted) && !f.tracker.cfg.NoSuspension
	if suspend != a.suspended {
		a.suspended, a.suspendedAt, a.paused = suspend, elapsed, suspend
		f.regroup = true
	}
	if a.suspended {
		f.reviewAt(a.probeAt)
	}
}

// runsElsewhere reports whether a worker that is not doubted is executing the task.
func (f *failureTracker) runsElsewhere(task string, t *taskFailures) bool {
	for _, l := range f.tracker.leases {
		if l.spec != nil && l.spec.Task == task && !t.bySession[l.session].doubted() {
			return true
		}
	}
	return false
}

// mayBeOutage reports whether an outage that has ended could explain a's streak. Failures
// often end sooner than successes, so a few ordinary ones can extend such a streak. It
// counts against the worker once it has continued while the task worked elsewhere, and no
// attempt from that time may still end it. Further failures limit the wait, in case one hangs.
func (f *failureTracker) mayBeOutage(task string, session uint64, a *workerAttempts) bool {
	if a.streak < judgeAfter || a.confirmed >= confirmAfter {
		return false
	}
	if a.recentFailures[0] < a.workedFrom {
		return true
	}
	for _, l := range f.tracker.leases {
		duringStreak := a.streakBegan <= l.since && l.since < a.failedAt
		if l.session == session && duringStreak && l.spec != nil && l.spec.Task == task {
			return true
		}
	}
	return false
}

// gStatistic measures the evidence that two failure rates differ, as a log-likelihood ratio.
func gStatistic(failedA, ofA, failedB, ofB float64) float64 {
	likelihood := func(failed, of float64) (sum float64) {
		for _, n := range [...]float64{failed, of - failed} {
			if n > 0 {
				sum += n * math.Log(n/of)
			}
		}
		return sum
	}
	return 2 * (likelihood(failedA, ofA) + likelihood(failedB, ofB) - likelihood(failedA+failedB, ofA+ofB))
}

// leased starts the next pause if the run is a probe. Pauses grow only while some worker
// is trusted, so that all get their share again soon after an outage.
func (f *failureTracker) leased(l *runStartCandidate) {
	t := f.of(l.at.task)
	if t == nil {
		return
	}
	a := t.bySession[l.worker.session]
	if !a.doubted() || l.elapsed < a.probeAt {
		return
	}
	if a.suspended || t.doubted < len(l.group.workers) {
		a.pause = min(2*a.pause, lastProbePause)
	}
	if a.probeAt = l.elapsed + a.pause; a.suspended {
		a.paused, f.regroup = true, true
	}
}

func (f *failureTracker) reviewAt(at int64) {
	if f.due == 0 || at < f.due {
		f.due = at
	}
}

// review ends the pauses that are over and updates the worker groups. It must not be
// called during a pass.
func (f *failureTracker) review(elapsed int64) {
	if !f.regroup && (f.due == 0 || elapsed < f.due) {
		return
	}
	f.due = 0
	for _, t := range f.byTask {
		for _, a := range t.bySession {
			a.probeAt = min(a.probeAt, elapsed+a.pause) // the clock may have been corrected
			switch {
			case !a.paused:
			case elapsed >= a.probeAt:
				a.paused, f.regroup = false, true
			default:
				f.reviewAt(a.probeAt)
			}
		}
	}
	if f.regroup {
		f.regroup = false
		f.tracker.ready.rankAll()
	}
}

// sleep returns the time until the next review, capped at limit. Both are in ns.
func (f *failureTracker) sleep(elapsed, limit int64) int64 {
	switch {
	case f.regroup:
		return 0
	case f.due != 0:
		return min(limit, f.due-elapsed)
	}
	return limit
}

// prune forgets ended sessions, and tasks that have not failed for a long time.
func (f *failureTracker) prune(elapsed int64) {
	maps.DeleteFunc(f.byTask, func(_ string, t *taskFailures) bool {
		maps.DeleteFunc(t.bySession, func(session uint64, _ *workerAttempts) bool { return f.tracker.sessions[session] == nil })
		for _, a := range t.bySession {
			if a.paused || elapsed-a.failedAt < forgetFailures {
				return false
			}
		}
		return true
	})
}

// withoutPaused omits the suspended workers that are not due for a probe, provided that one
// of the others accepts runs. It does not modify its argument.
func (t *taskFailures) withoutPaused(workers []*workerState) []*workerState {
	if t == nil || t.doubted == 0 {
		return workers
	}
	paused := func(w *workerState) bool { a := t.bySession[w.session]; return a != nil && a.paused }
	usable := func(w *workerState) bool {
		a := t.bySession[w.session]
		return !w.draining() && (a == nil || !a.suspended)
	}
	if !slices.ContainsFunc(workers, paused) || !slices.ContainsFunc(workers, usable) {
		return workers
	}
	return slices.DeleteFunc(slices.Clone(workers), paused)
}

// rank returns 0 for a trusted worker, 1 for a doubted one that l should probe, and -1 for
// any other doubted one. A retry is never chosen as a probe, and a last attempt rarely.
func (t *taskFailures) rank(w *workerState, l *runStartCandidate) int {
	switch a := t.bySession[w.session]; {
	case !a.doubted():
		return 0
	case l.elapsed >= a.probeAt && l.avoidSession == 0 && (l.prefetch == prefetchFull || a.streak == 0 || t.attempts-a.last >= lastChanceGap):
		return 1
	}
	return -1
}

// healthOf returns a worker's lowest health among its tasks, in percent.
func (f *failureTracker) healthOf(session uint64, elapsed int64) int {
	health := fullHealth
	for _, t := range f.byTask {
		if a := t.bySession[session]; a != nil && elapsed-a.failedAt < reportFor {
			health = min(health, a.health)
		}
	}
	return health
}

// A FailingWorker fails tasks that succeed on other workers.
type FailingWorker struct {
	Name  string
	Tasks int
	Task  string // the first by name
	Error string // the last one of Task
}

// FailingWorkers returns the attached workers whose failures have suspended them, in no
// order. It returns nil on a follower.
func (d *Dispatcher) FailingWorkers() []FailingWorker {
	now := d.cfg.now().elapsed
	d.mu.Lock()
	defer d.unlockQuery()
	all := make(map[uint64]FailingWorker)
	for task, t := range d.index.failures.byTask {
		for session, a := range t.bySession {
			w := d.tracker.workers[session]
			if w == nil || a.health >= poorHealth || now-a.suspendedAt < reportAfter || now-a.failedAt >= reportFor {
				continue
			}
			if d.index.failures.mayBeOutage(task, session, a) {
				continue
			}
			found := all[session]
			if found.Tasks++; found.Tasks == 1 || task < found.Task {
				found.Name, found.Task, found.Error = w.capabilities.Node, task, a.lastError
			}
			all[session] = found
		}
	}
	return slices.Collect(maps.Values(all))
}
