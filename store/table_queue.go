package store

import (
	"cmp"
	"fmt"
	"iter"
	"slices"
	"strings"

	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/internal/storebridge"
)

// queueTable holds the configuration and run counts of queues and tenants. Every
// change to a live run passes through [queueTable.count].
type queueTable struct {
	*stateMachineContext
	byName    map[string]*queueState // without the tenants, so that either kind can be listed alone
	tenants   map[string]queueEntry  // by [TenantQueue]
	maybeIdle []*queueState          // includes all that evictIdle may remove
	freed     []*queueState          // may have free permits for [attemptCommandHandler.resumeHandlers]; empty between commands

	usage     rateAndConcurrencyTable
	resources resourceUsage
	stopping  *stoppingTable
	slots     uint64 // see Slots

	tenantResources tenantResourceUsage
	variety         varietyCounter

	admissionQueues int  // queues for which [Queue.ControlsAdmission] is true
	admissionStale  bool // the [activeRunLimiter] must be rebuilt; false between commands

	hasQuotas     bool            // a quota may be configured
	defaultTenant *queueState     // the [AnyTenant] queue
	hasDefaults   bool            // AnyTenant may have limits
	templates     map[string]bool // tenants that others may inherit from
	revision      int             // incremented by every configuration change
	last          struct {        // cache for [queueTable.queuesFor]
		spec     *Spec
		revision int
		of       queueAndTenantStates
	}
}

// A queueAndTenantStates holds the states of a run's queue and tenant, in that order.
type queueAndTenantStates [2]*queueState

// A queueEntry is a row of a [queueTable]. There may be a tenant for each run, so a tenant gets a
// state only once it has settings, more than a few runs, or a run that changes.
type queueEntry struct {
	state   *queueState
	waiting int // pending runs, while state is nil
}

// fewRuns is the most pending runs for which a tenant is stored compactly, at some cost in time.
const fewRuns = 4

type queueState struct {
	Queue
	effective *Queue                   // a tenant's cached [queueTable.limits]
	revision  int                      // revision at which effective was computed
	usage     *rateAndConcurrencyUsage // cached result of [queueTable.queueUsage]
	waiting   int
	dequeued  uint64 // departures from the pending state since the process started
	leased    int
	maybeIdle bool                      // it is in queueTable.maybeIdle
	critical  int                       // leased runs with Critical priority
	yielded   int                       // leased runs without a permit
	resuming  []concurrencyPermitWaiter // yielded runs waiting for a permit, sorted by fence

	admission   AdmissionCounts
	trippedKeys map[KeyID]Shut // see [Queue].KeyBreaker
	overdueKeys int            // those of trippedKeys with Overdue

	pendingKeys, repeatedKeys int32                             // see [varietyCounter]
	keysByHour                map[storebridge.DueHour]keyCounts // see [dueHourCounter]
}

// concurrencyPermitWaiter is a leased run that is waiting to reacquire its concurrency permit.
type concurrencyPermitWaiter struct {
	fence uint64
	run   RunID
}

func newQueueTable(shared *stateMachineContext) *queueTable {
	t := &queueTable{
		stateMachineContext: shared, usage: rateAndConcurrencyTable{stateMachineContext: shared},
		byName: make(map[string]*queueState), tenants: make(map[string]queueEntry), templates: make(map[string]bool), resources: make(resourceUsage),
		tenantResources: make(tenantResourceUsage), stopping: newStoppingTable(shared),
	}
	t.defaultTenant = t.ensure(TenantQueue(AnyTenant))
	return t
}

func (t *queueTable) queuesFor(spec *Spec) queueAndTenantStates {
	last := &t.last
	valid := last.spec != nil && last.revision == t.revision
	if valid && last.spec == spec {
		return last.of
	}

	// Consecutive runs often differ only in their tenant.
	if !valid || last.spec.Queue != spec.Queue {
		last.of[0] = t.ensure(spec.Queue)
	}
	tenant := t.tenants[TenantQueue(spec.Tenant)].state // unlike ensure, this does not allocate the name
	if tenant == nil {
		tenant = t.ensure(TenantQueue(spec.Tenant))
	}
	tenant.effective, tenant.revision = t.limits(tenant), t.revision // cached here because readers call limits concurrently
	last.spec, last.revision, last.of[1] = spec, t.revision, tenant
	return last.of
}

// limits returns q's configuration, including inherited limits. The result is read-only.
func (t *queueTable) limits(q *queueState) *Queue {
	if q.effective != nil && q.revision == t.revision {
		return q.effective
	}
	if _, isTenant := q.OfTenant(); !isTenant || q.Like == "" && !t.hasDefaults {
		return &q.Queue
	}

	// A template may since have been given a template of its own.
	var others []*Queue
	for like := q.Like; like != ""; like = others[len(others)-1].Like {
		others = append(others, &t.peek(TenantQueue(like)).Queue)
	}
	all := q.As(append(others, &t.defaultTenant.Queue)...)
	return &all
}

// hasCapacity reports whether q's concurrency limit allows leasing another run of
// the given priority.
//
// The limit is ignored when the workers could not exceed it anyway. For example,
// workers with 8 slots in total cannot exceed a limit of 10. They may then lease
// extra runs in advance. Critical runs can use additional slots, so the limit always
// applies to them. So may canceled handlers, whose worker may have left.
func (t *queueTable) hasCapacity(q *queueState, priority Priority) bool {
	limit := t.limits(q).Limit
	if limit == 0 {
		return true
	}
	stopping := len(t.stopping.InQueue(q.Name))
	return q.leased-q.yielded+stopping < int(limit) || priority < Critical && t.slots+uint64(q.critical+stopping) <= uint64(limit)
}

// Slots returns the combined concurrency of all workers, excluding slots reserved
// for Critical runs.
func (t *queueTable) Slots() uint64 { return t.slots }

func (t *queueTable) withinConcurrency(queues queueAndTenantStates, r *Run) bool {
	queue, priority := queues[0], r.Spec.Priority
	return t.hasCapacity(queue, priority) && t.hasCapacity(queues[1], priority) && (queue.KeyLimit == 0 || r.Key == "" || t.keyPermits(r) < int(queue.KeyLimit))
}

func (t *queueTable) keyPermits(r *Run) int {
	return int(t.usage.keyUsage(r).permits) + len(t.stopping.WithKeyOf(r))
}

func (t *queueTable) queueUsage(q *queueState) *rateAndConcurrencyUsage {
	if id := (KeyID{Queue: q.Name}); q.usage == nil || q.usage.KeyID != id { // evicted
		q.usage = t.usage.ensure(id)
	}
	return q.usage
}

// checkStart checks a run against pauses, circuit breakers, and concurrency and rate limits.
func (t *queueTable) checkStart(r *Run) Code {
	queues := t.queuesFor(r.Spec)
	for i, q := range queues {
		switch {
		case q.Paused || q.Shut.Until > t.meta.Elapsed || q.keyBreaker(r).Until > t.meta.Elapsed:
			return CodePaused
		case t.limits(q).Rate.N > 0 && !t.usage.allows(t.limits(q).Rate, t.queueUsage(q), costsOf(r)[i]):
			return CodeFull
		}
	}
	if !t.withinConcurrency(queues, r) || r.Key != "" && queues[0].KeyRate.N > 0 && !t.usage.allows(queues[0].KeyRate, t.usage.keyUsage(r), r.Spec.Cost) {
		return CodeFull
	}
	return OK
}

// chargeStart takes tokens from each rate limit that applies to r, a run that is
// starting. A tripped circuit breaker lets an occasional trial run through. If the
// breaker of r's queue or key is tripped, chargeStart also restarts the wait for the
// next trial.
func (t *queueTable) chargeStart(r *Run) {
	queue := t.queuesFor(r.Spec)[0]
	if state := queue.keyBreaker(r); state.Pause > 0 {
		t.setKeyBreaker(queue, r.KeyID(), state.afterProbe(r, t.meta.Elapsed))
	}
	if queue.Shut.Pause > 0 {
		queue.Shut = queue.Shut.afterProbe(r, t.meta.Elapsed)
		rec := queue.Queue
		t.dirty.Queues[rec.Name] = &rec
	}
	t.eachRate(r, t.usage.charge)
}

func (t *queueTable) refundStart(r *Run) { t.eachRate(r, t.usage.refund) }

// costsOf returns the rate limit tokens that starting r takes from its queue and
// its tenant. A tenant is always charged one, because its queues may use different units.
func costsOf(r *Run) [2]uint32 { return [2]uint32{r.Spec.Cost, 1} }

// eachRate calls f with the rate limit and limiter state of r's queue, tenant and
// concurrency key, where set. Each limit is adjusted for r's cost by [Rate.Scaled].
func (t *queueTable) eachRate(r *Run, f func(Rate, *rateAndConcurrencyUsage)) {
	queues := t.queuesFor(r.Spec)
	for i, q := range queues {
		if rate := t.limits(q).Rate; rate.N > 0 {
			f(rate.Scaled(costsOf(r)[i]), t.queueUsage(q))
		}
	}
	if r.Key != "" && queues[0].KeyRate.N > 0 {
		f(queues[0].KeyRate.Scaled(r.Spec.Cost), t.usage.keyUsage(r))
	}
}

// put creates or updates the queue or tenant named in q. The part argument specifies
// which fields to copy from q. For example, [QueuePause] leaves the limits unchanged.
func (t *queueTable) put(q *Queue, part QueuePart) Result {
	if q.Name == "" {
		return Result{Code: CodeInvalid, Text: "queue name is empty"}
	}

	if part == QueueKeyShut && t.AtLevel(Level2) {
		t.putKeyBreaker(KeyNamed(q.Name), q.Shut)
		return Result{}
	}

	current := t.peek(q.Name) // a rejected command must not create the queue
	rec := current.Queue
	switch part {
	case QueueConfig:
		if q.Declared != 0 && format.ConditionalQueueUpdate.Open(t) && q.Declared != current.SettingsHash() {
			return Result{Code: CodeConflict}
		}
		rec.configure(q)
		rec.Known = true
	case QueuePause:
		if !q.Known && !rec.Known && !rec.Paused && current.waiting+current.leased == 0 { // probably a misspelled name
			return Result{Code: CodeNotFound}
		}
		if rec.Paused = q.Paused; !q.Paused {
			rec.Shut = Shut{}
		}
	case QueueShut:
		if rec.Breaker.Min > 0 && !rec.Breaker.OnRetryAfter { // the breaker may have been removed or replaced
			rec.Shut = q.Shut
			switch {
			case q.Shut.Pause == 0:
			case current.Shut.Pause > 0:
				rec.Shut.Fence = current.Shut.Fence
			default:
				rec.Shut.Fence = t.meta.Fence
			}
		}
	case QueueDeclare:
		// As with schedules, older generations are ignored, and manual edits last
		// until the declaration changes.
		if current.App == q.App && q.Gen < current.Gen {
			return Result{}
		}
		if q.Declared != 0 && format.ConditionalQueueDeclaration.Open(t) && (current.App != q.App || current.Declared != q.Declared || !current.FromDeclaration()) {
			return Result{Code: CodeConflict}
		}
		if current.Declared != q.SettingsHash() {
			rec.configure(q)
		}
		rec.App, rec.Gen, rec.Declared, rec.Known = q.App, q.Gen, q.SettingsHash(), true
	default:
		rec = *q
	}
	if rec.Name == Locks {
		rec.KeyLimit = 1
	}
	resetKeys := len(current.trippedKeys) > 0 && (current.KeyBreaker != rec.KeyBreaker || part == QueuePause && !q.Paused)
	if current.Queue == rec && !resetKeys {
		return Result{}
	}

	// Validate Like only when it changes, so that a later edit of the template
	// cannot prevent the application from starting.
	if rec.Like != "" && rec.Like != current.Like {
		if other := t.tenants[TenantQueue(rec.Like)].state; other == nil || other == current || !other.Known || other.Like != "" { // prevents cycles
			return Result{Code: CodeInvalid, Text: fmt.Sprintf("tenant %q is not configured, or is like another one itself", rec.Like)}
		}
	}

	if resetKeys {
		t.resetKeyBreakers(current)
	}
	t.set(t.ensure(q.Name), rec)
	return Result{}
}

// register marks a queue as existing even while it has no runs.
func (t *queueTable) register(name string) {
	if q := t.ensure(name); !q.Known {
		rec := q.Queue
		rec.Known = true
		t.set(q, rec)
	}
}

func (t *queueTable) set(current *queueState, rec Queue) {
	shared := current == t.defaultTenant || t.templates[rec.Name]
	oldRates := make(map[KeyID]Rate)
	if current.Rate != rec.Rate || current.KeyRate != rec.KeyRate || current.Calls != rec.Calls || current.Like != rec.Like {
		for key := range t.affectedLimiters(current, shared) {
			oldRates[key] = t.rateOf(key)
		}
	}
	t.setConfig(current, rec)
	for key, rate := range oldRates { // order does not matter
		t.usage.changeRate(key, rate, t.rateOf(key))
	}
	t.dirty.Queues[rec.Name] = &rec

	kind := EventQueueSet
	if _, isTenant := rec.OfTenant(); isTenant {
		kind = EventTenantSet
	}
	if shared {
		for _, q := range t.Tenants() {
			if other := t.tenants[q.Name].state; other != nil && len(other.resuming) > 0 {
				t.freed = append(t.freed, other)
			}
		}
	}
	t.freed = append(t.freed, current) // if its limit was raised or lifted
	t.emit(Event{Kind: kind, Queue: &rec})
}

// affectedLimiters yields the rate limiters to update after the limits in q change.
// Normally it yields every limiter. If q describes a tenant and shared is false, it
// yields only that tenant's limiters, which keeps configuring thousands of tenants fast.
// Set shared if other tenants use q's limits as their defaults.
func (t *queueTable) affectedLimiters(q *queueState, shared bool) iter.Seq[KeyID] {
	if _, isTenant := q.OfTenant(); isTenant && !shared {
		return slices.Values([]KeyID{{Queue: q.Name}, requestRateKey(q)})
	}
	return func(yield func(KeyID) bool) {
		for m := range t.usage.byKey.All() {
			if !yield(m.KeyID) {
				return
			}
		}
	}
}

func (t *queueTable) setConfig(current *queueState, rec Queue) {
	t.markMaybeIdle(current) // it may have been reset
	t.configureAdmission(current, &rec)
	t.variety.configure(current, rec)
	t.revision++
	t.hasDefaults = t.hasDefaults || current == t.defaultTenant
	t.hasQuotas = t.hasQuotas || rec.MaxWaiting > 0 || rec.MaxSchedules > 0 || rec.Calls.N > 0 || rec.limitsResources()
	if rec.Like != "" {
		t.templates[TenantQueue(rec.Like)] = true
	}
}

func (t *queueTable) rateOf(id KeyID) Rate {
	if tenant, calls := strings.CutPrefix(id.Queue, "\x01"); calls {
		return t.limits(t.ensure(TenantQueue(tenant))).Calls
	}
	if id.Key != "" {
		return t.ensure(id.Queue).KeyRate
	}
	return t.limits(t.ensure(id.Queue)).Rate
}

func isTenantQueue(name string) bool { return strings.HasPrefix(name, TenantQueue("")) }

// entry returns the row of a queue or tenant, which is zero if there is none.
func (t *queueTable) entry(name string) queueEntry {
	if isTenantQueue(name) {
		return t.tenants[name]
	}
	return queueEntry{state: t.byName[name]}
}

func (t *queueTable) ensure(name string) *queueState {
	entry := t.entry(name)
	if entry.state != nil {
		return entry.state
	}

	q := &queueState{Queue: NewQueue(name), waiting: entry.waiting}
	if isTenantQueue(name) {
		t.tenants[name] = queueEntry{state: q}
	} else {
		t.byName[name] = q
	}
	t.markMaybeIdle(q)
	return q
}

func (t *queueTable) markMaybeIdle(q *queueState) {
	if !q.maybeIdle {
		q.maybeIdle = true
		t.maybeIdle = append(t.maybeIdle, q)
	}
}

// peek returns the named queue, or a placeholder that is not stored.
func (t *queueTable) peek(name string) *queueState {
	entry := t.entry(name)
	if entry.state != nil {
		return entry.state
	}
	return &queueState{Queue: Queue{Name: name}, waiting: entry.waiting}
}

// hasFewRuns reports whether spec names a tenant with at most fewRuns pending runs.
func (t *queueTable) hasFewRuns(spec *Spec) bool {
	if spec.Tenant == "" {
		return false
	}
	q := t.tenants[TenantQueue(spec.Tenant)].state
	return q == nil || q.waiting <= fewRuns
}

// addWithoutState counts the pending run r if its tenant needs no state, and reports whether it did.
func (t *queueTable) addWithoutState(r *Run) bool {
	if r.Spec == t.last.spec || r.State == Running || r.HoldsKey() {
		return false
	}
	entry := t.tenants[TenantQueue(r.Spec.Tenant)]
	if entry.state != nil || entry.waiting == fewRuns {
		return false
	}

	queue := t.ensure(r.Spec.Queue)
	if _, isTenant := queue.OfTenant(); isTenant { // an invalid name, which may be that of entry
		return false
	}
	queue.waiting++
	entry.waiting++
	t.tenants[TenantQueue(r.Spec.Tenant)] = entry
	t.variety.count(r, queue, entry.waiting, +1)
	return true
}

// count updates the counters of both the queue and the tenant of unfinished run r.
// Pass n = 1 to add the run and n = -1 to remove it.
func (t *queueTable) count(r *Run, n int) {
	if r.Key != "" && r.keyHash == 0 {
		r.keyHash = t.usage.byKey.Hash(r.KeyID())
	}
	if n > 0 && t.addWithoutState(r) {
		return
	}

	queues := t.queuesFor(r.Spec)
	for _, q := range queues {
		if q.waiting+q.leased+n == 0 {
			t.markMaybeIdle(q)
		}
		if r.State != Running {
			if q.waiting += n; n < 0 {
				q.dequeued++
			}
			continue
		}
		q.leased += n
		if r.Spec.Priority == Critical {
			q.critical += n
		}
		t.countPermit(q, r, n)
	}
	if r.State != Running {
		t.variety.count(r, queues[0], queues[1].waiting, n)
	}
	switch {
	case r.State == Running:
		if len(r.Spec.Uses) > 0 {
			t.resources.count(r, n)
			t.tenantResources.count(r.Spec, n)
		}
	case !r.HoldsKey():
		return
	default:
		t.countPermit(t.queuesFor(r.Spec)[0], r, n)
	}
	switch {
	case r.Key == "" || r.Place != PlaceHeld:
	case n > 0:
		t.usage.acquire(r)
	default:
		t.usage.release(r)
	}
}

// countPermit updates q's record of runs that released their concurrency permit (see
// [Yield]) or are waiting to reclaim it. n is 1 to add r, or -1 to remove it.
func (t *queueTable) countPermit(q *queueState, r *Run, n int) {
	if r.Place != PlaceHeld {
		q.yielded += n
	} else if n < 0 && len(q.resuming) > 0 {
		t.freed = append(t.freed, q)
	}

	if r.Place != PlaceResuming {
		return
	}
	at, _ := slices.BinarySearchFunc(q.resuming, r.Fence, func(o concurrencyPermitWaiter, fence uint64) int { return cmp.Compare(o.fence, fence) })
	if n > 0 {
		q.resuming = slices.Insert(q.resuming, at, concurrencyPermitWaiter{r.Fence, r.ID})
	} else {
		q.resuming = slices.Delete(q.resuming, at, at+1)
	}
}

// maxIdleQueues is the table size above which empty, unconfigured queues are
// evicted. It bounds memory if callers create a queue per user.
const maxIdleQueues = 1024

// states yields the queues and tenants that have a state, in no order.
func (t *queueTable) states() iter.Seq[*queueState] {
	return func(yield func(*queueState) bool) {
		for _, q := range t.byName {
			if !yield(q) {
				return
			}
		}
		for _, entry := range t.tenants {
			if entry.state != nil && !yield(entry.state) {
				return
			}
		}
	}
}

// evictIdle frees memory by removing empty, unconfigured queues once there are more
// than maxIdleQueues queues. They disappear from listings, but scheduling is unaffected.
// It visits only those that have changed since the last time.
func (t *queueTable) evictIdle() {
	if len(t.byName)+len(t.tenants) <= maxIdleQueues {
		return
	}
	for _, q := range t.maybeIdle {
		q.maybeIdle = false
		if q.waiting+q.leased == 0 && q.Queue == (Queue{Name: q.Name}) && q != t.defaultTenant {
			delete(t.byName, q.Name)
			delete(t.tenants, q.Name)
		}
	}
	t.maybeIdle = nil
	t.last.spec = nil
}

// QueueStats is a queue's configuration and run counts.
type QueueStats struct {
	Queue
	Waiting int // scheduled or ready
	Leased  int // assigned or running
	Yielded int // leased runs that have released their concurrency permit

	Left uint64 // departures from the pending state since the process started

	Active      int // see [AdmissionCounts]
	TrippedKeys int // keys whose circuit breaker has tripped
}

// Queue returns a queue's configuration and counts. Unknown queues have no limits.
func (t *queueTable) Queue(name string) QueueStats { return t.peek(name).stats() }

func (q *queueState) stats() QueueStats {
	return QueueStats{q.Queue, q.waiting, q.leased, q.yielded, q.dequeued, q.admission.Active, len(q.trippedKeys)}
}

// KeyAtWork returns the number of runs that count against a concurrency key's limit.
func (t *queueTable) KeyAtWork(id KeyID) int {
	n := len(t.stopping.byLimit[id])
	if m := t.usage.byKey.Get(id); m != nil {
		n += int(m.permits)
	}
	return n
}

// AllQueues yields the configured, active and recently used queues, in no order.
func (t *queueTable) AllQueues() iter.Seq[QueueStats] {
	return func(yield func(QueueStats) bool) {
		for _, q := range t.byName {
			if !yield(q.stats()) {
				return
			}
		}
	}
}

// AllTenants yields the configured, active and recently used tenants, in no order.
// Their configurations omit inherited limits, which [State.Bounds] includes.
func (t *queueTable) AllTenants() iter.Seq[QueueStats] {
	return func(yield func(QueueStats) bool) {
		for name, entry := range t.tenants {
			stats := QueueStats{Queue: Queue{Name: name}, Waiting: entry.waiting}
			if entry.state != nil {
				stats = entry.state.stats()
			}
			if !yield(stats) {
				return
			}
		}
	}
}

// Queues returns [State.AllQueues] sorted by name.
func (t *queueTable) Queues() []QueueStats { return sortedByName(t.AllQueues()) }

// Tenants returns [State.AllTenants] sorted by name.
func (t *queueTable) Tenants() []QueueStats { return sortedByName(t.AllTenants()) }

func sortedByName(all iter.Seq[QueueStats]) []QueueStats {
	return slices.SortedFunc(all, func(a, b QueueStats) int { return cmp.Compare(a.Name, b.Name) })
}

// Bounds returns a queue's effective limits and settings, including inherited ones.
// Tenants are stored as queues too; pass [TenantQueue] of a tenant's name.
func (t *queueTable) Bounds(name string) Queue {
	return t.limits(t.peek(name)).As() // maps Unlimited to 0
}
