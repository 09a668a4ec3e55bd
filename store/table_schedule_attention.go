package store

import (
	"slices"

	"github.com/escapement-go/scheduler/internal/attention"
)

// Attention returns an index for the scheduler's own health checks and gauges. It is not
// stored, and [State.Apply] never reads it.
func (t *scheduleTable) Attention() *attention.Index { return t.attention }

// mayHaveLapsed is false if sc has never ticked, or if the run of its last tick succeeded.
func (sc *Schedule) mayHaveLapsed() bool {
	spans, loose := sc.Decided, sc.Loose
	if sc.Other != nil {
		spans, loose = slices.Concat(spans, sc.Other.Spans), slices.Concat(loose, sc.Other.Loose)
	}
	var last int64
	for _, s := range spans {
		if s.hasTicks() || len(loose) > 0 {
			last = max(last, s.To)
		}
	}
	for i := range loose {
		last = max(last, loose[i].To)
	}
	return last != 0 && last != sc.Done
}

// hasTicks is false for a decided span that only marks the start of a trigger.
func (s Span) hasTicks() bool { return s.From < s.To }

// Lapsed reports whether t's ticks were skipped, missed or blocked.
func (t *Tick) Lapsed() bool {
	return t.Outcome == TickSkipped || t.Outcome == TickMissed || t.Outcome == TickBlocked
}
