package dispatch

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// A leaseTracker tracks workers and their leases.
//
// The leader grants a lease by proposing it to the Raft log, and keeps scheduling
// without waiting for the commit. A lease therefore takes its worker slot and
// concurrency permit when proposed, so that neither is given out twice. The lease
// gets its fencing token later, when the log entry is applied.
type leaseTracker struct {
	cfg      *Config
	ready    *readyQueue
	limits   *rateAndConcurrencyLimiter
	fair     *fairShareScheduler
	canaries *canaryTracker
	trials   *trialPlanner
	losses   lossTracker

	workers   map[uint64]*workerState // by session
	leases    map[store.RunID]leaseState
	orphans   []orphanedLease
	redeliver map[uint64]bool           // sessions whose grants must be redelivered
	sessions  map[uint64]*store.Session // session records from the state
	dead      map[uint64]bool           // ended sessions to delete

	silent map[uint64]int64 // when to drop disconnected remote workers (elapsed ns), by session

	revoked  map[uint64]int64                     // by session: ns elapsed at which its revoked leases end unless its worker is attached
	heldKeys map[store.RunID]*concurrencyKeyUsage // see [store.Run.HoldsKey]
	stopping stoppingPermits

	resuming      map[store.RunID]*resumeReservation
	limitsChanged bool // resuming may be incomplete

	victims  map[store.RunID]*preemptionVictim
	claims   claimTable
	movesDue bool // an overloaded worker may have runs to move

	heartbeats map[uint64]*heartbeatHistory // by session

	took     map[string]time.Duration // moving average of attempt duration, by task
	timeouts timeoutStreaks

	attemptStats map[uint64]map[string]AttemptStats // by session and task; nil without a router

	deliveries deliveryQueue

	grants map[*workerState][]LeaseGrant // collected from the entry being applied
	at     clockReading                  // when grants was started
}

// An orphanedLease is a lease whose worker is not connected to the leader.
type orphanedLease struct {
	run     store.RunID
	fence   uint64
	session uint64
	due     int64 // when it is revoked, elapsed ns

	extended bool // due was postponed; see [extendedLease]
}

// beginTerm restarts every timeout, since a worker may have been in contact with another leader.
func (r *leaseTracker) beginTerm(st *store.State, elapsed int64) {
	r.losses.lead(st, elapsed)
	clear(r.leases)
	clear(r.heartbeats)
	clear(r.silent)
	clear(r.revoked)
	clear(r.timeouts)
}

// reset clears what is derived from the state. Workers and their timeouts remain.
func (r *leaseTracker) reset() {
	r.orphans, r.grants = nil, nil
	r.deliveries.reset()
	r.claims = claimTable{}
	r.leases, r.victims = make(map[store.RunID]leaseState), make(map[store.RunID]*preemptionVictim)
	r.took = make(map[string]time.Duration)
	r.heldKeys = make(map[store.RunID]*concurrencyKeyUsage)
	r.stopping = stoppingPermits{byFence: make(map[uint64]leaseState), sessions: make(map[uint64]bool)}
	r.resuming, r.limitsChanged = make(map[store.RunID]*resumeReservation), true
	r.redeliver = make(map[uint64]bool)
	r.dead = make(map[uint64]bool)
	for _, w := range r.workers {
		w.held, w.early, w.used, w.claims, w.loadedBytes = 0, nil, nil, nil, 0
		w.fragile = 0
	}
}

// forgetAfter is how long (ns) a disconnected remote worker's session is retained.
// Some workers never return, since a worker can get a new name with every container.
const forgetAfter = 10 * int64(time.Minute)

// trackSession schedules the removal of a disconnected remote worker's session,
// unless the removal is already scheduled.
func (r *leaseTracker) trackSession(ses *store.Session, elapsed int64) {
	if ses.Site != nil {
		return
	}
	if _, known := r.silent[ses.ID]; ses.Worker && !ses.Ended && !known && r.workers[ses.ID] == nil {
		r.silent[ses.ID] = elapsed + r.lostAfter(ses) + forgetAfter
	}
}

// loadSessions copies the worker sessions in st into the tracker. Call it before
// [readyQueue.setWorkers], which needs the capabilities that each session lists. It
// reports whether the tasks or slots of a worker, or the sites, changed.
func (r *leaseTracker) loadSessions(st *store.State) (changed bool) {
	if r.sessions == nil {
		r.sessions = make(map[uint64]*store.Session)
	}
	for ses := range st.Sessions() {
		known := r.sessions[ses.ID]
		replaced := known == nil || known.Slots != ses.Slots || known.Site != ses.Site
		if replaced || ses.Updated && (!known.Updated || !slices.Equal(known.Tasks, ses.Tasks)) {
			own := ses
			r.sessions[ses.ID] = &own
		}
	}
	for session, w := range r.workers {
		if ses := r.sessions[session]; ses != nil && ses != w.capabilities {
			w.setSession(ses)
			changed = changed || ses.Updated
		}
	}
	return r.ready.index.sites.load(st, r.sessions) || changed
}

// lostAfter returns how long (ns) a disconnected session keeps its leases.
func (r *leaseTracker) lostAfter(ses *store.Session) int64 {
	return cmp.Or(ses.Patience, int64(r.cfg.LostAfter))
}

// adopt takes over a lease that an earlier leader granted.
func (r *leaseTracker) adopt(st *store.State, run *store.Run, elapsed int64) {
	l := r.take(run)
	l.spec, l.since, l.adopted = run.Spec, elapsed, true
	r.leases[run.ID] = l
	r.trackPreemptible(run, elapsed)
	r.trials.track(run)
	if w := r.workers[run.Session]; w != nil {
		w.count(&l, +1)
		return
	}
	r.orphan(st, run, elapsed)
}

// A leaseAge is the part of a [leaseState] that outlasts a rebuild. The rest would keep the old
// ready queue in memory while the new one is built.
type leaseAge struct {
	fence   uint64
	since   int64
	adopted bool
}

func (r *leaseTracker) leaseAges() map[store.RunID]leaseAge {
	ages := make(map[store.RunID]leaseAge, len(r.leases))
	for id, l := range r.leases {
		ages[id] = leaseAge{l.fence, l.since, l.adopted}
	}
	return ages
}

// keepAges restores the start times of the leases and victims from before a rebuild. The age
// of a victim that was asked to stop counts from that request, so that it has time to comply.
func (r *leaseTracker) keepAges(leases map[store.RunID]leaseAge, victims map[store.RunID]*preemptionVictim) {
	for id, l := range r.leases {
		old := leases[id]
		if old.fence != l.fence {
			continue
		}
		l.since, l.adopted = old.since, old.adopted
		r.leases[id] = l
		if victim, was := r.victims[id], victims[id]; victim != nil && was != nil {
			victim.since = max(was.since, was.requested)
		}
	}
}

// take returns a lease record for a running run that has no valid one, as after a
// leader change. It counts the run toward its queue, tenant and concurrency key limits.
func (r *leaseTracker) take(run *store.Run) leaseState {
	l := leaseState{
		session: run.Session, fence: run.Fence, queue: r.limits.queue(run.Spec.Queue), tenant: r.fair.tenant(run.Spec.Tenant), place: run.Place,
		uses: run.Spec.Uses, urgent: run.Spec.Priority == store.Critical, fragile: initialIsolation(run.Spec).kind == fragileRuns,
	}
	l.probe = l.queue.Shut.Pause > 0 && run.Fence > l.queue.Shut.Fence
	if l.key = r.limits.keyOf(run); l.key != nil {
		l.key.last = run.ID
		state := l.key.breakerState()
		l.keyProbe = state.Pause > 0 && run.Fence > state.Fence
	}
	r.limits.count(&l, +1)
	l.slot = r.ready.overtaking.adopt(run, &l, r.cfg.now())
	return l
}

func (r *leaseTracker) trackPreemptible(run *store.Run, elapsed int64) {
	if run.Spec.Preemptible && !run.AtSite() {
		r.victims[run.ID] = &preemptionVictim{since: elapsed}
	}
}

// orphan schedules the revocation of a lease whose worker is disconnected.
func (r *leaseTracker) orphan(st *store.State, run *store.Run, elapsed int64) {
	if run.AtSite() {
		return
	}
	due := elapsed
	if a := r.losses.absent[run.Session]; a != nil {
		due = a.since
	}
	if ses, ok := st.Session(run.Session); ok && !ses.Ended {
		due += r.lostAfter(&ses)
	} else if ok {
		due += r.revokeDelay(st, &ses, run)
	}
	r.orphans = append(r.orphans, orphanedLease{run: run.ID, fence: run.Fence, session: run.Session, due: due})
}

// orphanAll sets a deadline for revoking each lease of a disconnected worker. session
// identifies the worker. The due function returns each run's deadline, in elapsed ns.
func (r *leaseTracker) orphanAll(session uint64, due func(store.RunID) int64) {
	had := len(r.orphans)
	for id, l := range r.leases {
		if l.session == session && l.fence != 0 {
			r.orphans = append(r.orphans, orphanedLease{run: id, fence: l.fence, session: session, due: due(id)})
		}
	}
	slices.SortFunc(r.orphans[had:], func(a, b orphanedLease) int { return a.run.Compare(b.run) })
}

// attach registers a worker and resends any leases that its session already holds.
func (r *leaseTracker) attach(w *workerState) {
	w.setSession(cmp.Or(r.sessions[w.session], new(store.Session)))
	for _, l := range r.leases {
		if l.session == w.session {
			w.count(&l, +1)
		}
	}
	if w.held > 0 || r.stopping.sessions[w.session] {
		r.redeliver[w.session] = true
	}
	r.workers[w.session] = w
	r.orphans = slices.DeleteFunc(r.orphans, func(o orphanedLease) bool { return o.session == w.session })
	delete(r.silent, w.session)
	delete(r.losses.absent, w.session)
}

func (r *leaseTracker) detach(session uint64) {
	delete(r.workers, session)
	ses := cmp.Or(r.sessions[session], new(store.Session))
	if ses.Site != nil { // it keeps its session and leases
		return
	}

	due := r.cfg.now().elapsed + r.lostAfter(ses)
	if ses.ID != 0 {
		r.losses.leave(ses, r.cfg.now().elapsed)
	}
	r.trials.stale = true
	r.canaries.workerLeft(ses)
	r.orphanAll(session, func(store.RunID) int64 { return due })
	if _, tracked := r.revoked[session]; tracked {
		r.revoked[session] = due
	}
	if ses.Worker {
		r.silent[session] = due + forgetAfter
	}
}

// sessionsChanged removes the workers of ended sessions and schedules the
// revocation of their leases. It reports whether a worker was removed or has other tasks.
func (r *leaseTracker) sessionsChanged(st *store.State) (changed bool) {
	changed = r.loadSessions(st)
	r.reviewExtensions(st.Meta().Elapsed)
	for ses := range st.Sessions() {
		r.trackSession(&ses, st.Meta().Elapsed)
		if !ses.Ended || r.dead[ses.ID] {
			continue
		}
		r.dead[ses.ID] = true
		if r.workers[ses.ID] != nil {
			delete(r.workers, ses.ID)
			delete(r.revoked, ses.ID) // followRevoked starts its timeout now
			changed = true
		}
		now := r.cfg.now().elapsed
		r.losses.leave(&ses, now)
		r.orphans = slices.DeleteFunc(r.orphans, func(o orphanedLease) bool { return o.extended && o.session == ses.ID })
		r.orphanAll(ses.ID, func(run store.RunID) int64 { return now + r.revokeDelay(st, &ses, st.LiveRun(run)) })
	}
	return changed
}

// revokeDelay returns how long (ns) a run keeps its lease after its worker's session
// has ended. The worker may only be cut off from the cluster, and still be executing
// the run. A run with the Exclusive option must never have two attempts at once, so
// the delay gives the old attempt time to stop. The result is 0 for all other runs.
// It is also 0 if the worker's node restarted, since the old process is then dead.
func (r *leaseTracker) revokeDelay(st *store.State, ses *store.Session, run *store.Run) int64 {
	if run == nil || !run.Spec.Exclusive || !ses.Worker && restarted(st, ses) {
		return 0
	}
	return r.lostAfter(ses)
}

// restarted reports whether the node that opened ses has opened a newer session.
func restarted(st *store.State, ses *store.Session) bool {
	for later := range st.Sessions() {
		if later.Node == ses.Node && !later.Worker && later.ID > ses.ID {
			return true
		}
	}
	return false
}

// assignAgain resends leased runs to the workers that have reconnected.
func (r *leaseTracker) assignAgain(st *store.State) {
	for session := range r.redeliver {
		r.assignHeld(st, session)
	}
	clear(r.redeliver)
}

// assignHeld sends a worker all the runs that are already leased to its session.
func (r *leaseTracker) assignHeld(st *store.State, session uint64) {
	w := r.workers[session]
	if w == nil {
		return
	}
	var grants []LeaseGrant
	now := r.cfg.now()
	for id, l := range r.leases {
		if l.session != session || l.fence == 0 {
			continue
		}
		if run := st.LiveRun(id); run != nil && run.State == store.Running && run.Fence == l.fence {
			grants = append(grants, LeaseGrant{Run: run, In: now.until(run)})
		}
	}
	if w.capabilities.Site != nil { // it queues them in the order of arrival
		slices.SortFunc(grants, func(a, b LeaseGrant) int { return cmp.Compare(a.Run.Fence, b.Run.Fence) })
	}
	r.deliver(w, grants, false)
	repeatCancellations(st, w)
}

// resendToSite delivers a site's run again, so that the site sees a request to cancel it.
func (r *leaseTracker) resendToSite(run *store.Run) {
	if w := r.workers[run.Session]; w != nil {
		r.deliver(w, []LeaseGrant{{Run: run}}, false)
	}
}

// reserve counts a proposed, uncommitted lease toward run limits and its worker's load.
func (r *leaseTracker) reserve(run store.RunID, input *runStartCandidate) {
	w := input.worker
	l := leaseState{session: w.session, queue: input.queue, tenant: input.tenant, key: input.key, uses: input.at.uses(), urgent: input.class == store.Critical}
	l.activates, l.cost = input.at.activates, input.cost
	l.fragile = input.at.isolation().kind == fragileRuns
	r.limits.start(&l, run)
	l.slot = r.ready.overtaking.start(input)
	r.leases[run] = l
	w.count(&l, +1)
	input.queue.advanceTurn(w)
	r.ready.index.failures.leased(input)
}

// leased records the fencing token of a committed lease, and queues the run for
// delivery to its worker.
func (r *leaseTracker) leased(st *store.State, e *store.Event) {
	l, known := r.leases[e.Run.ID]
	reserved := known && l.session == e.Session && l.reservedFor(e.Run.Spec)
	if !reserved { // granted by another leader, or the run changed while the lease was in flight
		if known {
			r.release(e.Run.ID, l)
			l.syncRates(st)
		}
		l = r.take(e.Run)
		if w := r.workers[e.Session]; w != nil {
			w.count(&l, +1)
		}
	}
	l.countProposed(-1)
	l.fence, l.spec, l.since = e.Fence, e.Run.Spec, st.Meta().Elapsed
	if !reserved || l.probe || l.keyProbe { // otherwise reserve has accounted for it
		l.syncRates(st)
	}
	r.leases[e.Run.ID] = l
	r.trackPreemptible(e.Run, st.Meta().Elapsed)
	r.trials.track(e.Run)

	if !st.Newest(e.Run) {
		if run := st.LiveRun(e.Run.ID); run == nil || run.State != store.Running || run.Fence != e.Fence {
			return // a later event in the entry ended the lease
		}
	}
	w := r.workers[e.Session]
	if w == nil { // detached while the lease was in flight
		r.orphan(st, e.Run, st.Meta().Elapsed)
		return
	}
	if r.grants == nil {
		r.grants, r.at = make(map[*workerState][]LeaseGrant), r.cfg.now()
	}
	r.grants[w] = append(r.grants[w], LeaseGrant{Run: e.Run, In: r.at.until(e.Run)})
}

// reservedFor reports whether the capacity reserved for the lease still matches the
// run's options. It compares the queue, the rate limit cost, the worker resources
// and whether the priority is Critical.
func (l *leaseState) reservedFor(spec *store.Spec) bool {
	return l.queue.Name == spec.Queue && l.cost == spec.Cost && l.urgent == (spec.Priority == store.Critical) && slices.Equal(l.uses, spec.Uses)
}

// assign sends the newly leased runs to their workers.
func (r *leaseTracker) assign() {
	for w, grants := range r.grants {
		r.deliver(w, grants, true)
	}
	r.grants = nil
}

// permitChanged handles a run that yields or reacquires its concurrency permit.
func (r *leaseTracker) permitChanged(e *store.Event) {
	l, ok := r.leases[e.Run.ID]
	if !ok || l.fence != e.Fence {
		return
	}
	r.limits.count(&l, -1)
	l.place = e.Run.Place
	r.limits.count(&l, +1)
	r.ready.overtaking.placeChanged(&l)
	l.unblock()
	r.leases[e.Run.ID] = l
	r.trackResuming(e.Run.ID, &l)
}

// ended stops tracking a finished attempt's lease. It also cancels the handler if that
// may still be running, as after a timeout.
func (r *leaseTracker) ended(e *store.Event) {
	r.timeouts.record(e, r.limits.elapsed)
	if l, ok := r.leases[e.Run.ID]; ok && l.fence == e.Fence {
		r.release(e.Run.ID, l)
	}
	r.cancelHandler(e)
}

// cancelHandler tells a worker to stop the attempt that e ended, unless the worker
// reported that outcome itself.
func (r *leaseTracker) cancelHandler(e *store.Event) {
	w := r.workers[e.Session]
	if w == nil {
		return
	}
	switch e.Outcome {
	case store.OutcomeCanceled, store.OutcomeTimedOut, store.OutcomeCrashed, store.OutcomeInterrupted:
		w.Cancel(e.Run, e.Fence)
	default:
	}
}

// recordDuration updates the task's average run time, weighting the new sample by 0.1.
func (r *leaseTracker) recordDuration(run *store.Run) {
	if run.Started == 0 {
		return
	}
	took, before := time.Duration(run.Finished-run.Started), r.took[run.Spec.Task]
	if before != 0 {
		took = before + (took-before)/10
	}
	r.took[run.Spec.Task] = max(took, 1)
}

// rejected frees the capacity that the leader reserved when it proposed lease command
// l. It does so only for the runs whose leases were rejected, and returns their IDs.
func (r *leaseTracker) rejected(st *store.State, l *store.Lease, res *store.Result) (runs []store.RunID) {
	if w := r.workers[l.Session]; w != nil && res.Code == store.CodeSessionGone && !w.retired {
		w.retired = true
		r.ready.drainChanged()
	}
	for i, id := range l.Runs {
		if res.Code == store.OK && res.Each[i] == store.OK {
			continue
		}
		if held, ok := r.leases[id]; ok && held.fence == 0 {
			r.release(id, held)
			held.syncRates(st)
			runs = append(runs, id)
		}
	}
	return runs
}

// keep resumes tracking the lease of a run that turns out to be still running.
// [leaseTracker.settle] releases a lease as soon as its completion is proposed, and
// keep undoes that if the completion is rejected.
func (r *leaseTracker) keep(st *store.State, id store.RunID) {
	run := st.LiveRun(id)
	if _, known := r.leases[id]; !known && run != nil && run.State == store.Running {
		r.adopt(st, run, st.Meta().Elapsed)
	}
}

// recallLock asks the worker that holds a distributed lock to release it. A held lock
// is represented as a run, so canceling that run leads to this call. The lock stays
// held until the worker releases it. Runs that are not held locks are ignored.
func (r *leaseTracker) recallLock(run *store.Run) {
	if run == nil || run.State != store.Running || run.Spec.Task != store.Locks {
		return
	}
	if w := r.workers[run.Session]; w != nil {
		w.Preempt(run, run.Fence)
	}
}

// release stops tracking lease l and frees its worker slot and concurrency permits.
// It also works for a lease that was proposed to the Raft log but never committed.
func (r *leaseTracker) release(run store.RunID, l leaseState) {
	delete(r.leases, run)
	r.forgetVictim(run)
	delete(r.trials.leases, run)
	r.limits.end(&l)
	r.ready.overtaking.end(&l)
	if w := r.workers[l.session]; w != nil {
		w.count(&l, -1)
	}
}

// dropLatePayloads removes the results and errors of the reports in c whose runs have
// already finished. [store.State.Apply] rejects those reports, but the Raft log would still
// hold their data, even if the run has been deleted and purged.
func (r *leaseTracker) dropLatePayloads(st *store.State, c *store.Complete) {
	cloned := false
	for i := range c.Reports {
		if !r.isLate(st, c.Reports[i].Run, c.Reports[i].Fence) {
			continue
		}
		if !cloned { // the caller may still keep the report as a late result
			c.Reports, cloned = slices.Clone(c.Reports), true
		}
		rep := &c.Reports[i]
		rep.Result, rep.Error, rep.Typed = nil, "", nil
	}
}

// dropLateWrites is like [leaseTracker.dropLatePayloads] for a checkpoint or stream items.
// It replaces the body of c, which the caller may still read.
func (r *leaseTracker) dropLateWrites(st *store.State, c *store.Command) {
	if p := c.Checkpoint; p != nil && r.isLate(st, p.Run, p.Fence) {
		c.Checkpoint = &store.Checkpoint{Run: p.Run, Fence: p.Fence}
	}

	late := func(a store.Append) bool { return r.isLate(st, a.Run, a.Fence) }
	if c.Append == nil || !slices.ContainsFunc(c.Append.Appends, late) {
		return
	}
	c.Append = &store.AppendItems{Session: c.Append.Session, Appends: slices.Clone(c.Append.Appends)}
	for i, a := range c.Append.Appends {
		if late(a) {
			c.Append.Appends[i].Items = nil
		}
	}
}

// isLate reports whether an attempt's run has finished or no longer exists.
func (r *leaseTracker) isLate(st *store.State, id store.RunID, fence uint64) bool {
	_, leased := r.leases[id]
	return !leased && fence <= st.Meta().Fence && st.LiveRun(id) == nil
}

// settle processes c, a worker's report of finished attempts, before Raft commits it.
// It frees those attempts' worker slots early, so that the log entry carrying c can
// also lease the slots to other runs. It also sets each failed attempt's retry delay.
func (r *leaseTracker) settle(st *store.State, c *store.Complete) {
	for i := range c.Reports {
		rep := &c.Reports[i]
		l, ok := r.leases[rep.Run]
		if !ok || l.fence != rep.Fence {
			continue
		}
		if rep.Outcome == store.OutcomeInterrupted && r.moving(rep.Run) { // no other run may take its permits before it is pending again
			continue
		}
		refused := r.limits.anticipateHold(&l, rep)
		r.limits.recordAttempt(&l, rep.Outcome)
		r.release(rep.Run, l)
		if refused { // it says nothing about the worker or its version
			continue
		}
		if r.attemptStats != nil {
			r.countAttempt(st.LiveRun(rep.Run), rep)
		}
		if len(r.canaries.byTask) > 0 && l.spec != nil {
			r.judgeCanary(l.spec.Task, l.session, rep)
		}
		r.ready.index.failures.record(&l, rep, r.limits.elapsed)

		if rep.Outcome != store.OutcomeFailed && rep.Outcome != store.OutcomeUnreadable || rep.Backoff != 0 {
			continue
		}
		if run := st.LiveRun(rep.Run); run != nil && run.Fence == rep.Fence {
			before := run.Failures
			if run.More != nil {
				before += run.More.Unread
			}
			rep.Backoff = run.Spec.Retry.Delay(before+1, r.cfg.Random())
		}
	}
}

// endOrphans revokes the leases of workers that did not reconnect in time. For each
// [orphanedLease] that is past its deadline, it adds a command to log entry e.
func (r *leaseTracker) endOrphans(e *logEntryBuilder) {
	r.losses.judgeDue(e)
	r.extendLeases(e)
	left := r.orphans[:0]
	ended := 0
	for _, o := range r.orphans {
		l, ok := r.leases[o.run]
		switch {
		case !ok || l.fence != o.fence || r.workers[o.session] != nil:
		case o.due > e.elapsed || ended >= maxOrphans.Get():
			left = append(left, o)
		default:
			ended++
			r.endLease(e, o)
		}
	}
	r.orphans = left
}

func (r *leaseTracker) endLease(e *logEntryBuilder, o orphanedLease) {
	run := e.st.LiveRun(o.run)
	if run == nil || run.Fence != o.fence {
		return
	}
	v := r.losses.verdicts(e, o.session)[o.fence]
	end := &store.EndLease{Run: o.run, Fence: o.fence, Reason: store.WorkerLost, Suspicion: v.suspicion, Blame: v.blame, Quarantine: v.quarantine}
	if v.quarantine == nil || !v.quarantine.Suspect { // a suspect has a pause instead
		end.Backoff = run.Spec.Retry.Delay(min(run.Crashes+1, run.Spec.CrashBudget()), r.cfg.Random())
	}
	r.judgeLostCanary(e.st, run, end.Blame)
	e.add(store.Command{Kind: store.KindEndLease, EndLease: end})
}

func (r *leaseTracker) sessionForgotten(session uint64) {
	delete(r.dead, session)
	delete(r.losses.absent, session)
	delete(r.sessions, session)
	delete(r.heartbeats, session)
	delete(r.silent, session)
}

// forgetSessions removes ended worker sessions that have no leases.
func (r *leaseTracker) forgetSessions(e *logEntryBuilder) {
	for id, due := range r.silent {
		if due <= e.elapsed {
			r.dead[id] = true
		}
	}
	if len(r.dead) == 0 {
		return
	}
	holds := make(map[uint64]bool)
	for _, l := range r.leases {
		if r.dead[l.session] {
			holds[l.session] = true
		}
	}
	for _, id := range slices.Sorted(maps.Keys(r.dead)) { // sorted for determinism
		if !holds[id] {
			e.add(store.Command{Kind: store.KindEndSession, End: &store.EndSession{ID: id}})
		}
	}
}

// next returns the time until a lease must next be revoked, capped at sleep. Both are ns.
func (r *leaseTracker) next(now clockReading, sleep int64) int64 {
	if len(r.deliveries.unstarted)+len(r.deliveries.lost) > 0 {
		return 0
	}
	sleep = r.nextResuming(now.elapsed, sleep)
	sleep = r.losses.sleep(now.elapsed, sleep)
	sleep = r.stopping.sleep(now.elapsed, sleep)
	for _, o := range r.orphans {
		sleep = min(sleep, o.due-now.elapsed)
	}
	for session, due := range r.revoked {
		if r.workers[session] == nil {
			sleep = min(sleep, due-now.elapsed)
		}
	}
	return sleep
}
