package trigger

import (
	"fmt"
	"slices"
	"sort"
	"strings"
	"time"

	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/schedule/icalendar"
	"github.com/escapement-go/scheduler/store"
)

// A timeSet holds a calendar rule's times: either exclusions or extra working days.
type timeSet interface {
	// Until returns the end of the range that contains t, or the zero Time.
	Until(t time.Time) time.Time
	// Overlaps reports whether the set overlaps the local day [from, to).
	Overlaps(from, to time.Time) bool
}

// A CalendarCache shares parsed iCalendar files between triggers.
type CalendarCache = icalendar.ExpandedCalendarCache

// ExcludedICS returns the iCalendar files whose events the trigger excludes.
func (ct *CompiledTrigger) ExcludedICS() []*icalendar.Calendar { return icsFiles(ct.except) }

// WorkingDaysICS returns the iCalendar files whose events are extra working days.
func (ct *CompiledTrigger) WorkingDaysICS() []*icalendar.Calendar { return icsFiles(ct.workingDays) }

func icsFiles(sets []timeSet) (files []*icalendar.Calendar) {
	for _, set := range sets {
		if c, ok := set.(*icalendar.Calendar); ok {
			files = append(files, c)
		}
	}
	return files
}

// exclusionEnd returns the end of the excluded range that contains tick, or 0.
func (ct *CompiledTrigger) exclusionEnd(tick int64) (until int64) {
	t := time.Unix(0, tick).In(ct.Location())
	for _, x := range ct.except {
		if end := x.Until(t); !end.IsZero() {
			until = max(until, Nanos(end))
		}
	}
	return until
}

func (ct *CompiledTrigger) appendTimeSets(sets *[]timeSet, x *store.Exclusion, env *CompileDependencies) error {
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
			if err := ct.appendTimeSets(sets, &c.Except[i], &CompileDependencies{Cache: env.Cache}); err != nil {
				return fmt.Errorf("calendar %q: %w", x.Calendar, err)
			}
		}
		return nil
	case x.Expr != "":
		expr, err := cron.Options{Dialect: windowDialect}.Parse(x.Expr)
		if err != nil {
			return fmt.Errorf("excluded window: %w", err)
		}
		if strings.Contains(x.Expr, "L") && UsesDayOrLast(expr) { // calendars are stored at any format level
			return fmt.Errorf("excluded window %q: a day such as 30L is supported only in a trigger", x.Expr)
		}
		if x.Length <= 0 {
			return fmt.Errorf("excluded window %q: length must be positive, got %v", x.Expr, time.Duration(x.Length))
		}
		*sets = append(*sets, recurringWindow{expr, time.Duration(x.Length)})
	case len(x.ICS) > 0 && env.SkipICS:
	case len(x.ICS) > 0:
		cal, err := env.Cache.Load(x.ICS, ct.Location())
		if err != nil {
			return err
		}
		*sets = append(*sets, cal)
	case len(x.Days) > 0:
		*sets = append(*sets, daySet(x.Days))
	default:
		*sets = append(*sets, timeRangeSet(x.Spans))
	}
	return nil
}

// windowDialect is the cron syntax allowed for a [recurringWindow].
const windowDialect = cron.Standard&^(cron.Every|cron.Hashed|cron.ZonePrefix) | cron.DialectVersion<<24

// A daySet is a sorted list of local dates, as returned by [DayOf].
type daySet []int32

func (d daySet) Until(t time.Time) time.Time {
	if _, found := slices.BinarySearch(d, DayOf(t)); !found {
		return time.Time{}
	}
	y, m, day := t.Date()
	return time.Date(y, m, day+1, 0, 0, 0, 0, t.Location())
}

func (d daySet) Overlaps(from, _ time.Time) bool { return !d.Until(from).IsZero() }

// DayOf returns t's local date in days since 1970-01-01.
func DayOf(t time.Time) int32 {
	y, m, d := t.Date()
	return int32(time.Date(y, m, d, 0, 0, 0, 0, time.UTC).Unix() / 86_400)
}

// A timeRangeSet lists half-open time ranges, sorted by start.
type timeRangeSet []store.Span

func (s timeRangeSet) Until(t time.Time) time.Time {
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

func (s timeRangeSet) Overlaps(from, to time.Time) bool {
	return slices.ContainsFunc(s, func(span store.Span) bool { return span.From < Nanos(to) && span.To > Nanos(from) })
}

// A recurringWindow is a period that starts whenever a cron expression matches.
// Its length is measured in local time, so it ends at the same time of day across
// DST changes.
type recurringWindow struct {
	expr   *cron.Expr // in UTC; evaluated on local times
	length time.Duration
}

func (w recurringWindow) Until(t time.Time) time.Time {
	_, offset := t.Zone()
	local := t.Add(time.Duration(offset) * time.Second)
	from := w.expr.Prev(local.Add(time.Nanosecond))
	remaining := from.Add(w.length).Sub(local)
	if from.IsZero() || remaining <= 0 {
		return time.Time{}
	}

	// Stop at an offset change. The caller reevaluates from there.
	end := t.Add(remaining)
	if _, change := t.ZoneBounds(); change.After(t) && change.Before(end) {
		return change
	}
	return end
}

func (w recurringWindow) Overlaps(from, _ time.Time) bool {
	midnight := time.Unix(int64(DayOf(from))*86_400, 0)
	return w.expr.Prev(midnight.Add(24 * time.Hour)).Add(w.length).After(midnight)
}
