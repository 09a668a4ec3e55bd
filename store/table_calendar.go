package store

import (
	"cmp"
	"iter"
	"maps"
	"slices"
)

type calendarTable struct {
	*stateMachineContext
	byName map[string]*Calendar
}

func newCalendarTable(b *stateMachineContext) *calendarTable {
	return &calendarTable{stateMachineContext: b, byName: make(map[string]*Calendar)}
}

// put sets or deletes a calendar. Deletion fails if any schedule uses it.
func (s *calendarTable) put(p *PutCalendar, users iter.Seq[*Schedule]) Result {
	name := p.Calendar.Name
	old := s.byName[name]
	if p.Delete {
		return s.drop(name, users)
	}

	n := &Calendar{Name: name, Version: 1, Except: p.Calendar.Except, Changed: s.meta.Wall}
	if name == "" {
		return Result{Code: CodeInvalid, Text: "calendar name is empty"}
	}
	if slices.ContainsFunc(n.Except, func(x Exclusion) bool { return x.Calendar != "" }) {
		return Result{Code: CodeInvalid, Text: "a calendar names another one"}
	}

	if old != nil {
		n.Version, n.Changed = old.Version, old.Changed
		if sameEncoding(old, n) {
			return Result{N: old.Version}
		}
		n.Version, n.Changed = old.Version+1, s.meta.Wall
	}

	s.byName[name] = n
	s.dirty.Calendars[name] = n
	s.emit(Event{Kind: EventCalendarSet, Calendar: n})
	return Result{N: n.Version}
}

func (s *calendarTable) drop(name string, users iter.Seq[*Schedule]) Result {
	old := s.byName[name]
	if old == nil {
		return Result{Code: CodeNotFound, Text: name}
	}

	user := "" // lowest ID, for a deterministic result
	for sc := range users {
		if user == "" || sc.ID < user {
			user = sc.ID
		}
	}
	if user != "" {
		return Result{Code: CodeConflict, Text: "schedule " + user + " excludes it"}
	}

	delete(s.byName, name)
	s.dirty.Calendars[name] = nil
	s.emit(Event{Kind: EventCalendarSet, Calendar: old})
	return Result{}
}

// CalendarsOf returns a value that changes whenever a calendar used by the
// schedule's trigger does: the sum of their versions.
func (s *calendarTable) CalendarsOf(sc *Schedule) (sum uint64) {
	for i := range sc.Trigger.Except {
		if c := s.byName[sc.Trigger.Except[i].Calendar]; c != nil {
			sum += c.Version
		}
	}
	return sum
}

// Calendar returns a named calendar, or nil.
func (s *calendarTable) Calendar(name string) *Calendar { return s.byName[name] }

// AllCalendars yields the named calendars, in no order.
func (s *calendarTable) AllCalendars() iter.Seq[*Calendar] { return maps.Values(s.byName) }

// Calendars returns the calendars sorted by name.
func (s *calendarTable) Calendars() []*Calendar {
	return slices.SortedFunc(s.AllCalendars(), func(a, b *Calendar) int { return cmp.Compare(a.Name, b.Name) })
}
