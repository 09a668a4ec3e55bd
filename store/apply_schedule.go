package store

import (
	"cmp"
	"fmt"
	"slices"
)

// scheduleCommandHandler creates, updates and pauses schedules, and tracks the
// outcomes of their runs. [scheduledRunCreator] processes their ticks.
//
// A *Schedule parameter named n is a copy that the method may modify and the caller
// then stores.
type scheduleCommandHandler struct {
	*stateMachineContext
	queues    *queueTable
	sessions  *sessionTable
	calendars *calendarTable
	runs      *runTable
	schedules *scheduleTable
	ledger    *tickOutcomeRecorder
}

func (s *scheduleCommandHandler) put(p *PutSchedule) Result {
	n := *p.Schedule.definition()
	n.App, n.Gen, n.Paused, n.Declared = p.Schedule.App, p.Schedule.Gen, p.Schedule.Paused, p.Declared
	if res := s.check(&n); res.Code != OK {
		return res
	}
	n.Spec = s.specs.share(n.Spec)
	s.queues.register(n.Spec.Queue)

	old := s.schedules.Schedule(n.ID)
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
	case p.Again(old) || SameDefinition(old, &n):
		s.redeclare(old, &n)
		return Result{N: old.Version}
	case p.Canary != nil:
		return s.startCanary(old, &n, p)
	case p.Keep && !KeepsTick(old, &n):
		return Result{Code: CodeConflict, Text: "the schedule does not keep its tick"}
	}

	if res := s.checkQuota(old, &n); res.Code != OK {
		return res
	}
	if res := s.setDependencies(&n); res.Code != OK {
		return res
	}
	s.chargeCall(&n)
	if old == nil {
		s.create(&n, p.Next, p.Before)
	} else {
		s.change(&n, old, p.Next)
	}

	n.ChangedAt = s.meta.Wall
	s.saveVersion(&ScheduleVersion{
		Number: n.Number, Version: n.Version, At: s.meta.Wall, Author: p.Author, Note: p.Note, Schedule: n.definition(),
	})
	s.schedules.publish(&n)
	return Result{N: n.Version}
}

// checkQuota checks the tenant's schedule count and request rate. old may be nil.
func (s *scheduleCommandHandler) checkQuota(old, n *Schedule) Result {
	tenant := n.Spec.Tenant
	q, more := s.queues.ensure(TenantQueue(tenant)), old == nil || old.Spec.Tenant != tenant
	if limit := s.queues.limits(q).MaxSchedules; more && limit > 0 && s.schedules.owned[tenant] >= int(limit) {
		return Result{Code: CodeQuota, Of: q.Name, Text: fmt.Sprintf("%s has %d schedules, as many as it may", q.title(), limit)}
	}
	if n.Declared != 0 { // declarations are exempt: a deploy may change thousands
		return Result{}
	}
	return s.queues.mayCall(q, s.meta.Elapsed)
}

func (s *scheduleCommandHandler) chargeCall(n *Schedule) {
	if n.Declared == 0 {
		s.queues.chargeCalls(s.queues.ensure(TenantQueue(n.Spec.Tenant)), 1)
	}
}

func (s *scheduleCommandHandler) check(n *Schedule) Result {
	if n.ID == "" {
		return Result{Code: CodeInvalid, Text: "schedule ID is empty"}
	}
	if !s.sessions.KnownTask(n.Spec.Task) {
		return Result{Code: CodeUnknownTask, Text: n.Spec.Task}
	}
	for i := range n.Trigger.Except {
		if name := n.Trigger.Except[i].Calendar; name != "" && s.calendars.byName[name] == nil {
			return Result{Code: CodeNotFound, Text: "calendar " + name}
		}
	}
	return Result{}
}

// create initializes the new schedule n. If a deleted schedule had the same ID, n
// inherits its internal number, versions and processed ticks, so that no tick runs twice.
func (s *scheduleCommandHandler) create(n *Schedule, next, before int64) {
	n.CreatedAt, n.Next = s.meta.Wall, next
	if n.Paused {
		n.PausedAt, n.Pause.From = s.meta.Wall, s.now(n.Trigger.TickClock())
	}

	if old := s.schedules.deleted[n.ID]; old != nil {
		delete(s.schedules.deleted, n.ID)
		n.Number, n.Version = old.Number, old.Last+1
		n.Last, n.Since = n.Version, n.Version
		n.Decided, n.Loose, n.Ledger, n.Other, n.Done = old.Decided, old.Loose, old.Ledger, old.Other, old.Done
		if n.Declared == 0 { // created manually
			n.Declared = old.Declared
		}

		s.switchTrigger(n, old)
		if n.Live = s.runs.filterLive(old.Live); len(n.Live) > 0 && n.fixedDelay() {
			n.Next = 0
		}
		return
	}

	s.meta.Schedule++
	n.Number, n.Version, n.Last, n.Since = s.meta.Schedule, 1, 1, 1
	now := s.now(n.Trigger.TickClock())
	n.Decided, n.Loose = []Span{{now, now}}, nil
	n.Done = cmp.Or(before, now)
}

// change turns the new definition n into the next version of old, keeping the tick
// history and dropping any canary. next is the first tick of n's trigger.
func (s *scheduleCommandHandler) change(n, old *Schedule, next int64) {
	def, app, gen, sum := n.definition(), n.App, n.Gen, n.Declared
	*n = *old
	n.Trigger, n.Spec, n.Input, n.Meta = def.Trigger, def.Spec, def.Input, def.Meta
	n.Overlap, n.QueueMax, n.CatchUp = def.Overlap, def.QueueMax, def.CatchUp
	n.MaxAge, n.MaxCount, n.Pace, n.MaxRuns = def.MaxAge, def.MaxCount, def.Pace, def.MaxRuns
	n.declaredBy(app, gen, sum)
	n.Version, n.Last, n.Canary = old.Last+1, old.Last+1, nil
	if sum != 0 {
		s.refreshUnstarted(n)
	}

	// An unchanged trigger keeps its armed tick, subject to MaxRuns.
	if SameTrigger(&old.Trigger, &n.Trigger) {
		switch {
		case n.exhausted(): // MaxRuns may have been lowered
			s.retire(n)
		case n.Next == 0 && (!n.fixedDelay() || len(n.Live) == 0):
			n.Next = next // MaxRuns may have been raised
		}
		return
	}

	// A new trigger counts from now. Decided ticks stay decided, since the clock
	// may be set back. Manual starts and backfills stay queued under the old
	// trigger. A declaration also keeps queued ticks, since it often follows an outage.
	was, clock := *old, n.Trigger.TickClock()
	declared := sum != 0 && clock == old.Trigger.TickClock()
	if !declared {
		s.dropQueuedTicks(&was, triggerChanged)
	}

	// A declaration keeps an overdue, undecided tick armed too, unless a calendar
	// would make it look excluded. Under CatchUpAll the overdue ticks are queued
	// instead, because the new trigger could repeat them.
	now := s.now(clock)
	if n.fixedDelay() && len(n.Live) > 0 { // armed when they finish
		next = 0
	}
	switch due := declared && !old.Paused && old.Next != 0 && old.Next <= now; {
	case due && n.CatchUp != CatchUpAll && s.calendars.CalendarsOf(n) == 0:
		next = old.Next
	case due && n.CatchUp == CatchUpAll && s.calendars.CalendarsOf(old) == 0 && n.catchesUpAll(old, now):
		s.ledger.reserve(&was, old.Next, now)
		was.wait(Wait{Kind: WaitMissed, From: old.Next, To: now, At: s.meta.Elapsed, Pace: n.Pace})
	default:
		s.dropOverdueTicks(&was, triggerChanged)
	}

	was.keepTrigger()
	n.Decided, n.Loose, n.Waiting, n.Earlier = was.Decided, was.Loose, was.Waiting, was.Earlier
	n.Next, n.Since, n.Succeeded = next, n.Version, nil
	s.switchTrigger(n, old)
	if n.Next == 0 && n.Trigger.Kind == TriggerAfterAll {
		s.inheritSuccesses(n, old)
	}
	if n.exhausted() {
		s.retire(n)
	}
}

// catchesUpAll is used when the schedule definition sc replaces old. It reports
// whether all of old's overdue ticks are certain to be within sc's catch-up limits.
// The state machine cannot compute tick times, so the result is false whenever they
// would be needed.
func (sc *Schedule) catchesUpAll(old *Schedule, now int64) bool {
	left := old.undecided(old.Next, now)
	return (old.Trigger.Kind == TriggerCron || old.Trigger.Kind == TriggerEvery || old.Trigger.Kind == TriggerTimes) &&
		sc.MaxCount == 0 && (sc.MaxAge == 0 || now-old.Next <= sc.MaxAge) && len(left) == 1 && left[0] == Span{old.Next, now}
}

// refreshUnstarted copies the schedule's new input and options to its unstarted
// runs. This matters after an outage: catch-up runs are created before the
// restarted program updates its schedules, and would otherwise keep outdated input.
func (s *scheduleCommandHandler) refreshUnstarted(n *Schedule) {
	for _, id := range n.Live {
		r := s.runs.LiveRun(id)
		if r == nil || r.begun() {
			continue
		}

		next := *r
		next.Spec, next.Input, next.Key, next.More = n.Spec, n.Input, n.Spec.Key, r.more()
		next.More.Meta, next.More.Version = n.Meta, n.Version
		next.More.Limit = cmp.Or(r.More.Limit, r.Spec.Timeout) // for a spec without a timeout
		next.setDeadline(r.Due)
		from := r.Due
		if r.More.ExpireAt != 0 { // keep counting from the tick
			from = r.More.ExpireAt - r.Spec.ExpireAfter
		}
		next.More.expireAfter(next.Spec, from)

		// Changing Due by 1 ns invalidates the leader's timer but keeps the queue
		// position. If the requirements changed, delay the run enough to reject an
		// in-flight lease, which was based on the old ones.
		next.Due++
		if !sameRequirements(next.Spec, r.Spec) {
			next.Due = max(next.Due, s.after(maxAhead)+1)
		}
		s.runs.publish(r, &next, EventRescheduled)
	}
}

// sameRequirements reports whether two runs' options have equal handler, limits and
// resources.
func sameRequirements(a, b *Spec) bool {
	return a.Task == b.Task && a.Queue == b.Queue && a.Tenant == b.Tenant && a.Key == b.Key && a.Priority == b.Priority && slices.Equal(a.Uses, b.Uses)
}

// switchTrigger restarts n's tick tracking at the current time after a trigger
// change. Wall-clock and interval triggers keep separate tick histories, so
// changing from one kind to the other also swaps the history.
func (s *scheduleCommandHandler) switchTrigger(n, old *Schedule) {
	was, is := old.Trigger.TickClock(), n.Trigger.TickClock()
	if was != is {
		if n.Pause = (Span{}); n.Paused {
			n.Pause.From = s.now(is)
		}
		if n.Done != 0 {
			n.Done += s.now(is) - s.now(was)
		}

		own, _ := n.Ledgers()
		left := &Decided{Ledger: own, Spans: n.Decided, Loose: n.Loose}
		if back := n.Other; back != nil {
			n.Ledger, n.Decided, n.Loose = back.Ledger, back.Spans, back.Loose
		} else {
			s.meta.Schedule++
			n.Ledger, n.Decided, n.Loose = s.meta.Schedule, nil, nil
		}
		n.Other = left
	}

	n.decideFrom(s.now(is))
}

// redeclare handles an application declaring a schedule that needs no update. It
// records only the application's name, generation and definition hash. If the
// application has gone back to the active definition, any canary is reverted.
func (s *scheduleCommandHandler) redeclare(sc, as *Schedule) {
	n := *sc
	n.declaredBy(as.App, as.Gen, as.Declared)
	if n.Declared != sc.Declared && n.Canary != nil && SameDefinition(sc, as) {
		s.resolveCanary(&n, false, Reverted+": what is in force was declared")
	}
	if n.App == sc.App && n.Gen == sc.Gen && n.Declared == sc.Declared {
		return
	}
	s.schedules.publish(&n)
}

func (s *scheduleCommandHandler) pause(p *PauseSchedule) Result {
	old := s.schedules.Schedule(p.ID)
	if old == nil {
		return Result{Code: CodeNotFound, Text: p.ID}
	}
	if old.Paused == p.Paused {
		return Result{}
	}

	n := *old
	n.Paused, n.PausedAt = p.Paused, 0
	now := s.now(n.Trigger.TickClock())
	switch {
	case !p.Paused:
		n.Pause = Span{min(n.Pause.From, now), now}
	case n.Next != 0 && n.Next <= old.Pause.To: // extend the last pause, whose ticks are undecided
		n.PausedAt, n.Pause.To = s.meta.Wall, 0
	default:
		n.PausedAt, n.Pause = s.meta.Wall, Span{From: now}
	}

	s.schedules.publish(&n)
	if !p.Paused {
		return Result{}
	}
	return Result{N: s.startingSoon(old)}
}

// startingSoon returns for how many ns a run of sc may still start after the
// schedule is paused or deleted. That can happen because runs are created slightly
// before they are due. It returns 0 if there is no such run.
func (s *scheduleCommandHandler) startingSoon(sc *Schedule) (ns uint64) {
	for _, id := range sc.Live {
		r := s.runs.LiveRun(id)
		if r == nil {
			continue
		}
		if left := s.until(r); left > 0 && left <= maxAhead {
			ns = max(ns, uint64(left))
		}
	}
	return ns
}

const triggerChanged = "the trigger was changed"

// dropQueuedTicks records the queued ticks of schedule n as missed. Manual starts,
// retries and backfills stay queued.
func (s *scheduleCommandHandler) dropQueuedTicks(n *Schedule, reason string) {
	var requested []Wait
	for _, w := range n.Waiting {
		if w.Kind.OfTrigger() {
			s.ledger.write(n, Tick{From: w.From, To: w.To, Outcome: TickMissed, Reason: reason, Version: w.Since}) // the version of their trigger
		} else {
			requested = append(requested, w)
		}
	}
	n.Waiting = requested
}

// dropOverdueTicks records an outcome for the overdue ticks of schedule n before
// its trigger is removed.
func (s *scheduleCommandHandler) dropOverdueTicks(n *Schedule, reason string) {
	now := s.now(n.Trigger.TickClock())
	if n.Next == 0 || n.Next > now {
		return
	}

	t := Tick{Outcome: TickMissed, Reason: reason}
	if n.Paused || n.Pause.From <= n.Next && n.Next <= n.Pause.To {
		t = Tick{Outcome: TickPaused, Reason: WasPaused}
	}
	for _, d := range n.undecided(n.Next, now) {
		t.From, t.To = d.From, d.To
		s.ledger.record(n, t)
	}
}

// armDelay sets the next tick of a fixed-delay schedule, or clears it while the
// schedule has unfinished runs.
func (s *scheduleCommandHandler) armDelay(n *Schedule) {
	n.Next = 0
	if len(n.Live) > 0 || n.exhausted() {
		return
	}
	next, ahead := s.after(n.Trigger.Every), s.meta.Wall-s.meta.Elapsed // From and Until are wall times
	if from := n.Trigger.From; from != 0 {
		next = max(next, from-ahead+n.Trigger.Every) // a manual run may finish before From
	}
	if until := n.Trigger.Until; until == 0 || next+ahead < until {
		n.Next = next
	}
}

// retire clears the next and queued ticks of a schedule that reached MaxRuns.
func (s *scheduleCommandHandler) retire(n *Schedule) {
	n.Next = 0
	s.dropQueuedTicks(n, "the schedule had made its last run")
}

// setFailureStreak records on the finishing run r how many runs of its schedule
// have failed in a row, including r if it failed. It modifies r in place.
func (s *scheduleCommandHandler) setFailureStreak(r *Run) {
	failing := uint32(0)
	if sc := s.schedules.of(r); sc != nil && (r.State == Failed || r.State == Succeeded) {
		failing = sc.Failing
	}
	if r.State == Failed {
		failing++
	}
	if failing != r.More.Failing {
		r.More = r.more()
		r.More.Failing = failing
	}
}

// removeFinishedRun removes r from its schedule's active runs. This may set the
// next tick of the schedule or its dependents, and promote or revert a canary.
func (s *scheduleCommandHandler) removeFinishedRun(r *Run) {
	old := s.schedules.of(r)
	if old == nil {
		s.recordSuccessInTombstone(r)
		return
	}

	n := *old
	if at := slices.Index(old.Live, r.ID); at >= 0 {
		n.Live = slices.Concat(old.Live[:at], old.Live[at+1:]) // nil if it is empty
		if len(n.Live) == 0 {
			n.Skips = 0
		}
		switch r.State {
		case Succeeded:
			n.Failing = 0
			s.advanceDone(&n, s.nominal(&n, r))
		case Failed:
			n.Failing = r.More.Failing
		default: // neither success nor failure
		}

		s.scoreCanary(&n, r)
		if n.fixedDelay() { // a manual run moves an already armed tick
			if s.armDelay(&n); n.Next != old.Next {
				s.emit(Event{Kind: EventScheduleSet, Schedule: &n})
			}
		}

		s.schedules.set(&n)
		if r.State == Succeeded {
			s.notifyDependents(n.ID)
		}
		return
	}

	// The run was canceled while queued.
	if at := slices.IndexFunc(old.Waiting, func(w Wait) bool { return w.Run == r.ID }); at >= 0 {
		n.Waiting = slices.Concat(old.Waiting[:at], old.Waiting[at+1:])
		s.schedules.publish(&n)
	}
}

// recordSuccessInTombstone records a successful run of a deleted schedule, so that
// a recreated schedule does not give a new run the same time range to process.
func (s *scheduleCommandHandler) recordSuccessInTombstone(r *Run) {
	if r.State != Succeeded || r.More == nil || s.schedules.deleted[r.More.Schedule] == nil {
		return
	}
	n := *s.schedules.deleted[r.More.Schedule]
	s.advanceDone(&n, s.nominal(&n, r))
	s.schedules.setDeleted(&n)
}

// addRetriedRun adds r back to its schedule's active runs, queued if the overlap
// policy requires. It may modify r, which the caller then stores.
func (s *scheduleCommandHandler) addRetriedRun(r *Run) {
	old := s.schedules.of(r)
	if old == nil {
		s.addRetriedRunToTombstone(r)
		return
	}

	n := *old
	if _, verdict := n.mayStart(WaitRetried); verdict == startsNow {
		n.Live = append(slices.Clip(old.Live), r.ID)
	} else {
		r.Due, r.More.ExpireAt, r.More.EndBy = Never, 0, 0
		n.wait(Wait{Kind: WaitRetried, Run: r.ID})
	}
	s.schedules.publish(&n)
}

// addRetriedRunToTombstone records a retried run of a deleted schedule, so that a
// recreated schedule counts it as live.
func (s *scheduleCommandHandler) addRetriedRunToTombstone(r *Run) {
	if r.More == nil || s.schedules.deleted[r.More.Schedule] == nil {
		return
	}
	n := *s.schedules.deleted[r.More.Schedule]
	n.Live = append(s.runs.filterLive(n.Live), r.ID)
	s.schedules.setDeleted(&n)
}

// advanceDone updates n.Done, the scheduled time of the latest successful run. It
// never decreases, unless it lies in the future because the clock was wrong.
func (s *scheduleCommandHandler) advanceDone(n *Schedule, nominal int64) {
	if nominal > n.Done || n.Done > s.now(n.Trigger.TickClock())+maxAhead {
		n.Done = nominal
	}
}

// nominal returns a run's scheduled time, or its creation time if it was started
// manually, on the clock that the schedule's trigger uses.
func (s *scheduleCommandHandler) nominal(sc *Schedule, r *Run) int64 {
	if r.More.Nominal != 0 {
		return r.More.Nominal
	}
	return r.Created + s.now(sc.Trigger.TickClock()) - s.meta.Wall
}

// rearm reschedules the next tick of each listed schedule, skipping schedules that
// have changed since the leader read them.
func (s *scheduleCommandHandler) rearm(m *Rearm) Result {
	for i := range m.Ticks {
		t := &m.Ticks[i]
		old := s.schedules.Schedule(t.Schedule)
		if old == nil || old.Version != t.Version || old.Next != t.Armed || t.Calendars != s.calendars.CalendarsOf(old) || old.exhausted() {
			continue
		}

		n := *old
		n.Next = t.Next
		n.growFrom(s.now(n.Trigger.TickClock()))
		s.schedules.publish(&n)
	}
	return Result{}
}
