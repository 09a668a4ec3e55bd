package trigger

import (
	"cmp"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// A PeriodChange is the replacement of a schedule's trigger, where either has a period.
//
// Dates keep their meaning across zones: a tick of January 31 in Honolulu closes January in
// Auckland too, and one that was still to come is owed there even if it is already February.
type PeriodChange struct {
	Old *store.Schedule  // or its tombstone
	New *CompiledTrigger // may be nil if the new trigger has no period

	// Calendar looks up the calendars of Old. Cache may be nil.
	Calendar func(name string) *store.Calendar
	Cache    *CalendarCache

	Returns       bool // Old is a tombstone that resumes where it stopped
	Wall, Elapsed int64

	// Late is a listed time of New that has just passed and still runs, or 0.
	Late int64
}

const (
	// maxLead exceeds the time by which the leader decides a tick early.
	maxLead = int64(time.Second)

	// tickShift delays a tick whose time an earlier one had, as 09:00 in Kiritimati is the
	// previous day's 09:00 in Honolulu. The time identifies a tick to the ledger and to handlers.
	tickShift = int64(time.Second)

	// maxSuppressed is enough for the dates that two zones can be apart.
	maxSuppressed = 3
)

// Plan returns the plan for the change.
func (c *PeriodChange) Plan() *store.PeriodPlan {
	old, oldRule := c.Old, c.compileOld()
	plan := &store.PeriodPlan{Version: old.Version, Armed: old.Next, Deleted: old.Deleted}
	state := &plan.State
	state.Tick, state.Day = c.lastTick(oldRule)

	// What the previous change closed ends here. Only the new plan can close it again.
	reopen := store.Span{From: max(c.Wall, state.Tick) + 1, To: max(c.Wall, state.Tick)}
	if old.Period != nil && old.Period.Closed.From <= reopen.From {
		reopen.To = max(reopen.To, old.Period.Closed.To)
	}
	state.Through = reopen.From - 1

	if c.New != nil && c.New.def.OncePer != 0 {
		c.planNext(plan, oldRule)
		reopen.From = min(reopen.From, state.Through+1)
	}
	if reopen.From <= reopen.To {
		plan.Reopen = reopen
	}
	return plan
}

// Overdue returns the earliest past time of the new trigger, which must have a period, that
// the change leaves to the catch-up policy. It returns 0 if no time is overdue.
func (c *PeriodChange) Overdue() int64 {
	next := c.Plan().Next
	switch {
	case next == 0 || next > c.Wall:
		return 0
	case c.New.hasTick(next):
		return next
	}
	return next - tickShift
}

// planNext chooses the new trigger's first tick, and closes the periods before it.
func (c *PeriodChange) planNext(plan *store.PeriodPlan, oldRule *CompiledTrigger) {
	rule, state, period := c.New, &plan.State, c.New.def.OncePer
	was := &c.Old.Trigger
	plan.Next = cmp.Or(c.Late, rule.Next(c.Wall))

	// The period of the armed tick is owed one. Overdue ticks of another frequency are not,
	// since the new trigger could have far more of them.
	armed := c.armedTick()
	sameExpr := was.Kind == rule.def.Kind && was.Expr == rule.def.Expr
	plan.Carry = was.OncePer == period || sameExpr || sameFrequency(oldRule, rule, cmp.Or(armed, c.Wall))
	if armed != 0 && (plan.Carry || armed > c.Wall) {
		first, _ := periodOf(period, oldRule.tickDay(armed))
		if owed := rule.firstTickFrom(first); owed != 0 && owed <= c.Wall {
			plan.Next = min(owed, cmp.Or(c.Late, owed))
		}
	}

	if state.Tick != 0 {
		first, open := periodOf(period, state.Day)
		state.Closed = store.Span{From: min(rule.midnight(first), c.Wall), To: rule.midnight(open) - 1}
		if pushed := rule.Next(state.Closed.To); pushed != 0 && rule.tickDay(pushed) < open {
			state.Closed.To = pushed
		}
		for at := rule.Next(c.Wall); at != 0 && at <= state.Closed.To && len(plan.Suppressed) < maxSuppressed; at = rule.Next(at) {
			if at != state.Tick { // which has its own row
				plan.Suppressed = append(plan.Suppressed, at)
			}
		}
		if plan.Next != 0 && plan.Next <= state.Closed.To {
			plan.Next = rule.Next(state.Closed.To)
		}
	}

	state.Through = max(c.Wall, state.Closed.To)
	if plan.Next == 0 {
		return
	}
	if plan.Next <= c.Wall && (armed > c.Wall || c.Old.Paused && plan.Next != armed) {
		state.Moved = c.Wall
	}
	if plan.Next == state.Tick || plan.Next < state.Tick && oldRule.hasTick(plan.Next) {
		plan.Next += tickShift
	}
	state.Through = min(state.Through, plan.Next-1)
}

// sameFrequency reports whether, from the given time, the closest ticks of old are as many of
// rule's periods apart as those of rule. So "31" and "31L" are both monthly.
func sameFrequency(old, rule *CompiledTrigger, from int64) bool {
	gap := old.shortestGap(rule.def.OncePer, from)
	return gap > 0 && gap == rule.shortestGap(rule.def.OncePer, from)
}

// shortestGap returns the smallest number of periods between consecutive ticks, in a sample
// that begins at from. It returns 0 if two share a period, or if there are fewer than two.
func (ct *CompiledTrigger) shortestGap(p store.Period, from int64) int {
	const sample = 32
	var gaps []int
	for tick := ct.Next(from - 1); tick != 0 && len(gaps) < sample; {
		next := ct.Next(tick)
		if next != 0 {
			gaps = append(gaps, periodsBetween(p, ct.tickDay(tick), ct.tickDay(next)))
		}
		tick = next
	}
	if len(gaps) == 0 {
		return 0
	}
	return slices.Min(gaps)
}

// armedTick returns the old trigger's next tick in wall time, or 0 if none is owed.
func (c *PeriodChange) armedTick() int64 {
	armed := c.Old.Next
	if c.Returns {
		armed = c.Old.Pruned.Next
	}
	if armed != 0 && c.Old.Trigger.TickClock() == store.Elapsed {
		return armed + c.Wall - c.Elapsed
	}
	return armed
}

// compileOld returns a trigger with all the ticks that the old one may have had, whatever was
// excluded then. It never ticks if the old one cannot be evaluated here.
func (c *PeriodChange) compileOld() *CompiledTrigger {
	t := c.Old.Trigger
	t.Except = slices.DeleteFunc(slices.Clone(t.Except), func(x store.Exclusion) bool {
		return !x.WorkingDays || x.Calendar != "" && c.Calendar(x.Calendar) == nil
	})
	if t.TickClock() == store.Wall {
		if rule, err := Compile(&t, CompileDependencies{ID: c.Old.ID, Calendar: c.Calendar, Cache: c.Cache}); err == nil {
			return rule
		}
	}

	none := &CompiledTrigger{def: &store.Trigger{Kind: store.TriggerTimes}, loc: time.UTC}
	if loc, err := Location(&t, c.Old.ID); err == nil && t.TickClock() == store.Wall {
		none.loc = loc
	} else if c.New != nil {
		none.loc = c.New.loc
	}
	return none
}

// lastTick returns the time and date of the processed tick that has the latest date, or zeros.
// Missed ticks do not count, since they can still fire.
func (c *PeriodChange) lastTick(oldRule *CompiledTrigger) (tick int64, day int32) {
	spans := c.processedSpans()

	// A wrong clock may have fired a tick in the future. That counts only if it fired all
	// the ticks before it too; otherwise the periods in between are still open.
	horizon := c.Wall + maxLead
	for _, s := range spans {
		if s.From <= c.Wall+maxLead {
			horizon = max(horizon, s.To)
		}
	}

	var known store.PeriodState
	if c.Old.Period != nil {
		known = *c.Old.Period
	}
	if known.Tick > horizon {
		known.Tick, known.Day = 0, 0
	}
	tick, day = known.Tick, known.Day

	for _, s := range spans {
		if at := c.lastTickIn(s, oldRule, &known); at != 0 && at <= horizon {
			if date := oldRule.tickDay(at); tick == 0 || date > day {
				tick, day = at, date
			}
		}
	}
	return tick, day
}

// processedSpans returns the times whose ticks were processed, on the wall clock.
func (c *PeriodChange) processedSpans() []store.Span {
	if c.Old.Trigger.TickClock() == store.Wall {
		return c.Old.Decided
	}

	var spans []store.Span
	for _, s := range c.Old.Decided {
		spans = append(spans, store.Span{From: s.From + c.Wall - c.Elapsed, To: s.To + c.Wall - c.Elapsed})
	}
	if c.Old.Other != nil {
		spans = append(spans, c.Old.Other.Spans...)
	}
	return spans
}

// lastTickIn returns the last tick of s, or 0 if known accounts for all its ticks.
// A span ends with a tick unless it only marks a change, or a change has cut it short.
func (c *PeriodChange) lastTickIn(s store.Span, oldRule *CompiledTrigger, known *store.PeriodState) int64 {
	old, at := c.Old, s.To
	exact := oldRule.hasTick(at) || oldRule.hasTick(at-tickShift) && at == known.Through+1
	switch {
	case at <= known.Through: // unless the clock was set back since
		if exact && s.From < s.To && at > known.Tick {
			return at
		}
		return 0
	case s.From == s.To:
		if exact && at != old.CreatedAt && at != old.ChangedAt {
			return at
		}
		return 0
	case !exact && old.Pause.From != 0 && old.Pause.From <= at && (old.Paused || at <= old.Pause.To):
		if at = oldRule.Last(0, at); at < s.From || at <= known.Through {
			return 0
		}
	}
	return at
}

func (ct *CompiledTrigger) hasTick(at int64) bool { return ct.Next(at-1) == at }

// Returns reports whether put makes old, a schedule or tombstone, return from pruning with
// the ticks that it was owed.
func Returns(old *store.Schedule, put *store.PutSchedule, elapsed int64) bool {
	return old.Restorable(elapsed) && old.App == put.Schedule.App && !put.SkipGap
}
