package ledger

import (
	"iter"
	"math"
	"time"

	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/schedule/trigger"
	"github.com/escapement-go/scheduler/store"
)

// A TickReader reads a schedule's tick history. It is not safe for concurrent use.
type TickReader struct {
	Schedule *store.Schedule          // or its tombstone, if deleted
	Rule     *trigger.CompiledTrigger // nil if this node cannot evaluate the trigger
	RuleErr  error                    // why Rule is nil
	Zone     *time.Location           // for formatting times

	Wall, Elapsed int64 // clock readings when the view was opened
	OverQuota     bool  // MaxWaiting blocks the first queued tick

	// Stored yields a ledger's on-disk rows that overlap [from, to), in order.
	Stored func(ledger uint64, from, to int64) iter.Seq2[*store.Tick, error]
	// Unflushed rows override stored rows with the same key.
	Unflushed UnflushedRows
	// TriggerFailure returns why the custom trigger is failing, or "".
	TriggerFailure func() string
}

// Now returns the current wall or elapsed time, whichever the schedule uses.
func (v *TickReader) Now() int64 {
	if v.Schedule.Trigger.TickClock() == store.Wall {
		return v.Wall
	}
	return v.Elapsed
}

// AddUndecided makes [TickReader.Ticks] include overdue ticks that have no recorded
// outcome yet. Such ticks exist while the schedule is paused or its trigger cannot
// be evaluated.
func (v *TickReader) AddUndecided() {
	sc := v.Schedule
	if sc.Next == 0 || sc.Next > v.Now() {
		return
	}
	own, _ := sc.Ledgers()
	t := &store.Tick{Schedule: own, Version: sc.Version, From: sc.Next, To: sc.Next, Decided: v.Wall}

	switch {
	case sc.Paused:
		t.Outcome, t.Reason = store.TickPaused, message.ScheduleIsPaused
		if v.Rule != nil {
			t.To = v.Rule.Last(sc.Next, v.Now())
		}
	case sc.Trigger.Kind == store.TriggerCustom:
		t.Outcome, t.Reason = store.TickBlocked, v.TriggerFailure()
	case v.Rule == nil:
		t.Outcome, t.Reason = store.TickBlocked, v.RuleErr.Error()
	}
	if t.Reason != "" {
		v.Unflushed.Add(t)
	}
}

// Ticks yields the outcome of each tick scheduled in [from, to), in order. A range
// of ticks recorded under an earlier trigger is yielded as one entry.
//
// A schedule that switched between cron and interval has a history for each. They
// are merged, with the current trigger's tick last on a tie.
func (v *TickReader) Ticks(from, to int64) iter.Seq2[store.Tick, error] {
	own, other := v.Schedule.Ledgers()
	if other == 0 {
		return v.ledger(own, from, to)
	}

	return func(yield func(store.Tick, error) bool) {
		next, stop := iter.Pull2(v.ledger(other, from, to))
		defer stop()
		before, err, more := next()

		for tick, tickErr := range v.ledger(own, from, to) {
			for more && (err != nil || tickErr != nil || before.From <= tick.From) {
				if !yield(before, err) {
					return
				}
				before, err, more = next()
			}
			if !yield(tick, tickErr) {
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

// ledger yields the ticks in [from, to) from one of the schedule's tick histories.
// number identifies the history; see [store.Schedule.Ledgers].
func (v *TickReader) ledger(number uint64, from, to int64) iter.Seq2[store.Tick, error] {
	return func(yield func(store.Tick, error) bool) {
		r := tickRangeExpander{view: v, from: from, to: to, yield: yield}
		for row, err := range v.Unflushed.merge(v.Stored(number, from, to), number, from, to) {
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
