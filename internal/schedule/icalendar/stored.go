package icalendar

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/emersion/go-ical"
	"github.com/teambition/rrule-go"
)

// Limits that keep listing a year's event occurrences to tens of milliseconds.
const (
	MaxStored      = 256 << 10 // bytes
	maxEvents      = 5000
	maxOccurrences = 20_000  // per year
	maxYearSteps   = 1 << 18 // days examined to expand one year
	maxCountSteps  = 1 << 20 // days examined to resolve all COUNT rules
)

type storedEvent struct {
	from, to time.Time
	days     int                  // length of an all-day event, or 0
	rule     *recurrenceEvaluator // nil if it does not recur
	until    time.Time            // UNTIL, or zero
	added    []time.Time          // RDATE
	excluded []int64              // EXDATE: Unix seconds, sorted
}

// parseStored parses the events of a stored calendar. For compatibility, data stored by
// earlier releases must keep producing the same events. It recovers from panics, which
// go-ical raises on some truncated lines.
func parseStored(data []byte, zone *time.Location) (events []storedEvent, icsErr *Error) {
	defer func() {
		if p := recover(); p != nil {
			events, icsErr = nil, &Error{Msg: "malformed calendar data", Cause: fmt.Errorf("%v", p)}
		}
	}()

	if len(data) > MaxStored {
		return nil, &Error{Msg: fmt.Sprintf("size of %d bytes exceeds the limit of %d", len(data), MaxStored)}
	}

	var cost recurrenceExpansionCost
	zones := storedZones(data)
	dec := ical.NewDecoder(bytes.NewReader(data))
	for {
		cal, err := dec.Decode()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return nil, &Error{Msg: "invalid syntax", Cause: err}
		}

		for _, e := range cal.Events() {
			ev, icsErr := parseStoredEvent(e, zones.extractCustomZone(e, zone), &cost)
			if icsErr == nil {
				icsErr = cost.check()
			}
			if icsErr != nil {
				return nil, icsErr
			}
			if events = append(events, ev); len(events) > maxEvents {
				return nil, &Error{Msg: fmt.Sprintf("calendar has more than %d events", maxEvents)}
			}
		}
	}

	if len(events) == 0 {
		return nil, &Error{Msg: "no events found"}
	}
	return events, nil
}

type recurrenceExpansionCost struct {
	occurrences int // occurrences per year
	yearSteps   int // days examined per year
	countSteps  int // days examined to resolve COUNT rules
}

func (c *recurrenceExpansionCost) check() *Error {
	switch {
	case c.occurrences > maxOccurrences:
		return &Error{Msg: fmt.Sprintf("the file exceeds %d occurrences per year", maxOccurrences)}
	case c.yearSteps > maxYearSteps:
		return &Error{Msg: "recurrences are too expensive to expand: narrow them with BYMONTH and BYMONTHDAY"}
	case c.countSteps > maxCountSteps:
		return &Error{Msg: "recurrences with COUNT are too expensive to expand: use UNTIL"}
	}
	return nil
}

// parseStoredEvent parses an event and adds the cost of expanding it to cost.
func parseStoredEvent(e ical.Event, zone *time.Location, cost *recurrenceExpansionCost) (ev storedEvent, icsErr *Error) {
	var err error

	start := e.Props.Get(ical.PropDateTimeStart)
	if start == nil {
		return ev, &Error{Msg: "missing DTSTART"}
	}
	if ev.from, err = e.DateTimeStart(zone); err != nil {
		return ev, &Error{Msg: "invalid DTSTART", Cause: err}
	}
	if ev.to, err = e.DateTimeEnd(zone); err != nil {
		return ev, &Error{Msg: "invalid DTEND or DURATION", Cause: err}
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
		return ev, &Error{Msg: "event end must be after start"}
	case ev.from.Year() < 1970 || ev.to.Year() > 2199:
		return ev, &Error{Msg: "event must be within the years 1970 to 2199"}
	}
	if ev.excluded, ev.added, icsErr = parseExDatesAndRDates(e, zone); icsErr != nil {
		return ev, icsErr
	}

	cost.occurrences += len(ev.added)
	if rule := e.Props.Get(ical.PropRecurrenceRule); rule != nil {
		icsErr = ev.setRecurrence(rule.Value, cost)
	}
	return ev, icsErr
}

// setRecurrence parses an RRULE and adds the cost of expanding it to cost.
func (ev *storedEvent) setRecurrence(text string, cost *recurrenceExpansionCost) *Error {
	if isSubDaily(text) {
		return &Error{Msg: "recurrences more frequent than daily are not supported", Cause: errors.New(text)}
	}

	o, err := rrule.StrToROptionInLocation(text, ev.from.Location())
	if err == nil {
		_, err = rrule.NewRRule(*o) // validates the ranges
	}

	switch {
	case err != nil:
		return &Error{Msg: "invalid RRULE", Cause: fmt.Errorf("%q: %w", text, err)}
	case len(o.Byeaster) > 0:
		return &Error{Msg: "BYEASTER is not supported"}
	case ev.to.Sub(ev.from) > 366*24*time.Hour:
		return &Error{Msg: "a recurring event cannot last longer than a year"}
	}

	r := newRecurrenceEvaluator(*o, dateOf(ev.from))
	ev.rule, ev.until = r, o.Until

	// Estimate the yearly cost from the first year.
	year := *r
	year.first, _ = r.period(0)
	year.walk(year.first, year.first+365, func(epochDay) bool { cost.occurrences++; return true })
	cost.yearSteps += year.steps

	if remaining := o.Count; remaining > 0 {
		r.walk(r.first, r.last, func(d epochDay) bool {
			if remaining--; remaining == 0 {
				r.last = d
			}
			return remaining > 0 && cost.countSteps+r.steps <= maxCountSteps
		})
		cost.countSteps += r.steps
	}
	return nil
}

func parseExDatesAndRDates(e ical.Event, zone *time.Location) (excluded []int64, added []time.Time, icsErr *Error) {
	for _, name := range []string{ical.PropExceptionDates, ical.PropRecurrenceDates} {
		for _, prop := range e.Props[name] {
			for value := range strings.SplitSeq(prop.Value, ",") {
				item := prop
				item.Value = value
				at, err := item.DateTime(zone)
				switch {
				case err != nil:
					return nil, nil, &Error{Msg: "invalid " + name, Cause: err}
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

func isSubDaily(rule string) bool {
	for part := range strings.SplitSeq(strings.ToUpper(rule), ";") {
		switch freq, isFreq := strings.CutPrefix(part, "FREQ="); {
		case isFreq && (freq == "SECONDLY" || freq == "MINUTELY" || freq == "HOURLY"),
			strings.HasPrefix(part, "BYHOUR="), strings.HasPrefix(part, "BYMINUTE="), strings.HasPrefix(part, "BYSECOND="):
			return true
		}
	}
	return false
}
