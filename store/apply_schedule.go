package store

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/escapement-go/scheduler/internal/format"
)

// scheduleCommandHandler creates, updates and pauses schedules, and tracks the
// outcomes of their runs. [scheduledRunCreator] processes their ticks.
//
// A *Schedule parameter named n is a copy that the method may modify and the caller
// then stores.
type scheduleCommandHandler struct {
	*stateMachineContext
	queues       *queueTable
	sessions     *sessionTable
	calendars    *calendarTable
	runs         *runTable
	schedules    *scheduleTable
	tickRecorder *tickOutcomeRecorder
	finalizer    *runFinalizer
}

func (h *scheduleCommandHandler) put(p *PutSchedule) Result {
	n := *p.Schedule.definition()
	n.App, n.Gen, n.Paused, n.Declared = p.Schedule.App, p.Schedule.Gen, p.Schedule.Paused, p.Declared
	if res := h.validate(&n); res.Code != OK {
		return res
	}
	if res := h.checkPeriodPlan(p); res.Code != OK {
		return res
	}
	n.Spec = h.specs.internSpec(n.Spec)
	h.queues.register(n.Spec.Queue)

	tombstone := h.schedules.DeletedSchedule(n.ID)
	mayCreate := p.Only == 0 && !p.Keep
	if mayCreate && tombstone.Restorable(h.meta.Elapsed) && tombstone.App == n.App {
		return h.restore(tombstone, &n, p)
	}
	return h.update(h.schedules.Schedule(n.ID), &n, p)
}

// update applies the valid definition n of p to the schedule old, which may be nil.
func (h *scheduleCommandHandler) update(old, n *Schedule, p *PutSchedule) Result {
	switch {
	case old == nil && p.Canary != nil:
		return Result{Code: CodeNotFound, Text: n.ID}
	case p.Only != 0 && (old == nil || old.Version != p.Only):
		return Result{Code: CodeConflict, Text: "the schedule is of another version"}
	case p.Keep && old == nil:
		return Result{Code: CodeConflict, Text: "the schedule has no tick to keep"}
	case old == nil:
	case old.App == n.App && n.Gen < old.Gen: // ignore older generations
		return Result{N: old.Version}
	case p.Again(old) || SameDefinition(old, n):
		h.redeclare(old, n, p)
		return Result{N: old.Version}
	case p.Canary != nil:
		return h.startCanary(old, n, p)
	case p.Keep && !KeepsTick(old, n):
		res := Result{Code: CodeConflict, Text: "the schedule does not keep its tick"}
		if format.DeclarationsBeforeCatchUp.Open(h) {
			res.N = 1 // the leader may have set Keep, so the caller should try again
		}
		return res
	}

	converts := old != nil && old.Version == p.Converts
	if !converts { // an upgrade may convert thousands
		if res := h.checkQuota(old, n); res.Code != OK {
			return res
		}
	}
	if res := h.setDependencies(n); res.Code != OK {
		return res
	}
	if !converts {
		h.chargeRequest(n)
	}
	var follows *ScheduleDeletion
	if old == nil {
		if tombstone := h.schedules.DeletedSchedule(n.ID); tombstone != nil {
			follows = tombstone.Deletion
		}
		plan := p.periodPlan(h.schedules.DeletedSchedule(n.ID))
		h.create(n, p.Next, p.Before)
		h.applyPeriodPlan(n, plan)
	} else {
		plan := p.periodPlan(old)
		h.redefine(n, old, p.Next, plan)
		h.applyPeriodPlan(n, plan)
		h.correctStrandedSteps(old, p.Steps)
		if converts {
			n.keepPauseCurrent(old)
		}
	}

	n.ChangedAt, n.Declaration = h.meta.Wall, p.declarationAfter(cmp.Or(old, n), n.Version)
	n.SkipsDrain = p.skipsDrainAfter(old)
	h.saveVersion(&ScheduleVersion{
		Number: n.Number, Version: n.Version, At: h.meta.Wall, Author: p.Author, Note: p.Note, Schedule: n.definition(), Follows: follows,
	})
	h.schedules.publish(n)
	return Result{N: n.Version}
}

// checkQuota checks that replacing schedule old (nil if there is none) with n stays
// within the tenant's limits on schedule count, resources and request rate.
func (h *scheduleCommandHandler) checkQuota(old, n *Schedule) Result {
	tenant := n.Spec.Tenant
	q, adds := h.queues.ensure(TenantQueue(tenant)), old == nil || old.Spec.Tenant != tenant
	if limit := h.queues.limits(q).MaxSchedules; adds && limit > 0 && h.schedules.index.byTenant[tenant].Len() >= int(limit) {
		return Result{Code: CodeQuota, Of: q.Name, Text: fmt.Sprintf("%s has %d schedules, as many as it may", q.displayName(), limit)}
	}
	if n.Declared != 0 { // a deploy may change thousands
		return Result{}
	}
	if reason := h.queues.oversizedReason(h.schedules.defaults.RunOptions(n.Spec, 0)); reason != "" {
		return Result{Code: CodeInvalid, Text: reason}
	}
	return h.queues.checkRequestRate(q, h.meta.Elapsed)
}

func (h *scheduleCommandHandler) chargeRequest(n *Schedule) {
	if n.Declared == 0 {
		h.queues.chargeRequests(h.queues.ensure(TenantQueue(n.Spec.Tenant)), 1)
	}
}

func (h *scheduleCommandHandler) validate(n *Schedule) Result {
	if n.ID == "" {
		return Result{Code: CodeInvalid, Text: "schedule ID is empty"}
	}
	if res := h.sessions.checkSiteOptions(h.schedules.defaults.RunOptions(n.Spec, 0), nil); res.Code != OK {
		return res
	}
	if !h.sessions.KnownTask(n.Spec.Task) {
		return Result{Code: CodeUnknownTask, Text: n.Spec.Task}
	}
	for i := range n.Trigger.Except {
		if name := n.Trigger.Except[i].Calendar; name != "" && h.calendars.byName[name] == nil {
			return Result{Code: CodeNotFound, Text: "calendar " + name}
		}
	}
	return Result{}
}

// create initializes the new schedule n, whose first tick is at time next. The before
// argument is the start of the period that the first run processes; 0 means now.
// If a deleted schedule had the same ID, n inherits its internal number, versions and tick
// history, so that no tick fires twice. Soon after the deletion, it also inherits the last
// success, and before is ignored.
func (h *scheduleCommandHandler) create(n *Schedule, next, before int64) {
	n.CreatedAt, n.Next = h.meta.Wall, next
	if n.Paused {
		n.PausedAt, n.Pause.From = h.meta.Wall, h.now(n.Trigger.TickClock())
	}

	if old := h.schedules.DeletedSchedule(n.ID); old != nil {
		h.schedules.forgetDeleted(n.ID)
		n.Number, n.Version = old.Number, old.Last+1
		n.Last, n.Since = n.Version, n.Version
		n.Decided, n.Loose, n.Ledger, n.Other, n.Done = old.Decided, old.Loose, old.Ledger, old.Other, old.Done
		n.Period = old.Period

		// A manual definition counts as an edit of the last declaration, unless it follows
		// pruning or is a rollback, which names the application. Those must not be pruned.
		unowned := format.ReturningSchedules.Open(h) && (old.Pruned != nil || n.App != "")
		if n.Declared == 0 && !unowned {
			n.Declared, n.Declaration = old.Declared, old.Declaration
		}

		h.switchTrigger(n, old)
		if h.lostLastSuccess(old) {
			n.Done = cmp.Or(before, h.now(n.Trigger.TickClock()))
		}
		if n.Live = h.unfinishedRuns(old); len(n.Live) > 0 && n.fixedDelay() {
			n.Next = 0
		}
		return
	}

	h.meta.Schedule++
	n.Number, n.Version, n.Last, n.Since = h.meta.Schedule, 1, 1, 1
	start := h.triggerStart(n)
	n.Decided, n.Loose = []Span{{start, start}}, nil
	n.Done = cmp.Or(before, h.now(n.Trigger.TickClock()))
}

// triggerStart returns the time after which the new trigger of n has ticks. That is now,
// unless the leader has armed a listed time that has just passed.
func (h *scheduleCommandHandler) triggerStart(n *Schedule) int64 {
	now := h.now(n.Trigger.TickClock())
	if n.Trigger.Kind == TriggerTimes && n.Next != 0 && format.LateTimes.Open(h) {
		return min(now, n.Next-1)
	}
	return now
}

// keepsTicks reports whether replacing trigger a with b leaves a schedule's ticks as they are.
func (h *scheduleCommandHandler) keepsTicks(a, b Trigger) bool {
	if format.JitterKeepsTicks.Open(h) {
		return sameButForJitter(a, b)
	}
	return SameTrigger(&a, &b)
}

func sameButForJitter(a, b Trigger) bool {
	a.Jitter = b.Jitter
	if a.Kind != TriggerCron { // only an expression can depend on the key
		a.HashKey = b.HashKey
	}
	return SameTrigger(&a, &b)
}

// redefine applies an update to the schedule old. On entry, n holds only the new
// definition. On return, n is the complete updated schedule, with the tick history kept
// and any [Canary] version discarded. next is the time of the new trigger's first tick.
// plan may be nil.
func (h *scheduleCommandHandler) redefine(n, old *Schedule, next int64, plan *PeriodPlan) {
	def, app, gen, sum := n.definition(), n.App, n.Gen, n.Declared
	*n = *old
	n.Trigger, n.Spec, n.Input, n.Meta = def.Trigger, def.Spec, def.Input, def.Meta
	n.Overlap, n.QueueMax, n.CatchUp = def.Overlap, def.QueueMax, def.CatchUp
	n.MaxAge, n.MaxCount, n.Pace, n.MaxRuns = def.MaxAge, def.MaxCount, def.Pace, def.MaxRuns
	n.setDeclaration(app, gen, sum)
	n.Version, n.Last, n.Canary = old.Last+1, old.Last+1, nil
	if sum != 0 {
		h.refreshUnstarted(old, n)
	}
	h.applyPace(n)
	h.correctStrandedRuns(old, n)

	// An unchanged trigger keeps its armed tick, subject to MaxRuns.
	if h.keepsTicks(old.Trigger, n.Trigger) {
		switch {
		case n.reachedMaxRuns(): // MaxRuns may have been lowered
			h.stopAtMaxRuns(n)
		case n.Next == 0 && (!n.fixedDelay() || len(n.Live) == 0):
			n.Next = next // MaxRuns may have been raised
		}
		return
	}

	// A new trigger counts from now. Decided ticks stay decided, since the clock
	// may be set back. Manual starts and backfills stay queued under the old
	// trigger. A declaration also keeps queued ticks, since it often follows an outage.
	outgoing, clock := *old, n.Trigger.TickClock()
	declared := sum != 0 && clock == old.Trigger.TickClock()
	carried := plan != nil && plan.Carry
	if !declared && !carried {
		h.dropQueuedTicks(&outgoing, triggerChanged)
	}

	// A declaration keeps an overdue, undecided tick armed too, unless a calendar
	// would make it look excluded. Under CatchUpAll the overdue ticks are queued
	// instead, because the new trigger could repeat them.
	now := h.now(clock)
	if n.fixedDelay() && len(n.Live) > 0 { // armed when they finish
		next = 0
	}
	switch due := declared && !old.Paused && old.Next != 0 && old.Next <= now; {
	case carried:
	case n.Trigger.OncePer != 0: // an overdue tick could be the second of its period
		h.dropOverdueTicks(&outgoing, triggerChanged)
	case due && n.CatchUp != CatchUpAll && h.calendars.CalendarsOf(n) == 0:
		next = old.Next
	case due && n.CatchUp == CatchUpAll && h.calendars.CalendarsOf(old) == 0 && n.catchesUpAll(old, now):
		h.tickRecorder.reserve(&outgoing, old.Next, now)
		outgoing.queueStart(Wait{Kind: WaitMissed, From: old.Next, To: now, At: h.meta.Elapsed, Pace: n.Pace})
	default:
		h.dropOverdueTicks(&outgoing, triggerChanged)
	}

	outgoing.retainTrigger()
	n.Decided, n.Loose, n.Waiting, n.Earlier = outgoing.Decided, outgoing.Loose, outgoing.Waiting, outgoing.Earlier
	n.Next, n.Since, n.Succeeded = next, n.Version, nil
	h.switchTrigger(n, old)
	if n.Next == 0 && n.Trigger.Kind == TriggerAfterAll {
		h.inheritSuccesses(n, old)
	}
	if n.reachedMaxRuns() {
		h.stopAtMaxRuns(n)
	}
}

// catchesUpAll reports whether the updated schedule sc may run every tick that is
// overdue under its previous version, old. The ticks must all be within the catch-up
// limits of sc (MaxAge, MaxCount). When in doubt, it returns false.
func (sc *Schedule) catchesUpAll(old *Schedule, now int64) bool {
	overdue := old.undecidedSpans(old.Next, now)
	return (old.Trigger.Kind == TriggerCron || old.Trigger.Kind == TriggerEvery || old.Trigger.Kind == TriggerTimes) &&
		sc.MaxCount == 0 && (sc.MaxAge == 0 || now-old.Next <= sc.MaxAge) && len(overdue) == 1 && overdue[0] == Span{old.Next, now}
}

// switchTrigger prepares the tick history of schedule n for a new trigger that takes
// effect now. old is the schedule before the change. Wall-clock triggers and interval
// triggers use different clocks, so each kind has its own history. If the kind changes,
// the previous history is saved in case the schedule switches back.
func (h *scheduleCommandHandler) switchTrigger(n, old *Schedule) {
	oldClock, newClock := old.Trigger.TickClock(), n.Trigger.TickClock()
	if oldClock != newClock {
		if n.Pause = (Span{}); n.Paused {
			n.Pause.From = h.now(newClock)
		}
		if n.Done != 0 {
			n.Done += h.now(newClock) - h.now(oldClock)
		}

		own, _ := n.Ledgers()
		outgoing := &Decided{Ledger: own, Spans: n.Decided, Loose: n.Loose}
		if saved := n.Other; saved != nil {
			n.Ledger, n.Decided, n.Loose = saved.Ledger, saved.Spans, saved.Loose
		} else {
			h.meta.Schedule++
			n.Ledger, n.Decided, n.Loose = h.meta.Schedule, nil, nil
		}
		n.Other = outgoing
	}

	n.startDecidedSpan(h.triggerStart(n))
}

// redeclare handles a declaration that needs no new version of schedule sc, as when an
// application restarts. It stores which application and release made the declaration.
// The schedule may be testing a new definition on some of its ticks; see [Canary]. If
// the application goes back to declaring the previous definition, that test is reverted.
func (h *scheduleCommandHandler) redeclare(sc, declared *Schedule, p *PutSchedule) {
	n := *sc
	n.setDeclaration(declared.App, declared.Gen, declared.Declared)
	if n.Declared != sc.Declared && n.Canary != nil && SameDefinition(sc, declared) {
		h.resolveCanary(&n, false, Reverted+": what is in force was declared")
	}
	if n.Declared != sc.Declared && SameDefinition(sc, declared) && format.ScheduleCorrections.Open(h) {
		h.refreshUnstarted(sc, &n) // an edit had anticipated the declaration
	}

	n.Declaration, n.SkipsDrain = p.declarationAfter(sc, sc.Last), p.skipsDrainAfter(sc)
	sameDeclaration := n.App == sc.App && n.Gen == sc.Gen && n.Declared == sc.Declared && n.Declaration == sc.Declaration
	if sameDeclaration && n.SkipsDrain == sc.SkipsDrain {
		return
	}
	h.schedules.publish(&n)
}

func (h *scheduleCommandHandler) pause(p *PauseSchedule) Result { return h.pauseAs(p, PauseOrigin{}) }

// pauseAs pauses or resumes a schedule on behalf of an author or a bulk operation.
func (h *scheduleCommandHandler) pauseAs(p *PauseSchedule, by PauseOrigin) Result {
	old := h.schedules.Schedule(p.ID)
	if old == nil {
		return Result{Code: CodeNotFound, Text: p.ID}
	}
	old = h.acknowledgePause(old)
	if old.Paused == p.Paused {
		h.takeOverPause(old, p, by)
		return Result{}
	}

	n := *old
	n.Paused, n.PausedAt, n.PausedBy = p.Paused, 0, h.pausedBy(old, p, by)
	now := h.now(n.Trigger.TickClock())
	switch {
	case !p.Paused:
		n.Pause = Span{min(n.Pause.From, now), now}
	case n.Next != 0 && n.Next <= old.Pause.To: // extend the last pause, whose ticks are undecided
		n.PausedAt, n.Pause.To = h.meta.Wall, 0
	default:
		n.PausedAt, n.Pause = h.meta.Wall, Span{From: now}
	}

	h.schedules.publish(&n)
	if !p.Paused {
		return Result{}
	}
	return Result{N: h.lastImminentStart(old)}
}

// lastImminentStart returns the time, in ns, until the last imminent run of schedule sc
// is due, or 0 if there is none. Runs are created slightly before they are due, so one
// can still start just after its schedule is paused or deleted.
func (h *scheduleCommandHandler) lastImminentStart(sc *Schedule) (ns uint64) {
	for _, id := range sc.Live {
		r := h.runs.LiveRun(id)
		if r == nil {
			continue
		}
		if delay := h.timeUntilDue(r); delay > 0 && delay <= maxLeaseLead {
			ns = max(ns, uint64(delay))
		}
	}
	return ns
}

const triggerChanged = "the trigger was changed"

// dropQueuedTicks records the queued ticks of schedule n as missed. Manual starts,
// retries and backfills stay queued.
func (h *scheduleCommandHandler) dropQueuedTicks(n *Schedule, reason string) {
	var requested []Wait
	for _, w := range n.Waiting {
		if w.Kind.OfTrigger() {
			h.tickRecorder.write(n, Tick{From: w.From, To: w.To, Outcome: TickMissed, Reason: reason, Version: w.Since}) // the version of their trigger
		} else {
			requested = append(requested, w)
		}
	}
	n.Waiting = requested
}

// dropOverdueTicks gives up on the ticks of schedule n that are due but have not fired.
// It is called when the schedule is deleted or its trigger is replaced. The tick history
// shows those ticks as [TickMissed], or as [TickPaused] if the schedule was paused.
// It returns the rows that it wrote.
func (h *scheduleCommandHandler) dropOverdueTicks(n *Schedule, reason string) (rows []Tick) {
	now := h.now(n.Trigger.TickClock())
	if n.Next == 0 || n.Next > now {
		return nil
	}

	t := Tick{Outcome: TickMissed, Reason: reason}
	if n.Paused || n.Pause.From <= n.Next && n.Next <= n.Pause.To {
		t = Tick{Outcome: TickPaused, Reason: WasPaused}
	}
	for _, d := range n.undecidedSpans(n.Next, now) {
		t.From, t.To = d.From, d.To
		rows = append(rows, h.tickRecorder.record(n, t)...)
	}
	return rows
}

// setFixedDelayTick sets the next tick of a fixed-delay schedule, or clears it while the
// schedule has unfinished runs.
func (h *scheduleCommandHandler) setFixedDelayTick(n *Schedule) {
	n.Next = 0
	if len(n.Live) > 0 || n.reachedMaxRuns() {
		return
	}
	next, wallOffset := h.after(n.Trigger.Every), h.meta.Wall-h.meta.Elapsed // From and Until are wall times
	if from := n.Trigger.From; from != 0 {
		next = max(next, from-wallOffset+n.Trigger.Every) // a manual run may finish before From
	}
	if until := n.Trigger.Until; until == 0 || next+wallOffset < until {
		n.Next = next
	}
}

func (h *scheduleCommandHandler) stopAtMaxRuns(n *Schedule) {
	n.Next = 0
	h.dropQueuedTicks(n, "the schedule had made its last run")
}

// setFailureStreak records on the finishing run r how many runs of its schedule
// have failed in a row, including r if it failed. It modifies r in place.
func (h *scheduleCommandHandler) setFailureStreak(r *Run) {
	failing := uint32(0)
	if sc := h.schedules.scheduleOf(r); sc != nil && (r.State == Failed || r.State == Succeeded) {
		failing = sc.Failing
	}
	if r.State == Failed {
		failing++
	}
	if failing != r.More.Failing {
		r.More = r.cloneMore()
		r.More.Failing = failing
	}
}

// removeFinishedRun removes the finished run r from its schedule and applies r's
// outcome to that schedule, its [Canary] and the schedules that depend on it.
func (h *scheduleCommandHandler) removeFinishedRun(r *Run) {
	old := h.schedules.scheduleOf(r)
	if old == nil {
		h.recordSuccessInTombstone(r)
		return
	}

	n := *old
	if at := slices.Index(old.Live, r.ID); at >= 0 {
		n.Live = slices.Concat(old.Live[:at], old.Live[at+1:]) // nil if it is empty
		n.HasOlderRun = n.HasOlderRun && at > 0
		if len(n.Live) == 0 {
			n.Skips = 0
		}
		switch r.State {
		case Succeeded:
			n.Failing = 0
			h.schedules.attention.Succeed(n.Number, r.More.Nominal)
			h.advanceLastSuccess(&n, h.nominalTime(&n, r))
		case Failed:
			n.Failing = r.More.Failing
			if n.owesMergedTick(r) {
				n.queueMergedTick(r)
			}
		default: // neither success nor failure
		}

		h.scoreCanary(&n, r)
		if n.fixedDelay() { // a manual run moves an already armed tick
			if h.setFixedDelayTick(&n); n.Next != old.Next {
				h.emit(Event{Kind: EventScheduleSet, Schedule: &n})
			}
		}

		h.schedules.set(&n)
		if r.State == Succeeded {
			h.notifyDependents(n.ID)
		}
		return
	}

	// The run was canceled while queued.
	if at := slices.IndexFunc(old.Waiting, func(w Wait) bool { return w.Run == r.ID }); at >= 0 {
		n.Waiting = slices.Concat(old.Waiting[:at], old.Waiting[at+1:])
		h.schedules.publish(&n)
	}
}

// recordSuccessInTombstone updates a deleted schedule's last success time if its run r
// succeeded. If the schedule is recreated, it then continues from that time.
func (h *scheduleCommandHandler) recordSuccessInTombstone(r *Run) {
	old := h.schedules.tombstoneOf(r)
	if r.State != Succeeded || old == nil {
		return
	}
	n := *old
	if erased := n.Done == 0 && format.FreshPeriods.Open(h); !erased {
		h.advanceLastSuccess(&n, h.nominalTime(&n, r))
	}
	if n.Restorable(h.meta.Elapsed) {
		n.Failing = 0
		h.notifyDependents(n.ID)
	}
	h.schedules.set(&n)
}

// addRetriedRun adds r back to its schedule's active runs, queued if the overlap
// policy requires. It may modify r, which the caller then stores.
func (h *scheduleCommandHandler) addRetriedRun(r *Run) {
	old := h.schedules.scheduleOf(r)
	if old == nil {
		h.addRetriedRunToTombstone(r)
		return
	}

	n := *old
	if _, decision := n.checkOverlap(WaitRetried, h.queues.stopping); decision == decisionStart {
		n.Live = append(slices.Clip(old.Live), r.ID)
	} else {
		r.Due, r.More.ExpireAt, r.More.EndBy = Never, 0, 0
		n.queueStart(Wait{Kind: WaitRetried, Run: r.ID})
	}
	h.schedules.publish(&n)
}

// addRetriedRunToTombstone adds the retried run r to the record of its deleted
// schedule. If the schedule is recreated, r counts as one of its unfinished runs.
func (h *scheduleCommandHandler) addRetriedRunToTombstone(r *Run) {
	old := h.schedules.tombstoneOf(r)
	if old == nil {
		return
	}
	n := *old
	n.Live = append(h.unfinishedRuns(old), r.ID)
	h.schedules.set(&n)
}

// advanceLastSuccess updates n.Done, the scheduled time of the schedule's latest
// successful run. nominal is the scheduled time of a run that has just succeeded.
// n.Done only moves forward, unless a wrong clock had set it to a time in the future.
func (h *scheduleCommandHandler) advanceLastSuccess(n *Schedule, nominal int64) {
	if nominal > n.Done || n.Done > h.now(n.Trigger.TickClock())+maxLeaseLead {
		n.Done = nominal
	}
}

// nominalTime returns the time for which run r was scheduled. For a manually started
// run, it returns the creation time. The result is wall-clock or monotonic time,
// depending on the schedule's trigger; see [Trigger.TickClock].
func (h *scheduleCommandHandler) nominalTime(sc *Schedule, r *Run) int64 {
	if r.More.Nominal != 0 {
		return r.More.Nominal
	}
	return r.Created + h.now(sc.Trigger.TickClock()) - h.meta.Wall
}

// rearm reschedules the next tick of each listed schedule, skipping schedules that
// have changed since the leader read them.
func (h *scheduleCommandHandler) rearm(m *Rearm) Result {
	for i := range m.Ticks {
		t := &m.Ticks[i]
		old := h.schedules.Schedule(t.Schedule)
		if old == nil || old.Version != t.Version || old.Next != t.Armed || t.Calendars != h.calendars.CalendarsOf(old) || old.reachedMaxRuns() {
			continue
		}

		n := *old
		n.Next = t.Next
		n.resumeDecidedSpan(h.now(n.Trigger.TickClock()))
		h.schedules.publish(&n)
	}
	return Result{}
}
