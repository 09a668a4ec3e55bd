package ledger

import (
	"fmt"
	"slices"

	"github.com/escapement-go/scheduler/store"
)

// Bounds of a backfill.
const (
	maxBackfill      = 100_000
	maxBackfillSpans = 1024
)

// Missing returns the ticks in [from, to) that have not run and do not wait for their turn, as the backfill that runs them, and
// how many there are.
//
// of is the schedule as it was before the book was opened: what was decided since has no place in the range. pruned returns the
// wall time before which retention may have dropped rows. It is asked once the ledger has been read: otherwise rows that are
// dropped meanwhile would look as if they had never been.
//
// Errors: [store.ErrInvalid] for an interval, and for more ticks than a backfill may have; those of the ledger and the trigger.
func (b *Book) Missing(of *store.Schedule, from, to int64, pruned func() int64) (*store.Backfill, int, error) {
	switch {
	case b.Rule == nil:
		return nil, 0, b.Fault
	case of.Trigger.TickClock() == store.Elapsed:
		return nil, 0, fmt.Errorf("an interval has only the ticks that it had: %w", store.ErrInvalid)
	case of.Next != 0:
		to = min(to, of.Next)
	}
	rule := b.Rule // a book whose Go trigger contradicts itself goes on without it
	outcomes, err := b.outcomes(from, to)
	if err != nil {
		return nil, 0, err
	}

	// The schedule remembers for ever in which spans it has decided its ticks, but retention drops the ledger's rows. A tick
	// that was decided and has no row any more may have run.
	kept := pruned()
	mayHaveRun := func(at int64) bool {
		if outcome, known := outcomes[at]; known || at >= kept {
			return outcome == store.TickRan
		}
		_, decided := of.DecidedAt(at)
		return decided
	}

	missing, n := &store.Backfill{Schedule: of.ID, Version: of.Version, Before: of.Backfills}, 0
	open := false // the last span goes on
	for at := rule.Next(from - 1); at != 0 && at < to; at = rule.Next(at) {
		if mayHaveRun(at) || Waits(of, at) {
			open = false
			continue
		}
		if n++; open {
			missing.Spans[len(missing.Spans)-1].To = at
		} else {
			missing.Spans = append(missing.Spans, store.Span{From: at, To: at})
		}
		open = true

		if n > maxBackfill || len(missing.Spans) > maxBackfillSpans {
			return nil, 0, fmt.Errorf("more than %d ticks, or %d spans: %w", maxBackfill, maxBackfillSpans, store.ErrInvalid)
		}
	}
	return missing, n, rule.Err()
}

// outcomes returns the outcomes of the ticks in a range, on the clock of the trigger, by their nominal times.
func (b *Book) outcomes(from, to int64) (map[int64]store.TickOutcome, error) {
	outcomes := make(map[int64]store.TickOutcome)
	own, _ := b.Schedule.Ledgers()
	for tick, err := range b.ledger(own, max(from, 1), max(to, 1)) {
		if err != nil {
			return nil, err
		}
		if outcomes[tick.From] = tick.Outcome; len(outcomes) > maxBackfill {
			return nil, fmt.Errorf("more than %d ticks of the range have their outcome already: %w", maxBackfill, store.ErrInvalid)
		}
	}
	return outcomes, nil
}

// Waits reports whether a tick waits for its turn.
func Waits(sc *store.Schedule, at int64) bool { return waiting(sc, at) != nil }

// waiting returns what a tick waits in for its turn, nil if it does not.
func waiting(sc *store.Schedule, at int64) *store.Wait {
	i := slices.IndexFunc(sc.Waiting, func(w store.Wait) bool { return !w.Kind.OfRun() && w.From <= at && at <= w.To })
	if i < 0 {
		return nil
	}
	return &sc.Waiting[i]
}
