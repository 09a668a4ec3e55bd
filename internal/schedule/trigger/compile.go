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

// ErrUnknown means that this process lacks a trigger's calendar, function or kind.
var ErrUnknown = errors.New("unknown")

// CompileEnv supplies the dependencies for compiling a trigger.
type CompileEnv struct {
	// ID is the default hash key.
	ID string
	// Calendar, if set, returns a named calendar or nil.
	Calendar func(name string) *store.Calendar
	// Custom, if set, builds a custom trigger. The result can report a failure by
	// returning the zero Time and implementing Err() error.
	Custom func(name string, params []byte) (cron.Schedule, error)
	// Cache is optional.
	Cache *CalendarCache
	// SkipICS treats iCalendar files as empty. It speeds up validation, since they
	// were already validated on import.
	SkipICS bool
	// Shift is wall time minus elapsed time, in ns. It converts an interval's start
	// and end to the elapsed clock.
	Shift int64
}

// A CompiledTrigger computes the times at which a schedule fires (its ticks). Times
// are nanoseconds of wall or elapsed time, depending on the trigger. It is safe for
// concurrent use, provided that any custom trigger it wraps is too.
type CompiledTrigger struct {
	data      *store.Trigger
	loc       *time.Location
	cron      *cron.Expr
	custom    cron.Schedule
	customErr func() error // custom's Err method, if any
	except    []excludedTimeSet

	workingDays []excludedTimeSet
	anyWeekday  *cron.Expr // cron, for working days; nil if there are none
}

// Compile compiles t and retains a reference to it. Errors include [ErrUnknown] and
// those of engine/cron.
func Compile(t *store.Trigger, env CompileEnv) (*CompiledTrigger, error) {
	r := &CompiledTrigger{data: t, loc: time.UTC}

	var err error
	switch t.Kind {
	case store.TriggerEvery, store.TriggerDelay, store.TriggerAfterAll:
		if len(t.Except) > 0 {
			return nil, errors.New("an interval trigger cannot have calendar exclusions")
		}
		if t.From != 0 || t.Until != 0 {
			own := *t
			own.From, own.Until = shifted(t.From, env.Shift), shifted(t.Until, env.Shift)
			r.data = &own
		}
		return r, nil
	case store.TriggerTimes:
		if r.loc, err = Location(t, env.ID); err != nil {
			return nil, err
		}
	case store.TriggerCron:
		if r.cron, err = Expr(t, env.ID); err != nil {
			return nil, err
		}
		r.loc = r.cron.Location()
	case store.TriggerCustom:
		if env.Custom == nil {
			return nil, fmt.Errorf("%w trigger %q: not registered in this process", ErrUnknown, t.Name)
		}
		if r.loc, err = Location(t, env.ID); err != nil {
			return nil, err
		}
		custom, err := env.Custom(t.Name, t.Params)
		if err != nil {
			return nil, err
		}
		if fallible, ok := custom.(interface{ Err() error }); ok {
			r.customErr = fallible.Err
		}
		r.custom = cron.Adapt(custom)
	default:
		return nil, fmt.Errorf("%w trigger kind %d", ErrUnknown, t.Kind)
	}

	for i := range t.Except {
		if x := &t.Except[i]; x.WorkingDays {
			err = r.addWorkingDays(x, &env)
		} else {
			err = r.addTimes(&r.except, x, &env)
		}
		if err != nil {
			return nil, err
		}
	}
	return r, nil
}

// shifted converts limit, a trigger's start or end time, from wall to elapsed time
// by subtracting shift. 0 and MaxInt64 mean no limit and are returned unchanged.
func shifted(limit, shift int64) int64 {
	if limit == 0 || limit == math.MaxInt64 {
		return limit
	}
	return max(limit-shift, 1)
}

// Expr parses a cron trigger's expression, and fails for other kinds of trigger. id
// is the schedule's ID. It seeds the hashed ("H") fields unless t.HashKey is set.
func Expr(t *store.Trigger, id string) (*cron.Expr, error) {
	if t.Kind != store.TriggerCron {
		return nil, fmt.Errorf("trigger kind %d has no expression", t.Kind)
	}
	key := cmp.Or(t.HashKey, id)
	if key == "" {
		key = "schedule" // placeholder for validating a standalone trigger
	}
	return cron.Options{
		Dialect: cron.Dialect(t.Dialect), Zone: t.Zone, DST: cron.DSTPolicy(t.DST), HashKey: key,
	}.Parse(t.Expr)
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

// Err returns the custom trigger's failure, if any. Check it after a search: once
// the trigger has failed, Next returns 0 and Last finds no later ticks.
func (r *CompiledTrigger) Err() error {
	if r.customErr == nil {
		return nil
	}
	return r.customErr()
}

// Cron returns the cron expression, or nil for other kinds of trigger.
func (r *CompiledTrigger) Cron() *cron.Expr { return r.cron }

// Location returns the trigger's time zone.
func (r *CompiledTrigger) Location() *time.Location { return r.loc }

// Excluded checks whether a tick at the given time falls in an excluded period,
// such as a holiday, and returns the end of that period. It returns 0 if the time
// is not a tick or is not excluded.
func (r *CompiledTrigger) Excluded(at int64) int64 {
	if r.bounded(at-1) != at {
		return 0
	}
	return r.excluded(at)
}

// maxSkips is how many excluded ranges Next crosses before returning 0.
const maxSkips = 10_000

// Next returns the first tick strictly after the given time, 0 if there is none.
func (r *CompiledTrigger) Next(after int64) int64 {
	for range maxSkips {
		next := r.bounded(after)
		if next == 0 || len(r.except) == 0 {
			return next
		}
		until := r.excluded(next)
		if until == 0 {
			return next
		}
		after = max(next, until-1)
	}
	return 0
}

// bounded returns the next tick between the trigger's start and end, ignoring
// calendar exclusions.
func (r *CompiledTrigger) bounded(after int64) int64 {
	switch {
	case after == math.MaxInt64:
		return 0
	case r.data.Kind == store.TriggerEvery || r.data.Kind == store.TriggerDelay:
		after = max(after, r.data.From)
	case r.data.From != 0:
		after = max(after, r.data.From-1)
	}
	next := r.next(after)
	if next == math.MaxInt64 || r.data.Until != 0 && next >= r.data.Until {
		return 0
	}
	return next
}

func (r *CompiledTrigger) next(after int64) int64 {
	switch r.data.Kind {
	case store.TriggerAfterAll: // State.Apply arms it when the upstream schedules succeed
		return 0
	case store.TriggerEvery, store.TriggerDelay:
		if next := after + r.data.Every; next > after {
			return next
		}
		return 0
	case store.TriggerTimes:
		at, _ := slices.BinarySearch(r.data.Times, after+1)
		if at == len(r.data.Times) {
			return 0
		}
		return r.data.Times[at]
	case store.TriggerCustom:
		return Nanos(r.custom.Next(time.Unix(0, after).UTC()))
	default:
		return Nanos(r.nextCron(time.Unix(0, after)))
	}
}

// Last returns the latest tick in the range [armed, at]. The lower bound, armed,
// must itself be a tick.
func (r *CompiledTrigger) Last(armed, at int64) int64 {
	if r.data.Until != 0 && at >= r.data.Until {
		at = r.data.Until - 1
	}

	switch {
	case r.data.Kind == store.TriggerDelay || r.data.Kind == store.TriggerAfterAll:
		return armed // the next one depends on runs
	case len(r.except)+len(r.workingDays) > 0 || r.data.Kind == store.TriggerCustom:
		return r.search(armed, at)
	case r.data.Kind == store.TriggerEvery:
		return armed + (at-armed)/r.data.Every*r.data.Every
	case r.data.Kind == store.TriggerTimes:
		n, _ := slices.BinarySearch(r.data.Times, at+1)
		if n == 0 {
			return armed
		}
		return max(armed, r.data.Times[n-1])
	default:
		return max(armed, Nanos(r.cron.Prev(time.Unix(0, at).Add(time.Nanosecond))))
	}
}

// search implements Last by binary search, since Next is monotonic. Its cost is
// independent of the number of ticks.
func (r *CompiledTrigger) search(armed, at int64) int64 {
	low, high := armed, at // invariant: no tick in (high, at]
	last := armed
	for low < high {
		mid := low + (high-low)/2
		if next := r.Next(mid); next != 0 && next <= at {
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
