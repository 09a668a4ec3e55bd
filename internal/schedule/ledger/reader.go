package ledger

import (
	"cmp"
	"errors"
	"fmt"
	"iter"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// A reader takes rows apart into ticks.
//
// Rows come in the order of their last tick. So what a tick was backfilled with comes before the span in which the tick lies,
// if the span ends later. The reader therefore holds such rows until it has the span, and then yields them instead of the
// span's outcome.
type reader struct {
	book     *Book
	from, to int64
	yield    func(store.Tick, error) bool

	fault    error         // why a row could not be taken apart up to its end
	held     *store.Tick   // the last row that was not backfilled
	backfill []*store.Tick // those before the end of held, or after it, in order
}

// row takes the next row. It returns false once nothing more is wanted.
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

// tick yields a tick of a row, or what it was backfilled with. A row that cannot be taken apart comes first, since it has other ticks too.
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

// one returns the tick of a row at a time, or the whole row if it cannot be taken apart.
func (r *reader) one(row *store.Tick, at int64) store.Tick {
	t := *row
	if t.From = at; r.apart(row) {
		t.To = at
	}

	// The row of a merged tick says what the earlier run does. Which run that is, a reader knows by its time.
	if t.Outcome == store.TickMerged && !t.Run.IsZero() {
		zone := r.book.Zone
		t.Reason = "the run of " + timeBeside(t.Run.Time().In(zone), time.Unix(0, at).In(zone)) + " " + t.Reason
	}
	return t
}

// timeBeside returns a time as people say it beside another one: "02:00" if it is on the same day.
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

// apart reports whether the rule knows the ticks of a row.
func (r *reader) apart(row *store.Tick) bool {
	return r.book.Rule != nil && row.Version >= r.book.Schedule.Since
}

// errContradicts means that a Go trigger does not know ticks that it had.
var errContradicts = errors.New("the trigger does not know ticks that it had")

// ticks yields the ticks of a row that are in the range; only the first one if the row cannot be taken apart.
func (r *reader) ticks(row *store.Tick) iter.Seq[int64] {
	return func(yield func(int64) bool) {
		if row.From == row.To || !r.apart(row) {
			yield(row.From)
			return
		}
		rule, at := r.book.Rule, row.From

		// A pause over ticks that were decided before is cut at these, which are no ticks of a trigger on the wall clock.
		if r.book.Schedule.Trigger.TickClock() == store.Wall {
			at = rule.Next(at - 1)
		}
		if at == 0 && r.book.Schedule.Trigger.Kind == store.TriggerCustom {
			r.book.Rule, r.book.Fault = nil, cmp.Or(rule.Err(), errContradicts)
			yield(row.From)
			return
		}

		// A span may be years long, and only a day of it be asked for.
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
