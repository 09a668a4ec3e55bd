package ledger

import (
	"cmp"
	"errors"
	"fmt"
	"iter"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// A tickRangeExpander splits tick history entries, each of which may cover a range
// of ticks, into individual ticks.
//
// A backfill entry replaces the outcome of one tick in such a range. Entries are
// sorted by their last tick, so the backfill may be read before the range. It is
// buffered until the range is expanded.
type tickRangeExpander struct {
	view     *TickReader
	from, to int64
	yield    func(store.Tick, error) bool

	err      error         // trigger failure during expansion
	held     *store.Tick   // latest non-backfill row, not yet yielded
	backfill []*store.Tick // buffered backfill rows, in order
}

// row consumes a tick history entry. It returns false if iteration has stopped.
func (r *tickRangeExpander) row(row *store.Tick) bool {
	if row.Backfill {
		r.backfill = append(r.backfill, row)
		return true
	}
	ok := r.held == nil || r.flush(r.held.To)
	r.held = row
	return ok
}

// flush yields the ticks of the buffered history entry, and the buffered backfill
// ticks up to the given time. It returns false if iteration has stopped.
func (r *tickRangeExpander) flush(to int64) bool {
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
	if r.err != nil {
		r.yield(store.Tick{}, r.err)
		return false
	}
	return r.backfilled(to)
}

// backfilled yields the buffered backfill ticks up to and including the given time.
// It returns false if iteration has stopped.
func (r *tickRangeExpander) backfilled(to int64) bool {
	for len(r.backfill) > 0 && r.backfill[0].From <= to {
		row := r.backfill[0]
		r.backfill = r.backfill[1:]
		if row.From >= r.from && row.From < r.to && !r.yield(r.tickAt(row, row.From), nil) {
			return false
		}
	}
	return true
}

// tick yields the outcome of row's tick at the given time. If that tick was later
// backfilled, it yields the backfill's outcome instead. A row that cannot be split
// into ticks is yielded whole.
func (r *tickRangeExpander) tick(row *store.Tick, at int64) bool {
	t := r.tickAt(row, at)
	if len(r.backfill) == 0 || r.backfill[0].From != at || t.To != at {
		return r.yield(t, nil)
	}

	original := t
	t = r.tickAt(r.backfill[0], at)
	r.backfill = r.backfill[1:]
	t.Reason += fmt.Sprintf("; it was %v before", original.Outcome)
	if original.Reason != "" {
		t.Reason += ": " + original.Reason
	}
	return r.yield(t, nil)
}

// tickAt returns a copy of a history entry, narrowed to the single tick at the
// given time. If the entry cannot be split, the copy keeps its original end.
func (r *tickRangeExpander) tickAt(row *store.Tick, at int64) store.Tick {
	t := *row
	if t.From = at; r.canExpand(row) {
		t.To = at
	}

	// The stored reason lacks a subject. message.Display matches this wording.
	if t.Outcome == store.TickMerged && !t.Run.IsZero() {
		zone := r.view.Zone
		t.Reason = "the run of " + shortTime(t.Run.Time().In(zone), time.Unix(0, at).In(zone)) + " " + t.Reason
	}
	return t
}

// shortTime formats t, omitting the date if it equals that of other.
func shortTime(t, other time.Time) string {
	layout := "15:04"
	if t.Second() != 0 {
		layout = time.TimeOnly
	}
	if t.Format(time.DateOnly) != other.Format(time.DateOnly) {
		layout = time.DateOnly + " " + layout
	}
	return t.Format(layout)
}

// canExpand reports whether a history entry can be split into individual ticks,
// which requires that it was recorded under the schedule's current trigger.
func (r *tickRangeExpander) canExpand(row *store.Tick) bool {
	return r.view.Rule != nil && row.Version >= r.view.Schedule.Since
}

// errInconsistentTrigger indicates a nondeterministic or modified custom trigger.
var errInconsistentTrigger = errors.New("trigger's fire times differ from the recorded ones; it was modified or is nondeterministic")

// ticks yields the tick times of a history entry within the queried range, or only
// the first if the entry cannot be split.
func (r *tickRangeExpander) ticks(row *store.Tick) iter.Seq[int64] {
	return func(yield func(int64) bool) {
		if row.From == row.To || !r.canExpand(row) {
			yield(row.From)
			return
		}
		rule, at := r.view.Rule, row.From

		// A pause is split around already decided ticks, so From may not be a tick.
		if r.view.Schedule.Trigger.TickClock() == store.Wall {
			at = rule.Next(at - 1)
		}
		if at == 0 && r.view.Schedule.Trigger.Kind == store.TriggerCustom {
			r.view.Rule, r.view.RuleErr = nil, cmp.Or(rule.Err(), errInconsistentTrigger)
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
			r.err = rule.Err()
		}
	}
}
