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
func (m *importer) readEvents(calendars []*component) (events []*event, err *Error) {
	// Some feeds reuse one UID for all events, so the UID alone is no identity.
	type eventKey struct{ uid, id, start string }
	index := make(map[eventKey]int)

	for _, cal := range calendars {
		canceled := strings.EqualFold(cal.get("METHOD").value, "CANCEL")
		for _, c := range cal.children {
			if c.name != "VEVENT" {
				continue
			}
			e, err := m.readEvent(c)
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
			if m.corrected = true; e.sequence > events[i].sequence {
				events[i] = e
			}
		}
	}
	return events, nil
}

func (m *importer) readEvent(c *component) (e *event, err *Error) {
	e = &event{
		component: c, uid: c.get("UID").value, id: c.get("RECURRENCE-ID"),
		canceled:     strings.HasPrefix(strings.ToUpper(c.get("STATUS").value), "CANCEL"),
		appleWorkday: strings.EqualFold(c.get("X-APPLE-SPECIAL-DAY").value, appleWorkday),
	}
	e.sequence, _ = strconv.Atoi(c.get("SEQUENCE").value) // the default is 0
	e.likelyWorkday = !m.wantsWorkdays && (e.appleWorkday || workdayText.MatchString(c.get("SUMMARY").value))
	if e.matched, err = m.match.search(c); err == nil {
		e.skipped, err = m.skip.search(c)
	}
	return e, err
}

// parseCost estimates the work of parsing e, which overrides one occurrence of a
// recurring event. An override is parsed again for every event with the same UID.
func (e *event) parseCost() int {
	return len(e.props) + len(e.id.value) + len(e.get("DTSTART").value) + len(e.get("DTEND").value) + len(e.get("DURATION").value)
}

// firstPeriod parses an event's DTSTART, and its DTEND or DURATION.
func (m *importer) firstPeriod(e *event) (eventOccurrence, *Error) {
	start, end := e.get("DTSTART"), e.get("DTEND")
	if start.value == "" {
		return eventOccurrence{}, &Error{Line: e.line, Msg: "the event has no DTSTART"}
	}
	if end.value == "" {
		end = e.get("DURATION")
	}
	return m.parsePeriod(start, end)
}

// parsePeriod parses a start and an end, which is a time, a duration or empty.
func (m *importer) parsePeriod(start, end property) (p eventOccurrence, err *Error) {
	if p.start, err = m.zones.parse(start); err != nil {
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
		p.end, p.exact = p.start.with(p.start.Add(d)), true
	default:
		if p.end, err = m.zones.parse(end); err != nil {
			return p, err
		}
	}

	switch {
	case p.length() < 0:
		return p, end.invalid("the event ends before it starts")
	case p.start.allDay: // some feeds end a one-day event on the day it starts
		if p.end = p.start.with(p.end.Round(oneDay)); p.length() == 0 {
			p.end = p.start.with(p.start.Add(oneDay))
		}
	case p.length() == 0:
		m.instantLine = start.line
	}
	return p, nil
}

// parseOccurrence parses an RDATE, EXDATE or RECURRENCE-ID of an event.
func (m *importer) parseOccurrence(p property, start dateTime) (dateTime, *Error) {
	t, err := m.zones.parse(p)
	m.corrected = m.corrected || t.allDay != start.allDay || t.zone == nil && start.zone != nil
	return t.like(start), err
}

// parseAdded parses an RDATE item, which may have its own end.
func (m *importer) parseAdded(p property, first eventOccurrence) (eventOccurrence, *Error) {
	start, end := p, p
	if start.value, end.value, _ = strings.Cut(p.value, "/"); end.value != "" {
		return m.parsePeriod(start, end)
	}
	t, err := m.parseOccurrence(p, first.start)
	return first.movedTo(t), err
}
