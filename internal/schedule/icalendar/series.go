package icalendar

import (
	"cmp"
	"slices"
	"sort"
	"strings"
)

// An eventSeries is an event together with its canceled and moved occurrences.
type eventSeries struct {
	*event
	included        bool
	first           eventOccurrence
	removed         map[int64]dateTime      // excluded and overridden starts, by Unix time
	excludedByRule  map[int64]bool          // by Unix start time
	futureOverrides []thisAndFutureOverride // sorted by from
}

// A thisAndFutureOverride moves or cancels one occurrence of a recurring event and
// all later ones (RANGE=THISANDFUTURE).
type thisAndFutureOverride struct {
	from     dateTime
	to       eventOccurrence
	included bool
}

// addSeries writes all occurrences of an event, with its overrides applied.
func (im *importer) addSeries(e *event, overrides []*event) (err *Error) {
	s := &eventSeries{event: e, included: im.includes(e, e), removed: make(map[int64]dateTime)}
	if !s.included && !slices.ContainsFunc(overrides, func(o *event) bool { return im.includes(o, e) }) {
		return im.addWork(len(overrides))
	}
	if s.first, err = im.firstOccurrence(e); err != nil {
		return err
	}
	if err := cmp.Or(im.readExceptions(s, overrides), im.readExclusionRules(s)); err != nil {
		return err
	}

	for p := range e.items("RDATE") {
		added, err := im.parseRDate(p, s.first)
		if err = cmp.Or(err, im.addWork(1)); err != nil {
			return err
		}
		im.addOccurrence(s, added)
	}

	rules := slices.Collect(e.all("RRULE"))
	if len(rules) == 0 {
		im.addOccurrence(s, s.first)
	}
	for i, p := range rules {
		r, err := parseRule(p, s.first.start, &im.cost)
		if err != nil {
			return err
		}
		im.corrected = im.corrected || i > 0 || !strings.EqualFold(r.String(), p.value)
		im.addRule(s, r)
		if err := im.addWork(r.evaluator.steps); err != nil {
			return err
		}
	}
	return nil
}

// readExceptions records a recurring event's canceled and moved occurrences in s. It
// adds the moved occurrences, at their new times, to the imported calendar.
func (im *importer) readExceptions(s *eventSeries, overrides []*event) *Error {
	for p := range s.items("EXDATE") {
		t, err := im.parseOccurrenceStart(p, s.first.start)
		if err != nil {
			return err
		}
		s.removed[t.Unix()] = t
	}

	for _, o := range overrides {
		im.corrected = true
		from, err := im.parseOccurrenceStart(o.id, s.first.start)
		if err = cmp.Or(err, im.addWork(o.parseCost())); err != nil {
			return err
		}
		s.removed[from.Unix()] = from

		change := thisAndFutureOverride{from: from, included: im.includes(o, s.event)}
		if change.included {
			if change.to, err = im.firstOccurrence(o); err != nil {
				return err
			}
			im.out.addOccurrence(change.to, o.likelyWorkday)
		}
		if o.id.thisAndFuture {
			s.futureOverrides = append(s.futureOverrides, change)
		}
	}
	slices.SortStableFunc(s.futureOverrides, func(a, b thisAndFutureOverride) int { return a.from.Compare(b.from.Time) })
	return nil
}

// readExclusionRules records the times that the event's EXRULEs exclude. RFC 5545
// deprecates EXRULE, but older files still use it.
func (im *importer) readExclusionRules(s *eventSeries) *Error {
	s.excludedByRule = make(map[int64]bool)
	for p := range s.all("EXRULE") {
		im.corrected = true
		r, err := parseRule(p, s.first.start, new(recurrenceExpansionCost))
		if err != nil {
			return err
		}
		for t := range r.startsFrom(0) {
			s.excludedByRule[t.Unix()] = true
		}
		if err := im.addWork(r.evaluator.steps); err != nil {
			return err
		}
	}
	return nil
}

func (im *importer) addRule(s *eventSeries, r *recurrenceRule) {
	if len(s.excludedByRule) > 0 { // the stored form supports only EXDATE
		for t := range r.startsFrom(0) {
			if s.excludedByRule[t.Unix()] {
				s.removed[t.Unix()] = t
			}
		}
	}

	switch {
	case len(s.futureOverrides) > 0: // a shifted rule is not always an RRULE, so list its occurrences
		for t := range r.startsFrom(0) {
			im.addOccurrence(s, s.first.movedTo(t))
		}
	case !s.included, s.first.length() == 0, r.start.After(maxDate):
	case r.start.Year() >= 1970:
		im.out.addRule(s, s.first, r)
	case r.skipTo1970():
		im.out.addRule(s, s.first.movedTo(r.start), r)
	}
}

// addOccurrence imports one occurrence of an event, applying its exceptions.
func (im *importer) addOccurrence(s *eventSeries, p eventOccurrence) {
	if _, removed := s.removed[p.start.Unix()]; removed || s.excludedByRule[p.start.Unix()] {
		return
	}
	included := s.included
	if n := sort.Search(len(s.futureOverrides), func(i int) bool { return s.futureOverrides[i].from.After(p.start.Time) }); n > 0 {
		// Shift by local days, so that the new time of day survives DST changes.
		change := s.futureOverrides[n-1]
		zone := s.first.start.Location()
		days := dateOf(p.start.In(zone)) - dateOf(change.from.In(zone))
		start := change.to.start
		if start.zone != nil && s.first.start.zone != nil {
			start = s.first.start.withTime(start.Time)
		}
		p, included = change.to.movedTo(start.withTime(start.AddDate(0, 0, int(days)))), change.included
	}
	if included {
		im.out.addOccurrence(p, s.likelyWorkday)
	}
}
