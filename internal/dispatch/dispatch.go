package dispatch

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/escapement-go/scheduler/internal/chansync"
	"github.com/escapement-go/scheduler/store"
)

// A Dispatcher runs on the leader and decides which ticks and runs are due, which
// pending runs may start, and on which worker. It is safe for concurrent use.
//
// It never changes the replicated state itself. It adds commands to a Raft log entry
// before the entry is written, and observes the results once the entry is applied:
//
//	calls ─▶ batch ── Prepare ──▶ Raft log ─▶ State.Apply ── Applied ──▶ Worker.Assign
//
// A run moves from the [timerQueue] to the [readyQueue] to the [leaseTracker]. The ready
// queue consults the [rateAndConcurrencyLimiter], [fairShareScheduler] and [workerIndex].
//
// Several entries are in flight at once. To avoid deciding twice, the dispatcher marks
// each proposed tick as [deciding], and each proposed lease with a zero fencing token.
// If State.Apply rejects a decision, the dispatcher reverts it and decides again.
//
// Rejected alternatives:
//   - Leasing a run after its enqueue is applied costs a second fsync per run.
//   - Reverting individual marks after a failed proposal is unsafe, since the entry
//     may still commit. Rebuilding from the state is rare and fast.
//   - Without marks, a full queue with four entries in flight would have three of
//     four leases rejected.
type Dispatcher struct {
	cfg  Config
	wake chan struct{} // capacity 1: wake-ups coalesce

	scanObserver *scanObserver // nil except in tests

	mu           sync.Mutex // guards all below
	leading      bool
	timers       timerQueue
	ready        readyQueue
	limits       rateAndConcurrencyLimiter
	fair         fairShareScheduler
	index        workerIndex
	canaries     canaryTracker
	tracker      leaseTracker
	trials       trialPlanner
	quarantines  quarantineIndex
	restarted    restartedRunIndex
	takeover     takeoverTimer
	placements   placementReviewer
	pruner       historyPruner
	shards       broadcastShardTracker
	stalls       stallDetector
	audits       auditPlanner
	repairs      repairTracker
	correcting   bool // see [store.State.CorrectingLeap]
	needsEntries bool // see the function
	needsRebuild bool // the ready queue must be rebuilt

	scores map[string]TaskRoutingScores // by task; see SetScores

	until int64 // when the loop wakes, elapsed ns; 0 if it awaits a wake-up
}

// New returns a dispatcher that is inactive until [Dispatcher.Lead].
func New(cfg Config) *Dispatcher {
	d := &Dispatcher{cfg: cfg, wake: make(chan struct{}, 1)}
	d.index = workerIndex{canaries: &d.canaries, trials: &d.trials}
	d.index.failures.tracker = &d.tracker
	d.index.slotsOnly = cfg.NoDominantShares
	d.fair = fairShareScheduler{index: &d.index}
	d.limits = rateAndConcurrencyLimiter{fair: &d.fair}
	d.ready = readyQueue{limits: &d.limits, fair: &d.fair, index: &d.index}
	d.ready.overtaking.off = cfg.NoOvertaking
	d.timers = timerQueue{cfg: &d.cfg, ready: &d.ready}
	d.tracker = leaseTracker{
		cfg: &d.cfg, ready: &d.ready, limits: &d.limits, fair: &d.fair, canaries: &d.canaries,
		trials: &d.trials, losses: lossTracker{tracker: &d.tracker, absent: make(map[uint64]*absentWorker)},
		workers: make(map[uint64]*workerState), deliveries: deliveryQueue{wake: make(chan struct{}, 1)},
	}
	d.trials = trialPlanner{ready: &d.ready, tracker: &d.tracker, quorum: quorumGuard{enabled: cfg.Voters != nil}}
	d.shards = broadcastShardTracker{tracker: &d.tracker, detachedAt: make(map[uint64]int64)}
	d.tracker.heartbeats = make(map[uint64]*heartbeatHistory)
	d.tracker.silent, d.tracker.revoked = make(map[uint64]int64), make(map[uint64]int64)
	d.pruner.keep = cfg.Retention
	d.reset()
	return d
}

// reset clears what is derived from the replicated state. It reads none of that, since it
// may be corrupt.
func (d *Dispatcher) reset() {
	d.needsEntries, d.needsRebuild = false, false
	d.shards.bySession, d.shards.nextCheck = make(map[uint64]map[store.RunID]bool), 0
	d.timers.reset()
	d.tracker.reset()
	d.trials.reset()
	d.quarantines.reset()
	d.restarted = make(restartedRunIndex)
	d.limits.reset()
	d.fair.reset()
	d.ready.reset(d.tracker.workers)
}

// Lead activates the dispatcher and rebuilds it from st if this node is the leader.
// Otherwise it deactivates the dispatcher. The caller holds the state lock.
func (d *Dispatcher) Lead(st *store.State, leading bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.stalls, d.audits = stallDetector{}, auditPlanner{next: d.cfg.now().elapsed + auditEvery}
	d.tracker.beginTerm(st, d.cfg.now().elapsed)
	d.index.failures.byTask, d.trials.delayed = nil, nil
	d.timers.throttle.nextCheck = 0 // the clock may differ between terms
	d.timers.returning = workerHold{until: d.cfg.now().elapsed + maxDeclarationHold}
	d.pruner.next = d.cfg.now().elapsed + pruneEvery
	d.rebuildLocked(st, leading)
	if leading {
		d.shards.electedAt = d.cfg.now().elapsed
		clear(d.shards.detachedAt)
	}
}

// lead rebuilds the dispatcher from st. That can happen any number of times in a term, as when
// a queue is changed, so only [Dispatcher.Lead] may restart a timeout.
func (d *Dispatcher) lead(st *store.State, leading bool) {
	leases, victims := d.tracker.leaseAges(), d.tracker.victims
	d.tracker.sessions = nil
	d.tracker.loadSessions(st)
	d.reset()
	d.leading, d.correcting = leading, st.CorrectingLeap()
	if !leading {
		return
	}

	now := d.cfg.now()
	d.limits.slots = st.Slots()
	d.canaries.load(st)
	d.takeover.follow(st)
	d.placements.follow(st)
	d.trials.follow(st, now.elapsed)
	d.canaries.watchAll(st, now.elapsed)
	d.timers.lead(st, now)
	d.limits.lead(now)
	d.ready.strays = true
	d.pruner.by = d.pruner.next
	for _, q := range st.Queues() {
		d.ready.setQueue(st, &q.Queue)
	}
	for _, t := range configuredTenants(st) {
		d.ready.setTenant(st, t)
	}
	for _, r := range st.StartsAhead() {
		d.limits.restoreRate(r)
	}
	for r := range st.ScanRuns() {
		if r.Key != "" && !r.NeedsAdmission() {
			d.limits.syncKeyActive(st, d.limits.queue(r.Spec.Queue), r.KeyID())
		}
		d.shards.track(r)
		d.quarantines.track(r)
		d.restarted.track(r)
		if r.State == store.Running {
			d.tracker.adopt(st, r, now.elapsed)
			d.timers.watch(r)
		} else {
			d.tracker.followHeldKey(r)
			d.timers.arm(st, r, now)
		}
	}
	d.tracker.keepAges(leases, victims)
	d.followStopping(st, stoppingIn(st).All())
	d.tracker.followRevoked(st, now.elapsed)

	// Leases applied between terms were never delivered.
	for session := range d.tracker.workers {
		d.tracker.assignHeld(st, session)
	}
	maps.DeleteFunc(d.tracker.silent, func(session uint64, _ int64) bool { return d.tracker.sessions[session] == nil })
	for ses := range st.Sessions() {
		d.tracker.trackSession(&ses, now.elapsed)
		if ses.Ended {
			d.tracker.dead[ses.ID] = true
		}
	}

	d.timers.armAll(st, now.elapsed)
	d.timers.followCalendars(st)
	d.wakeUp()
}

// configuredTenants returns the tenants that have settings, by name. It does not copy or sort
// the others, of which there may be a million.
func configuredTenants(st *store.State) (tenants []*store.Queue) {
	for t := range st.AllTenants() {
		if t.Queue != (store.Queue{Name: t.Name}) {
			tenants = append(tenants, new(t.Queue))
		}
	}
	slices.SortFunc(tenants, func(a, b *store.Queue) int { return cmp.Compare(a.Name, b.Name) })
	return tenants
}

// armRuns sets the timers of the selected unfinished runs. Leased runs get only a
// deadline timer.
func (d *Dispatcher) armRuns(st *store.State, now clockReading, which func(*store.Run) bool) {
	for r := range st.ScanRuns() {
		if !which(r) {
			continue
		}
		if _, leased := d.tracker.leases[r.ID]; leased || r.State != store.Scheduled {
			d.timers.watch(r)
		} else {
			d.timers.arm(st, r, now)
		}
	}
}

// Attach registers a session's worker with its tasks and slots. Leases that the session
// already holds stay with it. It gets no new ones until [Dispatcher.SetCapacity].
func (d *Dispatcher) Attach(session uint64, w Worker, tasks []string, slots int) {
	known := taskSet(tasks)

	d.mu.Lock()
	defer d.unlock()
	d.tracker.attach(&workerState{
		Worker: w, session: session, tasks: known, slots: slots, effectiveSlots: slots, health: fullHealth, late: d.timers.drain.active,
	})
	d.placements.reviewSoon()
	d.quarantines.stale = true
	d.ready.setWorkers(d.tracker.workers)
	d.wakeUp()
}

// Detach removes a session's worker. Its leases are revoked after LostAfter unless
// it reattaches.
func (d *Dispatcher) Detach(session uint64) {
	d.mu.Lock()
	defer d.unlock()
	d.tracker.detach(session)
	if d.tracker.sessions[session] != nil {
		d.shards.detachedAt[session] = d.cfg.now().elapsed
	}
	d.ready.setWorkers(d.tracker.workers)
	d.wakeUp()
}

// SetCapacity sets how many leases a worker accepts, and how many extra are
// reserved for Critical runs.
func (d *Dispatcher) SetCapacity(session uint64, capacity, reserved int) {
	d.mu.Lock()
	defer d.unlock()
	w := d.tracker.workers[session]
	if w == nil {
		return
	}
	grown, stopped := capacity > w.capacity || reserved > w.reserved, w.draining()
	w.capacity, w.reserved = capacity, reserved
	turned := w.draining() != stopped
	if turned {
		d.ready.drainChanged()
		d.trials.stale = true
	}
	if grown || turned { // a draining worker's runs may now go to others
		d.wakeUp()
	}
}

// SetSlots sets how many runs the session's worker may execute at once. It ignores
// a count of zero or less. A handler that waits for another run stays in progress but
// needs no slot. The worker then raises its count so that one more run can start.
func (d *Dispatcher) SetSlots(session uint64, slots int) {
	d.mu.Lock()
	defer d.unlock()
	w := d.tracker.workers[session]
	if w == nil || slots <= 0 {
		return
	}
	grown := slots > w.effectiveSlots
	w.effectiveSlots = slots
	if grown {
		d.wakeUp()
	}
}

func (d *Dispatcher) wakeUp() { chansync.Notify(d.wake) }

// wakeIfDueLocked wakes the loop if work is due before its timer fires. A needless
// wake-up would compete with starting handlers for the CPU.
func (d *Dispatcher) wakeIfDueLocked() {
	now := d.cfg.now()
	if d.until <= now.elapsed || now.elapsed+int64(d.nextLocked(now)) < d.until {
		d.wakeUp()
	}
}

// Run calls Config.Kick whenever dispatch work is due, until ctx is done.
func (d *Dispatcher) Run(ctx context.Context) {
	for {
		sleep := d.Next()
		if sleep <= 0 {
			d.cfg.Kick()
			sleep = watchClock // Prepare wakes it when it is done
		}
		d.cfg.Alarm.Reset(sleep)
		select {
		case <-ctx.Done():
			return
		case <-d.wake:
		case <-d.cfg.Alarm.C():
		}
	}
}

// watchClock is how often the leader polls for wall clock jumps, which wake no timer.
const watchClock = time.Second

// idle is the longest the loop sleeps.
const idle = time.Hour

// Next returns the time until dispatch work is next due; zero or less means now. On
// the leader, the result is at most one second ([watchClock]), so that wall clock
// jumps are noticed. That limit does not apply to a clock that cannot jump.
func (d *Dispatcher) Next() time.Duration {
	now := d.cfg.now()
	d.refreshVoters(now.elapsed)
	d.mu.Lock()
	defer d.unlock()
	sleep := d.nextLocked(now)
	if d.until = 0; sleep > 0 {
		d.until = now.elapsed + int64(sleep)
	}
	return sleep
}

func (d *Dispatcher) nextLocked(now clockReading) time.Duration {
	if !d.leading {
		return idle
	}
	if d.repairs.pending != nil || stepped(now.wall-now.elapsed, d.timers.offset) || d.timers.mayRecompute() || len(d.tracker.redeliver) > 0 || d.needsEntries || d.correcting || d.ready.strayLocks() {
		return 0
	}
	if d.quarantines.stale && (len(d.quarantines.runs) > 0 || d.index.crashing.losses != nil) {
		return 0
	}

	sleep := int64(watchClock)
	if d.cfg.Steady {
		sleep = int64(idle)
	}
	sleep = d.timers.next(now, sleep)
	sleep = d.tracker.next(now, sleep)
	sleep = d.trials.sleep(now.elapsed, sleep)
	sleep = d.shards.next(now, sleep)
	sleep = min(sleep, d.pruner.by-now.elapsed)
	sleep = d.fair.sweeper.sleep(now.elapsed, sleep)
	sleep = d.nextPreempt(now, sleep)
	sleep = d.index.failures.sleep(now.elapsed, d.canaries.sleep(now.elapsed, sleep))
	sleep = d.takeover.sleep(now.elapsed, sleep)
	sleep = d.placements.sleep(now.elapsed, sleep)
	sleep = d.audits.sleep(now.elapsed, sleep)
	if d.ready.partitions.len()+len(d.stalls.suspects) > 0 {
		sleep = min(sleep, d.stalls.next-now.elapsed)
	}
	if at := d.limits.nextQuotaPhase; at != 0 {
		sleep = min(sleep, at-now.elapsed)
	}
	if s := &d.ready.reservation; s.partition != nil {
		sleep = min(sleep, s.until-now.elapsed)
	}
	if sleep > 0 {
		sleep = min(sleep, d.ready.next(now))
	}
	return time.Duration(sleep)
}
