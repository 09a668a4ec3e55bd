package icalendar

import (
	"fmt"
	"iter"
	"strconv"
	"strings"
	"time"
)

// maxRuleLength limits an RRULE's size in bytes, since long rules are slow to match.
const maxRuleLength = 2048

// A recurrenceRule is a validated RRULE of a file that is being imported.
type recurrenceRule struct {
	parts     []string // such as "FREQ=YEARLY"
	start     dateTime
	evaluator *recurrenceEvaluator
	until     time.Time // zero if there is no UNTIL
}

// parseRule parses an RRULE and adds the work of expanding it to cost.
func parseRule(p property, start dateTime, cost *recurrenceExpansionCost) (*recurrenceRule, *Error) {
	if len(p.value) > maxRuleLength {
		return nil, p.invalid(fmt.Sprintf("recurrence rule exceeds the limit of %d bytes", maxRuleLength))
	}
	r := &recurrenceRule{start: start}
	clock := map[string]int{"BYHOUR": start.Hour(), "BYMINUTE": start.Minute(), "BYSECOND": start.Second()}
	for part := range strings.SplitSeq(strings.ToUpper(strings.Join(strings.Fields(p.value), "")), ";") {
		key, value, _ := strings.Cut(part, "=")
		n, isClock := clock[key]
		switch {
		case value == "", isClock && (start.allDay || value == strconv.Itoa(n)):
			continue // has no effect
		case key == "UNTIL" && start.allDay:
			part = strings.TrimSuffix(part, "T000000Z") // include that day west of UTC too
		case key == "UNTIL" && len(value) == len(dateLayout):
			part += "T235959"
		}
		r.parts = append(r.parts, part)
	}

	ev := storedEvent{from: start.Time, to: start.Time}
	err := ev.setRecurrence(r.String(), cost)
	if err == nil {
		err = cost.check()
	}
	if err != nil {
		err.Line = p.line
		return nil, err
	}
	r.evaluator, r.until = ev.rule, ev.until
	return r, nil
}

// String returns the value of the RRULE.
func (r *recurrenceRule) String() string { return strings.Join(r.parts, ";") }

// startsFrom yields the starts of the occurrences on or after the given day.
func (r *recurrenceRule) startsFrom(first epochDay) iter.Seq[dateTime] {
	return func(yield func(dateTime) bool) {
		r.evaluator.walk(first, r.evaluator.last, func(d epochDay) bool {
			t := r.start.withDateAndClock(d.utc(), r.start.Time)
			return (r.until.IsZero() || !t.After(r.until)) && yield(t)
		})
	}
}

// skipTo1970 moves the rule's start to its first occurrence in or after 1970, the
// earliest supported year. It returns false if there is no such occurrence.
func (r *recurrenceRule) skipTo1970() bool {
	for t := range r.startsFrom(0) {
		r.start = t
		for i, part := range r.parts {
			if strings.HasPrefix(part, "COUNT=") && r.until.IsZero() { // it counted from the old start
				r.parts[i] = "UNTIL=" + r.evaluator.last.utc().Format(dateLayout) + "T235959"
			}
		}
		return true
	}
	return false
}
