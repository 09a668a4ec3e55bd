package store

import (
	"slices"

	"github.com/escapement-go/scheduler/internal/attention"
)

// Attention returns an index for the scheduler's own health checks and gauges. It is not
// stored, and [State.Apply] never reads it.
func (t *scheduleTable) Attention() *attention.Index { return t.attention }

func (sc *Schedule) summary() attention.Summary {
	return attention.Summary{
		ID: sc.ID, Next: sc.Next, Done: sc.Done, Created: sc.CreatedAt, Failing: sc.Failing, Skips: sc.Skips,
		Elapsed: sc.Trigger.TickClock() == Elapsed, Custom: sc.Trigger.Kind == TriggerCustom,
		Paused: sc.Paused, Declared: sc.Declared != 0, Live: len(sc.Live) > 0,
	}
}

// mayHaveLapsed is false if sc has never ticked, or if the run of its last tick succeeded.
func (sc *Schedule) mayHaveLapsed() bool {
	spans, loose := sc.Decided, sc.Loose
	if sc.Other != nil {
		spans, loose = slices.Concat(spans, sc.Other.Spans), slices.Concat(loose, sc.Other.Loose)
	}
	var last int64
	for _, s := range spans {
		if s.From < s.To || len(loose) > 0 { // otherwise it only marks the start of a trigger
			last = max(last, s.To)
		}
	}
	for i := range loose {
		last = max(last, loose[i].To)
	}
	return last != 0 && last != sc.Done
}

// Lapsed reports whether t's ticks were skipped, missed or blocked.
func (t *Tick) Lapsed() bool {
	return t.Outcome == TickSkipped || t.Outcome == TickMissed || t.Outcome == TickBlocked
}
