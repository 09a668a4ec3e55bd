package dispatch

import (
	"bytes"
	"maps"
	"math"
	"slices"

	"github.com/escapement-go/scheduler/store"
)

// runSortKey is the regular order of ready runs: by their tenant's fair-share usage, then by priority
// (which rises as a run waits), due time and ID.
type runSortKey struct {
	order float64
	rank  int64
	since int64
	id    store.RunID
}

var (
	mostUrgent  = runSortKey{order: math.Inf(-1)}
	leastUrgent = runSortKey{order: math.Inf(+1)}
)

func (f *fairShareScheduler) urgencyOf(w *runHeap, elapsed int64) runSortKey {
	e := w.head()
	return runSortKey{f.orderOf(w.partition.tenant), e.rank(w.class, w.partition.at.within, elapsed), e.since, e.id}
}

func (u *runSortKey) before(v *runSortKey) bool {
	if u.order != v.order {
		return u.order < v.order
	}
	if u.rank != v.rank {
		return u.rank > v.rank
	}
	if u.since != v.since {
		return u.since < v.since
	}
	return u.id.Compare(v.id) < 0
}

// A schedulingPass is one round of assigning runs to workers. The leader makes a pass
// for each Raft log entry that it builds, and adds the resulting leases to that entry.
type schedulingPass struct {
	*logEntryBuilder
	timers  *timerQueue
	ready   *readyQueue
	fair    *fairShareScheduler
	index   *workerIndex
	tracker *leaseTracker

	left    int                     // leases remaining for this entry
	waiting runSortKey              // upper bound on the urgency of grantable queued runs
	leases  map[uint64]*store.Lease // by session

	input runStartCandidate // input of the previous fresh run, for reuse
	last  uncommittedRun
	held  *store.Spec // last spec blocked regardless of key; gates never reopen within a pass

	encoded []byte      // the last argument of decodeSpec
	decoded *store.Spec // its result

	claimed map[store.KeyID]bool // see claimTurn
}

func (d *Dispatcher) newSchedulingPass(e *logEntryBuilder) *schedulingPass {
	for _, w := range d.tracker.workers {
		w.expireEarly(e.elapsed)
		w.prefetch = prefetchFull
	}
	return &schedulingPass{
		logEntryBuilder: e, timers: &d.timers, ready: &d.ready, fair: &d.fair, index: &d.index, tracker: &d.tracker,
		left: maxGrants.Get(), waiting: mostUrgent,
	}
}

// grant assigns runs to workers and adds the leases to e, the log entry being built.
// Besides queued runs, it considers runs that this entry will create, which saves
// them a second commit. The calls argument holds the entry's client commands.
// It returns false if the entry is full, so that more runs may be able to start.
func (d *Dispatcher) grant(e *logEntryBuilder, calls []store.Command) (complete bool) {
	g := d.newSchedulingPass(e)
	g.grantClaimed()
	for i := range calls {
		if c := calls[i].Enqueue; c != nil {
			g.grantEnqueued(c)
		}
		if c := calls[i].Steps; c != nil {
			g.grantSteps(c)
		}
	}
	for _, r := range e.fresh {
		g.grantFresh(r)
	}
	g.grantWaiting(leastUrgent)
	g.finish()
	return g.left > 0
}

// finish ends the pass by adding its assignments to the Raft log entry being built.
// Each chosen worker gets one [store.Lease] command that lists its new runs.
func (g *schedulingPass) finish() {
	for _, session := range slices.Sorted(maps.Keys(g.leases)) { // sorted for determinism
		g.add(store.Command{Kind: store.KindLease, Lease: g.leases[session]})
	}
}

// grantEnqueued leases the runs of an enqueue command that are due immediately.
func (g *schedulingPass) grantEnqueued(c *store.Enqueue) {
	specs := make([]*store.Spec, len(c.Specs))
	for i := range c.Runs {
		if r := &c.Runs[i]; r.Clock == store.Elapsed && r.Due <= 0 && !r.Exists && (r.Debounce == nil || r.Debounce.Delay <= 0) {
			g.grantNew(r, c.Specs, specs, store.RunID{})
		}
	}
}

// grantSteps leases the new workflow steps in c that can start immediately.
func (g *schedulingPass) grantSteps(c *store.AddSteps) {
	specs := make([]*store.Spec, len(c.Specs))
	for i := range c.Steps {
		n := &c.Steps[i]
		blocked := len(n.Open()) > 0 || n.Step.More != nil && n.Step.More.Held
		if n.Step.Kind == store.StepTask && n.Step.When == store.StepNow && !blocked && n.Step.Delay == 0 && n.Step.At == 0 && n.Skipped == "" {
			g.grantNew(&n.Run, c.Specs, specs, c.Run)
		}
	}
}

// grantNew tries to lease run r while r is being enqueued, so that one Raft commit
// does both. It skips invalid runs, since State.Apply rejects them.
//
// Runs enqueued together share encoded, a list of serialized options. r.Spec is an
// index into that list, and specs caches the decoded elements. parent is the
// workflow's run ID if r is a step, and zero otherwise.
func (g *schedulingPass) grantNew(r *store.NewRun, encoded [][]byte, specs []*store.Spec, parent store.RunID) {
	if g.left == 0 || int(r.Spec) >= len(specs) {
		return
	}
	spec := specs[r.Spec]
	if spec == nil {
		var err error
		if spec, err = g.decodeSpec(encoded[r.Spec]); err != nil {
			return
		}
		specs[r.Spec] = spec
	}
	if spec == g.held {
		return // fast path for large batches
	}
	kind := enqueuedLine
	if !parent.IsZero() {
		kind = workflowLine
	}
	if kind == workflowLine && g.st.StepNeedsAdmission(parent, spec) {
		return
	}
	g.grantFresh(uncommittedRun{r.ID, spec, spec.KeyID(r.Key), store.Elapsed, g.elapsed, kind})
}

// decodeSpec decodes a run's options. Consecutive commands with equal options get the same
// pointer, which the pass compares to skip work.
func (g *schedulingPass) decodeSpec(raw []byte) (_ *store.Spec, err error) {
	if g.decoded == nil || !bytes.Equal(raw, g.encoded) {
		g.encoded = raw
		g.decoded, err = g.ready.specs.decode(raw)
	}
	return g.decoded, err
}

// grantFresh tries to lease run r, which the log entry being built creates or unblocks.
// It first leases any queued runs that are more urgent. It skips r if a limit blocks r.
//
// The caller may pass a workflow step or a resuming workflow only if it is
// exempt from the queue's Ordered and MaxActive settings, which are not checked for it.
func (g *schedulingPass) grantFresh(r uncommittedRun) {
	if r.spec == g.held {
		return
	}

	since, flows := g.elapsedAt(r.clock, r.due), r.origin == workflowLine
	if flows {
		since = queuedSince(r.id, r.spec, since, g.clockReading)
	}
	if g.last.spec != r.spec || len(g.index.canaries.byTask) > 0 { // consecutive runs usually share a spec
		needs := g.index.requirementsOf(r.spec, r.id, initialIsolation(r.spec), false)
		g.input = g.ready.inputFor(r.spec, needs, r.key, 0, g.clockReading)
	} else if g.input.queue.Keyed() {
		g.input.setKey(g.ready.limits, r.key)
	}
	g.grantWaiting(runSortKey{g.fair.orderOf(g.input.tenant), int64(r.spec.Priority), since, r.id})
	g.last, g.input.clock, g.input.due = r, r.clock, r.due
	g.input.at.activates = !flows && g.input.queue.LimitsActive()
	if _, leased := g.tracker.leases[r.id]; leased || g.left == 0 { // a retried call's run may just have been leased from the queue
		return
	}

	if g.input.mayBeReplaced() { // once it is queued; see [probeClass]
		return
	}

	l := g.ready.partitions.get(g.input.tenant, g.input.at)
	takesTurns := g.fair.contested() && g.input.queue.rateShare.active(g.elapsed) // see [rateShare]
	takesTurns = takesTurns || g.fair.contestsResources(&g.input)
	if l != nil && l.has(r.spec.Priority) || takesTurns || g.input.blocked() != nil {
		if g.input.left() <= 0 && g.input.at.key == nil {
			g.held = r.spec
		}
		return
	}
	if !g.input.queue.Ordered || flows || r.key.Key == "" || g.claimTurn(r.key) {
		if g.input.group.measure == dominantShare && g.fair.contested() {
			g.fair.join(g.input.tenant, dominantShare)
		}
		g.input.kind = g.ready.overtaking.lineKind(g.input.queue, r.origin)
		g.lease(&g.input, r.id)
	}
}

// lease assigns the run to l.worker by adding it to the command that grants that
// worker's leases. The run counts toward rate and concurrency limits at once, so the
// caller must check those limits again before every call.
func (g *schedulingPass) lease(l *runStartCandidate, run store.RunID) {
	w := l.worker
	if g.leases == nil {
		g.leases = make(map[uint64]*store.Lease)
	}
	c := g.leases[w.session]
	if c == nil {
		c = &store.Lease{Session: w.session}
		g.leases[w.session] = c
	}
	c.Runs = append(c.Runs, run)

	if g.fair.contested() && !l.group.locks {
		g.fair.served(l.tenant, l.group.measure)
	}
	g.tracker.reserve(run, l)
	if l.group.class.needsTrial() {
		g.tracker.trials.proposed(run, l)
	}
	if left := l.left(); left > 0 {
		w.early = append(w.early, g.elapsed+left)
	}
	g.left--
}

// A leaseCandidate is a queued run that is considered for the next lease.
type leaseCandidate struct {
	heap  *runHeap
	input runStartCandidate
	runSortKey

	// prefetching is set if the run's [prefetchPolicy] makes it wait for a free slot on
	// one of these workers. It stays a candidate so that less urgent runs do not pass it.
	prefetching []*workerState

	overtakes   bool // the [overtakingRule] chose it
	passesQueue bool // see [queueBranch.offer]
}

// grantWaiting leases queued runs that are more urgent than bound, most urgent first,
// and the runs that overtake them.
func (g *schedulingPass) grantWaiting(bound runSortKey) {
	for g.left > 0 && g.waiting.before(&bound) {
		reservations := g.ready.limits.reservations
		best := g.pick()
		if g.ready.limits.reservations != reservations {
			continue // a new reservation may block best
		}
		g.waiting = best.runSortKey // gates never reopen within a pass
		if best.heap != nil && best.before(&bound) {
			g.take(g.chooseProbe(g.ready.overtaking.choose(&best)))
		}
	}
}

// pick returns the most urgent queued run that is eligible for a lease.
func (g *schedulingPass) pick() leaseCandidate {
	best := leaseCandidate{runSortKey: leastUrgent}
	byShare := &g.ready.firstByShare
	byShare.heap = nil
	for t := range g.index.tiers() {
		w, lk, closed := g.front(t)
		prefetching := lk.prefetchingWorkers(closed)
		if w == nil || closed != nil && len(prefetching) == 0 {
			continue
		}
		c := leaseCandidate{heap: w, input: lk, runSortKey: g.fair.urgencyInGroup(w, g.elapsed), prefetching: prefetching}
		switch {
		case lk.group.measure == slotTime:
			if c.precedes(&best) {
				best = c
			}
		case byShare.heap == nil || c.precedes(byShare):
			*byShare = c
		}
	}

	if byShare.heap != nil { // see [usageMeasure]
		byShare.runSortKey = g.fair.urgencyOf(byShare.heap, g.elapsed)
		if byShare.precedes(&best) {
			return *byShare
		}
	}
	return best
}

// front finds the next run to lease in a priority tier; see [readyQueue.front] for the
// results. If the clock was set back, some ready runs may no longer be due. front moves
// those back to the timer queue, so that they do not block the runs behind them.
func (g *schedulingPass) front(t *priorityTier) (*runHeap, runStartCandidate, *runStartCondition) {
	for {
		w, lk, closed := g.ready.front(t, g.st, g.clockReading)
		if w == nil || lk.left() <= releaseAhead {
			return w, lk, closed
		}
		e, _ := g.ready.pop(w)
		g.timers.wheels[e.clock].Set(e.due, timerEntry{e.id, runDue})
	}
}

// take dequeues candidate c and leases it if it is still eligible. A candidate that
// must wait for a free worker slot stays queued.
func (g *schedulingPass) take(c *leaseCandidate) {
	if len(c.prefetching) > 0 {
		// Restrict prefetching, or less urgent runs would take every slot that frees up.
		for _, w := range c.prefetching {
			w.prefetch = c.input.prefetch
		}
		return
	}

	e, key := g.ready.pop(c.heap)
	r := g.st.LiveRun(e.id)
	// Drop a run that was canceled, rescheduled or paused, or may have expired. A paused
	// run is queued again when it resumes.
	if !c.heap.isCurrent(&e, r) || g.timers.inDoubt(r) || g.st.PausedBy(r) != nil {
		return
	}
	switch q := c.input.queue; {
	case q.Ordered && g.st.AwaitsTurn(r): // see followAdmissions
		return
	case q.activates(r) != c.input.at.activates: // the gates checked an outdated entry
		g.ready.push(r, g.clockReading)
		return
	}
	if _, out := g.tracker.leases[e.id]; !out && g.ready.admitKey(key, r, &c.input) {
		g.lease(&c.input, e.id)
		g.tracker.countLoaded(c.input.worker, r)
		if c.overtakes {
			g.ready.overtaking.overtook(c, &e, g.tracker.leases[e.id].slot)
		}
	}
}
