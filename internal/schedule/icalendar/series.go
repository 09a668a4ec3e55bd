package icalendar

import (
	"cmp"
	"slices"
	"sort"
	"strings"
)

// An eventSeries is an event together with its exceptions.
type eventSeries struct {
	*event
	included bool
	first    eventOccurrence
	removed  map[int64]dateTime          // excluded and overridden starts, by Unix time
	ruledOut map[int64]bool              // starts that an EXRULE excludes, by Unix time
	shifts   []futureOccurrencesOverride // sorted by from
}

// A futureOccurrencesOverride is an override with RANGE=THISANDFUTURE. It moves or cancels the
// occurrence at from and all later ones.
type futureOccurrencesOverride struct {
	from     dateTime
	to       eventOccurrence
	included bool
}

// addSeries writes all occurrences of an event, with its overrides applied.
func (m *importer) addSeries(e *event, overrides []*event) (err *Error) {
	s := &eventSeries{event: e, included: m.includes(e, e), removed: make(map[int64]dateTime)}
	if !s.included && !slices.ContainsFunc(overrides, func(o *event) bool { return m.includes(o, e) }) {
		return m.charge(len(overrides))
	}
	if s.first, err = m.firstPeriod(e); err != nil {
		return err
	}
	if err := cmp.Or(m.readExceptions(s, overrides), m.readExclusionRules(s)); err != nil {
		return err
	}

	for p := range e.items("RDATE") {
		added, err := m.parseAdded(p, s.first)
		if err = cmp.Or(err, m.charge(1)); err != nil {
			return err
		}
		m.addOccurrence(s, added)
	}

	rules := slices.Collect(e.all("RRULE"))
	if len(rules) == 0 {
		m.addOccurrence(s, s.first)
	}
	for i, p := range rules {
		r, err := parseRule(p, s.first.start, &m.cost)
		if err != nil {
			return err
		}
		m.corrected = m.corrected || i > 0 || !strings.EqualFold(r.String(), p.value)
		m.addRule(s, r)
		if err := m.charge(r.days.steps); err != nil {
			return err
		}
	}
	return nil
}

// readExceptions records a recurring event's canceled and moved occurrences in s,
// and encodes the moved ones.
func (m *importer) readExceptions(s *eventSeries, overrides []*event) *Error {
	for p := range s.items("EXDATE") {
		t, err := m.parseOccurrence(p, s.first.start)
		if err != nil {
			return err
		}
		s.removed[t.Unix()] = t
	}

	for _, o := range overrides {
		m.corrected = true
		from, err := m.parseOccurrence(o.id, s.first.start)
		if err = cmp.Or(err, m.charge(o.parseCost())); err != nil {
			return err
		}
		s.removed[from.Unix()] = from

		change := futureOccurrencesOverride{from: from, included: m.includes(o, s.event)}
		if change.included {
			if change.to, err = m.firstPeriod(o); err != nil {
				return err
			}
			m.out.addPeriod(change.to, o.likelyWorkday)
		}
		if o.id.thisAndFuture {
			s.shifts = append(s.shifts, change)
		}
	}
	slices.SortStableFunc(s.shifts, func(a, b futureOccurrencesOverride) int { return a.from.Compare(b.from.Time) })
	return nil
}

// readExclusionRules records the times that the event's EXRULEs exclude. RFC 5545
// deprecates EXRULE, but older files still use it.
func (m *importer) readExclusionRules(s *eventSeries) *Error {
	s.ruledOut = make(map[int64]bool)
	for p := range s.all("EXRULE") {
		m.corrected = true
		r, err := parseRule(p, s.first.start, new(recurrenceExpansionCost))
		if err != nil {
			return err
		}
		for t := range r.from(0) {
			s.ruledOut[t.Unix()] = true
		}
		if err := m.charge(r.days.steps); err != nil {
			return err
		}
	}
	return nil
}

// addRule adds the occurrences of one RRULE to the imported calendar.
func (m *importer) addRule(s *eventSeries, r *recurrenceRule) {
	if len(s.ruledOut) > 0 { // the stored form supports only EXDATE
		for t := range r.from(0) {
			if s.ruledOut[t.Unix()] {
				s.removed[t.Unix()] = t
			}
		}
	}

	switch {
	case len(s.shifts) > 0: // a shifted rule is not always an RRULE, so list its occurrences
		for t := range r.from(0) {
			m.addOccurrence(s, s.first.movedTo(t))
		}
	case !s.included, s.first.length() == 0, r.start.After(lastTime):
	case r.start.Year() >= 1970:
		m.out.addRule(s, s.first, r)
	case r.skipTo1970():
		m.out.addRule(s, s.first.movedTo(r.start), r)
	}
}

// addOccurrence imports one occurrence of an event, applying its exceptions.
func (m *importer) addOccurrence(s *eventSeries, p eventOccurrence) {
	if _, removed := s.removed[p.start.Unix()]; removed || s.ruledOut[p.start.Unix()] {
		return
	}
	included := s.included
	if n := sort.Search(len(s.shifts), func(i int) bool { return s.shifts[i].from.After(p.start.Time) }); n > 0 {
		// Shift by local days, so that the new time of day survives DST changes.
		change := s.shifts[n-1]
		zone := s.first.start.Location()
		days := dateOf(p.start.In(zone)) - dateOf(change.from.In(zone))
		start := change.to.start
		if start.zone != nil && s.first.start.zone != nil {
			start = s.first.start.with(start.Time)
		}
		p, included = change.to.movedTo(start.with(start.AddDate(0, 0, int(days)))), change.included
	}
	if included {
		m.out.addPeriod(p, s.likelyWorkday)
	}
}
