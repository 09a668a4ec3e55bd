package icalendar

import (
	"strings"
	"time"
)

const (
	dateLayout = "20060102"
	timeLayout = "20060102T150405"
	oneDay     = 24 * time.Hour
)

// A dateTime is an iCalendar DATE or DATE-TIME value. A value without a time zone is
// held as UTC until a schedule's trigger supplies the zone.
type dateTime struct {
	time.Time
	zone   *timeZone // nil for a date or floating time
	allDay bool
}

// parseDateTime parses p's value, with local times in zone, which may be nil. The
// length determines the type, since many exporters omit VALUE=DATE.
func parseDateTime(p property, zone *timeZone) (dateTime, *Error) {
	text, isUTC := strings.CutSuffix(strings.ToUpper(p.value), "Z")
	t, layout, loc := dateTime{}, timeLayout, time.UTC
	switch {
	case len(text) == len(dateLayout):
		t.allDay, layout = true, dateLayout
	case isUTC:
		t.zone = utcZone
	case zone != nil:
		t.zone, loc = zone, zone.loc
	}
	at, err := time.ParseInLocation(layout, text, loc)
	if err != nil {
		return t, p.invalid("want a valid date or time, such as 20300131 or 20300131T090000Z")
	}
	t.Time = at.Truncate(time.Second)
	return t, nil
}

// parse parses a date or time in the zone of its TZID.
func (zr *timeZoneResolver) parse(p property) (dateTime, *Error) {
	t, err := parseDateTime(p, nil)
	if err != nil || p.tzid == "" || t.allDay || t.zone != nil {
		return t, err
	}
	zone, err := zr.resolve(p)
	if err != nil {
		return t, err
	}
	return parseDateTime(p, zone)
}

func (t dateTime) withTime(at time.Time) dateTime {
	t.Time = at.In(t.Location())
	return t
}

func (t dateTime) withDateAndClock(day, clock time.Time) dateTime {
	return t.withTime(time.Date(day.Year(), day.Month(), day.Day(), clock.Hour(), clock.Minute(), clock.Second(), 0, t.Location()))
}

// asTypeOf converts t to the same type (date or date-time) as start. t refers to an
// occurrence of a recurring event, and start is the event's DTSTART. RFC 5545
// requires their types to match, but Outlook and others mix them.
func (t dateTime) asTypeOf(start dateTime) dateTime {
	switch {
	case start.allDay && t.zone == utcZone: // midnight in a zone from UTC-10 to UTC+13
		return start.withDateAndClock(t.Add(13*time.Hour), start.Time)
	case start.allDay || t.allDay:
		return start.withDateAndClock(t.Time, start.Time)
	case t.zone == nil:
		return start.withDateAndClock(t.Time, t.Time)
	}
	return t
}

// withoutCustomZone converts t to UTC if its zone is defined only by a VTIMEZONE in the
// file, so that t can be stored without that definition.
func (t dateTime) withoutCustomZone() dateTime {
	if t.zone != nil && t.zone.definition != nil {
		return dateTime{Time: t.UTC(), zone: utcZone}
	}
	return t
}

// params returns t's iCalendar parameters and colon, such as ";VALUE=DATE:".
func (t dateTime) params() string {
	switch {
	case t.allDay:
		return ";VALUE=DATE:"
	case t.zone == nil || t.zone == utcZone:
		return ":"
	}
	return `;TZID="` + t.zone.loc.String() + `":`
}

func (t dateTime) text() string {
	switch {
	case t.allDay:
		return t.Format(dateLayout)
	case t.zone == utcZone:
		return t.Format(timeLayout) + "Z"
	}
	return t.Format(timeLayout)
}

// An eventOccurrence is the time range of one event instance, excluding its end.
type eventOccurrence struct {
	start, end dateTime
	exact      bool // the length is elapsed time, even if start is a floating time
}

func (o eventOccurrence) length() time.Duration { return o.end.Sub(o.start.Time) }

func (o eventOccurrence) movedTo(start dateTime) eventOccurrence {
	return eventOccurrence{start, start.withTime(start.Add(o.length())), true}
}
