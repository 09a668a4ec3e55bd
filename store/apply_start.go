package store

import (
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/format"
)

// scheduledRunCreator creates a schedule's runs, for its ticks and for manual starts.
type scheduledRunCreator struct {
	*stateMachineContext
	runs            *runTable
	calendars       *calendarTable
	schedules       *scheduleTable
	sessions        *sessionTable
	tickRecorder    *tickOutcomeRecorder
	scheduleHandler *scheduleCommandHandler
	finalizer       *runFinalizer
}

func (s *scheduledRunCreator) runNow(c *RunNow) Result {
	old := s.schedules.Schedule(c.Schedule)
	switch {
	case old == nil:
		return Result{Code: CodeNotFound, Text: c.Schedule}
	case !c.Run.Valid():
		return Result{Code: CodeInvalid, Run: c.Run, Text: "run ID is not a UUIDv7"}
	case s.runs.LiveRun(c.Run) != nil || s.runs.recent.addedAfter(c.Run, 0): // a duplicate call
		return Result{Code: CodeConflict, Run: c.Run}
	}

	n := *old
	r := s.newRun(&n, *c)
	blocker, decision := n.checkOverlap(WaitManual, s.runs.queues.stopping)
	if reason := s.runs.queues.oversizedReason(r.Spec); reason != "" {
		return Result{Code: CodeInvalid, Text: reason}
	}
	if full := s.checkQuota(r.Spec, &n, decision); full != nil {
		return *full
	}
	tenant := s.runs.queues.ensure(TenantQueue(r.Spec.Tenant))
	if res := s.runs.queues.checkRequestRate(tenant, s.meta.Elapsed); res.Code != OK {
		return res
	}

	if decision == decisionReplace && !s.replaceLive(&n) {
		decision = decisionQueue
	}
	switch decision {
	case decisionSkip:
		return Result{Code: CodeOverlap, Run: blocker, Text: n.skipReason()}
	case decisionQueue:
		s.queueRun(&n, r, 0)
	case decisionReplace, decisionStart:
		r.More.setStartDeadline(r.Spec, r.Due)
		s.addRun(&n, r)
	}

	s.runs.queues.chargeRequests(tenant, 1)
	s.schedules.publish(&n)
	return Result{Run: c.Run}
}

// quotaRetryDelay is how long, in ns, a tick blocked by a quota waits before a retry.
const quotaRetryDelay = int64(10 * time.Second)

// startQueued starts as many of a schedule's queued runs or ticks as its overlap policy allows.
func (s *scheduledRunCreator) startQueued(c *StartCommand) Result {
	old := s.schedules.Schedule(c.Schedule)
	switch {
	case old == nil:
		return Result{Code: CodeNotFound, Text: c.Schedule}
	case len(old.Waiting) == 0 || old.Waiting[0] != c.Wait, len(s.runs.queues.stopping.BlockingSchedule(old)) > 0:
		return Result{Code: CodeConflict, Text: c.Schedule}
	case !c.valid():
		return Result{Code: CodeInvalid, Text: c.Schedule}
	}

	n := *old
	overQuota := func(tick int64) bool { // an expired tick proceeds, so that it is recorded as missed
		return !c.Wait.Kind.OfRun() && !s.queuedTickExpired(old, &c.Wait, tick) && s.checkQuota(s.schedules.defaults.RunOptions(old.Spec, 0), old, decisionStart) != nil
	}
	if overQuota(c.Wait.From) {
		n.Waiting = slices.Clone(n.Waiting)
		n.Waiting[0].At = s.after(quotaRetryDelay)
		s.schedules.publish(&n)
		return Result{}
	}
	nextTick, started := c.Left, 0
	for i := range c.Ticks {
		if n.Room() == 0 || c.Wait.Kind.OfTrigger() && n.reachedMaxRuns() || overQuota(c.Ticks[i].Nominal) {
			nextTick = c.Ticks[i].Nominal
			break
		}
		if c.Wait.Kind.OfRun() {
			s.startRun(&n, &c.Wait, c.Ticks[i])
		} else {
			s.startTick(&n, &c.Wait, c.Ticks[i])
		}
		if c.Wait.Kind == WaitMissed {
			n.freeQueuePlace()
		}
		started++
	}

	// The remaining ticks keep their position and pace.
	switch {
	case started == 0:
		return Result{Code: CodeConflict, Text: c.Schedule}
	case nextTick != 0:
		n.Waiting = slices.Clone(n.Waiting)
		n.Waiting[0].From = nextTick
		n.Waiting[0].At = s.after(c.Wait.Pace)
	default:
		n.Waiting = append([]Wait(nil), n.Waiting[1:]...) // nil if it is empty
		if len(n.Waiting) > 0 && n.Waiting[0].Kind == c.Wait.Kind {
			n.Waiting[0].At = max(n.Waiting[0].At, s.after(c.Wait.Pace)) // the pace applies across spans
		}
	}

	if n.reachedMaxRuns() {
		s.scheduleHandler.stopAtMaxRuns(&n)
	}
	n.dropUnusedTriggers()
	s.schedules.publish(&n)
	return Result{}
}

// startRun starts the run w.Run, which had to wait for an earlier run of schedule n.
// The schedule may have changed during that wait. A manually started run takes the
// schedule's current input and options, except those that an operator has changed.
// A retried run keeps its own.
func (s *scheduledRunCreator) startRun(n *Schedule, w *Wait, start RunNow) {
	r := s.runs.LiveRun(w.Run)
	next := r.mutableCopy()
	next.Due = s.meta.Elapsed
	if w.Kind == WaitManual && r.More.Nominal == 0 { // not a replacement created by a tick
		fresh := s.newRun(n, start)
		fresh.More.Steps = r.Steps() // keep its pause and signals
		fresh.More.PriorFence = r.More.PriorFence
		next.Spec, next.Input, next.Key, next.More = fresh.Spec, fresh.Input, fresh.Key, fresh.More
		s.scheduleHandler.keepOverrides(&next, r, r.overridden())
	}
	next.More.setStartDeadline(next.Spec, next.Due)
	next.setDeadline(next.Due)
	s.finalizer.suspendDeadlines(&next)
	s.runs.publish(r, &next, EventRescheduled)
	n.Live = append(slices.Clip(n.Live), r.ID)
}

func (s *scheduledRunCreator) startTick(n *Schedule, w *Wait, start RunNow) {
	clock := n.TriggerOf(w).TickClock()
	t := Tick{
		Schedule: n.ledgerID(clock), From: start.Nominal, To: start.Nominal, Outcome: TickRan, Run: start.Run,
		Backfill: w.Kind == WaitBackfill, Reason: waitReasons[w.Kind], Late: max(s.now(clock)-start.Nominal, 0),
	}

	// Expiry counts from the nominal time, or from now for a backfill.
	r := s.newRun(n, start)
	if w.Since != 0 {
		s.scheduleHandler.keepTickZone(r, n, n.TriggerOf(w).zoneName())
	}
	r.More.Late = w.Kind == WaitMissed
	from := r.Due
	if w.Kind.OfTrigger() {
		from = s.elapsedAt(clock, start.Nominal)
		s.clampPeriod(n, r)
	}
	r.More.setStartDeadline(r.Spec, from)

	switch {
	case s.runs.LiveRun(start.Run) != nil:
		t.Outcome, t.Run, t.Reason, t.Late = TickBlocked, RunID{}, idInUse, 0
	case s.expired(r.More):
		t.Outcome, t.Run, t.Reason, t.Late = TickMissed, RunID{}, HadExpired, 0
	case n.tooOld(w, t.Late):
		t.Outcome, t.Run, t.Reason, t.Late = TickMissed, RunID{}, TooOld, 0
	default:
		s.addRun(n, r)
		t.Version = r.More.Version
	}

	s.tickRecorder.write(n, t)
	if t.Outcome == TickRan && w.Kind.OfTrigger() {
		n.Fired++
	}
}

func (s *scheduledRunCreator) queuedTickExpired(sc *Schedule, w *Wait, tick int64) bool {
	return sc.queuedTickExpired(s.schedules.defaults.RunOptions(sc.Spec, 0), w, s.now(sc.TriggerOf(w).TickClock())-tick)
}

// queuedTickExpired reports whether the schedule's tick w has waited too long to run.
// late is how overdue the tick is, in ns, and spec holds the options of its run.
func (sc *Schedule) queuedTickExpired(spec *Spec, w *Wait, late int64) bool {
	limit := spec.ExpireAfter
	return sc.tooOld(w, late) || w.Kind.OfTrigger() && limit > 0 && late >= limit
}

// BlockingQuota reports whether the schedule's next queued tick cannot start
// because its queue or tenant has reached MaxWaiting. If so, queue names the full
// queue. For a tenant, it is the reserved name that [TenantQueue] returns. A tick
// that is too late to run does not count as blocked.
func (s *State) BlockingQuota(sc *Schedule, now Moment) (queue string, blocked bool) {
	if !s.queueTable.hasQuotas || len(sc.Waiting) == 0 || sc.Waiting[0].Kind.OfRun() {
		return "", false
	}
	w, at := &sc.Waiting[0], now.Elapsed
	if sc.TriggerOf(w).TickClock() == Wall {
		at = now.Wall
	}
	spec := s.RunOptions(sc.Spec, now.Elapsed)
	if sc.queuedTickExpired(spec, w, at-w.From) {
		return "", false
	}

	for _, name := range [...]string{spec.Queue, TenantQueue(spec.Tenant)} {
		if s.queueTable.fullReason(s.queueTable.peek(name), 1) != "" {
			return name, true
		}
	}
	return "", false
}

// tooOld reports whether a missed tick in the backlog entry w is now too old to run.
// late is the tick's age in ns, and the limit is the schedule's MaxAge. Under CatchUpAll
// the result is always false, because that policy checks the age when queuing the tick.
func (sc *Schedule) tooOld(w *Wait, late int64) bool {
	return w.Kind == WaitMissed && sc.CatchUp != CatchUpAll && sc.MaxAge > 0 && late > sc.MaxAge
}

func (s *scheduledRunCreator) backfill(c *Backfill) Result {
	old := s.schedules.Schedule(c.Schedule)
	switch {
	case old == nil:
		return Result{Code: CodeNotFound, Text: c.Schedule}
	case old.Version != c.Version || old.Backfills != c.Before:
		return Result{Code: CodeConflict, Text: c.Schedule}
	case len(old.Waiting)+len(c.Spans) > maxWaiting:
		return Result{Code: CodeFull, Text: fmt.Sprintf("%d spans of ticks wait for their turn already", len(old.Waiting))}
	}

	n := *old
	n.Backfills++
	last := int64(math.MinInt64)
	for _, span := range c.Spans {
		if span.From <= last || span.To < span.From || n.Next != 0 && span.To >= n.Next || c.Pace < 0 {
			return Result{Code: CodeInvalid, Text: c.Schedule}
		}
		last = span.To
		n.markPastDecided(span.From, span.To)
		n.queueStart(Wait{Kind: WaitBackfill, From: span.From, To: span.To, At: s.meta.Elapsed, Pace: c.Pace})
	}

	s.schedules.publish(&n)
	return Result{}
}

func (s *scheduledRunCreator) deleteSchedule(d *DeleteSchedule, operation RunID, author string) Result {
	const reason = "the schedule was deleted"
	old := s.schedules.Schedule(d.ID)
	switch {
	case old == nil:
		return s.scheduleHandler.takeOverDeletion(d, operation)
	case d.App != "" && (d.App != old.App || d.Gen < old.Gen):
		return Result{Code: CodeConflict, Text: "the schedule was declared by another application, or a later generation"}
	}

	n := *old
	s.scheduleHandler.dropQueuedTicks(&n, reason)
	overdue := s.scheduleHandler.dropOverdueTicks(&n, reason)
	requested := n.Waiting

	tombstone := n // tick events refer to n and need its spec
	tombstone.Spec, tombstone.Input, tombstone.Meta, tombstone.Canary, tombstone.Succeeded = nil, nil, nil, nil, nil
	tombstone.Waiting, tombstone.Earlier, tombstone.HasOlderRun = nil, nil, false
	tombstone.Next, tombstone.Deleted = 0, max(s.meta.Elapsed, 1)
	if d.App != "" && format.ReturningSchedules.Open(s) {
		tombstone.Succeeded = n.Succeeded
		tombstone.Pruned = &PrunedSchedule{Spec: n.Spec, Input: n.Input, Meta: n.Meta, Canary: n.Canary, Next: n.Next}
	}
	if format.RemovalAuthors.Open(s) {
		tombstone.Deletion = &ScheduleDeletion{Author: author, At: s.meta.Wall}
	}
	tombstone.recordDeletion(&n, operation, s.scheduleHandler.owedTicks(old, overdue))

	s.schedules.set(&tombstone)
	s.emit(Event{Kind: EventScheduleGone, Schedule: old})
	if d.App != "" {
		s.cancelCatchUp(old, reason)
	}

	// Cancel queued runs. Queued backfills only emit an event, so their ledger rows
	// keep the original outcome.
	for _, w := range requested {
		if w.Kind.OfRun() {
			s.finalizer.cancel(s.runs.LiveRun(w.Run), "canceled: "+reason+" before its turn came")
			continue
		}
		t := Tick{Schedule: old.ledgerID(old.TriggerOf(&w).TickClock()), From: w.From, To: w.To, Outcome: TickMissed, Reason: reason, Backfill: true}
		s.tickRecorder.emitTick(old, &t)
	}
	return Result{N: s.scheduleHandler.lastImminentStart(old)}
}

// catchUpThreshold is how overdue, in ns, a tick must be to count as missed and run as
// a catch-up. It is longer than a leader election takes.
const catchUpThreshold = int64(10e9)

// cancelCatchUp cancels the unstarted catch-up runs of a schedule that is being deleted.
// Such runs exist when a restart catches up on missed ticks before the application
// deletes the schedule.
func (s *scheduledRunCreator) cancelCatchUp(sc *Schedule, reason string) {
	for _, id := range sc.Live {
		r := s.runs.LiveRun(id)
		if r == nil || r.hasStarted() || !r.More.Late {
			continue
		}
		s.finalizer.cancel(r, "canceled: "+reason+" before it began")
		s.tickRecorder.write(sc, Tick{From: r.More.Nominal, To: r.More.Nominal, Outcome: TickMissed, Reason: reason, Run: id})
	}
}

// newRun returns a run of sc that is due now, without adding it to the state.
// req.Nominal is the scheduled time, or 0 for a manual start.
func (s *scheduledRunCreator) newRun(sc *Schedule, req RunNow) *Run {
	r := &Run{
		ID: req.Run, Spec: sc.Spec, Input: sc.Input, Clock: Elapsed, Due: s.meta.Elapsed, Created: s.meta.Wall,
		More: &RunMore{Meta: sc.Meta, Schedule: sc.ID, Version: sc.Version, Nominal: req.Nominal},
	}
	r.More.OncePer = sc.Trigger.OncePer != 0 && format.InheritedTicks.Open(s)

	if c := sc.Canary; req.Nominal != 0 && sc.usesCanary(req.Nominal) {
		r.Spec, r.Input, r.More.Meta, r.More.Version = c.Spec, c.Input, c.Meta, c.Version
	}

	r.Spec, r.More.Meta = s.schedules.defaults.forRun(r.Spec, r.More.Meta)
	r.Key = r.Spec.Key
	r.More.Tracked = format.ScheduleCorrections.Open(s)
	if r.Spec.Timeout == 0 || r.More.Tracked {
		r.More.Limit = max(req.Limit, 0)
	}

	switch now := s.now(sc.Trigger.TickClock()); {
	case req.Before != 0:
		r.More.Since = req.Before
	case req.Nominal == 0: // the period is empty if the first one starts in the future
		r.More.Since = min(sc.Done, now)
	case sc.Done < req.Nominal:
		r.More.Since = sc.Done
	}
	return r
}

// clampPeriod prevents a time range from being processed twice. A scheduled run processes
// the period from the schedule's last success to the run's own tick. Suppose the 10:00
// tick is delayed, and a manual run from 10:05 succeeds first. That run covered the whole
// period, so the tick's run r gets an empty one. Successes that a wrong clock dated in
// the future are ignored.
func (s *scheduledRunCreator) clampPeriod(n *Schedule, r *Run) {
	if m := r.More; m.Since == 0 && n.Done >= m.Nominal && n.Done <= s.now(n.Trigger.TickClock())+maxLeaseLead {
		m.Since = m.Nominal
	}
}

// addRun stores the new run r and adds it to schedule n. The caller must store n.
func (s *scheduledRunCreator) addRun(n *Schedule, r *Run) {
	r.setDeadline(r.Due)
	s.runs.publish(nil, r, EventEnqueued)
	n.Live = append(slices.Clip(n.Live), r.ID)
}

// queueRun stores the new run r and queues it behind the schedule's active runs. It
// starts no earlier than the monotonic time notBefore, in ns.
func (s *scheduledRunCreator) queueRun(n *Schedule, r *Run, notBefore int64) {
	r.Due, r.More.ExpireAt = Never, 0
	s.runs.publish(nil, r, EventEnqueued)
	n.queueStart(Wait{Kind: WaitManual, Run: r.ID, At: notBefore})
}

// replacedByLaterRun is the error of a run that was canceled in favor of a later one.
const replacedByLaterRun = "canceled: a later run of its schedule took its place"

// replaceLive implements [OverlapReplace]: it cancels the active and queued runs of
// schedule n. It returns false if the new run must wait for the canceled runs' cleanup
// steps or handlers. It modifies n, so the caller must store n afterward.
func (s *scheduledRunCreator) replaceLive(n *Schedule) (free bool) {
	var cleaning []RunID
	for _, id := range n.Live {
		r := s.runs.LiveRun(id)
		if r != nil {
			s.finalizer.cancel(r, replacedByLaterRun)
		}
		atSite := r != nil && r.AtSite()
		if atSite || s.AtLevel(Level2) && s.finalizer.stepIndex.hasCleanup(id) {
			cleaning = append(cleaning, id)
		}
	}

	for s.AtLevel(Level2) && len(n.Waiting) > 0 && n.Waiting[0].Kind == WaitManual {
		s.finalizer.cancel(s.runs.LiveRun(n.Waiting[0].Run), replacedByLaterRun)
		n.Waiting = append([]Wait(nil), n.Waiting[1:]...) // nil if it is empty
	}
	n.Live = cleaning
	return len(cleaning)+len(s.runs.queues.stopping.BlockingSchedule(n)) == 0
}

func (c *StartCommand) valid() bool {
	if c.Wait.Kind.OfRun() {
		return len(c.Ticks) == 1 && c.Ticks[0].Run == c.Wait.Run && c.Ticks[0].Nominal == 0 && c.Left == 0
	}
	for i := range c.Ticks {
		t := &c.Ticks[i]
		if !t.Run.Valid() || t.Nominal < c.Wait.From || i > 0 && t.Nominal <= c.Ticks[i-1].Nominal {
			return false
		}
	}

	n := len(c.Ticks)
	last := c.Left
	if last == 0 && n > 0 {
		last = c.Ticks[n-1].Nominal
	}
	return n > 0 && last >= c.Ticks[n-1].Nominal && last <= c.Wait.To
}

var waitReasons = [...]string{
	WaitQueued: "it waited for an earlier run", WaitMissed: "it was made up", WaitBackfill: "it was backfilled",
}
