package ledger

import (
	"fmt"
	"slices"

	"github.com/escapement-go/scheduler/store"
)

const (
	maxBackfill      = 100_000
	maxBackfillSpans = 1024
)

// Missing finds the ticks of sc in [from, to) that have neither run nor been queued.
// It returns a backfill command that would run them, and their count. The search stops
// before sc.Next, the first tick that the scheduler has yet to process. The caller must
// read sc before creating r, so that r's tick history is at least as recent as sc.
//
// Old tick history gets deleted, so a tick with no record may still have run. pruned
// must return the wall time before which history may have been deleted. Missing calls
// pruned after reading the history, so ticks deleted meanwhile do not count as missing.
//
// Missing returns [store.ErrInvalid] for an interval trigger or too many ticks.
func (r *TickReader) Missing(sc *store.Schedule, from, to int64, pruned func() int64) (*store.Backfill, int, error) {
	switch {
	case r.Rule == nil:
		return nil, 0, r.RuleErr
	case sc.Trigger.TickClock() == store.Elapsed:
		return nil, 0, fmt.Errorf("an interval schedule cannot be backfilled: %w", store.ErrInvalid)
	case sc.Next != 0:
		to = min(to, sc.Next)
	}
	rule := r.Rule // reading may clear r.Rule if a custom trigger is inconsistent
	outcomes, err := r.outcomes(from, to)
	if err != nil {
		return nil, 0, err
	}

	// Retention deletes tick history, but the schedule still lists the time ranges
	// that it has processed. A tick in such a range may have run.
	retainedFrom := pruned()
	mayHaveRun := func(at int64) bool {
		if outcome, known := outcomes[at]; known || at >= retainedFrom {
			return outcome == store.TickRan
		}
		_, decided := sc.DecidedAt(at)
		return decided
	}

	missing, n := &store.Backfill{Schedule: sc.ID, Version: sc.Version, Before: sc.Backfills}, 0
	extendLastSpan := false
	for at := rule.Next(from - 1); at != 0 && at < to; at = rule.Next(at) {
		if mayHaveRun(at) || IsQueued(sc, at) {
			extendLastSpan = false
			continue
		}
		if n++; extendLastSpan {
			missing.Spans[len(missing.Spans)-1].To = at
		} else {
			missing.Spans = append(missing.Spans, store.Span{From: at, To: at})
		}
		extendLastSpan = true

		if n > maxBackfill || len(missing.Spans) > maxBackfillSpans {
			return nil, 0, fmt.Errorf("a backfill is limited to %d ticks and %d time ranges: %w", maxBackfill, maxBackfillSpans, store.ErrInvalid)
		}
	}
	return missing, n, rule.Err()
}

func (r *TickReader) outcomes(from, to int64) (map[int64]store.TickOutcome, error) {
	outcomes := make(map[int64]store.TickOutcome)
	current, _ := r.Schedule.Ledgers()
	for tick, err := range r.readHistory(current, max(from, 1), max(to, 1)) {
		if err != nil {
			return nil, err
		}
		if outcomes[tick.From] = tick.Outcome; len(outcomes) > maxBackfill {
			return nil, fmt.Errorf("the schedule has more than %d recorded ticks in this time range; backfill a shorter range: %w", maxBackfill, store.ErrInvalid)
		}
	}
	return outcomes, nil
}

// IsQueued reports whether a tick is queued to start.
func IsQueued(sc *store.Schedule, at int64) bool { return queuedSpan(sc, at) != nil }

func queuedSpan(sc *store.Schedule, at int64) *store.Wait {
	i := slices.IndexFunc(sc.Waiting, func(w store.Wait) bool { return !w.Kind.OfRun() && w.From <= at && at <= w.To })
	if i < 0 {
		return nil
	}
	return &sc.Waiting[i]
}
