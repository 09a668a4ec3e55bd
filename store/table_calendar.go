package store

import (
	"cmp"
	"iter"
	"maps"
	"slices"

	"github.com/escapement-go/scheduler/internal/format"
)

type calendarTable struct {
	*stateMachineContext
	byName map[string]*Calendar
}

func newCalendarTable(shared *stateMachineContext) *calendarTable {
	return &calendarTable{stateMachineContext: shared, byName: make(map[string]*Calendar)}
}

// put sets or deletes a calendar. Deletion fails if any schedule uses it.
func (t *calendarTable) put(p *PutCalendar, author string, users iter.Seq[*Schedule]) Result {
	name := p.Calendar.Name
	old := t.byName[name]
	if p.Delete {
		return t.drop(name, users)
	}

	n := &Calendar{Name: name, Version: 1, Except: p.Calendar.Except, Changed: t.meta.Wall}
	if name == "" {
		return Result{Code: CodeInvalid, Text: "calendar name is empty"}
	}
	if slices.ContainsFunc(n.Except, func(x Exclusion) bool { return x.Calendar != "" }) {
		return Result{Code: CodeInvalid, Text: "a calendar names another one"}
	}

	if old != nil {
		n.Version, n.Changed, n.Author = old.Version, old.Changed, old.Author
		if sameEncoding(old, n) {
			return Result{N: old.Version}
		}
		n.Version, n.Changed = old.Version+1, t.meta.Wall
	}
	if format.RemovalAuthors.Open(t) {
		n.Author = author
	}

	t.byName[name] = n
	t.dirty.Calendars[name] = n
	t.emit(Event{Kind: EventCalendarSet, Calendar: n})
	return Result{N: n.Version}
}

func (t *calendarTable) drop(name string, users iter.Seq[*Schedule]) Result {
	old := t.byName[name]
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

	delete(t.byName, name)
	t.dirty.Calendars[name] = nil
	t.emit(Event{Kind: EventCalendarSet, Calendar: old})
	return Result{}
}

// CalendarsOf returns the sum of the versions of the calendars that sc's trigger uses.
// The sum changes whenever one of those calendars is edited.
func (t *calendarTable) CalendarsOf(sc *Schedule) (sum uint64) {
	for i := range sc.Trigger.Except {
		if c := t.byName[sc.Trigger.Except[i].Calendar]; c != nil {
			sum += c.Version
		}
	}
	return sum
}

// Calendar returns a named calendar, or nil.
func (t *calendarTable) Calendar(name string) *Calendar { return t.byName[name] }

// AllCalendars yields the named calendars, in no order.
func (t *calendarTable) AllCalendars() iter.Seq[*Calendar] { return maps.Values(t.byName) }

// Calendars returns the calendars sorted by name.
func (t *calendarTable) Calendars() []*Calendar {
	return slices.SortedFunc(t.AllCalendars(), func(a, b *Calendar) int { return cmp.Compare(a.Name, b.Name) })
}
