package cron

import (
	"iter"
	"time"
)

// AST is the syntax tree of an expression. Weekdays are normalized to Sunday = 0 in
// every dialect; 7 appears only as the end of a range.
type AST struct {
	Zone  string        // from a TZ= or CRON_TZ= prefix, if any
	Macro string        // such as "@daily"; the fields hold its expansion
	Every time.Duration // interval of "@every d"; the fields are then nil

	Second     Node // nil if omitted
	Minute     Node
	Hour       Node
	DayOfMonth Node
	Month      Node
	DayOfWeek  Node
	Year       Node // nil if omitted

	Both bool // the weekday field starts with +, so both day fields must match
}

func (a *AST) fields() iter.Seq2[Field, Node] {
	return func(yield func(Field, Node) bool) {
		for i, n := range [...]Node{a.Second, a.Minute, a.Hour, a.DayOfMonth, a.Month, a.DayOfWeek, a.Year} {
			if n != nil && !yield(FieldSecond+Field(i), n) {
				return
			}
		}
	}
}

// Node is one of Wildcard, Value, Range, Step, List, Last, DayOrLast,
// NearestWeekday, NthWeekday and Hash.
type Node interface{ node() }

type (
	// Wildcard is * or ?: no restriction.
	Wildcard struct {
		Question bool // written as ?
	}

	// Value is one number: 5, MON.
	Value struct{ N int }

	// Range is inclusive. It wraps around if From > To.
	Range struct{ From, To int }

	// Step is every Nth value of a Wildcard, Range or Hash, or from a Value to the end
	// of the field.
	Step struct {
		Of Node
		N  int
	}

	// List matches any of its items. Lists do not nest.
	List struct{ Items []Node }

	// Last is the last day of the month (L), or Before days before it (L-n).
	Last struct{ Before int }

	// DayOrLast is a day of the month, or the last day of a month that lacks it: 30L.
	DayOrLast struct{ Day int }

	// NearestWeekday is the working day nearest to a day in the same month: nW, or
	// counted from the end, LW and L-nW.
	NearestWeekday struct {
		Day  int  // day of the month, or days before the last day
		Last bool // counted from the end
	}

	// NthWeekday is the Nth occurrence of a weekday in the month (FRI#2), or the
	// last (FRI#L, FRIL) if N is LastWeek.
	NthWeekday struct {
		Weekday time.Weekday
		N       int
	}

	// Hash is one value from From to To, chosen by the hash key: H, H(1-5).
	Hash struct {
		From, To int
		Bare     bool // written without a range
	}
)

// LastWeek, used as NthWeekday.N, selects the last occurrence in the month.
const LastWeek = -1

func (Wildcard) node()       {}
func (Value) node()          {}
func (Range) node()          {}
func (Step) node()           {}
func (List) node()           {}
func (Last) node()           {}
func (DayOrLast) node()      {}
func (NearestWeekday) node() {}
func (NthWeekday) node()     {}
func (Hash) node()           {}

func listItems(n Node) []Node {
	if l, ok := n.(List); ok {
		return l.Items
	}
	return []Node{n}
}

// isWildcard reports whether n is "*" or "?". It is false for "*/1" and for a full
// range such as "0-59", although they also match every value.
func isWildcard(n Node) bool {
	_, ok := n.(Wildcard)
	return ok
}

// isPeriodic reports whether n is * or */n.
func isPeriodic(n Node) bool {
	if s, ok := n.(Step); ok {
		n = s.Of
	}
	return isWildcard(n)
}
