package store

import (
	"cmp"
	"strings"
)

// checkPeriodPlan rejects p if it needs a [PeriodPlan] and has no current one.
func (h *scheduleCommandHandler) checkPeriodPlan(p *PutSchedule) Result {
	old := h.schedules.Schedule(p.Schedule.ID)
	if old != nil && p.Again(old) {
		return Result{}
	}
	old = cmp.Or(old, h.schedules.DeletedSchedule(p.Schedule.ID))
	if !old.NeedsPeriodPlan(&p.Schedule.Trigger) {
		return Result{}
	}

	if plan := p.Period; plan == nil || plan.Version != old.Version || plan.Armed != old.Next || plan.Deleted != old.Deleted {
		return Result{Code: CodeConflict, N: 1, Text: "the periods of the schedule could not be determined"}
	}
	return Result{}
}

// periodPlan returns the plan by which p replaces the trigger of old, a schedule or
// tombstone. It returns nil if none is needed.
func (p *PutSchedule) periodPlan(old *Schedule) *PeriodPlan {
	if !old.NeedsPeriodPlan(&p.Schedule.Trigger) {
		return nil
	}
	return p.Period
}

// applyPeriodPlan completes the change of n's trigger. plan may be nil.
func (h *scheduleCommandHandler) applyPeriodPlan(n *Schedule, plan *PeriodPlan) {
	if plan == nil {
		return
	}

	n.Period = new(plan.State)
	if n.Trigger.TickClock() == Wall {
		n.Decided = withoutSpan(n.Decided, plan.Reopen)
	} else if n.Other != nil {
		n.Other = new(*n.Other)
		n.Other.Spans = withoutSpan(n.Other.Spans, plan.Reopen)
	}
	if n.Trigger.OncePer == 0 {
		n.resumeDecidedSpan(h.now(n.Trigger.TickClock()))
		return
	}

	if closed := plan.State.Closed; !closed.IsZero() {
		n.resumeDecidedSpan(closed.From)
		n.Decided = extendLastSpan(n.Decided, closed.From, closed.To)
	}
	n.resumeDecidedSpan(plan.State.Through)
	if n.reachedMaxRuns() {
		return
	}

	// Suppressed ticks are recorded in advance, so that Next is always a tick that fires.
	n.Next = plan.Next
	for _, at := range plan.Suppressed {
		reason := "its " + n.Trigger.OncePer.String() + " already had a tick"
		h.tickRecorder.write(n, Tick{From: at, To: at, Outcome: TickMerged, Reason: reason})
	}
}

// keepTickZone gives r, a mutable run of sc, the zone in which its tick was due, if sc has a
// period. Handlers derive the period from the tick's local date, which a later zone could change.
func (h *scheduleCommandHandler) keepTickZone(r *Run, sc *Schedule, zone string) {
	if sc.Trigger.OncePer == 0 || r.Spec.Zone == zone {
		return
	}
	spec := r.Spec.Copy()
	spec.Zone = zone
	r.Spec = h.specs.internSpec(spec)
}

// zoneName returns the [Spec].Zone of the runs of t.
func (t *Trigger) zoneName() string {
	name := t.Zone
	if fields := strings.Fields(t.Expr); len(fields) > 0 {
		if zone, ok := strings.CutPrefix(strings.TrimPrefix(fields[0], "CRON_"), "TZ="); ok {
			name = zone
		}
	}
	if name == "UTC" {
		return ""
	}
	return name
}

// withoutSpan returns a copy of spans that omits the times in cut.
func withoutSpan(spans []Span, cut Span) (rest []Span) {
	for _, s := range spans {
		if cut.IsZero() || s.To < cut.From || cut.To < s.From {
			rest = append(rest, s)
			continue
		}
		if s.From < cut.From {
			rest = append(rest, Span{s.From, cut.From - 1})
		}
		if cut.To < s.To {
			rest = append(rest, Span{cut.To + 1, s.To})
		}
	}
	return rest
}
