package dispatch

import (
	"cmp"
	"iter"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler/engine"
	"github.com/escapement-go/scheduler/store"
)

// A readyQueue holds the runs that are due, or nearly due, and need a worker.
//
// It must find the next run among a million when most are blocked by a limit or by
// busy workers. A single heap would be rescanned each time, so runs are kept in
// nested heaps and selection is logarithmic:
//
//	workerGroup ─▶ tier (priority, prefetch policy) ─▶ queueGroup ─▶ tenantShare ─▶ runHeap ─▶ entry
//
// All runs in a tier compete for the same workers: if the first finds none, neither
// do the rest. A blocked queue, tenant or key removes its subtree from the tier
// until it has capacity again, so blocked runs are inspected only once.
//
// Entries may be stale and are checked against the state when popped.
type backlog struct {
	lanes    map[laneKey]*lane // those that are not empty
	queues   map[string]*queue
	tenants  map[string]*tenant
	keys     store.KeyMap[key, *key] // in queues that have bounds for keys
	keysLeft int                     // how many there were after the last forgetKeys
	later    *engine.Wheel[holder]
	shuts    []*queue // whose breakers have decided something that no entry has yet

	elapsed int64   // the time at which was last looked, ns; it only grows
	slots   uint64  // [store.State.Slots]
	level   float64 // the most that a tenant has had when it was its turn, see [backlog.leastOf]
	floor   float64 // what each tenant has had at least, see [backlog.served]

	saving saving
	strays bool // a process may have gone that waits for locks

	workers     []*worker // by session
	workerSlots int       // of all of them
	crews       []*crew
	crewOf      map[string]*crew // by task, for runs that want nothing but a handler
	wanted      map[string]*wants
	wantedLeft  int // how many there were after the last forgetWants

	canaries map[string]*canary // by task

	specs store.Specs
}

// A workerGroup is the set of workers eligible for a kind of run, along with the
// runs waiting for them. Runs with the same eligible workers and resource needs
// share a group. Groups are rebuilt when a worker attaches or detaches.
type crew struct {
	workers []*worker   // by session
	uses    []store.Use // resources charged per run (see rounded); nil for only a slot
	locks   bool        // lock runs need no slot, so they must not queue behind runs that do
	ladders []*ladder
}

// An agingGroup holds runs whose priority ages at the same rate, so their order
// never changes.
type ladder struct {
	within int64 // [store.Spec.Within]
	tiers  [store.NumPriorities][numCares]tier
}

func (c *crew) tier(w *line) *tier {
	for _, l := range c.ladders {
		if l.within == w.lane.at.within {
			return &l.tiers[w.class][w.care()]
		}
	}
	l := &ladder{within: w.lane.at.within}
	c.ladders = append(c.ladders, l)
	return &l.tiers[w.class][w.care()]
}

func (b *backlog) reset(workers map[uint64]*worker) {
	b.queues, b.tenants, b.keys, b.keysLeft = make(map[string]*queue), make(map[string]*tenant), store.KeyMap[key, *key]{}, 0
	b.later, b.level, b.floor, b.shuts = nil, 0, 0, nil
	b.clear(workers)
}

func (b *backlog) lead(now moment) {
	b.elapsed = max(b.elapsed, now.elapsed)
	b.later = engine.New[holder](now.elapsed)
}

// clear drops all queued runs.
func (b *backlog) clear(workers map[uint64]*worker) {
	for _, l := range b.lanes {
		l.gone()
		for c := range l.lines {
			l.lines[c].urgent(-len(l.lines[c].heap))
			l.lines[c].heap = nil // a key may still reference the heap
		}
	}
	for k := range b.keys.All() {
		k.loose = 0
	}
	b.lanes, b.wanted, b.saving = make(map[laneKey]*lane), make(map[string]*wants), saving{}
	b.muster(workers)
}

// setWorkers regroups the runs after workers attached or detached.
func (b *backlog) muster(workers map[uint64]*worker) {
	b.workers = slices.SortedFunc(maps.Values(workers), func(v, w *worker) int { return cmp.Compare(v.session, w.session) })
	b.workerSlots = 0
	for _, w := range b.workers {
		b.workerSlots += w.slots
	}
	b.rankAll()
}

// rankAll rebuilds the worker groups and reinserts every lane.
func (b *backlog) rankAll() {
	b.crews, b.crewOf = nil, make(map[string]*crew)
	for _, n := range b.wanted {
		n.crewOf = make(map[string]*crew)
	}
	for _, q := range b.queues {
		q.groups, q.turns, q.last = nil, nil, 0
	}
	for _, t := range b.tenants {
		t.shares = nil
	}
	for _, l := range b.lanes {
		l.crew = b.crew(l.at.task, l.at.wants)
		for c := range l.lines {
			l.lines[c].share, l.lines[c].at = nil, -1
			l.lines[c].seat()
		}
	}
}

// repositionAll repositions the matching lanes after a rate change.
func (b *backlog) seatAll(of func(*lane) bool) {
	for _, l := range b.lanes {
		if of(l) {
			for c := range l.lines {
				l.lines[c].headChanged()
			}
		}
	}
}

// group returns the workers eligible for a task with the given requirements.
func (b *backlog) crew(task string, n *wants) *crew {
	known := b.crewOf
	if n != nil {
		known = n.crewOf
	}
	if c := known[task]; c != nil {
		return c
	}

	workers := b.able(task, n, true)
	if len(workers) == 0 {
		workers = b.able(task, n, false)
	}
	var uses []store.Use
	if n != nil && len(workers) > 0 { // unschedulable runs share one group
		uses = rounded(n.uses, workers)
	}

	locks := task == store.Locks
	i := slices.IndexFunc(b.crews, func(c *crew) bool {
		return c.locks == locks && slices.Equal(c.workers, workers) && slices.Equal(c.uses, uses)
	})
	if i < 0 {
		i = len(b.crews)
		b.crews = append(b.crews, &crew{workers: workers, uses: uses, locks: locks})
	}
	known[task] = b.crews[i]
	return b.crews[i]
}

func (b *backlog) queue(name string) *queue {
	q := b.queues[name]
	if q == nil {
		q = &queue{Queue: store.NewQueue(name)}
		b.queues[name] = q
	}
	return q
}

// key returns the state of a key, creating it if needed, or nil for the empty key.
func (b *backlog) key(id store.KeyID) *key {
	if id.Key == "" {
		return nil
	}
	return b.keys.At(b.keys.Hash(id), id)
}

// forgetKey drops a key's state if it is idle.
func (b *backlog) forgetKey(k *key) {
	if k.idle(b.elapsed) {
		b.keys.Delete(k)
	}
}

// fewKeys is the number of keys below which forgetKeys does nothing.
const fewKeys = 4096

// forgetKeys sweeps the idle keys that were not dropped with their last lease. It
// runs only after the number of keys has doubled, which amortizes the scan.
func (b *backlog) forgetKeys() {
	if b.keys.Len() <= max(2*b.keysLeft, fewKeys) {
		return
	}
	for _, k := range slices.Collect(b.keys.All()) {
		b.forgetKey(k)
	}
	b.keysLeft = b.keys.Len()
}

// laneKeyFor returns k if its runs need their own lane, or nil if they can share
// the keyless lane because the key has capacity for all of them. Many keys with a
// run or two each therefore cost almost nothing.
func (q *queue) apart(k *key, elapsed int64) *key {
	if k == nil || !sorts(&q.Queue) && k.lanes == 0 && min(room(q.KeyLimit, k.busy()), q.KeyRate.Room(k.next, elapsed)) > int(k.loose) {
		return nil
	}
	return k
}

// lanePerKey reports whether every key of q needs its own lane.
func sorts(q *store.Queue) bool { return q.Routing == store.RouteByKey }

// setSlots updates the cluster's slot count, which affects [queue.limitExceedsSlots].
func (b *backlog) setSlots(n uint64) {
	if b.slots == n {
		return
	}
	b.slots = n
	for _, q := range b.queues {
		q.letGo()
	}
	for _, t := range b.tenants {
		t.letGo()
	}
}

// setQueue applies a queue's configuration. It reports whether the queue's runs
// must be reinserted because its use of keys changed.
func (b *backlog) setQueue(set *store.Queue) (again bool) {
	q := b.queue(set.Name)
	was, held := q.Queue, q.holds()
	if stopped(&was) && !stopped(set) {
		b.joinAll(q)
	}
	q.Queue = *set
	if was.Rate != set.Rate {
		q.next = 0
	}

	for k := range b.keys.All() {
		if k.Queue == q.Name {
			if was.KeyRate != set.KeyRate {
				k.next = 0
			}
			k.letGo()
		}
	}
	if held != q.holds() || was.Rate != set.Rate || was.KeyRate != set.KeyRate { // its lanes belong to different tiers or groups now
		b.seatAll(func(l *lane) bool { return l.queue == q })
	}
	q.letGo()
	return was.Keyed() != set.Keyed() || sorts(&was) != sorts(set)
}

// restoreRate loads the stored rate limiter state of a queue, tenant or key.
func (b *backlog) startsAhead(r *store.Rated) {
	switch tenant, is := strings.CutPrefix(r.Key, "\x00"); {
	case is:
		b.tenant(tenant).next = r.Next
	case strings.Contains(r.Key, "\x00"):
		id := store.KeyNamed(r.Key)
		b.key(id).next = r.Next
	default:
		b.queue(r.Key).next = r.Next
	}
}

// forgetIdle drops idle queues and tenants that have no configuration.
func (b *backlog) forgetIdle(elapsed int64) {
	for name, q := range b.queues {
		if q.idle() {
			delete(b.queues, name)
		}
	}
	for name, t := range b.tenants {
		if t.own == (store.Queue{Name: t.own.Name}) && !t.liked && t.unused() && t.next <= elapsed {
			for _, s := range t.shares {
				delete(s.group.of, t)
			}
			delete(b.tenants, name)
		}
	}
}

// keyOf returns the state of r's key, or nil if its queue does not use keys.
func (b *backlog) keyOf(r *store.Run) *key {
	if r.Key == "" {
		return nil
	}
	if !b.queue(r.Spec.Queue).Keyed() {
		return nil
	}
	return b.key(r.KeyID())
}

func (b *backlog) lane(at laneKey) *lane {
	l := b.lanes[at]
	if l == nil {
		l = &lane{at: at, queue: b.queue(at.queue), tenant: b.tenant(at.tenant), crew: b.crew(at.task, at.wants)}
		if l.tenant.lanes == 0 && b.contested() {
			b.join(l.tenant)
		}
		l.came()
		for c := range l.lines {
			l.lines[c].lane, l.lines[c].class, l.lines[c].at = l, store.Priority(c), -1
		}
		b.lanes[at] = l
	}
	return l
}

func (b *backlog) laneOf(r *store.Run, k *key) laneKey {
	return laneKey{r.Spec.Queue, r.Spec.Task, r.Spec.Tenant, k, r.Spec.Within, b.wantsOf(r.Spec, r.ID)}
}

// push adds a run that is due or nearly due.
func (b *backlog) enter(r *store.Run, now moment) {
	e, k := entryOf(r, now), b.keyOf(r)
	at := b.queue(r.Spec.Queue).apart(k, now.elapsed)
	if k != at {
		e.loose = k
		k.loose++
	}
	l := b.lane(b.laneOf(r, at))
	l.lines[r.Spec.Priority].push(e)
	if l.crew.locks && len(l.crew.workers) == 0 {
		b.strays = true // the process that requested the lock may be gone
	}
}

// admitKey checks the key limits of a run popped from the keyless lane. If they
// block it, the run is requeued and admitKey returns false.
func (b *backlog) leave(e *entry, r *store.Run, l *look) bool {
	if e.loose == nil {
		return true
	}
	l.key = e.loose
	if !l.key.full(l.queue.KeyLimit) && l.queue.KeyRate.Opens(l.key.next) <= l.elapsed {
		return true
	}
	b.enter(r, l.moment) // the limit or rate was lowered
	return false
}

func entryOf(r *store.Run, now moment) entry {
	since := now.elapsedAt(r.Clock, r.Due)
	if ofWorkflow(r) {
		since = standsSince(r.ID, r.Spec, since, now)
	}
	if r.Step != nil && since <= now.elapsed { // a nanosecond offset keeps steps in declaration order
		since += int64(r.Step.Number) - store.MaxSteps
	}
	return entry{
		id: r.ID, due: r.Due, clock: r.Clock, since: since,
		careful: r.Spec.LastChance(r.Crashes), shuns: uint32(r.UnreadableTo()),
	}
}

// MaxAhead caps the count of [Dispatcher.Ahead], which holds the lock while counting.
const MostAhead = 1000

// Ahead returns how many runs of the same queue and tenant precede a due run, or 0
// on a follower. Canceled runs count until they are popped.
func (d *Dispatcher) Ahead(r *store.Run) int {
	now := d.cfg.now()
	d.mu.Lock()
	defer d.mu.Unlock()
	if !d.leading || r.Due-now.on(r.Clock) > releaseAhead {
		return 0
	}

	run, n := entryOf(r, now), 0
	rank := run.rank(r.Spec.Priority, r.Spec.Within, now.elapsed)
	for key, l := range d.backlog.lanes {
		if key.queue != r.Spec.Queue || key.tenant != r.Spec.Tenant {
			continue
		}
		for c := range l.lines {
			n += l.lines[c].count(0, MostAhead-n, func(e *entry) bool {
				if e.id == run.id { // its position may differ if the wall clock has moved
					return false
				}
				other := e.rank(store.Priority(c), key.within, now.elapsed)
				return other > rank || other == rank && e.before(&run)
			})
		}
	}
	return n
}

// pop removes the first entry of w, and drops the lane if it is now empty.
func (b *backlog) pop(w *line) entry {
	e := w.pop()
	if e.loose != nil {
		e.loose.loose--
	}
	if w.lane.empty() {
		w.lane.gone()
		delete(b.lanes, w.lane.at)
	}
	return e
}

// ended handles a run that finished without a lease. It pops finished runs from the
// top of the heap so that they are not reported as the oldest pending run; deeper
// ones are dropped later.
func (b *backlog) ended(st *store.State, r *store.Run) {
	if r.ID == b.saving.run {
		b.saving = saving{}
	}
	for _, k := range [...]*key{nil, b.keyOf(r)} {
		if l := b.lanes[b.laneOf(r, k)]; l != nil {
			for w := &l.lines[r.Spec.Priority]; len(w.heap) > 0 && st.LiveRun(w.head().id) == nil; {
				b.pop(w)
			}
		}
	}
}

// front returns the first heap of a tier that no queue, tenant or key blocks, or
// nil. The gate is the one that still blocks its head, if any.
func (b *backlog) front(t *tier, now moment) (*line, look, *gate) {
	for len(t.groups) > 0 {
		w := t.groups[0].shares[0].lines[0]
		if own := w.lane.tenant; own.asOf != b.elapsed && b.contested() {
			b.move(own) // it may no longer be first
			continue
		}
		lk := b.lookAt(w, now)
		g := lk.blocked()
		if g == nil || g.holder == nil || lk.left() > releaseAhead {
			return w, lk, g
		}
		b.hold(w, &lk, g)
	}
	return nil, look{}, nil
}

// block removes w, or its whole queue or tenant, from its tier until the gate reopens.
func (b *backlog) hold(w *line, l *look, g *gate) {
	by := g.holder(w)
	by.hold(w)
	if g.opens != nil {
		b.later.Set(g.opens(l), by)
	}
}

// advance moves the clock forward and unblocks the gates whose time has come.
func (b *backlog) rouse(elapsed int64) {
	b.elapsed = max(b.elapsed, elapsed)
	for {
		by, _, ok := b.later.Pop(elapsed)
		if !ok {
			return
		}
		by.letGo()
	}
}

// next returns the ns until the passage of time alone could make a run grantable.
// Checking the head of each tier suffices.
func (b *backlog) next(now moment) int64 {
	b.rouse(now.elapsed)
	wait := int64(time.Hour)
	for t := range b.tiers() {
		w, lk, g := b.front(t, now)
		switch {
		case w == nil:
		case g == nil:
			return 0
		case g.opens != nil:
			wait = min(wait, lk.left()-lk.ahead())
		case lk.left() > 0: // it may pass when it is due
			wait = min(wait, lk.left())
		}
	}
	if at, ok := b.later.Next(); ok {
		wait = min(wait, at-now.elapsed)
	}
	return wait
}

// tiers yields the non-empty tiers of all groups.
func (b *backlog) tiers() iter.Seq[*tier] {
	return func(yield func(*tier) bool) {
		for _, c := range b.crews {
			for _, l := range c.ladders {
				for class := range l.tiers {
					for i := range l.tiers[class] {
						if t := &l.tiers[class][i]; len(t.groups)+len(t.held) > 0 && !yield(t) {
							return
						}
					}
				}
			}
		}
	}
}
