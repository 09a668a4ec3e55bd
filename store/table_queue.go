package store

import (
	"cmp"
	"fmt"
	"iter"
	"slices"
	"strings"
)

// queueTable holds the configuration and run counts of queues and tenants. Every
// change to a live run passes through [queueTable.count].
type queueTable struct {
	*stateMachineContext
	byName map[string]*queueState
	freed  []*queueState // may have free permits for [attemptCommandHandler.resume]; empty between commands

	meters    rateAndConcurrencyTable
	resources resourceUsage
	slots     uint64 // see Slots

	admissionQueues int  // queues for which [Queue.ControlsAdmission] is true
	admissionStale  bool // the [activeRunLimiter] must be rebuilt; false between commands

	quotas      bool            // a quota may be configured
	any         *queueState     // the [AnyTenant] queue
	hasDefaults bool            // AnyTenant may have limits
	templates   map[string]bool // tenants that others may inherit from
	revision    int             // incremented by every configuration change
	last        struct {        // cache for [queueTable.of]
		spec     *Spec
		revision int
		of       queueAndTenant
	}
}

// A queueAndTenant holds the states of a run's queue and tenant, in that order.
type queueAndTenant [2]*queueState

type queueState struct {
	Queue
	effective *Queue                   // a tenant's cached [queueTable.limits]
	revision  int                      // revision at which effective was computed
	starts    *rateAndConcurrencyUsage // cached result of [queueTable.meter]
	waiting   int
	dequeued  uint64 // departures from the pending state since the process started
	leased    int
	critical  int                       // leased runs with Critical priority
	yielded   int                       // leased runs without a permit
	resuming  []concurrencyPermitWaiter // yielded runs waiting for a permit, sorted by fence

	admission   AdmissionCounts
	trippedKeys map[KeyID]Shut // see [Queue].KeyBreaker
}

// concurrencyPermitWaiter is a leased run that is waiting to reacquire its concurrency permit.
type concurrencyPermitWaiter struct {
	fence uint64
	run   RunID
}

func newQueueTable(b *stateMachineContext) *queueTable {
	s := &queueTable{
		stateMachineContext: b, meters: rateAndConcurrencyTable{stateMachineContext: b},
		byName: make(map[string]*queueState), templates: make(map[string]bool), resources: make(resourceUsage),
	}
	s.any = s.ensure(TenantQueue(AnyTenant))
	return s
}

// of returns the queue and tenant that runs with these options count against.
func (s *queueTable) of(spec *Spec) queueAndTenant {
	if s.last.spec != spec || s.last.revision != s.revision {
		own, tenant := s.ensure(spec.Queue), s.ensure(TenantQueue(spec.Tenant))
		tenant.effective, tenant.revision = s.limits(tenant), s.revision // cached here because readers call limits concurrently
		s.last.spec, s.last.revision, s.last.of = spec, s.revision, queueAndTenant{own, tenant}
	}
	return s.last.of
}

// limits returns the effective configuration of q, which must not be modified.
func (s *queueTable) limits(q *queueState) *Queue {
	if q.effective != nil && q.revision == s.revision {
		return q.effective
	}
	if _, is := q.OfTenant(); !is || q.Like == "" && !s.hasDefaults {
		return &q.Queue
	}

	// A template may since have been given a template of its own.
	var others []*Queue
	for like := q.Like; like != ""; like = others[len(others)-1].Like {
		others = append(others, &s.peek(TenantQueue(like)).Queue)
	}
	all := q.As(append(others, &s.any.Queue)...)
	return &all
}

// hasCapacity reports whether q's concurrency limit allows leasing another run of
// the given priority.
//
// Workers lease short runs in advance, so more runs may be leased than are
// executing. To permit this, the limit is ignored if all workers together have too
// few slots to exceed it. It is never ignored for Critical runs, which can use extra slots.
func (s *queueTable) hasCapacity(q *queueState, class Priority) bool {
	limit := s.limits(q).Limit
	return limit == 0 || q.leased-q.yielded < int(limit) || class < Critical && s.slots+uint64(q.critical) <= uint64(limit)
}

// Slots returns the combined concurrency of all workers, excluding slots reserved
// for Critical runs.
func (s *queueTable) Slots() uint64 { return s.slots }

// fits reports whether r's queue, tenant and key are all below their concurrency limits.
func (s *queueTable) fits(in queueAndTenant, r *Run) bool {
	own, class := in[0], r.Spec.Priority
	return s.hasCapacity(own, class) && s.hasCapacity(in[1], class) && (own.KeyLimit == 0 || r.Key == "" || s.meters.ofRun(r).busy < own.KeyLimit)
}

func (s *queueTable) meter(q *queueState) *rateAndConcurrencyUsage {
	if id := (KeyID{Queue: q.Name}); q.starts == nil || q.starts.KeyID != id { // evicted
		q.starts = s.meters.ensure(id)
	}
	return q.starts
}

// mayStart checks a run against pauses, circuit breakers, and concurrency and rate limits.
func (s *queueTable) mayStart(r *Run) Code {
	in := s.of(r.Spec)
	for i, q := range in {
		switch {
		case q.Paused || q.Shut.Until > s.meta.Elapsed || q.keyBreaker(r).Until > s.meta.Elapsed:
			return CodePaused
		case s.limits(q).Rate.N > 0 && !s.meters.allows(s.limits(q).Rate, s.meter(q), costsOf(r)[i]):
			return CodeFull
		}
	}
	if !s.fits(in, r) || r.Key != "" && in[0].KeyRate.N > 0 && !s.meters.allows(in[0].KeyRate, s.meters.ofRun(r), r.Spec.Cost) {
		return CodeFull
	}
	return OK
}

// chargeStart counts a start against r's rate limits. If a circuit breaker has
// tripped, it also delays the next probe.
func (s *queueTable) chargeStart(r *Run) {
	own := s.of(r.Spec)[0]
	if state := own.keyBreaker(r); state.Pause > 0 {
		s.setKeyBreaker(own, r.KeyID(), state.After(s.meta.Elapsed))
	}
	if own.Shut.Pause > 0 {
		own.Shut = own.Shut.After(s.meta.Elapsed)
		rec := own.Queue
		s.dirty.Queues[rec.Name] = &rec
	}
	s.eachRate(r, s.meters.charge)
}

func (s *queueTable) refundStart(r *Run) { s.eachRate(r, s.meters.refund) }

// costsOf returns the rate limit tokens that starting r takes from its queue and
// its tenant. A tenant is always charged one, because its queues may use different units.
func costsOf(r *Run) [2]uint32 { return [2]uint32{r.Spec.Cost, 1} }

// eachRate calls f with each queue, tenant and key rate limit that applies to run
// r, and with that limiter's state. Each rate is scaled to the number of tokens
// that r consumes.
func (s *queueTable) eachRate(r *Run, f func(Rate, *rateAndConcurrencyUsage)) {
	in := s.of(r.Spec)
	for i, q := range in {
		if rate := s.limits(q).Rate; rate.N > 0 {
			f(rate.Scaled(costsOf(r)[i]), s.meter(q))
		}
	}
	if r.Key != "" && in[0].KeyRate.N > 0 {
		f(in[0].KeyRate.Scaled(r.Spec.Cost), s.meters.ofRun(r))
	}
}

// put updates a stored queue or tenant from q. The part argument selects what to
// update, such as the configuration or the paused flag.
func (s *queueTable) put(q *Queue, part QueuePart) Result {
	if q.Name == "" {
		return Result{Code: CodeInvalid, Text: "queue name is empty"}
	}

	if part == QueueKeyShut && s.AtLevel(Level2) {
		s.putKeyBreaker(KeyNamed(q.Name), q.Shut)
		return Result{}
	}

	have := s.peek(q.Name) // a rejected command must not create the queue
	rec := have.Queue
	switch part {
	case QueueConfig:
		rec.configure(q)
		rec.Known = true
	case QueuePause:
		if !q.Known && !rec.Known && !rec.Paused && have.waiting+have.leased == 0 { // probably a misspelled name
			return Result{Code: CodeNotFound}
		}
		if rec.Paused = q.Paused; !q.Paused {
			rec.Shut = Shut{}
		}
	case QueueShut:
		if rec.Breaker.Min > 0 { // the breaker may have been removed
			rec.Shut = q.Shut
			switch {
			case q.Shut.Pause == 0:
			case have.Shut.Pause > 0:
				rec.Shut.Fence = have.Shut.Fence
			default:
				rec.Shut.Fence = s.meta.Fence
			}
		}
	case QueueDeclare:
		// As with schedules, older generations are ignored, and manual edits last
		// until the declaration changes.
		if have.App == q.App && q.Gen < have.Gen {
			return Result{}
		}
		if have.Declared != q.sum() {
			rec.configure(q)
		}
		rec.App, rec.Gen, rec.Declared, rec.Known = q.App, q.Gen, q.sum(), true
	default:
		rec = *q
	}
	if rec.Name == Locks {
		rec.KeyLimit = 1
	}
	resetKeys := len(have.trippedKeys) > 0 && (have.KeyBreaker != rec.KeyBreaker || part == QueuePause && !q.Paused)
	if have.Queue == rec && !resetKeys {
		return Result{}
	}

	// Validate Like only when it changes, so that a later edit of the template
	// cannot prevent the application from starting.
	if rec.Like != "" && rec.Like != have.Like {
		if other := s.byName[TenantQueue(rec.Like)]; other == nil || other == have || !other.Known || other.Like != "" { // prevents cycles
			return Result{Code: CodeInvalid, Text: fmt.Sprintf("tenant %q is not configured, or is like another one itself", rec.Like)}
		}
	}

	if resetKeys {
		s.resetKeyBreakers(have)
	}
	s.set(s.ensure(q.Name), rec)
	return Result{}
}

// register marks a queue as existing even while it has no runs.
func (s *queueTable) register(name string) {
	if q := s.ensure(name); !q.Known {
		rec := q.Queue
		rec.Known = true
		s.set(q, rec)
	}
}

func (s *queueTable) set(have *queueState, rec Queue) {
	shared := have == s.any || s.templates[rec.Name]
	was := make(map[KeyID]Rate)
	if have.Rate != rec.Rate || have.KeyRate != rec.KeyRate || have.Calls != rec.Calls || have.Like != rec.Like {
		for key := range s.affectedMeters(have, shared) {
			was[key] = s.rateOf(key)
		}
	}
	s.setConfig(have, rec)
	for key, rate := range was { // order does not matter
		s.meters.changeRate(key, rate, s.rateOf(key))
	}
	s.dirty.Queues[rec.Name] = &rec

	kind := EventQueueSet
	if _, is := rec.OfTenant(); is {
		kind = EventTenantSet
	}
	if shared {
		for _, q := range s.Tenants() {
			if other := s.byName[q.Name]; len(other.resuming) > 0 {
				s.freed = append(s.freed, other)
			}
		}
	}
	s.freed = append(s.freed, have) // if its limit was raised or lifted
	s.emit(Event{Kind: kind, Queue: &rec})
}

// affectedMeters yields the IDs of the rate limiters that reconfiguring q may
// affect. shared must be true if other tenants inherit q's limits.
//
// For a tenant that is not shared, it yields only that tenant's limiters, so that
// configuring thousands of tenants is fast. Otherwise it yields every limiter.
func (s *queueTable) affectedMeters(q *queueState, shared bool) iter.Seq[KeyID] {
	if _, is := q.OfTenant(); is && !shared {
		return slices.Values([]KeyID{{Queue: q.Name}, callsOf(q)})
	}
	return func(yield func(KeyID) bool) {
		for m := range s.meters.byKey.All() {
			if !yield(m.KeyID) {
				return
			}
		}
	}
}

func (s *queueTable) setConfig(have *queueState, rec Queue) {
	s.configureAdmission(have, &rec)
	have.Queue = rec
	s.revision++
	s.hasDefaults = s.hasDefaults || have == s.any
	s.quotas = s.quotas || rec.MaxWaiting > 0 || rec.MaxSchedules > 0 || rec.Calls.N > 0
	if rec.Like != "" {
		s.templates[TenantQueue(rec.Like)] = true
	}
}

func (s *queueTable) rateOf(of KeyID) Rate {
	if tenant, calls := strings.CutPrefix(of.Queue, "\x01"); calls {
		return s.limits(s.ensure(TenantQueue(tenant))).Calls
	}
	if of.Key != "" {
		return s.ensure(of.Queue).KeyRate
	}
	return s.limits(s.ensure(of.Queue)).Rate
}

func (s *queueTable) ensure(name string) *queueState {
	q := s.byName[name]
	if q == nil {
		q = &queueState{Queue: NewQueue(name)}
		s.byName[name] = q
	}
	return q
}

// peek returns the named queue, or an empty placeholder that is not stored.
func (s *queueTable) peek(name string) *queueState {
	if q := s.byName[name]; q != nil {
		return q
	}
	return &queueState{Queue: Queue{Name: name}}
}

// count adds (n = 1) or removes (n = -1) a live run in its queues' counters.
func (s *queueTable) count(r *Run, n int) {
	if r.Key != "" && r.hash == 0 {
		r.hash = s.meters.byKey.Hash(r.KeyID())
	}
	for _, q := range s.of(r.Spec) {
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
		s.countPermit(q, r, n)
	}
	switch {
	case r.State == Running:
		s.resources.count(r, n)
	case !r.HoldsKey():
		return
	default:
		s.countPermit(s.of(r.Spec)[0], r, n)
	}
	switch {
	case r.Key == "" || r.Place != PlaceHeld:
	case n > 0:
		s.meters.acquire(r)
	default:
		s.meters.release(r)
	}
}

// countPermit tracks the runs in q that released their concurrency permit while
// waiting, and those queued to reacquire it. It adds r if n = 1, and removes r if n = -1.
func (s *queueTable) countPermit(q *queueState, r *Run, n int) {
	if r.Place != PlaceHeld {
		q.yielded += n
	} else if n < 0 && len(q.resuming) > 0 {
		s.freed = append(s.freed, q)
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

// evictIdle frees memory by removing empty, unconfigured queues once there are more
// than maxIdleQueues queues. They disappear from listings, but scheduling is unaffected.
func (s *queueTable) evictIdle() {
	if len(s.byName) <= maxIdleQueues {
		return
	}
	for name, q := range s.byName { // order does not matter
		if q.Queue == (Queue{Name: name}) && q.waiting+q.leased == 0 && q != s.any {
			delete(s.byName, name)
		}
	}
	s.last.spec = nil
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
func (s *queueTable) Queue(name string) QueueStats { return s.peek(name).stats() }

func (q *queueState) stats() QueueStats {
	return QueueStats{q.Queue, q.waiting, q.leased, q.yielded, q.dequeued, q.admission.Active, len(q.trippedKeys)}
}

// KeyAtWork returns the number of runs that count against a concurrency key's limit.
func (s *queueTable) KeyAtWork(id KeyID) int {
	if m := s.meters.byKey.Get(id); m != nil {
		return int(m.busy)
	}
	return 0
}

// AllQueues yields the configured, active and recently used queues, in no order.
func (s *queueTable) AllQueues() iter.Seq[QueueStats] { return s.all(false) }

// AllTenants is [State.AllQueues] for tenants. It omits inherited limits; see
// [State.Bounds].
func (s *queueTable) AllTenants() iter.Seq[QueueStats] { return s.all(true) }

func (s *queueTable) all(tenants bool) iter.Seq[QueueStats] {
	return func(yield func(QueueStats) bool) {
		for _, q := range s.byName {
			if _, is := q.OfTenant(); is == tenants && !yield(q.stats()) {
				return
			}
		}
	}
}

// Queues returns [State.AllQueues] sorted by name.
func (s *queueTable) Queues() []QueueStats { return sortedByName(s.AllQueues()) }

// Tenants returns [State.AllTenants] sorted by name.
func (s *queueTable) Tenants() []QueueStats { return sortedByName(s.AllTenants()) }

func sortedByName(all iter.Seq[QueueStats]) []QueueStats {
	return slices.SortedFunc(all, func(a, b QueueStats) int { return cmp.Compare(a.Name, b.Name) })
}

// Bounds returns the effective configuration of a queue or tenant, including
// inherited limits.
func (s *queueTable) Bounds(name string) Queue {
	return s.limits(s.peek(name)).As() // maps Unlimited to 0
}
