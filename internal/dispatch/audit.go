package dispatch

import (
	"fmt"
	"iter"
	"log/slog"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/invariant"
	"github.com/escapement-go/scheduler/internal/quota"
	"github.com/escapement-go/scheduler/store"
)

// An audit builds a second dispatcher from the state and compares the two. It finds
// faults that cause no panic, such as a lost run, a leaked permit or a missed wake-up.
//
// An audit blocks dispatch, so only small states get one. In a large one, a stalled queue
// gets a check of its own; see [Dispatcher.auditStalls].
const (
	auditEvery     = int64(time.Minute)
	maxAuditedRows = 10_000 // unfinished runs, schedules, tenants, queues and keys

	maxRowsAuditedAlways = 300 // in the mode [invariant.Audit]
)

// An auditPlanner decides when to audit. The dispatcher is ahead of the state while
// it has entries in flight, so an audit must wait until all are applied.
type auditPlanner struct {
	inFlight  []entryID // oldest first; may include entries that were dropped
	next      int64     // earliest routine audit, elapsed ns
	changed   bool      // an entry was applied since the last routine audit
	requested bool      // a queue has stalled
}

// An entryID recognizes a proposed entry when it is applied. It need not be unique: a
// wrong match leaves another element in flight, which only postpones an audit.
type entryID struct {
	elapsed  int64
	commands int
	last     store.Kind
}

func idOf(b *store.Batch) entryID {
	if len(b.Commands) == 0 {
		return entryID{}
	}
	return entryID{b.Elapsed, len(b.Commands), b.Commands[len(b.Commands)-1].Kind}
}

func (p *auditPlanner) proposed(b *store.Batch) {
	if len(b.Commands) > 0 {
		p.inFlight = append(p.inFlight, idOf(b))
	}
}

// applied forgets b and the entries before it, which will never be applied.
func (p *auditPlanner) applied(b *store.Batch) {
	p.changed = true
	p.inFlight = slices.Delete(p.inFlight, 0, slices.Index(p.inFlight, idOf(b))+1)
}

// An auditScope is what an audit examines.
type auditScope int

const (
	auditNothing auditScope = iota
	auditStalledQueues
	auditEverything
)

// due returns what to audit now, and schedules the next audit.
func (p *auditPlanner) due(st *store.State, tenants, queuesAndKeys int, elapsed int64) auditScope {
	if len(p.inFlight) > 0 {
		return auditNothing
	}
	requested, routine := p.requested, elapsed >= p.next && p.changed
	if elapsed >= p.next {
		p.next, p.changed = elapsed+auditEvery, false
	}
	p.requested = false

	switch rows := st.Live() + st.NumSchedules() + tenants; {
	case invariant.Auditing() && rows <= maxRowsAuditedAlways, (requested || routine) && rows+queuesAndKeys <= maxAuditedRows:
		return auditEverything
	case requested:
		return auditStalledQueues
	}
	return auditNothing
}

// sleep returns the time until a routine audit is due, capped at limit. Both are in ns.
func (p *auditPlanner) sleep(elapsed, limit int64) int64 {
	if !p.changed || len(p.inFlight) > 0 {
		return limit
	}
	return min(limit, p.next-elapsed)
}

// auditIfDue records a fault if an audit is due and fails.
func (d *Dispatcher) auditIfDue(st *store.State, now clockReading) {
	var err error
	switch scope := d.audits.due(st, len(d.fair.tenants), len(d.limits.queues)+d.limits.keys.Len(), now.elapsed); {
	case d.correcting:
	case scope == auditEverything:
		err = d.audit(st, now)
	case scope == auditStalledQueues:
		err = d.auditStalls(st, now)
	}
	if err != nil {
		d.repairs.record(&fault{cause: err})
	}
}

// audit returns the first inconsistency that it finds. No entry may be in flight.
func (d *Dispatcher) audit(st *store.State, now clockReading) error {
	want := d.rebuiltCopy(st, now)
	if err := compare("lease of run", d.tracker.summarize(), want.tracker.summarize()); err != nil {
		return err
	}
	if err := compare("load of worker", d.tracker.summarizeWorkers(), want.tracker.summarizeWorkers()); err != nil {
		return err
	}
	if err := compare("usage of", d.limits.summarize(), want.limits.summarize()); err != nil {
		return err
	}
	if err := compare("resource usage of tenant", d.fair.summarize(), want.fair.summarize()); err != nil {
		return err
	}
	if err := d.timers.auditAgainst(&want.timers, st); err != nil {
		return err
	}
	if err := d.ready.overtaking.audit(d.tracker.leases); err != nil {
		return err
	}
	return d.ready.audit(now)
}

// rebuiltCopy returns a dispatcher that is built from st, with the same workers as d
// and no effect on the outside.
func (d *Dispatcher) rebuiltCopy(st *store.State, now clockReading) *Dispatcher {
	cfg := d.cfg
	cfg.Now = func() (wall, elapsed int64) { return now.wall, now.elapsed }
	cfg.Logger = slog.New(slog.DiscardHandler)
	if cfg.Query != nil {
		cfg.Query = func(*TriggerEvalRequest) {}
	}

	c := New(cfg)
	for session, w := range d.tracker.workers {
		own := *w
		own.Worker = discardingWorker{}
		c.tracker.workers[session] = &own
	}
	c.lead(st, true)
	return c
}

type discardingWorker struct{}

func (discardingWorker) Assign([]LeaseGrant)        {}
func (discardingWorker) Cancel(*store.Run, uint64)  {}
func (discardingWorker) Preempt(*store.Run, uint64) {}

// compare returns an error for a key whose values differ. A missing value counts as zero.
func compare[K, V comparable](what string, got, want map[K]V) error {
	for _, m := range [...]map[K]V{want, got} {
		for k := range m {
			if got[k] != want[k] {
				return fmt.Errorf("%s %q is %+v, but should be %+v", what, fmt.Sprint(k), got[k], want[k])
			}
		}
	}
	return nil
}

type leaseSummary struct {
	session, fence uint64
	place          store.RunPlace
	watched        bool // its worker is attached, or the lease will be revoked
}

func (r *leaseTracker) summarize() map[store.RunID]leaseSummary {
	orphaned := make(map[uint64]bool) // by fence
	for _, o := range r.orphans {
		orphaned[o.fence] = true
	}
	all := make(map[store.RunID]leaseSummary, len(r.leases))
	for id, l := range r.leases {
		all[id] = leaseSummary{l.session, l.fence, l.place, r.workers[l.session] != nil || orphaned[l.fence]}
	}
	return all
}

// A workerLoadKey names a worker's resource, or its slots if resource is empty.
type workerLoadKey struct {
	session  uint64
	resource string
}

func (r *leaseTracker) summarizeWorkers() map[workerLoadKey]int {
	all := make(map[workerLoadKey]int)
	for session, w := range r.workers {
		all[workerLoadKey{session, ""}] = w.held
		for name, n := range w.used {
			all[workerLoadKey{session, name}] = n
		}
	}
	return all
}

// A usageSummary holds the limits and usage of a queue, tenant or concurrency key.
// It is zero for one that is idle and has no settings.
type usageSummary struct {
	permits          [store.PlaceResuming + 1]int32
	critical, behind int
	active           activeRunCount
	blockedUntil     int64 // by a circuit breaker, elapsed ns
	limit            uint32
	rate             store.Rate
	paused           bool
}

func (lim *rateAndConcurrencyLimiter) summarize() map[string]usageSummary {
	all := make(map[string]usageSummary)
	for _, q := range lim.queues {
		all[q.Name] = usageSummary{q.permits, int(q.critical), q.behind, q.active, q.Shut.Until, q.Limit, q.Rate, q.Paused}
	}
	for _, t := range lim.fair.tenants {
		s := usageSummary{permits: t.permits, critical: int(t.critical), limit: t.own.Limit, rate: t.own.Rate, paused: t.own.Paused}
		all[t.Name] = s
	}
	for k := range lim.keys.All() {
		all[k.Name()] = usageSummary{permits: k.permits, active: k.active, blockedUntil: k.breakerState().Until}
	}
	return all
}

func (f *fairShareScheduler) summarize() map[string]string {
	all := make(map[string]string)
	for name, t := range f.tenants {
		all[name] = quota.Encode(t.resources.used)
	}
	return all
}

// timers returns the timers that will take effect when they fire. A run in the ready
// queue counts as a runDue timer.
func (a *timerQueue) timers(st *store.State) map[timerEntry]bool {
	all := make(map[timerEntry]bool)
	for i, wheel := range a.wheels {
		for h, t := range typedWheel(wheel).All() { //nolint:staticcheck // keeping a handle per run would cost memory
			_, due, _ := typedWheel(wheel).Lookup(h) //nolint:staticcheck // likewise
			switch t.kind {
			case runDue:
				r := st.LiveRun(t.id)
				all[t] = all[t] || r != nil && r.State == store.Scheduled && r.Clock == store.Clock(i) && r.Due == due
			case runExpires:
				r := st.LiveRun(t.id)
				all[t] = all[t] || r != nil && r.Deadline() != 0 && due-releaseAhead <= r.Deadline()
			default:
				all[t] = all[t] || a.waits[t.schedule()] == due
			}
		}
	}
	addTicks := func(timers iter.Seq[tickTimer]) {
		for t := range timers {
			if a.schedules.armed(t.number) == t.due {
				all[scheduleTimer(t.number, tickDue)] = true
			}
		}
	}
	for q := range a.ticks.all() {
		addTicks(q.dueBy(math.MaxInt64))
	}
	addTicks(a.throttle.timers())
	for _, p := range a.ready.partitions.all() {
		for w := range p.heaps() {
			for i := range w.entries {
				if e := &w.entries[i]; w.isCurrent(e, st.LiveRun(e.id)) {
					all[timerEntry{e.id, runDue}] = true
				}
			}
		}
	}
	maps.DeleteFunc(all, func(_ timerEntry, live bool) bool { return !live })
	return all
}

// auditAgainst returns an error if a lacks a timer that the rebuilt queue has. Extra
// timers are harmless, because each is checked against the state when it fires.
func (a *timerQueue) auditAgainst(rebuilt *timerQueue, st *store.State) error {
	got := a.timers(st)
	for t := range rebuilt.timers(st) {
		switch t.kind {
		case runDue:
			if r := st.LiveRun(t.id); !got[t] && st.PausedBy(r) == nil && !a.inDoubt(r) {
				return fmt.Errorf("pending run %v has no timer and is not in the ready queue", t.id)
			}
		case runExpires:
			if r := st.LiveRun(t.id); !got[t] && r.Deadline() > a.deadlines.latest {
				return fmt.Errorf("run %v has no timer for its deadline", t.id)
			}
		case tickDue, startDue:
			number := t.schedule()
			sc := numberedSchedule(st, number)
			if !got[t] && !a.awaitsTrigger(sc) {
				return fmt.Errorf("schedule %q has no timer for its next tick or queued run", sc.ID)
			}
			if armed := a.schedules.armed(number); t.kind == tickDue && armed != sc.Next && armed != deciding {
				return fmt.Errorf("timer of schedule %q is set for %d, but should be for %d", sc.ID, armed, sc.Next)
			}
		}
	}
	return nil
}

// awaitsTrigger reports whether sc may lack a timer because its tick is deferred or its
// trigger has not been evaluated. A failed evaluation is reported when it occurs.
func (a *timerQueue) awaitsTrigger(sc *store.Schedule) bool {
	_, parked := a.startup.parked[sc.Number]
	parked = parked || a.returning.holds(sc) || a.drain.mayHold(sc)
	return a.triggers.isCustom(sc) || a.triggers.rules[sc.Number].err != nil || len(sc.Waiting) > 0 && sc.Waiting[0].Since != 0 ||
		parked || slices.ContainsFunc(a.held, func(h deferredTick) bool { return h.schedule == sc.ID })
}

// audit checks that dispatch can reach every queued run, unless a closed gate holds it.
func (b *readyQueue) audit(now clockReading) error {
	ranked := make(map[*runHeap]bool)
	for t := range b.index.tiers() {
		for _, g := range t.groups {
			for _, s := range g.shares {
				for _, w := range s.heaps {
					if len(w.entries) == 0 || b.partitions.get(w.partition.tenant, w.partition.at) != w.partition {
						return fmt.Errorf("dispatch order of queue %q contains a discarded heap", w.partition.at.queue)
					}
					ranked[w] = true
				}
			}
		}
	}

	for name, t := range b.fair.tenants {
		if _, ok := b.fair.active[t]; !ok && (t.partitions > 0 || len(t.shares) > 0 || len(t.resources.used) > 0) {
			return fmt.Errorf("tenant %q has runs but is not listed as active", name)
		}
	}
	for at, p := range b.partitions.all() {
		if p.queue != b.limits.queues[at.queue] || p.tenant != b.fair.tenants[at.tenant] || at.key != nil && at.key != b.limits.keys.Get(at.key.KeyID) {
			return fmt.Errorf("runs of queue %q refer to discarded counters", at.queue)
		}
		for w := range p.heaps() {
			if !ranked[w] && !b.heldWithCause(w, now) {
				return fmt.Errorf("run %v of queue %q is blocked although its gates are open", w.head().id, at.queue)
			}
		}
	}
	return nil
}

// audit checks that each [lineIndex] counts its tenant's leases, and has its unblocked runs.
func (o *overtakingRule) audit(leases map[store.RunID]leaseState) error {
	got, want := make(map[string][2]int), make(map[string][2]int)
	for _, l := range leases {
		if l.tenant.lines != nil && l.slot != nil && l.place != store.PlaceYielded {
			counts := want[l.tenant.Name]
			counts[0]++
			if l.slot.overtook {
				counts[1]++
			}
			want[l.tenant.Name] = counts
		}
	}

	for t := range o.indexed {
		got[t.Name] = [2]int{t.lines.held, len(t.lines.overtakers)}
		for p := range t.allPartitions() {
			for w := range p.heaps() {
				m := w.member
				current := m != nil && m.node.key.queuePosition == w.head().position() && m.branch.line == t.lines.lines[w.lineKey()]
				if current != w.competesForSlot() {
					return fmt.Errorf("line of run %v is outdated", w.head().id)
				}
			}
		}
	}
	return compare("count of slots and overtakers of tenant", got, want)
}

// heldWithCause reports whether a closed gate explains why w is out of the dispatch order.
func (b *readyQueue) heldWithCause(w *runHeap, now clockReading) bool {
	l := b.headInput(w, now)
	for i := range gates {
		if g := &gates[i]; g.blocker != nil && g.blocks(&l) {
			return true
		}
	}
	return false
}
