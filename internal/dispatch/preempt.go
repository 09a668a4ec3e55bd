package dispatch

import (
	"cmp"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// A Critical run that lacks a slot or resources may preempt [store.Spec.Preemptible] runs.
//
// A victim is asked to stop, but keeps its lease until its handler returns, so it
// never runs twice at once. That request is not replicated; a new leader asks again.
const (
	preemptAfter     = int64(100 * time.Millisecond) // minimum wait of the Critical run
	minVictimRunTime = int64(10 * time.Second)       // minimum run time of the victim
	maxPreemptions   = 3                             // per run, including interruptions by deploys
	preemptTimeout   = int64(10 * time.Second)       // then another victim is chosen
)

// A preemptionVictim tracks the lease of a preemptible run.
type preemptionVictim struct {
	since     int64 // lease time, elapsed ns
	requested int64 // time of the preemption request, or 0

	claim  *preemptionClaim // nil unless a Critical run caused the request
	moving bool             // its worker's load did
}

// interruptible reports whether the victim's run may be asked to stop.
func (g *preemptionVictim) interruptible(run *store.Run, elapsed int64) bool {
	return g.requested == 0 && elapsed-g.since >= minVictimRunTime && run.Interrupts < maxPreemptions && run.Place == store.PlaceHeld
}

// A preemptionClaim reserves a slot and resources of one worker for the Critical run that
// caused a preemption. Runs that have aged to the same rank would otherwise take them. Critical
// runs with equal needs are interchangeable, so the most urgent of them gets the claim.
type preemptionClaim struct {
	run      store.RunID // if set, the claim is for this moving run instead
	uses     []store.Use
	until    int64 // elapsed ns
	stopping int   // victims that still hold their leases
	used     bool
}

// critical calls yield for each Critical run that is next in line and waits only
// for a free worker. st is nil outside a pass.
func (b *readyQueue) critical(st *store.State, now clockReading, yield func(w *runHeap, l *runStartCandidate)) {
	for _, c := range b.index.groups {
		for _, aging := range c.aging {
			for i := range aging.tiers[store.Critical] {
				w, lk, g := b.front(&aging.tiers[store.Critical][i], st, now)
				if w != nil && g != nil && lk.left() <= 0 && g.name == "worker" {
					yield(w, &lk)
				}
			}
		}
	}
}

// nextPreempt returns the time until preemption should next be tried, or the sleep
// argument if that is shorter. Both are in ns. Preemption is retried every second,
// because a run can be preempted only after it has executed for a while.
func (d *Dispatcher) nextPreempt(now clockReading, sleep int64) int64 {
	if d.tracker.movesDue {
		return 0
	}
	for _, w := range d.index.workers {
		for _, c := range w.claims {
			if now.elapsed <= c.until { // other runs may then use the slot
				sleep = min(sleep, c.until+1-now.elapsed)
			}
		}
	}
	if len(d.tracker.victims) == 0 {
		return sleep
	}
	d.ready.critical(nil, now, func(w *runHeap, _ *runStartCandidate) {
		at := w.head().since + preemptAfter
		if looked := d.tracker.lastPreempt; looked >= at {
			at = looked + int64(time.Second)
		}
		sleep = min(sleep, at-now.elapsed)
	})
	return sleep
}

// preempt frees worker slots for Critical runs that have waited preemptAfter.
func (d *Dispatcher) preempt(e *logEntryBuilder) {
	if len(d.tracker.victims) == 0 {
		return
	}
	d.tracker.lastPreempt = e.elapsed
	d.ready.critical(e.st, e.clockReading, func(w *runHeap, l *runStartCandidate) {
		if e.elapsed-w.head().since >= preemptAfter {
			d.tracker.preemptFor(e, l, len(w.entries))
		}
	})
}

// preemptFor interrupts executing runs to make room for the Critical run described by l
// and those like it, wanted in all. The runs for which preemptions are in progress are
// limited to an eighth of the eligible workers' slots, but one is always allowed.
func (r *leaseTracker) preemptFor(e *logEntryBuilder, l *runStartCandidate, wanted int) {
	slots, inProgress := 0, 0
	for _, w := range l.group.workers {
		slots += w.slots
		w.dropLapsedClaims(e.elapsed)
		for _, c := range w.claims {
			if c.isFor(l) {
				wanted--
			}
			inProgress += min(c.stopping, 1)
		}
	}
	if wanted = min(wanted, max(slots/8, 1)-inProgress); wanted <= 0 {
		return
	}

	var eligible []*store.Run
	for id, g := range r.victims {
		lease := r.leases[id]
		w, run := r.workers[lease.session], e.st.LiveRun(id)
		switch {
		case w == nil || w.draining() || run == nil || run.Fence != lease.fence || !slices.Contains(l.group.workers, w):
		case !g.interruptible(run, e.elapsed), run.Spec.Priority == store.Critical:
		default:
			eligible = append(eligible, run)
		}
	}

	// Prefer the tenant with the highest usage, then the lowest priority, then the
	// newest run.
	slices.SortFunc(eligible, func(a, b *store.Run) int {
		return cmp.Or(
			cmp.Compare(r.fair.orderOf(r.fair.tenant(b.Spec.Tenant)), r.fair.orderOf(r.fair.tenant(a.Spec.Tenant))),
			cmp.Compare(a.Spec.Priority, b.Spec.Priority), cmp.Compare(r.victims[b.ID].since, r.victims[a.ID].since), a.ID.Compare(b.ID),
		)
	})
	for range wanted {
		w, victims := r.planPreemption(l, eligible)
		if w == nil {
			return
		}
		c := &preemptionClaim{uses: l.at.uses(), until: e.elapsed + preemptTimeout, stopping: len(victims)}
		w.claims = append(w.claims, c)
		for _, run := range victims {
			r.victims[run.ID].requested, r.victims[run.ID].claim = e.elapsed, c
			w.Preempt(run, run.Fence)
		}
		eligible = slices.DeleteFunc(eligible, func(run *store.Run) bool { return slices.Contains(victims, run) })
	}
}

// planPreemption returns the worker on which the fewest of the eligible runs must stop for l,
// and those runs. Earlier runs are preferred. The worker is nil if no choice makes room.
func (r *leaseTracker) planPreemption(l *runStartCandidate, eligible []*store.Run) (best *workerState, victims []*store.Run) {
	bySession := make(map[uint64][]*store.Run)
	for _, run := range eligible {
		bySession[run.Session] = append(bySession[run.Session], run)
	}
	position := func(runs []*store.Run) int {
		if len(runs) == 0 {
			return 0
		}
		return slices.Index(eligible, runs[0])
	}
	for _, w := range l.group.workers {
		runs, ok := r.victimsOn(w, l, bySession[w.session])
		if ok && (best == nil || cmp.Or(len(runs)-len(victims), position(runs)-position(victims)) < 0) {
			best, victims = w, runs
		}
	}
	return best, victims
}

// victimsOn selects runs on w that make room for l, none of them needlessly. There are none
// if the preemptions in progress free enough. ok is false if all the runs would not suffice.
func (r *leaseTracker) victimsOn(w *workerState, l *runStartCandidate, runs []*store.Run) (victims []*store.Run, ok bool) {
	spare := make(map[string]int) // once l has started; negative for a shortage
	add := func(uses []store.Use, sign int) {
		for _, u := range uses {
			spare[u.Name] += sign * int(u.N)
		}
	}
	fits := func() bool {
		return !slices.ContainsFunc(l.at.uses(), func(u store.Use) bool { return spare[u.Name] < 0 })
	}
	for _, u := range l.at.uses() {
		spare[u.Name] = w.capabilities.Has(u.Name) - w.used[u.Name] - int(u.N)
	}
	for _, c := range w.claims {
		add(c.uses, -1)
	}
	for id, g := range r.victims {
		if g.claim != nil && slices.Contains(w.claims, g.claim) {
			add(r.leases[id].uses, +1)
		}
	}

	if fits() {
		slotOnly := *l
		slotOnly.at.requires = nil
		if len(l.at.uses()) > 0 && w.accepts(&slotOnly) {
			return nil, true
		}
		return runs[:min(len(runs), 1)], len(runs) > 0
	}

	// A single victim loses less work than several.
	for _, run := range runs {
		add(run.Spec.Uses, +1)
		if fits() {
			return []*store.Run{run}, true
		}
		add(run.Spec.Uses, -1)
	}
	for _, run := range runs {
		add(run.Spec.Uses, +1)
	}
	if !fits() {
		return nil, false
	}
	for _, run := range slices.Backward(runs) {
		if add(run.Spec.Uses, -1); !fits() {
			add(run.Spec.Uses, +1)
			victims = append(victims, run)
		}
	}
	slices.Reverse(victims)
	return victims, true
}

// forgetVictim stops tracking a run whose lease has ended. If it stopped only after its
// claim had lapsed, the claim is renewed.
func (r *leaseTracker) forgetVictim(run store.RunID, session uint64) {
	g := r.victims[run]
	if g == nil {
		return
	}
	delete(r.victims, run)
	c, w := g.claim, r.workers[session]
	if c == nil {
		return
	}
	if c.stopping--; w != nil && !c.used && r.limits.elapsed > c.until {
		c.until = r.limits.elapsed + preemptTimeout
		if !slices.Contains(w.claims, c) {
			w.claims = append(w.claims, c)
		}
	}
}

func (w *workerState) dropLapsedClaims(elapsed int64) {
	w.claims = slices.DeleteFunc(w.claims, func(c *preemptionClaim) bool { return elapsed > c.until })
}

func (c *preemptionClaim) isMove() bool { return !c.run.IsZero() }

func (c *preemptionClaim) isFor(l *runStartCandidate) bool {
	if c.isMove() {
		return c.run == l.id && l.elapsed <= c.until
	}
	return l.class == store.Critical && l.elapsed <= c.until && slices.Equal(c.uses, l.at.uses())
}

// claimOf returns the index of a claim on w that l may use, or -1.
func (w *workerState) claimOf(l *runStartCandidate) int {
	return slices.IndexFunc(w.claims, func(c *preemptionClaim) bool { return c.isFor(l) })
}

// consumeClaim ends one claim for the run that is being leased, on any worker.
func (l *runStartCandidate) consumeClaim() {
	consume := func(w *workerState) bool {
		i := w.claimOf(l)
		if i >= 0 {
			w.claims[i].used = true
			w.claims = slices.Delete(w.claims, i, i+1)
		}
		return i >= 0
	}
	if !consume(l.worker) {
		_ = slices.ContainsFunc(l.group.workers, consume)
	}
}

// limitAfterClaims lowers limit, the number of leases that w may hold, by the slots that
// are claimed for runs other than l. It returns 0 if l would take claimed resources.
func (w *workerState) limitAfterClaims(l *runStartCandidate, limit int) int {
	needs := slices.Clone(l.at.uses())
	for _, c := range w.claims {
		if l.elapsed > c.until || c.isFor(l) {
			continue
		}
		limit--
		for i := range needs {
			if at := slices.IndexFunc(c.uses, func(u store.Use) bool { return u.Name == needs[i].Name }); at >= 0 {
				needs[i].N += c.uses[at].N
			}
		}
	}
	if !w.hasFree(needs) {
		return 0
	}
	return limit
}
