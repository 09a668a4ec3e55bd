package ledger

import (
	"cmp"
	"errors"
	"fmt"
	"iter"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// A rowExpander expands ledger rows into individual ticks.
//
// Rows are ordered by their last tick, so a backfill row can precede the span that
// it overrides. Backfill rows are buffered until that span is expanded.
type reader struct {
	book     *Book
	from, to int64
	yield    func(store.Tick, error) bool

	fault    error         // trigger failure during expansion
	held     *store.Tick   // latest non-backfill row, not yet yielded
	backfill []*store.Tick // buffered backfill rows, in order
}

// row consumes the next row. It returns false if iteration has stopped.
func (r *reader) row(row *store.Tick) bool {
	if row.Backfill {
		r.backfill = append(r.backfill, row)
		return true
	}
	ok := r.held == nil || r.flush(r.held.To)
	r.held = row
	return ok
}

// flush yields the held row, and backfilled ticks up to a time.
func (r *reader) flush(to int64) bool {
	row := r.held
	r.held = nil
	if row == nil {
		return r.backfilled(to)
	}

	for at := range r.ticks(row) {
		if !r.backfilled(at-1) || !r.tick(row, at) {
			return false
		}
	}
	if r.fault != nil {
		r.yield(store.Tick{}, r.fault)
		return false
	}
	return r.backfilled(to)
}

// backfilled yields the backfilled ticks up to a time.
func (r *reader) backfilled(to int64) bool {
	for len(r.backfill) > 0 && r.backfill[0].From <= to {
		row := r.backfill[0]
		r.backfill = r.backfill[1:]
		if row.From >= r.from && row.From < r.to && !r.yield(r.one(row, row.From), nil) {
			return false
		}
	}
	return true
}

// tick yields one tick of a row, or the backfill that overrides it. A span that
// cannot be expanded is never overridden, because it covers other ticks too.
func (r *reader) tick(row *store.Tick, at int64) bool {
	t := r.one(row, at)
	if len(r.backfill) == 0 || r.backfill[0].From != at || t.To != at {
		return r.yield(t, nil)
	}

	had := t
	t = r.one(r.backfill[0], at)
	r.backfill = r.backfill[1:]
	t.Reason += fmt.Sprintf("; it was %v before", had.Outcome)
	if had.Reason != "" {
		t.Reason += ": " + had.Reason
	}
	return r.yield(t, nil)
}

// tickAt narrows a row to one tick, if the row can be expanded.
func (r *reader) one(row *store.Tick, at int64) store.Tick {
	t := *row
	if t.From = at; r.apart(row) {
		t.To = at
	}

	// The stored reason lacks a subject. message.Display matches this wording.
	if t.Outcome == store.TickMerged && !t.Run.IsZero() {
		zone := r.book.Zone
		t.Reason = "the run of " + timeBeside(t.Run.Time().In(zone), time.Unix(0, at).In(zone)) + " " + t.Reason
	}
	return t
}

// shortTime formats t, omitting the date if it equals that of other.
func timeBeside(t, other time.Time) string {
	layout := "15:04"
	if t.Second() != 0 {
		layout = time.TimeOnly
	}
	if t.Format(time.DateOnly) != other.Format(time.DateOnly) {
		layout = time.DateOnly + " " + layout
	}
	return t.Format(layout)
}

// canExpand reports whether the row was recorded under the compiled trigger.
func (r *reader) apart(row *store.Tick) bool {
	return r.book.Rule != nil && row.Version >= r.book.Schedule.Since
}

// errInconsistentTrigger indicates a nondeterministic or modified custom trigger.
var errContradicts = errors.New("the trigger does not know ticks that it had")

// ticks yields a row's ticks within the range, or only its first if the row cannot
// be expanded.
func (r *reader) ticks(row *store.Tick) iter.Seq[int64] {
	return func(yield func(int64) bool) {
		if row.From == row.To || !r.apart(row) {
			yield(row.From)
			return
		}
		rule, at := r.book.Rule, row.From

		// A pause is split around already decided ticks, so From may not be a tick.
		if r.book.Schedule.Trigger.TickClock() == store.Wall {
			at = rule.Next(at - 1)
		}
		if at == 0 && r.book.Schedule.Trigger.Kind == store.TriggerCustom {
			r.book.Rule, r.book.Fault = nil, cmp.Or(rule.Err(), errContradicts)
			yield(row.From)
			return
		}

		// Seek to the start of the range, since a span may cover years.
		if at != 0 && at < r.from {
			if at = rule.Last(at, r.from); at < r.from {
				at = rule.Next(at)
			}
		}
		for ; at != 0 && at <= row.To && at < r.to; at = rule.Next(at) {
			if !yield(at) {
				return
			}
		}
		if at == 0 {
			r.fault = rule.Err()
		}
	}
}
