package archive

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// Newest stands for the newest moment that there is.
var Newest = time.Unix(0, math.MaxInt64)

// A Span is a time of which each moment is there.
type Span struct {
	From, To time.Time // To is zero: until now

	first, last uint64 // the log has all entries after first, up to last
}

// Spans returns the times that can be opened, in order.
func (a *Archive) Spans() (list []Span) {
	pieces := slices.SortedStableFunc(slices.Values(a.Pieces), func(x, y Piece) int { return cmp.Compare(x.Index, y.Index) })
	for _, p := range pieces {
		if len(list) == 0 || p.Index > list[len(list)-1].last {
			list = append(list, Span{p.From, p.To, p.Index, p.Last})
		} else if s := &list[len(list)-1]; p.Last > s.last {
			s.To, s.last = p.To, p.Last
		}
	}
	return list
}

// Settle looks where the logs of other nodes end, if that of a node has a gap. A node that is gone has not said so: its log would seem to go on
// until now, and to fill the gap.
func (a *Archive) Settle(node string) {
	if !slices.ContainsFunc(a.Pieces, func(p Piece) bool { return p.Node == node && p.Last != math.MaxUint64 && a.next(&p) == nil }) {
		return
	}
	for i := range a.Pieces {
		if p := &a.Pieces[i]; p.Node != node && p.Last == math.MaxUint64 {
			_ = p.measure() // what is damaged there ends it
		}
	}
}

// Restorable returns the times that can be restored, in order: those since the first copy in each of [Archive.Spans].
func (a *Archive) Restorable() (list []Span) {
	for _, s := range a.Spans() {
		var first *File
		for i := range a.Copies {
			if c := &a.Copies[i]; s.has(c.Index) && (first == nil || c.Index < first.Index) {
				first = c
			}
		}
		if first == nil {
			continue
		}

		if whole := first.Begun.Add(time.Second); whole.After(s.From) { // its name has no fractions
			s.From = whole
		}
		if s.To.IsZero() || !s.To.Before(s.From) {
			list = append(list, s)
		}
	}
	return list
}

// has reports whether the log leads on from an index, or ends there.
func (s *Span) has(index uint64) bool { return s.first <= index && index <= s.last }

// everywhere returns the spans of this archive, and of those before and after it, in order. Where two have a time, the later one counts, as
// in [Archive.Reaching].
func (a *Archive) everywhere(spans func(*Archive) []Span) (list []Span) {
	for a.after != nil {
		a = a.after
	}
	list = spans(a)
	for a = a.Before(); a != nil; a = a.Before() {
		end := a.after.Pieces[0].From.Add(-1)
		for _, s := range slices.Backward(spans(a)) {
			if s.To.IsZero() || s.To.After(end) {
				s.To = end
			}
			list = slices.Insert(list, 0, s)
		}
	}
	return list
}

// within says in words which times there are of those that can be opened, or restored: the newest ones, if they are many. Who asks for one of
// them must not be refused.
func within(list []Span, what string) string {
	const most = 5
	var parts []string
	for _, s := range list {
		from := s.From.Add(time.Second - 1).Truncate(time.Second)
		switch {
		case s.To.IsZero():
			parts = append(parts, "since "+from.Format(time.RFC3339))
		case !s.To.Before(from):
			parts = append(parts, "from "+from.Format(time.RFC3339)+" to "+s.To.Format(time.RFC3339))
		}
	}
	if len(parts) == 0 {
		return "no moment can be " + what + " yet"
	}
	if more := len(parts) - most; more > 0 {
		parts = slices.Replace(parts, 0, more, "in older spans")
	}
	return "moments can be " + what + " " + strings.Join(parts, " and ")
}

// noMoment says that a time cannot be opened, and which ones can.
func (a *Archive) noMoment(t time.Time, why error) error {
	reach := within(a.everywhere((*Archive).Spans), "opened")
	if why != nil && !errors.Is(why, store.ErrNotFound) {
		return fmt.Errorf("%w; %s", why, reach)
	}
	return fmt.Errorf("%s is not in the archive, %s: %w", said(t), reach, store.ErrNotFound)
}

func said(t time.Time) string {
	if t.Equal(Newest) {
		return "the newest moment"
	}
	return t.UTC().Format(time.RFC3339)
}

// Copy returns the newest copy from which a time can be reached, and the index at which the state was then. Where the log ends before that
// time, as after a fault of the archive, a copy may have more than the log.
// Errors: [store.ErrNotFound], which says which times can be restored; [store.ErrCorrupt], also if a damaged piece may have had what came last.
func (a *Archive) Copy(t time.Time) (from File, index uint64, err error) {
	index, err = a.index(t)
	if err != nil && !errors.Is(err, store.ErrNotFound) {
		return from, 0, err
	}
	a.finish()

	if err == nil {
		from = a.leading(index)
	}
	if from.Path == "" {
		return from, 0, fmt.Errorf("no copy leads to %s, %s: %w", said(t), within(a.everywhere(restorable), "restored"), store.ErrNotFound)
	}
	return from, index, nil
}

// finish looks where the log of each node ends. One that is gone has not said so.
func (a *Archive) finish() {
	for i := range a.Pieces {
		if p := &a.Pieces[i]; p.Last == math.MaxUint64 {
			_ = p.measure() // something damaged there ends it
		}
	}
}

// restorable is [Archive.Restorable] of a cluster that has ended.
func restorable(a *Archive) []Span {
	a.finish()
	return a.Restorable()
}

// leading returns the newest copy from which the log leads to an index. It is zero if there is none.
func (a *Archive) leading(index uint64) (from File) {
	first := index
	for _, s := range a.Spans() {
		if s.has(index) {
			first = s.first
		}
	}
	for _, c := range a.Copies {
		if first <= c.Index && c.Index <= index && c.Index >= from.Index {
			from = c
		}
	}
	return from
}

// index returns where the state was at a time, as far as the log and the copies say. Errors: as of [Archive.Copy].
func (a *Archive) index(t time.Time) (uint64, error) {
	p, err := a.near(t, math.MaxUint64)
	if err != nil {
		return 0, err
	}

	index := p.Index
	last := p.From // when the newest entry was stamped
	if p.Begun.After(last) {
		last = p.Begun
	}
	for e, err := range a.Entries(p.Index) {
		if err != nil && !last.Before(t) {
			return index, nil // what is missing or damaged came later
		}
		if errors.Is(err, store.ErrCorrupt) {
			return 0, lost(last, err)
		}
		if err != nil {
			return 0, err
		}
		wall := e.Wall()
		if wall > t.UnixNano() {
			return index, nil
		}
		index = e.Index
		if at := time.Unix(0, wall); at.After(last) {
			last = at
		}
	}
	return a.beyond(index, last, t)
}

// beyond returns the index of the newest copy up to a time, if it is above that at which the log ends. last is when the log ends.
// Errors: [store.ErrCorrupt] if there was a piece after that, which cannot be read.
func (a *Archive) beyond(index uint64, last, t time.Time) (uint64, error) {
	for _, c := range a.Copies {
		if c.Index > index && !c.Begun.After(t) {
			index, last = c.Index, c.Begun
		}
	}
	for _, f := range a.Faults {
		if f.Begun.After(last) && !f.Begun.After(t) {
			return 0, lost(last, f.Err)
		}
	}
	return index, nil
}

// lost says up to when all is there.
func lost(last time.Time, why error) error {
	return fmt.Errorf("what came after %s may be lost, name this time to go back to it: %w", last.UTC().Format(time.RFC3339Nano), why)
}
