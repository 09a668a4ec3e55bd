package dispatch

import (
	"fmt"
	"time"

	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/store"
)

// runStartCandidate holds what a [runStartCondition] needs to evaluate a run. It
// points into the dispatcher's data, so it is valid only while the lock is held.
type runStartCandidate struct {
	clockReading
	slots        uint64 // [store.State.Slots]
	at           runPartitionKey
	queue        *queueState
	tenant       *tenantState
	key          *concurrencyKeyUsage // nil if the queue does not use keys
	group        *workerGroup
	class        store.Priority
	kind         lineKind
	clock        store.Clock
	due          int64
	cost         uint32 // [store.Spec].Cost
	avoidSession avoidedSession
	doubt        bool // see [timerQueue.inDoubt]
	awaitsSync   bool // see [clockSyncGracePeriod]
	debouncing   bool // calls can replace its input until it is due, so it is never leased early
	lastAttempt  bool // losing the worker might fail it

	prefetch prefetchPolicy

	reservation *resourceReservation
	claim       *preemptionClaim // the run's own; nil in the dispatch order

	loadLimit int          // see [workerGroup.loadLimit]
	worker    *workerState // chosen by the last gate

	scan *scan // set only for explanations
}

// A prefetchPolicy limits how early a run may be sent to a worker.
type prefetchPolicy uint8

const (
	prefetchFull    prefetchPolicy = iota // up to releaseAhead early, within the worker's capacity
	prefetchLimited                       // when due, since losing the worker fails the run; see lastAttemptDivisor
	prefetchNone                          // rate limited: when due and a slot is free
	numPrefetchPolicies
)

// prefetchPolicyOf returns how early a run of queue q and tenant t may be sent to a
// worker. lastChance means that losing the worker would fail the run permanently.
func prefetchPolicyOf(q *queueState, t *tenantState, lastChance bool) prefetchPolicy {
	switch {
	// The run's rate limit cost is ignored on purpose. If cheap runs were sent early,
	// they would take every slot that frees up and starve the costly ones.
	case q.Rate.Slow() || q.KeyRate.Slow() || t.Rate.Slow():
		return prefetchNone
	case lastChance:
		return prefetchLimited
	}
	return prefetchFull
}

func (w *runHeap) prefetch() prefetchPolicy {
	return prefetchPolicyOf(w.partition.queue, w.partition.tenant, w.head().lastAttempt)
}

// inputFor builds the [runStartCandidate] that is used to check whether a run may
// start. It works from the run's options, so the run need not be queued yet. For a
// queued run, see [readyQueue.headInput]. The caller must set the result's due time.
func (b *readyQueue) inputFor(spec *store.Spec, needs *workerRequirements, key store.KeyID, crashes uint32, now clockReading) runStartCandidate {
	l := runStartCandidate{clockReading: now, slots: b.limits.slots, queue: b.limits.queue(spec.Queue), tenant: b.fair.tenant(spec.Tenant), group: b.index.group(spec.Task, needs), class: spec.Priority}
	l.at = runPartitionKey{spec.Queue, spec.Task, spec.Tenant, nil, spec.Within, needs, false, l.queue.probeClassOfNew(spec)}
	l.cost, l.lastAttempt = spec.Cost, spec.LastChance(crashes)
	l.prefetch, l.reservation = prefetchPolicyOf(l.queue, l.tenant, l.lastAttempt), &b.reservation
	l.setKey(b.limits, key)
	return l
}

// inputOf builds the [runStartCandidate] of a stored run, wherever it is queued.
func (b *readyQueue) inputOf(r *store.Run, now clockReading) runStartCandidate {
	l := b.inputFor(r.Spec, b.index.requirementsOfRun(r), r.KeyID(), r.Crashes, now)
	l.clock, l.due = r.Clock, r.Due
	l.debouncing, l.avoidSession = r.Debouncing(), sessionToAvoid(r)
	l.at.probe = l.queue.probeClassOf(r)
	l.at.activates, l.kind = l.queue.activates(r), b.overtaking.lineKind(l.queue, lineKindOf(r))
	return l
}

// setKey changes l's concurrency key, so that l can be reused for a similar run.
func (l *runStartCandidate) setKey(lim *rateAndConcurrencyLimiter, key store.KeyID) {
	l.key, l.at.key = nil, nil
	if l.queue.Keyed() {
		l.key = lim.key(key)
		l.at.key = l.queue.partitionKeyFor(l.key, l.elapsed)
	}
}

// headInput returns the data needed to decide whether the first run in w may start.
func (b *readyQueue) headInput(w *runHeap, now clockReading) runStartCandidate {
	e := w.head()
	return runStartCandidate{
		clockReading: now, slots: b.limits.slots, at: w.partition.at, queue: w.partition.queue, tenant: w.partition.tenant, key: w.partition.at.key, group: w.partition.group, class: w.class, kind: w.kind, clock: e.clock, due: e.due,
		prefetch: w.prefetch(), lastAttempt: e.lastAttempt, avoidSession: e.avoidSession, debouncing: e.debouncing, cost: e.cost, reservation: &b.reservation,
	}
}

// ahead returns how early, in ns, the run may be sent to a worker.
func (l *runStartCandidate) ahead() int64 {
	if l.debouncing || l.prefetch != prefetchFull || l.queue.Rate.N > 0 || l.queue.KeyRate.N > 0 || l.tenant.Rate.N > 0 { // rate limits are charged at grant time
		return 0
	}
	return releaseAhead
}

// left returns the time until the run is due, in ns.
func (l *runStartCandidate) left() int64 { return l.due - l.on(l.clock) }

// A runStartCondition, or gate, is a condition that a run must meet to be leased.
type runStartCondition struct {
	name string
	// blocker returns what to suspend when the gate blocks a heap's first run:
	// its queue, tenant, key or the heap. If nil, the whole [priorityTier] waits.
	blocker func(*runHeap) runStartBlocker
	// blocks reports whether the run must wait.
	blocks func(*runStartCandidate) bool
	// reason explains why the run must wait.
	reason func(*runStartCandidate) string
	// counts, if set, fills in the usage of a concurrency limit.
	counts func(*runStartCandidate, *RunStartCheckResult)
	// opens, if set, returns when the gate opens, in elapsed ns.
	opens func(*runStartCandidate) int64
	// reserve, if set, creates a [rateLimitReservation] for a heap's first run.
	reserve func(*rateAndConcurrencyLimiter, *runHeap)
	// permit is set for the gates that count executing handlers.
	permit bool
	// listed, if set, reports whether Explain includes the gate for a queue.
	listed func(*queueState) bool
	// rare makes Explain include the gate only while it is closed.
	rare bool
}

func queueBlocker(w *runHeap) runStartBlocker  { return w.partition.queue }
func tenantBlocker(w *runHeap) runStartBlocker { return w.partition.tenant }
func keyBlocker(w *runHeap) runStartBlocker    { return w.partition.at.key }
func heapBlocker(w *runHeap) runStartBlocker   { return w }

// gates lists the conditions for leasing a run, in evaluation order. Explain uses it too.
var gates = [...]runStartCondition{
	{
		name:    "paused",
		blocker: queueBlocker,
		blocks:  func(l *runStartCandidate) bool { return l.queue.Paused },
		reason:  func(l *runStartCandidate) string { return fmt.Sprintf(message.QueuePaused, l.at.queue) },
	},
	{
		name:    "breaker",
		blocker: queueBlocker,
		blocks:  func(l *runStartCandidate) bool { return l.queue.Shut.Until > l.elapsed },
		reason:  func(l *runStartCandidate) string { return l.queue.breakerReason(l.elapsed) },
		opens:   func(l *runStartCandidate) int64 { return l.queue.Shut.Until },
	},
	{
		name:    "tenant_paused",
		blocker: tenantBlocker,
		blocks:  func(l *runStartCandidate) bool { return l.tenant.Paused },
		reason:  func(l *runStartCandidate) string { return fmt.Sprintf(message.TenantPaused, l.at.tenant) },
	},
	{
		name:    "key_breaker",
		blocker: keyBlocker,
		blocks:  (*runStartCandidate).keyTripped,
		reason:  (*runStartCandidate).keyBreakerReason,
		opens:   func(l *runStartCandidate) int64 { return l.key.breakerState().Until },
		listed:  func(q *queueState) bool { return q.KeyBreaker.Min > 0 },
	},
	{
		name:    "queue_active",
		blocker: queueBlocker,
		blocks:  func(l *runStartCandidate) bool { return l.at.activates && l.queue.active.free(l.queue.MaxActive) == 0 },
		reason: func(l *runStartCandidate) string {
			return fmt.Sprintf(message.QueueAtMaxActive, l.at.queue, l.queue.MaxActive)
		},
		counts: func(l *runStartCandidate, g *RunStartCheckResult) {
			g.Have, g.Most = l.queue.active.total(), int(l.queue.MaxActive)
		},
		listed: func(q *queueState) bool { return q.MaxActive > 0 },
	},
	{
		name:    "key_active",
		blocker: keyBlocker,
		blocks:  (*runStartCandidate).keyAtMaxActive,
		reason: func(l *runStartCandidate) string {
			return fmt.Sprintf(message.KeyAtMaxActive, l.key.Key, l.at.queue, l.queue.KeyMaxActive)
		},
		counts: func(l *runStartCandidate, g *RunStartCheckResult) {
			g.Have, g.Most = l.key.active.total(), int(l.queue.KeyMaxActive)
		},
		listed: func(q *queueState) bool { return q.KeyMaxActive > 0 },
	},
	{
		name:    "tenant_limit",
		permit:  true,
		blocker: tenantBlocker,
		blocks: func(l *runStartCandidate) bool {
			return l.tenant.atLimit(l) && !l.tenant.limitExceedsSlots(l)
		},
		reason: func(l *runStartCandidate) string {
			return fmt.Sprintf(message.TenantAtLimit, l.at.tenant, l.tenant.Limit, l.tenant.executing(l.slots)) + l.tenant.resumingAhead()
		},
		counts: func(l *runStartCandidate, g *RunStartCheckResult) {
			g.Have, g.Most = l.tenant.executing(l.slots), int(l.tenant.Limit)
		},
	},
	{
		name:    "queue_limit",
		permit:  true,
		blocker: queueBlocker,
		blocks:  func(l *runStartCandidate) bool { return l.queue.atLimit(l) && !l.queue.limitExceedsSlots(l) },
		reason: func(l *runStartCandidate) string {
			return fmt.Sprintf(message.QueueAtLimit, l.at.queue, l.queue.Limit, l.queue.executing(l.slots)) + l.queue.resumingAhead()
		},
		counts: func(l *runStartCandidate, g *RunStartCheckResult) {
			g.Have, g.Most = l.queue.executing(l.slots), int(l.queue.Limit)
		},
	},
	{
		name:    "key_limit",
		permit:  true,
		blocker: keyBlocker,
		blocks:  func(l *runStartCandidate) bool { return l.key != nil && l.key.full(l.queue.KeyLimit) },
		reason: func(l *runStartCandidate) string {
			if l.at.queue == store.Locks {
				return fmt.Sprintf(message.LockHeld, l.key.Key, l.key.last)
			}
			if l.queue.KeyLimit == 1 {
				return fmt.Sprintf(message.KeyHeld, l.key.Key, l.at.queue, l.queue.KeyLimit, l.key.last)
			}
			return fmt.Sprintf(message.KeyAtLimit, l.key.Key, l.at.queue, l.queue.KeyLimit)
		},
		counts: func(l *runStartCandidate, g *RunStartCheckResult) {
			g.Have, g.Most, g.By = l.key.busy(), int(l.queue.KeyLimit), l.key.last
		},
	},
	{
		name:    "tenant_rate",
		blocker: tenantBlocker,
		blocks:  func(l *runStartCandidate) bool { return l.tenant.Rate.Opens(l.tenant.next) > l.elapsed },
		reason: func(l *runStartCandidate) string {
			return fmt.Sprintf(message.TenantRateLimited, l.at.tenant, l.describeRate(l.tenant.Rate, l.tenant.Rate.Opens(l.tenant.next)))
		},
		opens: func(l *runStartCandidate) int64 { return l.tenant.Rate.Opens(l.tenant.next) },
	},
	{
		name:    "queue_rate",
		blocker: queueBlocker,
		blocks: func(l *runStartCandidate) bool {
			return l.queue.Rate.N > 0 && l.queue.rateOpens(l.queue.Rate, l) > l.elapsed
		},
		reason: func(l *runStartCandidate) string {
			return fmt.Sprintf(message.QueueRateLimited, l.at.queue, l.describeRate(l.queue.Rate, l.queue.rateOpens(l.queue.Rate, l))) + l.describeCost()
		},
		opens: func(l *runStartCandidate) int64 { return l.queue.rateOpens(l.queue.Rate, l) },
		reserve: func(lim *rateAndConcurrencyLimiter, w *runHeap) {
			lim.reserveRate(w, &w.partition.queue.rateAndConcurrencyUsage, w.partition.queue.Rate)
		},
	},
	{
		name:    "key_rate",
		blocker: keyBlocker,
		blocks:  (*runStartCandidate).keyRateLimited,
		reason: func(l *runStartCandidate) string {
			return fmt.Sprintf(message.KeyRateLimited, l.key.Key, l.at.queue, l.describeRate(l.queue.KeyRate, l.key.rateOpens(l.queue.KeyRate, l))) + l.describeCost()
		},
		opens: func(l *runStartCandidate) int64 { return l.key.rateOpens(l.queue.KeyRate, l) },
		reserve: func(lim *rateAndConcurrencyLimiter, w *runHeap) {
			lim.reserveRate(w, &w.partition.at.key.rateAndConcurrencyUsage, w.partition.queue.KeyRate)
		},
	},
	{
		name:   "clock",
		blocks: func(l *runStartCandidate) bool { return l.doubt },
		reason: func(l *runStartCandidate) string {
			if l.awaitsSync {
				return message.AwaitingClockSync
			}
			return message.ExpiryUnverified
		},
	},
	{
		name:   "crash_hold",
		rare:   true,
		blocks: func(l *runStartCandidate) bool { return l.group.restriction.until > l.elapsed },
		reason: (*runStartCandidate).crashHoldReason,
	},
	{name: "handler", blocks: lacks("handler"), reason: lackingReason},
	{name: "labels", blocks: lacks("labels"), reason: lackingReason},
	{name: "resources", blocks: lacks("resources"), reason: lackingReason},
	{name: quotaGate, rare: true, blocker: quotaBlocker, blocks: (*runStartCandidate).overQuota, reason: (*runStartCandidate).quotaReason},
	{
		name:    "due",
		blocker: heapBlocker,
		blocks:  func(l *runStartCandidate) bool { return l.left() > l.ahead() },
		reason:  func(l *runStartCandidate) string { return message.NotDue },
		opens:   func(l *runStartCandidate) int64 { return l.elapsedAt(l.clock, l.due) },
	},
	{name: "isolation", rare: true, blocks: (*runStartCandidate).awaitsIsolation, reason: (*runStartCandidate).isolationReason},
	{
		name: "worker",
		blocks: func(l *runStartCandidate) bool {
			l.worker = l.choose()
			return l.worker == nil && len(l.group.workers) > 0 && !l.awaitsIsolation() // otherwise an earlier gate blocks the run
		},
		reason: (*runStartCandidate).busy,
	},
}

// keyBlocks reports whether any gate of the run's concurrency key is closed.
func (l *runStartCandidate) keyBlocks() bool {
	return l.key.full(l.queue.KeyLimit) || l.keyRateLimited() || l.keyAtMaxActive() || l.keyTripped()
}

func (l *runStartCandidate) keyTripped() bool {
	return l.key != nil && l.key.breakerState().Until > l.elapsed
}

func (l *runStartCandidate) keyAtMaxActive() bool {
	return l.key != nil && l.at.activates && l.key.active.free(l.queue.KeyMaxActive) == 0
}

func (l *runStartCandidate) keyRateLimited() bool {
	return l.key != nil && l.key.rateOpens(l.queue.KeyRate, l) > l.elapsed
}

func (l *runStartCandidate) describeCost() string {
	if l.cost <= 1 {
		return ""
	}
	return fmt.Sprintf("; "+message.RunCosts, l.cost)
}

// describeRate describes rate limit r and how long the next run must wait to start.
// opens is the earliest start time, in ns on the monotonic clock.
func (l *runStartCandidate) describeRate(r store.Rate, opens int64) string {
	wait := time.Duration(opens - l.elapsed).Round(time.Millisecond)
	return fmt.Sprintf(message.RateAndNextStart, r.N, time.Duration(r.Per), wait)
}

// blocked returns the first start check that the run fails, or nil if it can start.
func (l *runStartCandidate) blocked() *runStartCondition {
	for i := range gates {
		if gates[i].blocks(l) {
			return &gates[i]
		}
	}
	return nil
}

// A RunStartCheckResult reports whether a run meets one condition for starting.
type RunStartCheckResult struct {
	Name   string `json:"name"`
	Open   bool   `json:"open,omitempty"`
	Reason string `json:"reason,omitempty"` // human-readable reason that the gate is closed
	Until  int64  `json:"until,omitempty"`  // when it opens, ns on the run's clock; 0 if unknown

	// Set when a concurrency limit is reached.
	Have int         `json:"have,omitempty"` // runs executing
	Most int         `json:"most,omitempty"` // the limit
	By   store.RunID `json:"by,omitzero"`    // for a key limit, the most recently started run

	// The node that explains a run sets these; see the fields of scheduler.Gate.
	Provisional, RetryAfter bool  `json:"-"`
	Latest                  int64 `json:"-"` // like Until
}

func (g *runStartCondition) evaluate(l *runStartCandidate) RunStartCheckResult {
	if !g.blocks(l) {
		return RunStartCheckResult{Name: g.name, Open: true}
	}
	closed := RunStartCheckResult{Name: g.name, Reason: g.reason(l)}
	if g.opens != nil {
		closed.Until = g.opens(l) - l.elapsed + l.on(l.clock)
	}
	if g.counts != nil {
		g.counts(l, &closed)
	}
	return closed
}

// Explain evaluates every precondition for starting a pending run, in order. The
// first one that is not Open blocks the run. ok is false on a follower.
func (d *Dispatcher) Explain(r *store.Run) (all []RunStartCheckResult, ok bool) {
	all = scanned(d, func(s *scan) []RunStartCheckResult { return s.explain(r) })
	return all, all != nil
}

func (s *scan) explain(r *store.Run) (all []RunStartCheckResult) {
	d := s.d
	l := d.ready.inputOf(r, s.now)
	l.doubt, l.awaitsSync = d.timers.inDoubt(r), d.timers.hold.covers(r)
	l.scan, l.claim = s, d.tracker.claims.active(r.ID)

	// All gates are judged in one slice. Only the reason of the last one scans.
	for i := range gates {
		if g := &gates[i]; (g.listed == nil || g.listed(l.queue)) && (!g.rare || g.blocks(&l)) {
			all = append(all, g.evaluate(&l))
		}
	}
	for i, g := range all {
		if g.Open {
			continue
		}
		if competitor := l.describeCompetitor(g.Name); competitor != "" {
			all[i].Reason += "; " + competitor
		}
	}
	return d.explainRouter(all, &l)
}

// resumingAhead returns a clause about the handlers that precede new runs at the
// concurrency limit, or "" if there are none.
func (u *rateAndConcurrencyUsage) resumingAhead() string {
	if n := u.permits[store.PlaceResuming]; n > 0 {
		return fmt.Sprintf("; "+message.ResumingAhead, n)
	}
	return ""
}
