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
// A lease occupies a permit and a slot as soon as it is proposed, because the next
// entry is prepared while this one is in flight. It gets its fence when applied.
type roster struct {
	cfg     *Config
	backlog *backlog

	workers map[uint64]*worker // by session
	leases  map[store.RunID]lease
	orphans []orphan
	again   map[uint64]bool           // sessions whose grants must be redelivered
	gears   map[uint64]*store.Session // session records from the state
	dead    map[uint64]bool           // ended sessions to be forgotten

	silent map[uint64]int64 // when to drop disconnected remote workers (elapsed ns), by session

	givers map[store.RunID]*giver
	looked int64 // last preemption check, elapsed ns

	took map[string]time.Duration // moving average of attempt duration, by task

	grants map[*worker][]Grant // collected from the entry being applied
	at     moment              // when grants was started
}

// An orphan is a lease whose session has no worker.
type orphan struct {
	run     store.RunID
	fence   uint64
	session uint64
	due     int64 // when it is revoked, elapsed ns
}

// reset forgets everything except the workers.
func (r *roster) reset() {
	r.orphans, r.grants = nil, nil
	r.leases, r.givers = make(map[store.RunID]lease), make(map[store.RunID]*giver)
	r.took = make(map[string]time.Duration)
	r.again = make(map[uint64]bool)
	r.dead = make(map[uint64]bool)
	r.silent = make(map[uint64]int64)
	for _, w := range r.workers {
		w.held, w.early, w.used, w.kept = 0, nil, nil, 0
	}
}

// forgetAfter is how long (ns) a disconnected remote worker's session is retained.
// Unlike nodes, workers may get a new name with every container.
const forgetAfter = 10 * int64(time.Minute)

// trackSession starts the removal timer of a remote worker that is not attached.
func (r *roster) meet(ses *store.Session, elapsed int64) {
	if _, known := r.silent[ses.ID]; ses.Worker && !ses.Ended && !known && r.workers[ses.ID] == nil {
		r.silent[ses.ID] = elapsed + r.lostAfter(ses) + forgetAfter
	}
}

// loadSessions loads the workers' capabilities. It must precede [readyQueue.setWorkers].
func (r *roster) equip(st *store.State) {
	if r.gears == nil {
		r.gears = make(map[uint64]*store.Session)
	}
	for ses := range st.Sessions() {
		if r.gears[ses.ID] == nil {
			own := ses
			r.gears[ses.ID] = &own
		}
	}
	for session, w := range r.workers {
		w.gear = cmp.Or(r.gears[session], w.gear)
	}
}

// lostAfter returns how long (ns) a disconnected session keeps its leases.
func (r *roster) lostAfter(ses *store.Session) int64 {
	return cmp.Or(ses.Patience, int64(r.cfg.LostAfter))
}

// adopt takes over a lease that an earlier leader granted.
func (r *roster) adopt(st *store.State, run *store.Run, elapsed int64) {
	l := r.take(run)
	r.leases[run.ID] = l
	r.giving(run, elapsed)
	if w := r.workers[run.Session]; w != nil {
		w.count(&l, +1)
		return
	}
	r.orphan(st, run, elapsed)
}

// take accounts for a lease that already exists in the state.
func (r *roster) take(run *store.Run) lease {
	l := lease{
		session: run.Session, fence: run.Fence, queue: r.backlog.queue(run.Spec.Queue), tenant: r.backlog.tenant(run.Spec.Tenant), place: run.Place,
		uses: run.Spec.Uses, urgent: run.Spec.Priority == store.Critical,
	}
	l.trial = l.queue.Shut.Pause > 0 && run.Fence > l.queue.Shut.Fence
	if l.key = r.backlog.keyOf(run); l.key != nil {
		l.key.last = run.ID
	}
	r.backlog.count(&l, +1)
	return l
}

func (r *roster) giving(run *store.Run, elapsed int64) {
	if run.Spec.Preemptible {
		r.givers[run.ID] = &giver{since: elapsed}
	}
}

// orphan schedules the revocation of a lease whose session has no worker.
func (r *roster) orphan(st *store.State, run *store.Run, elapsed int64) {
	due := elapsed
	if ses, ok := st.Session(run.Session); ok && !ses.Ended {
		due += r.lostAfter(&ses)
	} else if ok {
		due += r.stillAt(st, &ses, run)
	}
	r.orphans = append(r.orphans, orphan{run.ID, run.Fence, run.Session, due})
}

// orphanAll schedules the revocation of all of a session's leases at the times
// given by due.
func (r *roster) orphanAll(session uint64, due func(store.RunID) int64) {
	had := len(r.orphans)
	for id, l := range r.leases {
		if l.session == session && l.fence != 0 {
			r.orphans = append(r.orphans, orphan{id, l.fence, session, due(id)})
		}
	}
	slices.SortFunc(r.orphans[had:], func(a, b orphan) int { return a.run.Compare(b.run) })
}

// attach registers a worker, which keeps its session's leases.
func (r *roster) attach(w *worker) {
	w.gear = cmp.Or(r.gears[w.session], new(store.Session))
	for _, l := range r.leases {
		if l.session == w.session {
			w.count(&l, +1)
		}
	}
	if w.held > 0 {
		r.again[w.session] = true
	}
	r.workers[w.session] = w
	delete(r.silent, w.session)
}

func (r *roster) detach(session uint64) {
	delete(r.workers, session)
	ses := cmp.Or(r.gears[session], new(store.Session))
	due := r.cfg.now().elapsed + r.lostAfter(ses)
	r.orphanAll(session, func(store.RunID) int64 { return due })
	if ses.Worker {
		r.silent[session] = due + forgetAfter
	}
}

// sessionsChanged drops the workers and leases of sessions that a new session
// ended. It reports whether a worker was removed.
func (r *roster) sessionsChanged(st *store.State) (gone bool) {
	r.equip(st)
	for ses := range st.Sessions() {
		r.meet(&ses, st.Meta().Elapsed)
		if !ses.Ended || r.dead[ses.ID] {
			continue
		}
		r.dead[ses.ID] = true
		if r.workers[ses.ID] != nil {
			delete(r.workers, ses.ID)
			gone = true
		}
		now := r.cfg.now().elapsed
		r.orphanAll(ses.ID, func(run store.RunID) int64 { return now + r.stillAt(st, &ses, st.LiveRun(run)) })
	}
	return gone
}

// revokeDelay returns how long (ns) an exclusive run may keep executing after its
// session ended. A restarted node's old process is certainly dead, but a removed
// node or a replaced remote worker may only be partitioned.
func (r *roster) stillAt(st *store.State, ses *store.Session, run *store.Run) int64 {
	if run == nil || !run.Spec.Exclusive || !ses.Worker && startedAgain(st, ses) {
		return 0
	}
	return r.lostAfter(ses)
}

// restarted reports whether the node has a newer session.
func startedAgain(st *store.State, ses *store.Session) bool {
	for later := range st.Sessions() {
		if later.Node == ses.Node && !later.Worker && later.ID > ses.ID {
			return true
		}
	}
	return false
}

// assignAgain redelivers the grants of reattached workers.
func (r *roster) assignAgain(st *store.State) {
	for session := range r.again {
		r.assignHeld(st, session)
	}
	clear(r.again)
}

// assignHeld delivers all of a session's leases to its worker.
func (r *roster) assignHeld(st *store.State, session uint64) {
	w := r.workers[session]
	if w == nil {
		return
	}
	var grants []Grant
	now := r.cfg.now()
	for id, l := range r.leases {
		if l.session != session || l.fence == 0 {
			continue
		}
		if run := st.LiveRun(id); run != nil && run.State == store.Running && run.Fence == l.fence {
			grants = append(grants, Grant{Run: run, In: now.until(run)})
		}
	}
	if len(grants) > 0 {
		w.Assign(grants)
	}
}

// reserve accounts for a proposed lease.
func (r *roster) reserve(run store.RunID, look *look) {
	w := look.worker
	l := lease{session: w.session, queue: look.queue, tenant: look.tenant, key: look.key, uses: look.crew.uses, urgent: look.class == store.Critical}
	r.backlog.start(&l, run)
	r.leases[run] = l
	w.count(&l, +1)
	look.queue.took(w)
	if look.class == store.Critical && w.kept > 0 {
		w.kept-- // it consumed a preempted slot
	}
}

// leased records an applied lease's fence and queues its grant for assign.
func (r *roster) leased(st *store.State, e *store.Event) {
	l, known := r.leases[e.Run.ID]
	reserved := known && l.session == e.Session
	if !reserved { // granted by another leader
		if known {
			r.release(e.Run.ID, l)
		}
		l = r.take(e.Run)
		if w := r.workers[e.Session]; w != nil {
			w.count(&l, +1)
		}
	}
	l.fence = e.Fence
	if !reserved || l.trial { // otherwise reserve has accounted for it
		l.follow(st)
	}
	r.leases[e.Run.ID] = l
	r.giving(e.Run, st.Meta().Elapsed)

	if !st.Newest(e.Run) { // a later event in the entry ended the lease
		return
	}
	w := r.workers[e.Session]
	if w == nil { // detached while the lease was in flight
		r.orphan(st, e.Run, st.Meta().Elapsed)
		return
	}
	if r.grants == nil {
		r.grants, r.at = make(map[*worker][]Grant), r.cfg.now()
	}
	r.grants[w] = append(r.grants[w], Grant{Run: e.Run, In: r.at.until(e.Run)})
}

// assign delivers the entry's grants.
func (r *roster) assign() {
	for w, grants := range r.grants {
		w.Assign(grants)
	}
	r.grants = nil
}

// permitChanged handles a run that yields or reacquires its concurrency permit.
func (r *roster) placed(e *store.Event) {
	l, ok := r.leases[e.Run.ID]
	if !ok || l.fence != e.Fence {
		return
	}
	r.backlog.count(&l, -1)
	l.place = e.Run.Place
	r.backlog.count(&l, +1)
	l.letGo()
	r.leases[e.Run.ID] = l
}

// ended releases a lease, and notifies the worker if it may have been revoked.
func (r *roster) ended(e *store.Event) {
	if l, ok := r.leases[e.Run.ID]; ok && l.fence == e.Fence {
		r.release(e.Run.ID, l)
	}
	w := r.workers[e.Session]
	if w == nil {
		return
	}
	switch e.Outcome {
	case store.OutcomeCanceled, store.OutcomeTimedOut, store.OutcomeCrashed, store.OutcomeInterrupted:
		w.Cancel(e.Run, e.Fence)
	default: // the worker reported this outcome itself
	}
}

// recordDuration updates the task's moving average, weighting the new sample by 0.1.
func (r *roster) ran(run *store.Run) {
	if run.Started == 0 {
		return
	}
	took, before := time.Duration(run.Finished-run.Started), r.took[run.Spec.Task]
	if before != 0 {
		took = before + (took-before)/10
	}
	r.took[run.Spec.Task] = max(took, 1)
}

// rejected releases the leases that Apply rejected, and returns their runs.
func (r *roster) refused(st *store.State, l *store.Lease, res *store.Result) (runs []store.RunID) {
	if w := r.workers[l.Session]; w != nil && res.Code == store.CodeSessionGone && !w.retired {
		w.retired = true
		r.backlog.turned()
	}
	for i, id := range l.Runs {
		if res.Code == store.OK && res.Each[i] == store.OK {
			continue
		}
		if held, ok := r.leases[id]; ok && held.fence == 0 {
			r.release(id, held)
			held.follow(st)
			runs = append(runs, id)
		}
	}
	return runs
}

// keep restores a lease that [leaseTracker.settle] released for a report that was
// then rejected.
func (r *roster) keep(st *store.State, id store.RunID) {
	run := st.LiveRun(id)
	if _, known := r.leases[id]; !known && run != nil && run.State == store.Running {
		r.adopt(st, run, st.Meta().Elapsed)
	}
}

// recallLock notifies a lock's holder that its run was canceled. The lock stays
// held until the holder releases it.
func (r *roster) askBack(run *store.Run) {
	if run == nil || run.State != store.Running || run.Spec.Task != store.Locks {
		return
	}
	if w := r.workers[run.Session]; w != nil {
		w.Preempt(run, run.Fence)
	}
}

// release drops an applied or proposed lease.
func (r *roster) release(run store.RunID, l lease) {
	delete(r.leases, run)
	delete(r.givers, run)
	r.backlog.end(&l)
	if w := r.workers[l.session]; w != nil {
		w.count(&l, -1)
	}
}

// settle optimistically releases the leases of reported attempts, so that the same
// entry can grant the next runs, and stamps the backoff of failures.
func (r *roster) settle(st *store.State, c *store.Complete) {
	for i := range c.Reports {
		rep := &c.Reports[i]
		l, ok := r.leases[rep.Run]
		if !ok || l.fence != rep.Fence {
			continue
		}
		r.backlog.tried(&l, rep.Outcome)
		r.release(rep.Run, l)
		if len(r.backlog.canaries) > 0 {
			if run := st.LiveRun(rep.Run); run != nil && r.backlog.canaries[run.Spec.Task] != nil {
				r.tested(run, l.session, r.backlog.canaries[run.Spec.Task].fault(rep))
			}
		}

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

// endOrphans revokes the orphaned leases that are due.
func (r *roster) endOrphans(e *draft) {
	left := r.orphans[:0]
	ended := 0
	for _, o := range r.orphans {
		l, ok := r.leases[o.run]
		switch {
		case !ok || l.fence != o.fence || r.workers[o.session] != nil:
		case o.due > e.elapsed || ended >= maxOrphans:
			left = append(left, o)
		default:
			ended++
			r.endLease(e, o)
		}
	}
	r.orphans = left
}

func (r *roster) endLease(e *draft, o orphan) {
	run := e.st.LiveRun(o.run)
	if run == nil || run.Fence != o.fence {
		return
	}
	// Do not blame the canary for a worker killed while draining, or for an idle handler.
	if ses, _ := e.st.Session(o.session); !ses.Stops && run.Place == store.PlaceHeld {
		r.tested(run, o.session, "its process was lost")
	}
	e.add(store.Command{Kind: store.KindEndLease, EndLease: &store.EndLease{
		Run: o.run, Fence: o.fence, Reason: store.WorkerLost,
		Backoff: run.Spec.Retry.Delay(run.Crashes+1, r.cfg.Random()),
	}})
}

func (r *roster) sessionForgotten(session uint64) {
	delete(r.dead, session)
	delete(r.gears, session)
	delete(r.silent, session)
}

// forgetSessions removes ended sessions that have no leases.
func (r *roster) forgetSessions(e *draft) {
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

// next returns the ns until the next revocation, capped at sleep.
func (r *roster) next(now moment, sleep int64) int64 {
	for _, o := range r.orphans {
		sleep = min(sleep, o.due-now.elapsed)
	}
	return sleep
}
