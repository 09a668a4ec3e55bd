package dispatch

import "github.com/escapement-go/scheduler/store"

// Applied updates the dispatcher after an entry was applied, possibly one from an
// earlier leader. The caller holds the state lock.
func (d *Dispatcher) Applied(st *store.State, b *store.Batch, results []store.Result, events []store.Event) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if !d.leading {
		return
	}

	now := appliedAt(st)
	d.backlog.rouse(now.elapsed)
	for i := range min(len(b.Commands), len(results)) {
		d.answered(st, &b.Commands[i], &results[i])
	}
	for i := range events {
		d.follow(st, &events[i], now)
	}
	d.roster.assign()
	d.backlog.setSlots(st.Slots())

	if d.astray {
		d.lead(st, true)
	}
	if st.Meta().Leap != d.agenda.leap {
		d.leapt(st, b.False, now)
	}
	d.cutting = st.Cutting()
	d.compact(st, now)
	d.nudge() // even without events: a reverted lease may unblock runs
}

// handleResult reverts the optimistic bookkeeping of a rejected command, and
// handles the results that produce no event.
func (d *Dispatcher) answered(st *store.State, c *store.Command, res *store.Result) {
	switch {
	case c.Lease != nil && (res.Code != store.OK || res.Each != nil):
		for _, id := range d.roster.refused(st, c.Lease, res) {
			if r := st.LiveRun(id); r != nil && r.State == store.Scheduled {
				d.agenda.arm(r, appliedAt(st))
			}
			d.roster.keep(st, id)
		}
	case c.Complete != nil && (res.Code != store.OK || res.Each != nil):
		for i := range c.Complete.Reports {
			d.roster.keep(st, c.Complete.Reports[i].Run)
		}
	case c.Kind == store.KindCancel && res.Code == store.OK:
		d.roster.askBack(st.LiveRun(c.Run.ID))
	case c.Tick != nil && res.Code != store.OK:
		d.agenda.tickRefused(st, c.Tick, res)
	case c.Start != nil && res.Code != store.OK:
		d.agenda.startRefused(st, c.Start, res)
	case c.Rearm != nil:
		d.agenda.rearmRefused(st, c.Rearm)
	case c.Record != nil && c.Record.Record.Space == Canaries:
		d.astray = d.backlog.canarySet(st, &c.Record.Record, res) || d.astray
	case c.Schedule != nil && res.Code == store.OK && !c.Schedule.Keep && c.Schedule.Canary == nil:
		d.agenda.overtaken(st, c.Schedule)
	}
}

func (d *Dispatcher) follow(st *store.State, e *store.Event, now moment) {
	switch e.Kind {
	case store.EventEnqueued, store.EventRescheduled:
		d.runWaits(st, e, now)
	case store.EventSteps:
		if e.Run.State == store.Scheduled && st.Newest(e.Run) {
			d.agenda.arm(e.Run, now) // it may have been released earlier in the entry
		}
	case store.EventLeased:
		d.agenda.watch(e.Run)
		d.roster.leased(st, e)
	case store.EventFinished:
		d.runEnded(st, e)
	case store.EventYielded, store.EventResuming, store.EventResumed:
		d.roster.placed(e)
	case store.EventRunResumed:
		d.agenda.resumed(st, e.Run.ID, now)

	case store.EventScheduleSet:
		d.agenda.scheduleSet(st, e)
	case store.EventScheduleGone:
		d.agenda.scheduleGone(e.Schedule)
	case store.EventCalendarSet:
		d.agenda.calendarSet(st, e.Calendar.Name)
	case store.EventQueueSet:
		if d.backlog.setQueue(e.Queue) {
			d.astray = true
		}

	case store.EventTenantSet:
		d.backlog.setTenant(e.Queue)

	case store.EventSessionOpened, store.EventClusterSet:
		d.backlog.strays = true
		if d.roster.sessionsChanged(st) {
			d.backlog.muster(d.roster.workers)
		}
		d.agenda.questions.hurry()
	case store.EventSessionEnded:
		d.roster.sessionForgotten(e.Session)
	default: // irrelevant to dispatch
	}
}

// runPending handles a run that was enqueued or rescheduled.
func (d *Dispatcher) runWaits(st *store.State, e *store.Event, now moment) {
	if e.Fence != 0 {
		d.roster.ended(e)
		if e.Outcome.ReturnsStart() {
			d.backlog.startReturned(st, e.Run)
		}
	} else if e.Kind == store.EventRescheduled {
		d.agenda.stale++ // it may have a timer for its old due time
	}
	if st.Newest(e.Run) { // otherwise a later event in the entry supersedes this one
		d.agenda.arm(e.Run, now)
	}
}

func (d *Dispatcher) runEnded(st *store.State, e *store.Event) {
	d.agenda.unwatch(e.Run)
	if e.Fence != 0 {
		d.roster.ended(e)
		d.roster.ran(e.Run)
	} else {
		d.agenda.stale++ // its timer, if any, is now stale
		d.backlog.ended(st, e.Run)
	}
	d.agenda.freed(st, e.Run)
}

// Dropped rebuilds the dispatcher from the state after a batch failed or its
// outcome is unknown. The caller holds the state lock.
func (d *Dispatcher) Dropped(st *store.State) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.leading {
		d.lead(st, true)
	}
}

// clockLeapChanged handles a jump of the elapsed clock that was detected or
// resolved. untrue is the part of the jump that proved false, in ns.
func (d *Dispatcher) leapt(st *store.State, untrue int64, now moment) {
	before := d.agenda.leap
	d.agenda.leap = st.Meta().Leap
	switch {
	case untrue > 0:
		d.lead(st, true) // all due times on that clock have changed
	case d.agenda.leap == nil:
		d.history.by = d.history.next // pruning was suspended
		d.armRuns(st, now, func(r *store.Run) bool { return r.More != nil && before.Passed(r.Deadline()) })
	default: // affected runs are skipped when popped
	}
}

// compact rebuilds all timers once most of them are stale.
func (d *Dispatcher) compact(st *store.State, now moment) {
	if !d.agenda.crowded(st.Live()) {
		return
	}
	d.agenda.clear(now)
	d.backlog.clear(d.roster.workers)
	d.armRuns(st, now, func(*store.Run) bool { return true })
	d.agenda.armAll(st, now.elapsed)
}
