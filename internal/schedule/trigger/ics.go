package trigger

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"sort"
	"strings"
	"sync"
	"time"

	"github.com/emersion/go-ical"
	"github.com/teambition/rrule-go"
)

// These limits keep the expansion of a calendar year to tens of milliseconds.
const (
	MaxICS         = 256 << 10 // bytes
	maxEvents      = 5000
	maxOccurrences = 20_000  // occurrences per year
	maxYearSteps   = 1 << 18 // days examined to expand one year
	maxCountSteps  = 1 << 20 // days examined to resolve all COUNT rules
)

// An icsEvent is a VEVENT resolved in a time zone.
type icsEvent struct {
	from, to time.Time
	days     int         // length of an all-day event, or 0
	rule     *recurrence // nil if it does not recur
	until    time.Time   // UNTIL, or zero
	added    []time.Time // RDATE
	excluded []int64     // EXDATE: Unix seconds, sorted
}

// An ICSError describes an invalid iCalendar file.
type ICSError struct {
	Event int    // 1-based index, or 0 for the whole file
	Msg   string // never quotes the file
	Cause error  // optional; may quote the file
}

// Redacted returns the error without any of the file's contents.
func (e *ICSError) Redacted() error { return &ICSError{Event: e.Event, Msg: e.Msg} }

func (e *ICSError) Error() string {
	text := "iCalendar file: "
	if e.Event > 0 {
		text += fmt.Sprintf("event %d: ", e.Event)
	}
	text += e.Msg
	if e.Cause != nil {
		text += ": " + e.Cause.Error()
	}
	return text
}

// parseICS parses an iCalendar file's events. It recovers from panics, which the
// library raises on some truncated lines.
func parseICS(data []byte, zone *time.Location) (events []icsEvent, icsErr *ICSError) {
	defer func() {
		if p := recover(); p != nil {
			events, icsErr = nil, &ICSError{Msg: "malformed data", Cause: fmt.Errorf("%v", p)}
		}
	}()

	if len(data) > MaxICS {
		return nil, &ICSError{Msg: fmt.Sprintf("size of %d bytes exceeds the limit of %d", len(data), MaxICS)}
	}

	var all expansionCost
	dec := ical.NewDecoder(bytes.NewReader(data))
	for {
		cal, err := dec.Decode()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return nil, &ICSError{Msg: "invalid syntax", Cause: err}
		}

		for _, e := range cal.Events() {
			ev, icsErr := newEvent(e, zone, &all)
			if icsErr == nil {
				icsErr = all.check()
			}
			if icsErr != nil {
				icsErr.Event = len(events) + 1
				return nil, icsErr
			}
			if events = append(events, ev); len(events) > maxEvents {
				return nil, &ICSError{Msg: fmt.Sprintf("more than %d events", maxEvents)}
			}
		}
	}

	if len(events) == 0 {
		return nil, &ICSError{Msg: "no events found"}
	}
	return events, nil
}

// expansionCost tracks the work needed to expand a file's events.
type expansionCost struct {
	occurrences int // occurrences per year
	yearSteps   int // days examined per year
	countSteps  int // days examined to resolve COUNT rules
}

func (c *expansionCost) check() *ICSError {
	switch {
	case c.occurrences > maxOccurrences:
		return &ICSError{Msg: fmt.Sprintf("the file exceeds %d occurrences per year", maxOccurrences)}
	case c.yearSteps > maxYearSteps:
		return &ICSError{Msg: "recurrences are too expensive to expand: narrow them with BYMONTH and BYMONTHDAY"}
	case c.countSteps > maxCountSteps:
		return &ICSError{Msg: "recurrences with COUNT are too expensive to expand: use UNTIL"}
	}
	return nil
}

// newEvent parses an event and adds its cost to all.
func newEvent(e ical.Event, zone *time.Location, all *expansionCost) (ev icsEvent, icsErr *ICSError) {
	var err error

	start := e.Props.Get(ical.PropDateTimeStart)
	if start == nil {
		return ev, &ICSError{Msg: "missing DTSTART"}
	}
	if ev.from, err = e.DateTimeStart(zone); err != nil {
		return ev, &ICSError{Msg: "invalid DTSTART", Cause: err}
	}
	if ev.to, err = e.DateTimeEnd(zone); err != nil {
		return ev, &ICSError{Msg: "invalid DTEND or DURATION", Cause: err}
	}

	// An all-day event without an end lasts one day.
	if start.ValueType() == ical.ValueDate {
		if e.Props.Get(ical.PropDateTimeEnd) == nil && e.Props.Get(ical.PropDuration) == nil {
			ev.to = ev.from.AddDate(0, 0, 1)
		}
		ev.days = int((ev.to.Sub(ev.from) + 12*time.Hour) / (24 * time.Hour)) // round, since DST changes day lengths
		ev.from = dayStart(ev.from, 0)
	}

	// Validate only in UTC, as when the calendar is set, so that validity does not
	// depend on a trigger's zone.
	switch {
	case zone != time.UTC:
	case !ev.to.After(ev.from):
		return ev, &ICSError{Msg: "end must be after start"}
	case ev.from.Year() < 1970 || ev.to.Year() > 2199:
		return ev, &ICSError{Msg: "must be within the years 1970 to 2199"}
	}
	if ev.excluded, ev.added, icsErr = otherDates(e, zone); icsErr != nil {
		return ev, icsErr
	}

	all.occurrences += len(ev.added)
	if rule := e.Props.Get(ical.PropRecurrenceRule); rule != nil {
		icsErr = ev.setRecurrence(rule.Value, all)
	}
	return ev, icsErr
}

// setRecurrence parses an RRULE and adds its cost to all.
func (ev *icsEvent) setRecurrence(text string, all *expansionCost) *ICSError {
	if isSubDaily(text) {
		return &ICSError{Msg: "recurrences more frequent than daily are not supported", Cause: errors.New(text)}
	}

	o, err := rrule.StrToROptionInLocation(text, ev.from.Location())
	if err == nil {
		_, err = rrule.NewRRule(*o) // validates the ranges
	}

	switch {
	case err != nil:
		return &ICSError{Msg: "invalid RRULE", Cause: fmt.Errorf("%q: %w", text, err)}
	case len(o.Byeaster) > 0:
		return &ICSError{Msg: "BYEASTER is not supported"}
	case ev.to.Sub(ev.from) > 366*24*time.Hour:
		return &ICSError{Msg: "a recurring event cannot last longer than a year"}
	}

	r := newRecurrence(*o, dateOf(ev.from))
	ev.rule, ev.until = r, o.Until

	// Estimate the yearly cost from the first year.
	year := *r
	year.first, _ = r.period(0)
	year.walk(year.first, year.first+365, func(epochDay) bool { all.occurrences++; return true })
	all.yearSteps += year.steps

	if left := o.Count; left > 0 {
		r.walk(r.first, r.last, func(d epochDay) bool {
			if left--; left == 0 {
				r.last = d
			}
			return left > 0 && all.countSteps+r.steps <= maxCountSteps
		})
		all.countSteps += r.steps
	}
	return nil
}

// otherDates parses EXDATE and RDATE.
func otherDates(e ical.Event, zone *time.Location) (excluded []int64, added []time.Time, icsErr *ICSError) {
	for _, name := range []string{ical.PropExceptionDates, ical.PropRecurrenceDates} {
		for _, prop := range e.Props[name] {
			for value := range strings.SplitSeq(prop.Value, ",") {
				one := prop
				one.Value = value
				at, err := one.DateTime(zone)
				switch {
				case err != nil:
					return nil, nil, &ICSError{Msg: "invalid " + name, Cause: err}
				case name == ical.PropRecurrenceDates:
					added = append(added, at)
				default:
					excluded = append(excluded, at.Unix())
				}
			}
		}
	}

	slices.Sort(excluded)
	return excluded, added, nil
}

// isSubDaily reports whether an RRULE uses hours, minutes or seconds.
func isSubDaily(rule string) bool {
	for part := range strings.SplitSeq(strings.ToUpper(rule), ";") {
		switch freq, is := strings.CutPrefix(part, "FREQ="); {
		case is && (freq == "SECONDLY" || freq == "MINUTELY" || freq == "HOURLY"),
			strings.HasPrefix(part, "BYHOUR="), strings.HasPrefix(part, "BYMINUTE="), strings.HasPrefix(part, "BYSECOND="):
			return true
		}
	}
	return false
}

// A timeRange is the half-open range [from, to).
type timeRange struct{ from, to time.Time }

// A Cache shares expanded iCalendar files between rules with the same file and
// zone. The zero value is ready to use, and a nil Cache disables caching. It is
// safe for concurrent use.
type Cache struct {
	mu        sync.Mutex
	calendars map[cacheKey]*icsCalendar
}

type cacheKey struct {
	first *byte // identifies the data, which is immutable
	size  int
	zone  *time.Location
}

const maxCachedCalendars = 256

func (c *Cache) calendar(ics []byte, zone *time.Location) (*icsCalendar, error) {
	key := cacheKey{&ics[0], len(ics), zone}
	if c != nil {
		c.mu.Lock()
		defer c.mu.Unlock()
		if a := c.calendars[key]; a != nil {
			return a, nil
		}
	}

	events, icsErr := parseICS(ics, zone)
	if icsErr != nil {
		return nil, icsErr
	}

	a := &icsCalendar{events: events, years: make(map[int][]timeRange)}
	if c != nil {
		if c.calendars == nil || len(c.calendars) >= maxCachedCalendars {
			c.calendars = make(map[cacheKey]*icsCalendar)
		}
		c.calendars[key] = a
	}
	return a, nil
}

// An icsCalendar expands events into time ranges on demand, one year at a time. It
// is safe for concurrent use.
type icsCalendar struct {
	events []icsEvent

	mu    sync.Mutex          // guards years
	years map[int][]timeRange // sorted, merged ranges that overlap each UTC year
}

func (a *icsCalendar) until(t time.Time) time.Time {
	list := a.year(t.UTC().Year())
	i := sort.Search(len(list), func(i int) bool { return list[i].from.After(t) })
	if i > 0 && list[i-1].to.After(t) {
		return list[i-1].to
	}
	return time.Time{}
}

const maxCachedYears = 16

func (a *icsCalendar) year(y int) []timeRange {
	a.mu.Lock()
	defer a.mu.Unlock()
	list, cached := a.years[y]
	if !cached {
		if len(a.years) >= maxCachedYears {
			clear(a.years)
		}
		list = a.expand(y)
		a.years[y] = list
	}
	return list
}

func (a *icsCalendar) expand(y int) []timeRange {
	low, high := time.Date(y, 1, 1, 0, 0, 0, 0, time.UTC), time.Date(y+1, 1, 1, 0, 0, 0, 0, time.UTC)
	var all []timeRange
	for i := range a.events {
		all = a.events[i].between(all, low, high)
	}
	slices.SortFunc(all, func(x, y timeRange) int { return x.from.Compare(y.from) })

	// Merge adjacent ranges, so that the end of one is never excluded.
	var merged []timeRange
	for _, s := range all {
		if n := len(merged) - 1; n >= 0 && !s.from.After(merged[n].to) {
			if s.to.After(merged[n].to) {
				merged[n].to = s.to
			}
			continue
		}
		merged = append(merged, s)
	}
	return merged
}

// dayStart returns the start of the day that is the given number of days after
// midnight. If DST skips midnight, time.Date may return either 01:00 or a time on
// the previous day.
func dayStart(midnight time.Time, days int) time.Time {
	y, m, d := midnight.Add(2 * time.Hour).Date()
	start := time.Date(y, m, d+days, 0, 0, 0, 0, midnight.Location())
	if hour, minute, second := start.Clock(); hour >= 12 { // previous day: advance to its end
		start = start.Add(24*time.Hour - time.Duration(hour*3600+minute*60+second)*time.Second)
	}
	return start
}

// lastTime is the last date that cron expressions support.
var lastTime = time.Date(2199, 12, 31, 0, 0, 0, 0, time.UTC)

// between appends the occurrences that overlap [low, high).
func (ev *icsEvent) between(all []timeRange, low, high time.Time) []timeRange {
	length := ev.to.Sub(ev.from)

	put := func(begin, end time.Time) {
		if end.After(low) && begin.Before(high) && end.After(begin) {
			all = append(all, timeRange{begin, end})
		}
	}
	add := func(begin time.Time) {
		if _, skip := slices.BinarySearch(ev.excluded, begin.Unix()); skip {
			return
		}
		if ev.days > 0 {
			put(dayStart(begin, 0), dayStart(begin, ev.days))
			return
		}
		put(begin, begin.Add(length))

		// Package time picks one pass of a repeated hour. Exclude the other too.
		_, offset := begin.Zone()
		for _, d := range [...]time.Duration{-time.Hour, -time.Hour / 2, time.Hour / 2, time.Hour} {
			if _, other := begin.Add(d).Zone(); time.Duration(offset-other)*time.Second == d {
				put(begin.Add(d), begin.Add(d+length))
			}
		}
	}

	for _, begin := range ev.added {
		add(begin)
	}

	if ev.rule == nil {
		add(ev.from)
		return all
	}

	// Start early enough to include occurrences that extend into the range.
	hour, minute, second := ev.from.Clock()
	if ev.days > 0 {
		hour, minute, second = 0, 0, 0 // DST may have skipped the first midnight
	}
	zone := ev.from.Location()
	ev.rule.walk(dateOf(low.Add(-length))-2, dateOf(high)+1, func(d epochDay) bool {
		y, m, day := d.utc().Date()
		begin := time.Date(y, m, day, hour, minute, second, 0, zone)
		if ev.until.IsZero() || !begin.After(ev.until) {
			add(begin)
		}
		return true
	})
	return all
}
