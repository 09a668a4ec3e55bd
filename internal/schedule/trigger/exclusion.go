package trigger

import (
	"fmt"
	"slices"
	"sort"
	"time"

	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/store"
)

// An exclusion is a set of time ranges without ticks. until returns the end of the
// range that contains t, or the zero Time.
type exclusion interface {
	until(t time.Time) time.Time
}

// excluded returns the end of the excluded range that contains tick, or 0.
func (r *CompiledTrigger) excluded(tick int64) (until int64) {
	t := time.Unix(0, tick).In(r.Location())
	for _, x := range r.except {
		if end := x.until(t); !end.IsZero() {
			until = max(until, Nanos(end))
		}
	}
	return until
}

func (r *CompiledTrigger) exclude(x *store.Exclusion, env *Env) error {
	switch {
	case x.Calendar != "":
		var c *store.Calendar
		if env.Calendar != nil {
			c = env.Calendar(x.Calendar)
		}
		if c == nil {
			return fmt.Errorf("%w calendar %q", ErrUnknown, x.Calendar)
		}
		// Calendars cannot nest, so omit the lookup function.
		for i := range c.Except {
			if err := r.exclude(&c.Except[i], &Env{Cache: env.Cache}); err != nil {
				return fmt.Errorf("calendar %q: %w", x.Calendar, err)
			}
		}
		return nil
	case x.Expr != "":
		expr, err := cron.Options{Dialect: windowDialect}.Parse(x.Expr)
		if err != nil {
			return fmt.Errorf("excluded window: %w", err)
		}
		if x.Length <= 0 {
			return fmt.Errorf("excluded window %q: length must be positive, got %v", x.Expr, time.Duration(x.Length))
		}
		r.except = append(r.except, excludedWindow{expr, time.Duration(x.Length)})
	case len(x.ICS) > 0:
		a, err := env.Cache.calendar(x.ICS, r.Location())
		if err != nil {
			return err
		}
		r.except = append(r.except, a)
	case len(x.Days) > 0:
		r.except = append(r.except, excludedDays(x.Days))
	default:
		r.except = append(r.except, excludedSpans(x.Spans))
	}
	return nil
}

// windowDialect is the syntax of a window's start expression.
const windowDialect = cron.Standard&^(cron.Every|cron.Hashed|cron.ZonePrefix) | cron.DialectVersion<<24

// excludedDays is a sorted list of local dates, as returned by [DayOf].
type excludedDays []int32

func (d excludedDays) until(t time.Time) time.Time {
	if _, found := slices.BinarySearch(d, DayOf(t)); !found {
		return time.Time{}
	}
	y, m, day := t.Date()
	return time.Date(y, m, day+1, 0, 0, 0, 0, t.Location())
}

// DayOf returns t's local date in days since 1970-01-01.
func DayOf(t time.Time) int32 {
	y, m, d := t.Date()
	return int32(time.Date(y, m, d, 0, 0, 0, 0, time.UTC).Unix() / 86_400)
}

// excludedSpans is a list of half-open ranges, sorted by start.
type excludedSpans []store.Span

func (s excludedSpans) until(t time.Time) time.Time {
	at := t.UnixNano()
	end := int64(0)
	for _, span := range s[:sort.Search(len(s), func(i int) bool { return s[i].From > at })] {
		if at < span.To {
			end = max(end, span.To)
		}
	}
	if end == 0 {
		return time.Time{}
	}
	return time.Unix(0, end)
}

// An excludedWindow is a recurring period without ticks that starts whenever a cron
// expression matches. Its length is measured in local time, so it ends at the same
// time of day across DST changes.
type excludedWindow struct {
	expr   *cron.Expr // in UTC; evaluated on local times
	length time.Duration
}

func (w excludedWindow) until(t time.Time) time.Time {
	_, offset := t.Zone()
	local := t.Add(time.Duration(offset) * time.Second)
	from := w.expr.Prev(local.Add(time.Nanosecond))
	left := from.Add(w.length).Sub(local)
	if from.IsZero() || left <= 0 {
		return time.Time{}
	}

	// Stop at an offset change. The caller reevaluates from there.
	end := t.Add(left)
	if _, change := t.ZoneBounds(); change.After(t) && change.Before(end) {
		return change
	}
	return end
}
