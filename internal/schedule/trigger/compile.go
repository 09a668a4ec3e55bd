package trigger

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/store"
)

// ErrUnknown means that a trigger refers to a calendar, custom function or trigger type
// that this process does not have.
var ErrUnknown = errors.New("unknown")

// CompileDependencies supplies the dependencies for compiling a trigger.
type CompileDependencies struct {
	// ID is the schedule's ID, the default seed for H in a cron expression.
	ID string
	// Calendar, if set, returns a named calendar or nil.
	Calendar func(name string) *store.Calendar
	// Custom, if set, builds a custom trigger. The result can report a failure by
	// returning the zero Time and implementing Err() error.
	Custom func(name string, params []byte) (cron.Schedule, error)
	// Cache, if set, avoids parsing the same iCalendar file repeatedly.
	Cache *CalendarCache
	// Exprs, if set, does the same for cron expressions.
	Exprs *ExprCache
	// SkipICS treats iCalendar files as empty. It speeds up validation, since they
	// were already validated on import.
	SkipICS bool
	// Shift is wall time minus elapsed time, in ns. It converts an interval's start
	// and end to the elapsed clock.
	Shift int64
}

// A CompiledTrigger computes the times at which a schedule fires (its ticks). It is
// safe for concurrent use, provided that any custom trigger it wraps is too.
// Times are nanoseconds since the Unix epoch, on the trigger's [store.Clock]. For
// example, cron uses the wall clock, and intervals use the cluster's monotonic clock.
type CompiledTrigger struct {
	def       *store.Trigger
	loc       *time.Location
	cron      *cron.Expr
	shared    *sharedExpr // holds cron, if that is cached
	custom    cron.Schedule
	customErr func() error // custom's Err method, if any
	except    []timeSet

	workingDays []timeSet
	anyWeekday  *cron.Expr // cron without its weekday restriction; nil without workingDays
}

// Compile compiles t and retains a reference to it. Errors include [ErrUnknown] and
// those of engine/cron.
func Compile(t *store.Trigger, env CompileDependencies) (*CompiledTrigger, error) {
	ct := &CompiledTrigger{def: t, loc: time.UTC}

	var err error
	switch t.Kind {
	case store.TriggerEvery, store.TriggerDelay, store.TriggerAfterAll:
		if len(t.Except) > 0 {
			return nil, errors.New("an interval trigger cannot have calendar exclusions")
		}
		if t.From != 0 || t.Until != 0 {
			shifted := *t
			shifted.From, shifted.Until = wallToElapsed(t.From, env.Shift), wallToElapsed(t.Until, env.Shift)
			ct.def = &shifted
		}
		return ct, nil
	case store.TriggerTimes:
		if ct.loc, err = Location(t, env.ID); err != nil {
			return nil, err
		}
	case store.TriggerCron:
		if ct.cron, ct.shared, err = env.Exprs.load(t, env.ID); err != nil {
			return nil, err
		}
		ct.loc = ct.cron.Location()
	case store.TriggerCustom:
		if env.Custom == nil {
			return nil, fmt.Errorf("%w trigger %q: not registered in this process", ErrUnknown, t.Name)
		}
		if ct.loc, err = Location(t, env.ID); err != nil {
			return nil, err
		}
		custom, err := env.Custom(t.Name, t.Params)
		if err != nil {
			return nil, err
		}
		if fallible, ok := custom.(interface{ Err() error }); ok {
			ct.customErr = fallible.Err
		}
		ct.custom = cron.Adapt(custom)
	default:
		return nil, fmt.Errorf("%w trigger kind %d", ErrUnknown, t.Kind)
	}

	for i := range t.Except {
		if x := &t.Except[i]; x.WorkingDays {
			err = ct.addWorkingDays(x, &env)
		} else {
			err = ct.appendTimeSets(&ct.except, x, &env)
		}
		if err != nil {
			return nil, err
		}
	}
	return ct, nil
}

// wallToElapsed converts a trigger's start or end time to the monotonic clock, which is
// shift ns behind the wall clock. 0 and MaxInt64 mean no limit and are unchanged.
func wallToElapsed(limit, shift int64) int64 {
	if limit == 0 || limit == math.MaxInt64 {
		return limit
	}
	return max(limit-shift, 1)
}

// Expr parses a cron trigger's expression, and fails for other kinds of trigger. id
// is the schedule's ID. It seeds the hashed ("H") fields unless t.HashKey is set.
func Expr(t *store.Trigger, id string) (*cron.Expr, error) {
	if t.Kind != store.TriggerCron {
		return nil, fmt.Errorf("trigger is not a cron trigger (kind %d), so it has no cron expression", t.Kind)
	}
	key := cmp.Or(t.HashKey, id, "schedule") // a standalone trigger has no ID
	return cron.Options{
		Dialect: cron.Dialect(t.Dialect), Zone: t.Zone, DST: cron.DSTPolicy(t.DST), HashKey: key,
	}.Parse(t.Expr)
}

// UsesDayOrLast reports whether expr, which may be nil, has a day such as 30L.
func UsesDayOrLast(expr *cron.Expr) bool {
	if expr == nil {
		return false
	}
	days := []cron.Node{expr.AST().DayOfMonth}
	if list, ok := days[0].(cron.List); ok {
		days = list.Items
	}
	return slices.ContainsFunc(days, func(n cron.Node) bool {
		_, ok := n.(cron.DayOrLast)
		return ok
	})
}

// Location returns the time zone of a trigger and its calendars. id is the schedule's ID.
func Location(t *store.Trigger, id string) (*time.Location, error) {
	var expr *cron.Expr
	var err error
	if t.Kind == store.TriggerCron {
		expr, err = Expr(t, id) // a TZ= prefix overrides t.Zone
	} else {
		expr, err = cron.Options{Zone: t.Zone}.Parse("* * * * *") // resolves the zone
	}
	if err != nil {
		return nil, err
	}
	return expr.Location(), nil
}

// Err returns the custom trigger's failure, if any. Check it after calling Next or
// Last: once the trigger has failed, Next returns 0 and Last finds no later ticks.
func (ct *CompiledTrigger) Err() error {
	if ct.customErr == nil {
		return nil
	}
	return ct.customErr()
}

// Cron returns the cron expression, or nil for other kinds of trigger.
func (ct *CompiledTrigger) Cron() *cron.Expr { return ct.cron }

// Location returns the trigger's time zone.
func (ct *CompiledTrigger) Location() *time.Location { return ct.loc }

// Excluded checks whether an exclusion, such as a holiday, suppresses the tick at the
// given time. If so, the result is the end time of the exclusion. The result is 0 if
// no exclusion applies, or if the trigger has no tick at that time.
func (ct *CompiledTrigger) Excluded(at int64) int64 {
	if ct.nextInBounds(at-1) != at {
		return 0
	}
	return ct.exclusionEnd(at)
}

// maxSkips is how many excluded ranges [CompiledTrigger.Next] skips before returning 0.
const maxSkips = 10_000

// Next returns the first tick strictly after the given time, 0 if there is none.
func (ct *CompiledTrigger) Next(after int64) int64 {
	for range maxSkips {
		next := ct.nextInBounds(after)
		if next == 0 || len(ct.except) == 0 {
			return next
		}
		until := ct.exclusionEnd(next)
		if until == 0 {
			return next
		}
		after = max(next, until-1)
	}
	return 0
}

// nextInBounds returns the next tick between the trigger's start and end, ignoring
// calendar exclusions.
func (ct *CompiledTrigger) nextInBounds(after int64) int64 {
	switch {
	case after == math.MaxInt64:
		return 0
	case ct.def.Kind == store.TriggerEvery || ct.def.Kind == store.TriggerDelay:
		after = max(after, ct.def.From)
	case ct.def.From != 0:
		after = max(after, ct.def.From-1)
	}
	next := ct.nextUnbounded(after)
	if next == math.MaxInt64 || ct.def.Until != 0 && next >= ct.def.Until {
		return 0
	}
	return next
}

func (ct *CompiledTrigger) nextUnbounded(after int64) int64 {
	switch ct.def.Kind {
	case store.TriggerAfterAll: // State.Apply sets the tick when the upstream schedules succeed
		return 0
	case store.TriggerEvery, store.TriggerDelay:
		if next := after + ct.def.Every; next > after {
			return next
		}
		return 0
	case store.TriggerTimes:
		at, _ := slices.BinarySearch(ct.def.Times, after+1)
		if at == len(ct.def.Times) {
			return 0
		}
		return ct.def.Times[at]
	case store.TriggerCustom:
		return Nanos(ct.custom.Next(time.Unix(0, after).UTC()))
	default:
		return Nanos(ct.nextCron(time.Unix(0, after)))
	}
}

// Last returns the latest tick in the range [first, at]. The lower bound, first,
// must itself be a tick.
func (ct *CompiledTrigger) Last(first, at int64) int64 {
	if ct.def.Until != 0 && at >= ct.def.Until {
		at = ct.def.Until - 1
	}

	switch {
	case ct.def.Kind == store.TriggerDelay || ct.def.Kind == store.TriggerAfterAll:
		return first // later ticks depend on when runs finish
	case len(ct.except)+len(ct.workingDays) > 0 || ct.def.Kind == store.TriggerCustom:
		return ct.searchLast(first, at)
	case ct.def.Kind == store.TriggerEvery:
		return first + (at-first)/ct.def.Every*ct.def.Every
	case ct.def.Kind == store.TriggerTimes:
		n, _ := slices.BinarySearch(ct.def.Times, at+1)
		if n == 0 {
			return first
		}
		return max(first, ct.def.Times[n-1])
	default:
		return max(first, Nanos(ct.cron.Prev(time.Unix(0, at).Add(time.Nanosecond))))
	}
}

// searchLast implements Last by binary search, since Next is monotonic. Its cost is
// independent of the number of ticks.
func (ct *CompiledTrigger) searchLast(first, at int64) int64 {
	low, high := first, at // invariant: no tick in (high, at]
	last := first
	for low < high {
		mid := low + (high-low)/2
		if next := ct.Next(mid); next != 0 && next <= at {
			last = max(last, next)
			low = max(next, mid+1)
		} else {
			high = mid
		}
	}
	return last
}

// Nanos returns t in Unix nanoseconds, saturating on overflow. The zero Time is 0.
func Nanos(t time.Time) int64 {
	switch {
	case t.IsZero():
		return 0
	case t.Year() < 1678:
		return math.MinInt64
	case t.Year() > 2261:
		return math.MaxInt64
	}
	return t.UnixNano()
}
