package dispatch

import (
	"iter"

	"github.com/escapement-go/scheduler/internal/storebridge/storeops"
	"github.com/escapement-go/scheduler/store"
)

// Prepare appends the leader's own commands to a batch that is about to be proposed.
// They process schedule ticks, expire runs, revoke lost leases and grant new ones,
// even for runs that the batch creates. The caller holds the state's read lock.
func (d *Dispatcher) Prepare(b *store.Batch, st *store.State) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if !d.leading {
		return
	}

	calls := len(b.Commands)
	for !d.tryLocked(func() { d.prepare(b, st) }) { // repairLocked panics if the fault recurs
		b.Commands = b.Commands[:calls]
		d.repairLocked(st, true, b.Elapsed)
	}
	d.audits.proposed(b)
}

func (d *Dispatcher) prepare(b *store.Batch, st *store.State) {
	e := &logEntryBuilder{clockReading: clockReading{b.Wall, b.Elapsed}, b: b, st: st}
	d.limits.advance(e.elapsed)
	if d.auditIfDue(st, e.clockReading); d.repairs.pending != nil {
		return
	}

	d.ready.pruneRequirements()
	d.limits.forgetKeys()
	calls := b.Commands
	for i := range calls {
		d.stamp(e, &calls[i])
	}
	if d.correcting { // due times and deadlines are still wrong
		return
	}
	d.tracker.updateResuming(e.elapsed)
	d.limits.proposeBreakers(e)
	d.tracker.assignAgain(st)
	e.addUnblocked(calls)

	if d.timers.followClock(e) {
		d.armRuns(st, e.clockReading, func(r *store.Run) bool { return r.Clock == store.Wall })
	}
	if h := d.timers.hold; h != nil && e.elapsed >= h.until {
		d.setClockHold(st, e.clockReading)
	}
	d.timers.recomputeAll(e)
	d.timers.retryQueries(e)
	d.quarantines.acquit(e, d.index.workers)
	d.tracker.endOrphans(e)
	d.tracker.endRevoked(e)
	d.tracker.stopping.expire(e)
	d.tracker.failLost(e)
	d.updateThrottle(e)
	d.timers.decide(e)
	d.ready.dropLocks(e)
	d.shards.cancelLost(e)
	if needsEntries(st) {
		e.add(store.Command{Kind: store.KindExpire, Expire: new(store.Expire)})
	}

	d.tracker.judgeOverdue(e)
	d.canaries.propose(e)
	d.takeover.propose(e)
	d.placements.propose(e, &d.tracker)
	d.index.failures.review(e.elapsed)
	d.updateQuotaReservations(st, e.clockReading)
	d.trials.plan(e)
	if complete := d.grant(e, calls); complete {
		d.checkStalls(st, e.clockReading)
	}
	d.tracker.preempt(e)
	d.tracker.moveRuns(e)
	d.ready.updateReservation(st, e.clockReading)
	if d.pruner.due(e.elapsed) {
		d.prune(e)
	}
	d.limits.sweepIdle(e)
	d.wakeIfDueLocked() // Applied is not called for an empty batch
}

// needsEntries reports whether st has work of which each log entry does a bounded part: canceling
// the steps of a large workflow, or counting the runs for a new objective.
func needsEntries(st *store.State) bool {
	return st.Cutting() || storeops.Table.Objectives(st).Scanning()
}

// stamp fills in the fields of a command that the leader determines.
func (d *Dispatcher) stamp(e *logEntryBuilder, c *store.Command) {
	switch {
	case c.Complete != nil:
		d.tracker.dropLatePayloads(e.st, c.Complete)
		d.tracker.settle(e.st, c.Complete)
	case c.Checkpoint != nil, c.Append != nil:
		d.tracker.dropLateWrites(e.st, c)
	case c.Schedule != nil:
		d.timers.triggers.stamp(e, c.Schedule)
		d.planPeriods(e, c.Schedule)
		d.timers.catchUpBefore(e, c.Schedule)
	case c.RunNow != nil:
		c.RunNow.Limit = fallbackTimeout // another call in the entry may create the schedule
		if sc := e.st.Schedule(c.RunNow.Schedule); sc != nil {
			c.RunNow.Limit = d.timers.triggers.limit(e, sc, 0)
		}
	}
}

// addUnblocked finds the workflows and steps that are unblocked by the attempt results
// in calls. It adds them to e.fresh, the new runs that this log entry may lease, so
// that a workflow needs only one entry per step.
func (e *logEntryBuilder) addUnblocked(calls []store.Command) {
	for r := range e.st.SetFree(reports(calls)) {
		switch {
		case e.st.PausedBy(r) != nil:
		case r.Step != nil && r.Steps() == nil && e.st.StepNeedsAdmission(r.Step.Parent, r.Spec):
		case r.Crashes > 0 || r.Quarantine().Suspect || r.UnreadableTo() != 0: // the gates need more than an uncommittedRun carries
		case r.Step != nil && r.Due == store.Never && r.Steps() == nil:
			if r.Step.Kind == store.StepTask && r.Step.At == 0 {
				e.fresh = append(e.fresh, uncommittedRun{r.ID, r.Spec, r.KeyID(), store.Elapsed, e.elapsed + r.Step.Delay, workflowLine})
			}
		default: // its handler is called again
			e.fresh = append(e.fresh, uncommittedRun{r.ID, r.Spec, r.KeyID(), store.Elapsed, e.elapsed, lineKindOf(r)})
		}
	}
}

func reports(calls []store.Command) iter.Seq[*store.Report] {
	return func(yield func(*store.Report) bool) {
		for i := range calls {
			if c := calls[i].Complete; c != nil {
				for j := range c.Reports {
					if !yield(&c.Reports[j]) {
						return
					}
				}
			}
		}
	}
}

// prune drops expired history, ended sessions without leases, and idle queues.
func (d *Dispatcher) prune(e *logEntryBuilder) {
	d.fair.sweeper.begin()
	d.limits.sweepIdle(e)
	d.pruner.prune(e, d.timers.leap != nil)
	d.tracker.forgetSessions(e)
	d.index.failures.prune(e.elapsed)
}
