package store

import (
	"cmp"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"
)

// queues knows the queues: how each is configured, and what its live runs add up to. Whoever changes a live run takes the old
// record out of the sums and adds the new one, see [queues.count].
type queues struct {
	*base
	byName map[string]*queueState
	roomy  []*queueState // may have room for handlers that want to go on; empty between commands, see [attempts.resume]

	meters meters
	uses   uses
	slots  uint64 // how many runs below class Critical all workers together can have at work

	quotas  bool            // some may have been set
	any     *queueState     // of [AnyTenant]
	general bool            // it may have bounds
	liked   map[string]bool // records of tenants that others may be like
	edition int             // grows whenever a tenant is configured
	last    struct {        // which queues the runs of the last spec are in: most are of the same as those before
		spec    *Spec
		edition int
		of      both
	}
}

// both are the queues that a run is in: its own, and that of its tenant.
type both [2]*queueState

// queueState is a queue's configuration with what its live runs add up to.
type queueState struct {
	Queue
	holds    *Queue // of a tenant: what [queues.bounds] has returned
	edition  int    // as of which that was so
	starts   *meter // see [queues.meter]
	waiting  int
	left     uint64 // how many have waited, and do not any more, since the process began
	leased   int
	critical int        // of the leased, those of class Critical
	yielded  int        // of the leased, those that have no place under the limit
	resuming []resuming // of these, those that want theirs back, by fence
}

// resuming is a leased run whose handler wants to go on.
type resuming struct {
	fence uint64
	run   RunID
}

func newQueues(b *base) *queues {
	s := &queues{base: b, byName: make(map[string]*queueState), liked: make(map[string]bool), uses: make(uses), meters: newMeters(b)}
	s.any = s.use(TenantQueue(AnyTenant))
	return s
}

// of returns the queues that runs of a spec are in.
func (s *queues) of(spec *Spec) both {
	if s.last.spec != spec || s.last.edition != s.edition {
		own, tenant := s.use(spec.Queue), s.use(TenantQueue(spec.Tenant))
		tenant.holds, tenant.edition = s.bounds(tenant), s.edition // here alone, since others may ask for bounds side by side
		s.last.spec, s.last.edition, s.last.of = spec, s.edition, both{own, tenant}
	}
	return s.last.of
}

// bounds returns what holds for a queue or a tenant. It must not be changed.
func (s *queues) bounds(q *queueState) *Queue {
	if q.holds != nil && q.edition == s.edition {
		return q.holds
	}
	if _, is := q.OfTenant(); !is || q.Like == "" && !s.general {
		return &q.Queue
	}

	// Whom a tenant is like may have become like another one since.
	var others []*Queue
	for like := q.Like; like != ""; like = others[len(others)-1].Like {
		others = append(others, &s.look(TenantQueue(like)).Queue)
	}
	all := q.As(append(others, &s.any.Queue)...)
	return &all
}

// room reports whether the limit of a queue lets one more handler of a class work.
//
// A worker that has short runs is given more than it has slots for, so that none stands idle while the log is written. These are leased and
// not at work, but nobody knows which. So a limit that all slots together cannot pass holds nobody up. Runs of class Critical are always
// counted: they have slots of their own besides.
func (s *queues) room(q *queueState, class Priority) bool {
	limit := s.bounds(q).Limit
	return limit == 0 || q.leased-q.yielded < int(limit) || class < Critical && s.slots+uint64(q.critical) <= uint64(limit)
}

// Slots returns how many runs below class Critical all workers together can have at work.
func (s *queues) Slots() uint64 { return s.slots }

// fits reports whether the limits let the handler of a run work.
func (s *queues) fits(in both, r *Run) bool {
	own, class := in[0], r.Spec.Priority
	return s.room(own, class) && s.room(in[1], class) && (own.KeyLimit == 0 || r.Key == "" || s.meters.ofRun(r).busy < own.KeyLimit)
}

// meter returns that of the starts of a queue, or of a tenant. It is looked up once.
func (s *queues) meter(q *queueState) *meter {
	if id := (KeyID{Queue: q.Name}); q.starts == nil || q.starts.KeyID != id { // it was forgotten
		q.starts = s.meters.use(id)
	}
	return q.starts
}

// mayStart reports whether no pause, no limit and no rate keeps a run from starting.
func (s *queues) mayStart(r *Run) Code {
	in := s.of(r.Spec)
	for _, q := range in {
		switch {
		case q.Paused || q.Shut.Until > s.meta.Elapsed:
			return CodePaused
		case s.bounds(q).Rate.N > 0 && !s.meters.open(s.bounds(q).Rate, s.meter(q)):
			return CodeFull
		}
	}
	if !s.fits(in, r) || r.Key != "" && in[0].KeyRate.N > 0 && !s.meters.open(in[0].KeyRate, s.meters.ofRun(r)) {
		return CodeFull
	}
	return OK
}

// started counts a start.
func (s *queues) started(r *Run) {
	if own := s.of(r.Spec)[0]; own.Shut.Pause > 0 {
		own.Shut = own.Shut.After(s.meta.Elapsed)
		rec := own.Queue
		s.dirty.Queues[rec.Name] = &rec
	}
	s.rated(r, s.meters.step)
}

// startReturned takes back a start that [queues.started] has counted.
func (s *queues) startReturned(r *Run) { s.rated(r, s.meters.stepBack) }

// rated calls f with each rate under which a run starts, and its meter.
func (s *queues) rated(r *Run, f func(Rate, *meter)) {
	in := s.of(r.Spec)
	for _, q := range in {
		if rate := s.bounds(q).Rate; rate.N > 0 {
			f(rate, s.meter(q))
		}
	}
	if r.Key != "" && in[0].KeyRate.N > 0 {
		f(in[0].KeyRate, s.meters.ofRun(r))
	}
}

// put configures a queue, or pauses it.
func (s *queues) put(q *Queue, part QueuePart) Result {
	if q.Name == "" {
		return Result{Code: CodeInvalid, Text: "queue name is empty"}
	}

	have := s.look(q.Name) // a call that is refused makes no queue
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
		if rec.Breaker.Min > 0 { // else somebody has taken the breaker away meanwhile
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
		// As with schedules: an older release takes nothing back, and what was set by hand
		// stays until something else is declared.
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
	if have.Queue == rec {
		return Result{}
	}

	// What is declared again was right when it was new. Another tenant that was set since must not keep the application from starting.
	if rec.Like != "" && rec.Like != have.Like {
		if other := s.byName[TenantQueue(rec.Like)]; other == nil || other == have || !other.Known || other.Like != "" { // so none is like itself in the end
			return Result{Code: CodeInvalid, Text: fmt.Sprintf("tenant %q is not configured, or is like another one itself", rec.Like)}
		}
	}

	s.set(s.use(q.Name), rec)
	return Result{}
}

// know notes that a queue is in use, also while it has no runs.
func (s *queues) know(name string) {
	if q := s.use(name); !q.Known {
		rec := q.Queue
		rec.Known = true
		s.set(q, rec)
	}
}

func (s *queues) set(have *queueState, rec Queue) {
	shared := have == s.any || s.liked[rec.Name]
	was := make(map[KeyID]Rate)
	if have.Rate != rec.Rate || have.KeyRate != rec.KeyRate || have.Calls != rec.Calls || have.Like != rec.Like {
		for key := range s.paced(have, shared) {
			was[key] = s.rateOf(key)
		}
	}
	s.configured(have, rec)
	s.meters.restart(maps.Keys(was), func(key KeyID) bool { return s.rateOf(key) != was[key] }) // another rate begins afresh
	s.dirty.Queues[rec.Name] = &rec

	kind := EventQueueSet
	if _, is := rec.OfTenant(); is {
		kind = EventTenantSet
	}
	if shared {
		for _, q := range s.Tenants() {
			if other := s.byName[q.Name]; len(other.resuming) > 0 {
				s.roomy = append(s.roomy, other)
			}
		}
	}
	s.roomy = append(s.roomy, have) // if its limit was raised or lifted
	s.emit(Event{Kind: kind, Queue: &rec})
}

// paced yields the keys of [meters] whose rates a record may change. Of a tenant that nobody else is like these are two: ten thousand tenants
// may be set one after the other.
func (s *queues) paced(q *queueState, shared bool) iter.Seq[KeyID] {
	if _, is := q.OfTenant(); is && !shared {
		return slices.Values([]KeyID{{Queue: q.Name}, callsOf(q)})
	}
	return func(yield func(KeyID) bool) {
		for m := range s.meters.of.All() {
			if !yield(m.KeyID) {
				return
			}
		}
	}
}

func (s *queues) configured(have *queueState, rec Queue) {
	have.Queue = rec
	s.edition++
	s.general = s.general || have == s.any
	s.quotas = s.quotas || rec.MaxWaiting > 0 || rec.MaxSchedules > 0 || rec.Calls.N > 0
	if rec.Like != "" {
		s.liked[TenantQueue(rec.Like)] = true
	}
}

// rateOf returns the rate under which something starts that has a meter.
func (s *queues) rateOf(of KeyID) Rate {
	if tenant, calls := strings.CutPrefix(of.Queue, "\x01"); calls {
		return s.bounds(s.use(TenantQueue(tenant))).Calls
	}
	if of.Key != "" {
		return s.use(of.Queue).KeyRate
	}
	return s.bounds(s.use(of.Queue)).Rate
}

// use returns a queue, and makes it if nobody has named it yet.
func (s *queues) use(name string) *queueState {
	q := s.byName[name]
	if q == nil {
		q = &queueState{Queue: NewQueue(name)}
		s.byName[name] = q
	}
	return q
}

// count adds a live run to, or takes it from, the sums of the queues that it is in.
func (s *queues) count(r *Run, n int) {
	if r.Key != "" && r.hash == 0 {
		r.hash = s.meters.of.Hash(r.KeyID())
	}
	for _, q := range s.of(r.Spec) {
		if r.State != Running {
			if q.waiting += n; n < 0 {
				q.left++
			}
			continue
		}
		q.leased += n
		if r.Spec.Priority == Critical {
			q.critical += n
		}
		s.countPlace(q, r, n)
	}
	switch {
	case r.State == Running:
		s.uses.count(r, n)
	case !r.HoldsKey():
		return
	default:
		s.countPlace(s.of(r.Spec)[0], r, n)
	}
	switch {
	case r.Key == "" || r.Place != PlaceHeld:
	case n > 0:
		s.meters.begin(r)
	default:
		s.meters.end(r)
	}
}

// countPlace is the part of count that is about the place of a leased run.
func (s *queues) countPlace(q *queueState, r *Run, n int) {
	if r.Place != PlaceHeld {
		q.yielded += n
	} else if n < 0 && len(q.resuming) > 0 {
		s.roomy = append(s.roomy, q)
	}

	// Those that want to go on stand in the order of their leases.
	if r.Place != PlaceResuming {
		return
	}
	at, _ := slices.BinarySearchFunc(q.resuming, r.Fence, func(o resuming, fence uint64) int { return cmp.Compare(o.fence, fence) })
	if n > 0 {
		q.resuming = slices.Insert(q.resuming, at, resuming{r.Fence, r.ID})
	} else {
		q.resuming = slices.Delete(q.resuming, at, at+1)
	}
}

// maxIdleQueues is how many queues are kept in memory that have no runs and were
// never configured: callers that make a queue for every user, say, would otherwise
// grow the memory for ever.
const maxIdleQueues = 1024

// forgetIdle drops idle queues if there are many. That changes nothing but their
// being listed.
func (s *queues) forgetIdle() {
	if len(s.byName) <= maxIdleQueues {
		return
	}
	for name, q := range s.byName { // order is not seen: each is judged alone
		if q.Queue == (Queue{Name: name}) && q.waiting+q.leased == 0 && q != s.any {
			delete(s.byName, name)
		}
	}
	s.last.spec = nil
}

// QueueStats is a queue's configuration and what its live runs add up to.
type QueueStats struct {
	Queue
	Waiting int // scheduled or ready
	Leased  int // assigned or running
	Yielded int // of the leased, those whose handlers wait and have given their place under the limit back

	Left uint64 // how many have waited, and do not any more, since the process began
}

// Queue returns a queue; one never configured has no limit.
func (s *queues) Queue(name string) QueueStats {
	q := s.byName[name]
	if q == nil {
		return QueueStats{Queue: Queue{Name: name}}
	}
	return q.stats()
}

func (q *queueState) stats() QueueStats {
	return QueueStats{q.Queue, q.waiting, q.leased, q.yielded, q.left}
}

// KeyAtWork returns how many runs of a key are at work.
func (s *queues) KeyAtWork(id KeyID) int {
	if m := s.meters.of.Get(id); m != nil {
		return int(m.busy)
	}
	return 0
}

// AllQueues yields the queues that are configured or in use, and the idle ones that were
// used lately, in no order.
func (s *queues) AllQueues() iter.Seq[QueueStats] { return s.all(false) }

// AllTenants is [State.AllQueues] for tenants. Each has what is configured of itself, see [State.Bounds].
func (s *queues) AllTenants() iter.Seq[QueueStats] { return s.all(true) }

func (s *queues) all(tenants bool) iter.Seq[QueueStats] {
	return func(yield func(QueueStats) bool) {
		for _, q := range s.byName {
			if _, is := q.OfTenant(); is == tenants && !yield(q.stats()) {
				return
			}
		}
	}
}

// Queues returns [State.AllQueues] by name.
func (s *queues) Queues() []QueueStats { return sorted(s.AllQueues()) }

// Tenants returns [State.AllTenants] by name.
func (s *queues) Tenants() []QueueStats { return sorted(s.AllTenants()) }

func sorted(all iter.Seq[QueueStats]) []QueueStats {
	return slices.SortedFunc(all, func(a, b QueueStats) int { return cmp.Compare(a.Name, b.Name) })
}

// Bounds returns what holds for a queue or a tenant, with the bounds of others that hold for the tenant.
func (s *queues) Bounds(name string) Queue {
	holds := *s.bounds(s.look(name))
	return holds.As() // Unlimited is no bound
}
