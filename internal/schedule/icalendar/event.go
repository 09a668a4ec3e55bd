package icalendar

import (
	"cmp"
	"strconv"
	"strings"

	"github.com/emersion/go-ical"
)

// An event is a VEVENT of a file that is being imported. Its times are parsed only
// if it is selected, so a filter can skip an invalid event.
type event struct {
	*component
	uid      string
	id       property // RECURRENCE-ID; the value is empty unless this is an override
	sequence int
	canceled bool

	appleWorkday  bool // marked as a make-up working day
	likelyWorkday bool // marked or titled as one

	matched, skipped map[string]bool // see [propertySubstringFilter.search]
}

// readEvents returns the events of a file, without superseded revisions.
func (im *importer) readEvents(calendars []*component) (events []*event, err *Error) {
	// Some feeds reuse one UID for all events, so the UID alone is no identity.
	type eventKey struct{ uid, id, start string }
	index := make(map[eventKey]int)

	for _, cal := range calendars {
		canceled := strings.EqualFold(cal.get("METHOD").value, "CANCEL")
		for _, c := range cal.children {
			if c.name != "VEVENT" {
				continue
			}
			e, err := im.readEvent(c)
			if err != nil {
				return nil, err
			}
			e.canceled = e.canceled || canceled

			key := eventKey{e.uid, e.id.value, cmp.Or(e.id.value, c.get("DTSTART").value)}
			i, seen := index[key]
			if !seen || e.uid == "" || e.sequence == events[i].sequence {
				index[key], events = len(events), append(events, e)
				continue
			}
			if im.corrected = true; e.sequence > events[i].sequence {
				events[i] = e
			}
		}
	}
	return events, nil
}

func (im *importer) readEvent(c *component) (e *event, err *Error) {
	e = &event{
		component: c, uid: c.get("UID").value, id: c.get("RECURRENCE-ID"),
		canceled:     strings.HasPrefix(strings.ToUpper(c.get("STATUS").value), "CANCEL"),
		appleWorkday: strings.EqualFold(c.get("X-APPLE-SPECIAL-DAY").value, appleWorkday),
	}
	e.sequence, _ = strconv.Atoi(c.get("SEQUENCE").value) // the default is 0
	e.likelyWorkday = !im.wantsWorkdays && (e.appleWorkday || workdayText.MatchString(c.get("SUMMARY").value))
	if e.matched, err = im.match.search(c); err == nil {
		e.skipped, err = im.skip.search(c)
	}
	return e, err
}

// parseCost estimates the work of parsing e's times once, in the units of [maxWork].
// An event that overrides an occurrence is parsed for every event that shares its UID.
func (e *event) parseCost() int {
	return len(e.props) + len(e.id.value) + len(e.get("DTSTART").value) + len(e.get("DTEND").value) + len(e.get("DURATION").value)
}

func (im *importer) firstOccurrence(e *event) (eventOccurrence, *Error) {
	start, end := e.get("DTSTART"), e.get("DTEND")
	if start.value == "" {
		return eventOccurrence{}, &Error{Line: e.line, Msg: "the event has no DTSTART"}
	}
	if end.value == "" {
		end = e.get("DURATION")
	}
	return im.parsePeriod(start, end)
}

// parsePeriod parses an event's time range. end may be a time, a duration or empty.
func (im *importer) parsePeriod(start, end property) (p eventOccurrence, err *Error) {
	if p.start, err = im.zones.parse(start); err != nil {
		return p, err
	}
	switch {
	case end.value == "":
		p.end = p.start
	case end.name == "DURATION" || strings.Contains(end.value, "P"):
		d, err := (&ical.Prop{Name: ical.PropDuration, Value: end.value}).Duration()
		if err != nil {
			return p, end.invalid("want a duration such as P1D or PT4H")
		}
		p.end, p.exact = p.start.withTime(p.start.Add(d)), true
	default:
		if p.end, err = im.zones.parse(end); err != nil {
			return p, err
		}
	}

	switch {
	case p.length() < 0:
		return p, end.invalid("the event ends before it starts")
	case p.start.allDay: // some feeds end a one-day event on the day it starts
		if p.end = p.start.withTime(p.end.Round(oneDay)); p.length() == 0 {
			p.end = p.start.withTime(p.start.Add(oneDay))
		}
	case p.length() == 0:
		im.zeroLengthEventLine = start.line
	}
	return p, nil
}

// parseOccurrenceStart parses an RDATE, EXDATE or RECURRENCE-ID of an event.
func (im *importer) parseOccurrenceStart(p property, start dateTime) (dateTime, *Error) {
	t, err := im.zones.parse(p)
	im.corrected = im.corrected || t.allDay != start.allDay || t.zone == nil && start.zone != nil
	return t.asTypeOf(start), err
}

// parseRDate parses an RDATE item. If it specifies no end, it lasts as long as first.
func (im *importer) parseRDate(p property, first eventOccurrence) (eventOccurrence, *Error) {
	start, end := p, p
	if start.value, end.value, _ = strings.Cut(p.value, "/"); end.value != "" {
		return im.parsePeriod(start, end)
	}
	t, err := im.parseOccurrenceStart(p, first.start)
	return first.movedTo(t), err
}
