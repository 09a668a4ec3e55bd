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

	Wall, Elapsed int64 // clock readings when the reader was created
	OverQuota     bool  // MaxWaiting blocks the first queued tick

	Stopping store.RunID // a canceled run whose handler blocks the queued ticks, if any

	// Stored yields a tick history's on-disk rows that overlap [from, to), in order.
	Stored func(ledger uint64, from, to int64) iter.Seq2[*store.Tick, error]
	// Unflushed rows override stored rows with the same key.
	Unflushed UnflushedTicks
	// TriggerFailure returns why the custom trigger is failing, or "".
	TriggerFailure func() string
}

// Now returns the time at which r was created, on the clock that the schedule's
// trigger uses: wall or monotonic.
func (r *TickReader) Now() int64 {
	if r.Schedule.Trigger.TickClock() == store.Wall {
		return r.Wall
	}
	return r.Elapsed
}

// AddUndecided makes [TickReader.Ticks] include overdue ticks that have no recorded
// outcome yet. Such ticks exist while the schedule is paused or its trigger cannot
// be evaluated.
func (r *TickReader) AddUndecided() {
	sc := r.Schedule
	if sc.Next == 0 || sc.Next > r.Now() {
		return
	}
	current, _ := sc.Ledgers()
	t := &store.Tick{Schedule: current, Version: sc.Version, From: sc.Next, To: sc.Next}

	switch {
	case sc.Paused:
		t.Outcome, t.Reason = store.TickPaused, message.ScheduleIsPaused
		if r.Rule != nil {
			t.To = r.Rule.Last(sc.Next, r.Now())
		}
	case sc.Trigger.Kind == store.TriggerCustom:
		t.Outcome, t.Reason = store.TickBlocked, r.TriggerFailure()
	case r.Rule == nil:
		t.Outcome, t.Reason = store.TickBlocked, r.RuleErr.Error()
	}
	if t.Reason != "" {
		r.Unflushed.Add(t)
	}
}

// Ticks yields the outcome of each tick scheduled in [from, to), in order. Ticks from
// before a change of trigger may be yielded as one entry for a whole range.
//
// If the schedule switched between a cron and an interval trigger, ticks of both are
// included. At equal times, the current trigger's tick comes last.
func (r *TickReader) Ticks(from, to int64) iter.Seq2[store.Tick, error] {
	current, other := r.Schedule.Ledgers()
	if other == 0 {
		return r.readHistory(current, from, to)
	}

	return func(yield func(store.Tick, error) bool) {
		next, stop := iter.Pull2(r.readHistory(other, from, to))
		defer stop()
		otherTick, err, more := next()

		for tick, tickErr := range r.readHistory(current, from, to) {
			for more && (err != nil || tickErr != nil || otherTick.From <= tick.From) {
				if !yield(otherTick, err) {
					return
				}
				otherTick, err, more = next()
			}
			if !yield(tick, tickErr) {
				return
			}
		}

		for ; more; otherTick, err, more = next() {
			if !yield(otherTick, err) {
				return
			}
		}
	}
}

// readHistory yields the recorded ticks in [from, to). A schedule has separate cron and
// interval histories, and number selects one; see [store.Schedule.Ledgers].
func (r *TickReader) readHistory(number uint64, from, to int64) iter.Seq2[store.Tick, error] {
	return func(yield func(store.Tick, error) bool) {
		expander := tickRangeExpander{reader: r, from: from, to: to, yield: yield}
		for row, err := range r.Unflushed.merge(r.Stored(number, from, to), number, from, to) {
			if err != nil {
				yield(store.Tick{}, err)
				return
			}
			undone := row.Outcome == 0
			if !undone && !r.withdrawn(row) && !expander.addRow(row) {
				return
			}
		}
		expander.flush(math.MaxInt64)
	}
}
