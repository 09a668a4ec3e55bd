package dispatch

import (
	"maps"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// Durations are in ns. A guard keeps fragile runs from a worker.
const (
	maxGuard    = int64(28 * time.Second) // with replanEvery, below the documented 30 s
	maxDrain    = int64(8 * time.Second)  // guard before a trial, in which fragile runs finish
	guardBefore = int64(15 * time.Second) // guard before the expected time of the crash
	guardAfter  = int64(5 * time.Second)

	// maxTrialDelay is how long a trial waits for a worker without fragile runs.
	maxTrialDelay = int64(2 * time.Minute)

	replanEvery = int64(time.Second)
)

// A trialPlanner decides where the runs that may crash their process execute; see
// [processLoss]. It never delays an ordinary run.
//
// A worker has one trial at a time, until its window or its attempts end. Trials never
// occupy so many voters that the cluster would lose its quorum with them.
type trialPlanner struct {
	ready   *readyQueue
	tracker *leaseTracker
	quorum  quorumGuard

	leases      map[store.RunID]trialLease
	delayed     map[isolationClass]int64 // since when fragile runs have been in the way, elapsed ns
	probed      map[string]bool          // tasks with a probe in its window
	awaitsVoter []string                 // guilty tasks
	unjudged    bool                     // the worker of a trial is absent

	active bool  // there are trials, or runs that need one
	stale  bool  // the last plan predates a change
	next   int64 // when to plan again, elapsed ns
}

// A trialLease is the lease of a suspect or a probe. Times are in elapsed ns.
type trialLease struct {
	class   isolationClass
	session uint64
	crashAt int64 // as expected
	until   int64 // the end of the window
}

// workerIsolation is a worker's part in the plan.
type workerIsolation struct {
	trial     isolationClass // zero if it has none
	guarded   bool
	changedAt int64 // of guarded, elapsed ns
}

// A trialObstacle is a reason why a trial cannot start on a worker.
type trialObstacle uint8

const (
	noObstacle trialObstacle = iota
	missingVoter
	otherTrial
	fragileNeighbors
)

func (p *trialPlanner) reset() {
	p.leases = make(map[store.RunID]trialLease)
	p.probed = make(map[string]bool)
	p.awaitsVoter = nil
	p.active, p.stale = true, true
}

// follow takes over the evidence against tasks from st.
func (p *trialPlanner) follow(st *store.State, elapsed int64) {
	p.stale = true
	meta, crashing := st.Meta(), &p.ready.index.crashing
	if !crashing.outdated(meta.Crashing, meta.Losses, elapsed) {
		return
	}
	before := crashing.byTask
	*crashing = newCrashingTasks(meta.Crashing, meta.Losses, elapsed)
	if !maps.Equal(before, crashing.byTask) {
		p.ready.rankAll()
	}
}

// obstacle returns what keeps the trial of l from w.
func (p *trialPlanner) obstacle(l *runStartCandidate, w *workerState) trialObstacle {
	class, is := l.group.class, &w.isolation
	onTrial := p.ready.index.crashing.onTrial
	switch {
	case l.group.restriction.guilty && p.quorum.lacksMargin(w.node()):
		return missingVoter
	case class.kind == probeRuns && p.probed[class.task], w.tasks[onTrial] && class.task != onTrial:
		return otherTrial
	case is.trial == class:
		return noObstacle
	case is.trial.needsTrial(), !class.early && p.coolsDown(w, l.elapsed), !p.quorum.mayLose(w.node(), l.elapsed):
		return otherTrial
	}

	since, delayed := p.delayed[class]
	overdue := delayed && l.elapsed-since >= maxTrialDelay
	if class.guard && !overdue && (w.fragile > 0 || !is.canGuardTrial(l.elapsed)) {
		return fragileNeighbors
	}
	return noObstacle
}

// coolsDown reports whether w may have replaced a process that a trial killed. It must
// survive for a while without suspects, or the next trial would have no control.
func (p *trialPlanner) coolsDown(w *workerState, elapsed int64) bool {
	opened := w.capabilities.Opened
	if p.unjudged && elapsed-opened < minPause {
		return true
	}
	h := p.ready.index.crashing.losses
	return h != nil && elapsed-min(opened, h.CrashedAt) < h.Cooldown
}

// proposed records the lease of a run that needs a trial.
func (p *trialPlanner) proposed(id store.RunID, l *runStartCandidate) {
	t := trialLease{class: l.group.class, session: l.worker.session, crashAt: l.elapsed, until: l.elapsed + minPause}
	p.leases[id] = t
	p.occupy(l.worker, t.class)
	if t.class.guard {
		l.worker.isolation.setGuard(true, l.elapsed)
	}
}

// track records the committed lease of r, if it is a trial.
func (p *trialPlanner) track(r *store.Run) {
	crashing := &p.ready.index.crashing
	if len(crashing.byTask) == 0 && (r.More == nil || r.More.Quarantine == nil) {
		return
	}
	class, _ := crashing.classify(r.Spec.Task, isolationOf(r))
	q := r.Quarantine()
	if !q.Suspect {
		q = crashing.losses.Task(r.Spec.Task)
	}

	switch probe := r.Suspicion(); {
	case !class.needsTrial():
	case q.Fence == r.Fence:
		p.leases[r.ID] = trialLease{class, r.Session, q.Since + q.Longest, q.Since + trialWindow(&q)}
	case probe.Fence == r.Fence:
		p.leases[r.ID] = trialLease{class, r.Session, probe.Since + probe.Window/2, probe.TrialEnd()}
	}
}

func (p *trialPlanner) occupy(w *workerState, class isolationClass) {
	w.isolation.trial = class
	p.quorum.endanger(w.node())
	if class.kind == probeRuns {
		p.probed[class.task] = true
	}
}

// plan sets every worker's isolation for the pass that builds e.
func (p *trialPlanner) plan(e *logEntryBuilder) {
	p.follow(e.st, e.elapsed)
	p.stale = false
	if p.idle() {
		return
	}

	index := p.ready.index
	for _, w := range index.workers {
		w.isolation.trial = isolationClass{}
	}
	guards := p.continueTrials(e.elapsed)
	pending := p.prepareTrials(e, guards)
	for _, w := range index.workers {
		w.isolation.setGuard(guards[w], e.elapsed)
	}

	if !pending && len(index.isolated) > 0 {
		p.ready.rankAll() // discards the empty groups
	}
	p.active = pending || len(p.leases) > 0
	p.next = e.elapsed + replanEvery
}

func (p *trialPlanner) idle() bool {
	return !p.active && len(p.leases)+len(p.ready.index.isolated) == 0
}

// continueTrials occupies the workers of the trials, and returns those that need a guard.
func (p *trialPlanner) continueTrials(elapsed int64) map[*workerState]bool {
	guards := make(map[*workerState]bool)
	p.quorum.endangered, p.unjudged = nil, false
	clear(p.probed)
	for _, id := range slices.SortedFunc(maps.Keys(p.leases), store.RunID.Compare) {
		t := p.leases[id]
		w := p.tracker.workers[t.session]
		switch {
		case w == nil:
			p.unjudged = true
			p.quorum.endanger(nodeOf(p.tracker.sessions[t.session]))
		case elapsed >= t.until:
			delete(p.leases, id)
		default:
			p.occupy(w, t.class)
			if t.class.guard && elapsed >= t.crashAt-guardBefore && elapsed < t.crashAt+guardAfter {
				guards[w] = true
			}
		}
	}
	return guards
}

// prepareTrials adds to guards the workers on which fragile runs must finish before a trial.
// It reports whether any run that needs a trial is queued.
func (p *trialPlanner) prepareTrials(e *logEntryBuilder, guards map[*workerState]bool) (pending bool) {
	delayed := make(map[isolationClass]int64)
	p.awaitsVoter, p.quorum.wanted = nil, false
	for _, g := range p.ready.index.isolated {
		pending = pending || g.partitions > 0
		for t := range g.tiers() {
			l, ok := p.nextTrial(t, e)
			if !ok {
				continue
			}
			p.quorum.wanted = true
			if l.awaitsVoter() && !slices.Contains(p.awaitsVoter, g.class.task) {
				p.awaitsVoter = append(p.awaitsVoter, g.class.task)
			}

			since, known := p.delayed[g.class]
			if !known {
				since = e.elapsed
			}
			w := p.workerToDrain(&l)
			if w != nil || e.elapsed-since >= maxTrialDelay {
				delayed[g.class] = since
			}
			if w != nil && e.elapsed-since < maxDrain && w.isolation.canGuardTrial(e.elapsed) {
				guards[w] = true
			}
		}
	}
	p.delayed = delayed
	return pending
}

// nextTrial returns the first run of t, if it lacks nothing but a worker.
func (p *trialPlanner) nextTrial(t *priorityTier, e *logEntryBuilder) (runStartCandidate, bool) {
	for {
		w, l, closed := p.ready.front(t, e.st, e.clockReading)
		if w == nil {
			return l, false
		}
		if r := e.st.LiveRun(w.head().id); w.isCurrent(w.head(), r) && e.st.PausedBy(r) == nil {
			return l, closed == nil || closed.name == "isolation" || closed.name == "worker"
		}
		p.ready.pop(w)
	}
}

// workerToDrain returns the worker to keep free of fragile runs for the trial of l, or nil.
func (p *trialPlanner) workerToDrain(l *runStartCandidate) (best *workerState) {
	if !l.group.class.guard {
		return nil
	}
	for _, w := range l.group.workers {
		obstacle := p.obstacle(l, w)
		suitable := !w.draining() && (obstacle == fragileNeighbors || w.accepts(l))
		if suitable && (best == nil || w.fragile < best.fragile) {
			best = w
		}
	}
	return best
}

// sleep returns the time until the next plan is due, capped at limit. Both are in ns.
func (p *trialPlanner) sleep(elapsed, limit int64) int64 {
	switch {
	case p.idle():
		return limit
	case p.stale:
		return 0
	}
	return min(limit, p.next-elapsed)
}

// TasksAwaitingVoter returns the tasks that crash their process, and whose runs wait because
// a voter is unreachable. It returns nil on a follower.
func (d *Dispatcher) TasksAwaitingVoter() []string {
	d.mu.Lock()
	defer d.unlockQuery()
	return slices.Clone(d.trials.awaitsVoter)
}

// setGuard starts or ends the guard. It ends after maxGuard in any case, and the next one
// starts only after a gap in which the waiting fragile runs can start.
func (is *workerIsolation) setGuard(wanted bool, elapsed int64) {
	age := elapsed - is.changedAt
	allowed := age >= replanEvery
	if is.guarded {
		allowed = age < maxGuard
	}
	if guarded := wanted && allowed; guarded != is.guarded {
		is.guarded, is.changedAt = guarded, elapsed
	}
}

// canGuardTrial reports whether a guard could cover a trial that starts now.
func (is *workerIsolation) canGuardTrial(elapsed int64) bool {
	if is.guarded {
		return elapsed-is.changedAt <= maxDrain
	}
	return elapsed-is.changedAt >= replanEvery
}
