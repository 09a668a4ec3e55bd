package reconcile

import (
	"context"
	"iter"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// FirstTicks yields each unpaused schedule that ticks in [from, to), with its first such
// tick, in no order. It reads only schedules that tick before to, and stops if ctx is done.
// The time is zero if a custom trigger is unavailable, so that the schedule may or may not tick.
func (p *Plan) FirstTicks(ctx context.Context, from, to time.Time) iter.Seq2[*store.Schedule, time.Time] {
	return func(yield func(*store.Schedule, time.Time) bool) {
		for sc := range p.withChanges(ctx, p.dueBefore(to)) {
			next := sc.Upcoming(from, 1)
			var at time.Time
			switch {
			case sc.Paused:
				continue
			case len(next) > 0 && next[0].Before(to):
				at = next[0]
			case unavailable(sc) == nil:
				continue
			}
			if !yield(sc.Schedule, at) {
				return
			}
		}
	}
}
