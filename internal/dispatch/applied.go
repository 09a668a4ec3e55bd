package dispatch

import (
	"bytes"

	"github.com/escapement-go/scheduler/store"
)

// Applied updates the dispatcher after a log entry was applied, possibly one from
// an earlier leader. The caller holds the state lock.
func (d *Dispatcher) Applied(st *store.State, b *store.Batch, results []store.Result, events []store.Event) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if !d.leading {
		return
	}

	d.audits.applied(b)
	if d.tryLocked(func() { d.apply(st, b, results, events) }) {
		d.repairs.unproven = false
		return
	}
	d.repairLocked(st, true, st.Meta().Elapsed)
	d.repeatRevocations(st, b, events)
}

func (d *Dispatcher) apply(st *store.State, b *store.Batch, results []store.Result, events []store.Event) {
	now := appliedAt(st)
	d.limits.advance(now.elapsed)
	d.stalls.changed(now.elapsed)
	d.trials.follow(st, now.elapsed)
	for i := range min(len(b.Commands), len(results)) {
		d.handleResult(st, &b.Commands[i], &results[i])
	}
	for i := range events {
		d.handleEvent(st, &events[i], now)
	}
	d.followStopping(st, stoppingIn(st).Changed())
	d.followAdmissions(st, now)
	d.tracker.assign()
	d.tracker.claims.next = now.elapsed // the entry may have opened a claimant's gates
	d.tracker.followRevoked(st, now.elapsed)
	d.tracker.updateResuming(now.elapsed)
	d.limits.setSlots(st.Slots())
	d.updateQuotaReservations(st, now)

	if d.needsRebuild || d.correcting && !st.CorrectingLeap() {
		d.lead(st, true)
	}
	if d.correcting = st.CorrectingLeap(); !d.correcting && st.Meta().Leap != d.timers.leap {
		d.clockLeapChanged(st, b.False, now)
	}
	d.needsEntries = needsEntries(st)
	d.takeover.follow(st)
	d.compact(st, now)
	d.auditIfDue(st, now)
	d.wakeIfDueLocked() // even without events: a reverted lease may unblock runs
}

// handleResult updates the dispatcher with the result of command c. The dispatcher
// assumes that a proposed command will succeed, so a rejection must undo that
// bookkeeping. It also handles the successful commands that emit no event.
func (d *Dispatcher) handleResult(st *store.State, c *store.Command, res *store.Result) {
	switch {
	case c.Lease != nil && (res.Code != store.OK || res.Each != nil):
		for _, id := range c.Lease.Runs {
			d.limits.followHolds(st, st.LiveRun(id))
		}
		for _, id := range d.tracker.rejected(st, c.Lease, res) {
			if r := st.LiveRun(id); r != nil && r.State == store.Scheduled {
				d.timers.arm(st, r, appliedAt(st))
			}
			d.tracker.keep(st, id)
		}
	case c.Complete != nil && (res.Code != store.OK || res.Each != nil):
		for i := range c.Complete.Reports {
			d.tracker.keep(st, c.Complete.Reports[i].Run)
			d.limits.followHolds(st, st.LiveRun(c.Complete.Reports[i].Run))
		}
	case c.Kind == store.KindCancel && res.Code == store.OK:
		d.tracker.recallLock(st.LiveRun(c.Run.ID))
	case c.Lose != nil, c.EndLease != nil, c.Acquit != nil:
		d.quarantines.stale = true // the worker may have returned while the entry was in flight
	case c.Move != nil && res.Code == store.OK:
		d.tracker.startMove(st, c.Move)
	case c.Tick != nil && res.Code != store.OK:
		d.timers.tickRejected(st, c.Tick, res)
	case c.Start != nil && res.Code != store.OK:
		d.timers.startRejected(st, c.Start, res)
	case c.QueuePart == store.QueueKeyShut && c.Queue != nil:
		if k := d.limits.key(store.KeyNamed(c.Queue.Name)); k != nil {
			k.syncBreaker(st, st.Meta().Elapsed)
		}
	case c.Defaults != nil, c.Open != nil, c.End != nil:
		d.timers.ticks.checkSoon()
		d.placements.follow(st)
	case c.Cluster != nil, c.Varying != nil:
		d.placements.follow(st)
	case c.Rearm != nil:
		d.timers.rearmRejected(st, c.Rearm)
	case c.Record != nil && c.Record.Record.Space == Canaries:
		d.needsRebuild = d.canaries.recordChanged(st, &c.Record.Record, res) || d.needsRebuild
		d.canaries.checkSoon(st.Meta().Elapsed)
	case c.Schedule != nil && res.Code == store.OK && !c.Schedule.Keep && c.Schedule.Canary == nil:
		d.timers.checkCalendars(st, c.Schedule)
	}
}

func (d *Dispatcher) handleEvent(st *store.State, e *store.Event, now clockReading) {
	if e.Run != nil {
		d.quarantines.track(e.Run)
		d.restarted.track(e.Run)
	}
	if e.Run != nil && e.Run.Key != "" {
		d.tracker.followHeldKey(e.Run)
	}
	if e.Run != nil && len(e.Run.Spec.Labels) > 0 {
		d.shards.track(e.Run)
	}
	if e.Fence != 0 {
		d.limits.followHolds(st, e.Run)
	}

	switch e.Kind {
	case store.EventEnqueued, store.EventRescheduled:
		d.runPending(st, e, now)
	case store.EventSteps:
		if e.Run.AtSite() {
			d.tracker.resendToSite(e.Run)
		}
		if e.Run.State == store.Scheduled && st.Newest(e.Run) {
			d.timers.arm(st, e.Run, now) // it may have been released earlier in the entry
		}
	case store.EventLeased:
		d.timers.watch(e.Run)
		d.tracker.leased(st, e)
		d.canaries.checkSoon(now.elapsed)
		delete(d.stalls.suspects, e.Run.Spec.Queue)
	case store.EventFinished:
		d.runFinished(st, e)
	case store.EventYielded, store.EventResuming, store.EventResumed:
		d.tracker.permitChanged(e)
	case store.EventRunPaused:
		d.limits.paused(st, e.Run.ID)
	case store.EventRunResumed:
		d.timers.resumed(st, e.Run.ID, now)

	case store.EventScheduleSet:
		d.timers.scheduleSet(st, e)
		d.canaries.watch(e.Schedule, now.elapsed)
	case store.EventScheduleGone:
		d.timers.scheduleGone(e.Schedule)
	case store.EventCalendarSet:
		d.timers.calendarSet(st, e.Calendar.Name)
	case store.EventQueueSet:
		d.tracker.limitsChanged = true
		if d.ready.setQueue(st, e.Queue) {
			d.needsRebuild = true
		}

	case store.EventTenantSet:
		d.tracker.limitsChanged = true
		d.ready.setTenant(st, e.Queue)

	case store.EventSessionOpened, store.EventClusterSet:
		d.ready.strays = true
		if d.tracker.sessionsChanged(st) {
			d.ready.setWorkers(d.tracker.workers)
		}
		d.timers.queries.retryNow()
	case store.EventSessionEnded:
		if ses := d.tracker.sessions[e.Session]; ses != nil && ses.Site != nil {
			d.tracker.loadSessions(st)
			d.ready.setWorkers(d.tracker.workers)
		}
		d.tracker.sessionForgotten(e.Session)
		delete(d.shards.detachedAt, e.Session)
	default: // irrelevant to dispatch
	}
}

func (d *Dispatcher) runPending(st *store.State, e *store.Event, now clockReading) {
	if d.keepsPosition(e) {
		d.timers.watch(e.Run) // the call restarted ExpireAfter
		return
	}

	if e.Fence != 0 {
		d.tracker.ended(e)
		if e.Outcome.ReturnsStart() {
			d.limits.startReturned(st, e.Run)
		}
	} else if e.Kind == store.EventRescheduled {
		d.timers.stale++ // it may have a timer for its old due time
	}
	if e.Previous != nil {
		d.ready.ended(st, e.Previous)
	}

	// A later event in the entry supersedes this one and arms the run, unless it
	// is a merged call that keeps the run's position.
	if st.Newest(e.Run) {
		d.timers.arm(st, e.Run, now)
	} else if e.Run.Debouncing() {
		if r := st.LiveRun(e.Run.ID); r != nil && r.State == store.Scheduled {
			d.timers.arm(st, r, now)
		}
	}
}

// keepsPosition reports whether e updated a debounced run without changing its due
// time or options. The run's timer or ready queue entry is then still valid. Adding a
// second one would make [Dispatcher.Ready] count the run twice.
func (d *Dispatcher) keepsPosition(e *store.Event) bool {
	old, r := e.Previous, e.Run
	if old == nil || !old.Debouncing() || old.Due != r.Due || old.Clock != r.Clock || d.timers.inDoubt(old) {
		return false
	}
	return old.Spec == r.Spec || bytes.Equal(old.Spec.Encode(), r.Spec.Encode()) // equal specs are not always shared
}

func (d *Dispatcher) runFinished(st *store.State, e *store.Event) {
	d.timers.unwatch(e.Run)
	if e.Fence != 0 {
		if e.Outcome == store.OutcomeTimedOut { // no report follows
			d.tracker.judgeCanary(e.Run.Spec.Task, e.Session, &store.Report{Outcome: e.Outcome})
		}
		d.tracker.ended(e)
		d.tracker.recordDuration(e.Run)
	} else {
		d.timers.stale++ // its timer, if any, is now stale
		d.ready.ended(st, e.Run)
	}
	d.timers.freed(st, e.Run)
}

// Dropped rebuilds the dispatcher from the state. Call it, with the state lock held,
// when a proposed Raft log entry failed to commit or its outcome is unknown.
func (d *Dispatcher) Dropped(st *store.State) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.leading {
		d.rebuildLocked(st, true)
	}
}

// clockLeapChanged updates the timers when the estimate of the cluster's downtime
// changes. After an outage, the cluster advances its clock by that estimate (see
// [store.Leap]). If the estimate proves too long, due times on that clock are
// corrected. untrue is the excess in ns, or 0 if there was none.
func (d *Dispatcher) clockLeapChanged(st *store.State, untrue int64, now clockReading) {
	before := d.timers.leap
	d.timers.leap = st.Meta().Leap
	d.setClockHold(st, now)
	switch {
	case untrue > 0:
		d.lead(st, true) // all due times on that clock have changed
	case d.timers.leap == nil:
		d.pruner.by = d.pruner.next // pruning was suspended
		d.armRuns(st, now, func(r *store.Run) bool { return r.More != nil && before.Passed(r.Deadline()) })
	default: // affected runs are skipped when popped
	}
}

// compact rebuilds all timers once most of them are stale, or some are in the wrong lane.
func (d *Dispatcher) compact(st *store.State, now clockReading) {
	if !d.timers.needsCompaction(st.Live()) && !d.timers.ticks.outdated(st, now.elapsed) {
		return
	}
	d.timers.clear(now)
	d.ready.clear(d.tracker.workers)
	d.armRuns(st, now, func(*store.Run) bool { return true })
	d.timers.armAll(st, now.elapsed)
}
