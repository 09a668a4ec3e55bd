package dispatch

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// A trialPlanner decides where the runs that may crash their process execute.
//
// Each cohort of suspects gets one worker, which passes through these stages:
//
//	guarded   runs that a crash would fail finish, and no more of them start
//	closed    nothing else starts, and short runs finish; then the suspects start
//	closed    for the first [store.MinTrialWindow] of their attempts, or longer for a last trial
//	guarded   for the rest of a longer window
//
// The trial ends early when the attempts do. Trials occupy at most half of a task's workers,
// and never so many voters that the cluster would lose its quorum with them.
//
// Rejected alternative: keeping the worker closed for the whole attempt. One long run that
// met two machine failures would then stop a single node for hours.
type trialPlanner struct {
	ready   *readyQueue
	tracker *leaseTracker

	leases  map[store.RunID]isolatedLease
	waiting map[isolationClass]int64 // when a worker was first set aside, elapsed ns
	quorum  quorumGuard

	active bool  // some worker's isolation may be set
	stale  bool  // the last plan predates a change
	next   int64 // when to plan again, elapsed ns
}

// An isolatedLease is the lease of a suspect, a probe or a confined run.
type isolatedLease struct {
	class       isolationClass
	session     uint64
	closedUntil int64 // elapsed ns
	until       int64 // the end of the window, elapsed ns
}

// maxDrain limits how long (ns) a worker is guarded while a run that the trial must wait
// for is still executing.
const maxDrain = int64(30 * time.Minute)

func (p *trialPlanner) reset() {
	p.leases, p.waiting = make(map[store.RunID]isolatedLease), make(map[isolationClass]int64)
	p.active, p.stale = true, true
}

// follow takes over the evidence against tasks from st.
func (p *trialPlanner) follow(st *store.State, elapsed int64) {
	p.stale = true
	if p.ready.index.crashing.refresh(st.Meta().Crashing, elapsed) {
		p.ready.rankAll()
	}
}

// proposed records the lease of a run that is a suspect, a probe or confined.
func (p *trialPlanner) proposed(id store.RunID, l *runStartCandidate) {
	class, w := l.group.class, l.worker
	p.leases[id] = isolatedLease{class, w.session, l.elapsed + store.MinTrialWindow, l.elapsed + store.MinTrialWindow}
	delete(p.waiting, class)
	w.isolation.admitsTrial = class.kind == suspectRuns
	if class.needsTrial() || l.elapsed < class.until {
		p.quorum.endanger(p.tracker.nodeOf(w.session))
		p.markSafeWorkers(l.elapsed)
	}
}

// track records the committed lease of r, if it is isolated.
func (p *trialPlanner) track(r *store.Run) {
	if r.More == nil || r.More.Suspicion == nil {
		return
	}
	s, class := r.Suspicion(), isolationOf(r)
	switch {
	case !onTrial(r) && class.kind != confinedRuns:
		return
	case onTrial(r) && class.kind != suspectRuns:
		class = isolationClass{kind: probeRuns, cohort: cohortID{task: r.Spec.Task}}
	case onTrial(r):
		class.cohort.task = r.Spec.Task
	}
	closedUntil := s.Since + store.MinTrialWindow
	if onLastTrial(r) {
		closedUntil = min(s.TrialEnd(), s.Since+maxClosed)
	}
	p.leases[r.ID] = isolatedLease{class, r.Session, closedUntil, s.TrialEnd()}
}

// plan sets every worker's isolation for the pass that builds e.
func (p *trialPlanner) plan(e *logEntryBuilder) {
	p.follow(e.st, e.elapsed)
	p.stale = false
	index := p.ready.index
	if !p.active && len(p.leases)+len(index.isolated) == 0 {
		return
	}

	p.next, p.quorum.wanted = math.MaxInt64, false
	p.quorum.endangered = nil
	for _, w := range index.workers {
		w.isolation = workerIsolation{}
	}
	p.continueTrials(e)
	p.markSafeWorkers(e.elapsed)

	cohorts, pending := p.pendingCohorts(e)
	for _, c := range cohorts {
		p.place(c, e)
	}
	if !pending && len(index.isolated) > 0 {
		p.ready.rankAll() // discards the empty groups
		clear(p.waiting)
	}
	p.active = pending || len(p.leases) > 0
}

// continueTrials restricts the workers that hold isolated leases.
func (p *trialPlanner) continueTrials(e *logEntryBuilder) {
	for _, id := range slices.SortedFunc(maps.Keys(p.leases), store.RunID.Compare) {
		t := p.leases[id]
		inWindow := e.elapsed < t.until
		if t.class.kind == confinedRuns {
			inWindow = e.elapsed < t.class.until
		}
		if !inWindow && t.class.kind != suspectRuns {
			delete(p.leases, id)
			continue
		}
		if p.tracker.leases[id].place != store.PlaceHeld { // the runs that it waits for need the worker
			continue
		}
		p.quorum.endanger(p.tracker.nodeOf(t.session))

		// A process that has restarted stays reserved until the lost leases are back in line.
		w := cmp.Or(p.tracker.workers[t.session], p.tracker.successor(t.session))
		if w == nil || !t.class.needsTrial() {
			continue
		}
		is := &w.isolation
		is.restricted, is.hosts = true, true
		if lost := w.session != t.session; lost || inWindow {
			is.trial, is.guarded, is.closed = t.class, true, is.closed || lost || e.elapsed < t.closedUntil
			is.admitsTrial = !lost && t.class.kind == suspectRuns
			p.wakeAt(e, t.closedUntil)
			p.wakeAt(e, t.until)
		}
	}
}

// successor returns the worker that has replaced the process of an ended session, or nil.
func (r *leaseTracker) successor(session uint64) *workerState {
	if old := r.sessions[session]; old != nil {
		for _, w := range r.ready.index.workers {
			if w.capabilities.Node == old.Node && w.capabilities.Worker == old.Worker {
				return w
			}
		}
	}
	return nil
}

func (p *trialPlanner) markSafeWorkers(elapsed int64) {
	for _, w := range p.ready.index.workers {
		w.isolation.mayCrash = p.quorum.mayLose(p.tracker.nodeOf(w.session), elapsed, true)
	}
}

func (p *trialPlanner) wakeAt(e *logEntryBuilder, at int64) {
	if at > e.elapsed {
		p.next = min(p.next, at)
	}
}

// A pendingCohort is a class of runs of which one could start if it had a worker.
type pendingCohort struct {
	first runStartCandidate
	runSortKey
}

// pendingCohorts returns the cohorts to place, in order. Those that crashed during their
// last trial come first, because the process that has just restarted is empty. pending
// reports whether any isolated run is queued.
func (p *trialPlanner) pendingCohorts(e *logEntryBuilder) (cohorts []*pendingCohort, pending bool) {
	for _, g := range p.ready.index.isolated {
		if g.hold != nil {
			p.wakeAt(e, g.hold.Until)
		}
		for t := range g.tiers() {
			w, l, closed := p.ready.front(t, e.st, e.clockReading)
			for w != nil && !p.ready.isEligible(w, e.st) {
				p.ready.pop(w)
				w, l, closed = p.ready.front(t, e.st, e.clockReading)
			}
			if w == nil || closed != nil && closed.name != "isolation" && closed.name != "worker" {
				continue
			}
			if g.class.needsTrial() {
				cohorts = append(cohorts, &pendingCohort{l, p.ready.fair.urgencyOf(w, e.elapsed)})
			} else if e.elapsed >= g.class.until {
				continue
			}
			p.quorum.wanted = true
			p.wakeAt(e, e.elapsed+int64(time.Second)) // leases age, and voters return
		}
	}
	slices.SortFunc(cohorts, func(a, b *pendingCohort) int {
		if x, y := a.first.group.class.struck, b.first.group.class.struck; x && !y || x == y && a.before(&b.runSortKey) {
			return -1
		}
		return 1
	})
	return cohorts, slices.ContainsFunc(p.ready.index.isolated, func(g *workerGroup) bool { return g.partitions > 0 })
}

// isEligible reports whether the first entry of w refers to a run that may still start.
func (b *readyQueue) isEligible(w *runHeap, st *store.State) bool {
	r := st.LiveRun(w.head().id)
	return w.isCurrent(w.head(), r) && st.PausedBy(r) == nil
}

// place sets a worker aside for the cohort, unless it has one or none is suitable.
func (p *trialPlanner) place(c *pendingCohort, e *logEntryBuilder) {
	l, class := &c.first, c.first.group.class
	inUse := 0
	for _, w := range l.group.workers {
		if w.isolation.trial == class {
			return
		}
		if w.isolation.guarded {
			inUse++
		}
	}
	if inUse >= max(len(l.group.workers)/2, 1) {
		return
	}

	since, waited := p.waiting[class]
	if !waited {
		since = e.elapsed
	}
	best, found := p.bestSite(l, min(max(e.elapsed-since, store.MinTrialWindow), maxDrain))
	if best.worker != nil || found {
		p.waiting[class] = since
	}
	if best.worker == nil {
		return
	}
	is := &best.worker.isolation
	is.trial, is.restricted, is.guarded, is.resources = class, true, true, len(l.at.uses()) > 0
	is.closed = best.obstacles == 0
	is.admitsTrial = is.closed && (best.young == 0 || e.elapsed-since >= store.MinTrialWindow)
	if is.admitsTrial {
		p.quorum.endanger(p.tracker.nodeOf(best.worker.session))
		safe := is.mayCrash
		p.markSafeWorkers(e.elapsed)
		is.mayCrash = safe
	}
}

// A trialSite is a worker that could host a trial, with the leases that are in the way.
type trialSite struct {
	worker    *workerState
	obstacles int   // they must end first: a crash would fail them, or they hold needed resources
	oldest    int64 // age of the oldest obstacle, ns
	young     int   // they are likely to end soon
}

// bestSite returns the worker on which a trial of l does the least harm. It skips workers
// with an obstacle older than patience (ns), which is unlikely to end soon. found reports
// whether there was any worker before that.
func (p *trialPlanner) bestSite(l *runStartCandidate, patience int64) (best trialSite, found bool) {
	// Two machine failures are too little evidence to stop a task while a voter is down.
	strict := l.group.class.kind != probeRuns || l.group.hold.Pause > 0
	sites := make(map[uint64]*trialSite)
	for _, w := range l.group.workers {
		if !w.draining() && !w.isolation.guarded && p.quorum.mayLose(p.tracker.nodeOf(w.session), l.elapsed, strict) {
			sites[w.session] = &trialSite{worker: w}
		}
	}
	if len(sites) == 0 {
		return best, false
	}

	for _, has := range p.tracker.leases {
		s := sites[has.session]
		if s == nil || has.queue.Name == store.Locks {
			continue
		}
		age := int64(0)
		if has.fence != 0 {
			age = l.elapsed - has.since
		}
		switch {
		case has.fence == 0 || fragile(has.spec) || len(has.uses) > 0 && !s.worker.hasFree(l.at.uses()):
			if has.fence == 0 || has.place == store.PlaceHeld || len(has.uses) > 0 { // a waiting handler may be waiting for the suspect
				s.obstacles, s.oldest = s.obstacles+1, max(s.oldest, age)
			}
		case has.place == store.PlaceHeld && age < store.MinTrialWindow:
			s.young++
		}
	}

	cost := func(s *trialSite) []int {
		return []int{min(s.obstacles, 1), p.quorum.importance(p.tracker.nodeOf(s.worker.session)), s.obstacles, s.worker.held}
	}
	for _, w := range l.group.workers {
		if s := sites[w.session]; s != nil && s.oldest <= patience && (best.worker == nil || slices.Compare(cost(s), cost(&best)) < 0) {
			best = *s
		}
	}
	return best, true
}

// sleep returns the time until the next plan is due, capped at limit. Both are in ns.
func (p *trialPlanner) sleep(elapsed, limit int64) int64 {
	switch {
	case !p.active && len(p.leases)+len(p.ready.index.isolated) == 0:
		return limit
	case p.stale:
		return 0
	}
	return min(limit, p.next-elapsed)
}
