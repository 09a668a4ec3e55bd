package ledger

import (
	"iter"
	"math"
	"time"

	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/schedule/trigger"
	"github.com/escapement-go/scheduler/store"
)

// A Book is the ledger of one schedule, with what splits its rows into ticks. Not for concurrent use.
type Book struct {
	Schedule *store.Schedule // what is left of it, if it was deleted
	Rule     *trigger.Rule   // nil if this node cannot evaluate the trigger
	Fault    error           // why Rule is nil
	Zone     *time.Location  // in which times are written

	Wall, Elapsed int64 // the clocks when the book was opened

	// Kept yields the rows on disk, under a ledger's number, that touch the ticks in [from, to), in order.
	Kept func(ledger uint64, from, to int64) iter.Seq2[*store.Tick, error]
	// Recent has the rows that may not be on disk yet. They take the place of rows with the same key.
	Recent Recent
	// Unanswered says why the schedule's Go trigger gives no answer; "" if it does, or if nobody knows.
	Unanswered func() string
}

// Now returns the present time of the schedule's clock.
func (b *Book) Now() int64 {
	if b.Schedule.Trigger.TickClock() == store.Wall {
		return b.Wall
	}
	return b.Elapsed
}

// AddUndecided adds a row for the ticks whose time has come and that stay undecided, if there are any: the schedule is
// paused, or its trigger cannot be evaluated. The state has no row of them yet.
func (b *Book) AddUndecided() {
	sc := b.Schedule
	if sc.Next == 0 || sc.Next > b.Now() {
		return
	}
	own, _ := sc.Ledgers()
	t := &store.Tick{Schedule: own, Version: sc.Version, From: sc.Next, To: sc.Next, Decided: b.Wall}

	switch {
	case sc.Paused:
		t.Outcome, t.Reason = store.TickPaused, message.ScheduleIsPaused
		if b.Rule != nil {
			t.To = b.Rule.Last(sc.Next, b.Now())
		}
	case sc.Trigger.Kind == store.TriggerCustom:
		t.Outcome, t.Reason = store.TickBlocked, b.Unanswered()
	case b.Rule == nil:
		t.Outcome, t.Reason = store.TickBlocked, b.Fault.Error()
	}
	if t.Reason != "" {
		b.Recent.Add(t)
	}
}

// Ticks yields the ticks with a nominal time in [from, to), in order, each as a row of its own. Where the trigger has changed
// since, a span cannot be taken apart, and is yielded as it is.
//
// A trigger that was changed from a cron expression to an interval, or back, has ticks on two clocks. Both are yielded, and of
// two ticks at the same time the one on the present clock comes last.
func (b *Book) Ticks(from, to int64) iter.Seq2[store.Tick, error] {
	own, other := b.Schedule.Ledgers()
	if other == 0 {
		return b.ledger(own, from, to)
	}

	return func(yield func(store.Tick, error) bool) {
		next, stop := iter.Pull2(b.ledger(other, from, to))
		defer stop()
		before, err, more := next()

		for tick, fault := range b.ledger(own, from, to) {
			for more && (err != nil || fault != nil || before.From <= tick.From) {
				if !yield(before, err) {
					return
				}
				before, err, more = next()
			}
			if !yield(tick, fault) {
				return
			}
		}

		for ; more; before, err, more = next() {
			if !yield(before, err) {
				return
			}
		}
	}
}

// ledger yields the ticks that are recorded under a number.
func (b *Book) ledger(number uint64, from, to int64) iter.Seq2[store.Tick, error] {
	return func(yield func(store.Tick, error) bool) {
		r := reader{book: b, from: from, to: to, yield: yield}
		for row, err := range b.Recent.merge(b.Kept(number, from, to), number, from, to) {
			if err != nil {
				yield(store.Tick{}, err)
				return
			}
			if !r.row(row) {
				return
			}
		}
		r.flush(math.MaxInt64)
	}
}
