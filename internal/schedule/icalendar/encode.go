package icalendar

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

const (
	header = "BEGIN:VCALENDAR\nVERSION:2.0\nPRODID:escapement\n"
	footer = "END:VCALENDAR\n"

	// emptyEvent has no occurrences. A stored calendar needs at least one event.
	emptyEvent = "DTSTART;VALUE=DATE:19700101\nEXDATE;VALUE=DATE:19700101\n"
)

// An encoder writes a calendar in the form in which it is stored. The form is compact
// because every schedule stores its own copy: occurrences of the same length share
// one VEVENT, so each holiday adds only 9 bytes.
type encoder struct {
	starts map[eventTextWithoutStart][]string
	events []string // properties of the events that cannot be merged
	zones  map[*component]bool
	size   int // approximate bytes added
}

// An eventTextWithoutStart is an event's iCalendar text apart from its start time.
type eventTextWithoutStart struct{ params, rest string }

func newEncoder() *encoder {
	return &encoder{starts: make(map[eventTextWithoutStart][]string), zones: make(map[*component]bool)}
}

// addOccurrence adds the part of an occurrence that lies in the supported years.
func (e *encoder) addOccurrence(p eventOccurrence, workday bool) {
	p.start, p.end = p.start.withoutCustomZone(), p.end.withoutCustomZone()
	if epoch := time.Unix(0, 0).UTC(); p.start.Year() < epoch.Year() {
		p.start = p.start.withDateAndClock(epoch, epoch)
	}
	if p.end.After(maxDate) {
		p.end = p.end.withTime(maxDate)
	}
	if p.length() <= 0 {
		return
	}

	end, mergeable := encodeEnd(p)
	shared, start := eventTextWithoutStart{p.start.params(), end + encodeWorkday(workday)}, p.start.text()
	if mergeable {
		e.starts[shared] = append(e.starts[shared], start)
		e.size += len(start)
	} else {
		e.addEvent("DTSTART" + shared.params + start + "\n" + shared.rest)
	}
}

func (e *encoder) addRule(s *eventSeries, first eventOccurrence, r *recurrenceRule) {
	if z := first.start.zone; z != nil && z.definition != nil {
		e.zones[z.definition] = true
	}
	removed := make(map[string][]string) // by parameters
	for _, t := range s.removed {
		t = t.withoutCustomZone()
		removed[t.params()] = append(removed[t.params()], t.text())
	}

	var b strings.Builder
	end, _ := encodeEnd(first)
	fmt.Fprintf(&b, "DTSTART%s%s\n%sRRULE:%s\n%s", first.start.params(), first.start.text(), end, r, encodeWorkday(s.likelyWorkday))
	for _, params := range slices.Sorted(maps.Keys(removed)) {
		b.WriteString(encodeList("EXDATE"+params, sortedSet(removed[params])))
	}
	e.addEvent(b.String())
}

func (e *encoder) addEvent(props string) {
	e.events = append(e.events, props)
	e.size += len(props)
}

// bytes returns the encoded calendar. It must be called only once.
func (e *encoder) bytes() []byte {
	for shared, starts := range e.starts {
		starts = sortedSet(starts)
		e.addEvent(encodeList("DTSTART"+shared.params, starts[:1]) + shared.rest + encodeList("RDATE"+shared.params, starts[1:]))
	}
	if len(e.events) == 0 {
		e.addEvent(emptyEvent)
	}
	var zones []string
	for c := range e.zones {
		zones = append(zones, string(appendZone(nil, c)))
	}

	b := []byte(header + strings.Join(sortedSet(zones), ""))
	for _, props := range sortedSet(e.events) {
		b = fmt.Appendf(b, "BEGIN:VEVENT\n%sEND:VEVENT\n", props)
	}
	return append(b, footer...)
}

// encodeEnd returns the DURATION or DTEND line for an event occurrence. It prefers
// DURATION, because occurrences of equal length can then be written as one event with
// several start times. Times without a zone need DTEND, because the duration between
// them depends on the trigger's time zone.
func encodeEnd(p eventOccurrence) (line string, isDuration bool) {
	switch {
	case p.start.allDay:
		return fmt.Sprintf("DURATION:P%dD\n", p.length()/oneDay), true
	case !p.exact && (p.start.zone == nil || p.end.zone == nil):
		end := p.end.withoutCustomZone()
		return "DTEND" + end.params() + end.text() + "\n", false
	}
	return fmt.Sprintf("DURATION:PT%dS\n", p.length()/time.Second), true
}

// encodeWorkday returns a SUMMARY line that marks a weekend day as probably worked in
// exchange for a holiday, or "" if workday is false. See [Calendar.HasWorkdays].
func encodeWorkday(workday bool) string {
	if workday {
		return "SUMMARY:" + appleWorkday + "\n"
	}
	return ""
}

func encodeList(prefix string, values []string) string {
	if len(values) == 0 {
		return ""
	}
	return prefix + strings.Join(values, ",") + "\n"
}

// appendZone appends a VTIMEZONE or one of its children, without descriptive text.
func appendZone(b []byte, c *component) []byte {
	b = fmt.Appendf(b, "BEGIN:%s\n", c.name)
	for _, p := range c.props {
		switch p.name {
		case "TZID", "DTSTART", "RRULE", "RDATE", "TZOFFSETFROM", "TZOFFSETTO":
			b = fmt.Appendf(b, "%s:%s\n", p.name, p.value)
		}
	}
	for _, child := range c.children {
		b = appendZone(b, child)
	}
	return fmt.Appendf(b, "END:%s\n", c.name)
}

func sortedSet(list []string) []string {
	slices.Sort(list)
	return slices.Compact(list)
}
