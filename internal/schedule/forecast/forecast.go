package forecast

import (
	"context"
	"iter"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/schedule/trigger"
	"github.com/escapement-go/scheduler/store"
)

// A Schedule is a schedule as it is, or as a declaration would make it, with what its trigger means.
type Schedule struct {
	*store.Schedule
	Rule  *trigger.Rule // nil if this node cannot evaluate the trigger
	Fault error         // why Rule is nil
	Where string        // file:line:column of its definition, if that is one of a file and not yet applied
	Shift int64         // from the trigger's clock to the wall clock, ns

	BlockingStep *store.Run // the step that makes it skip ticks, if any
}

// A Minute is how many ticks there are in a minute.
type Minute struct {
	Time      time.Time // its beginning
	Ticks     int
	Schedules int // that have any of them
}

// Ticks counts the ticks to come in [from, to) by the minute, which from begins. Minutes without a tick are left out. The
// error is the one of ctx.
func Ticks(ctx context.Context, all []Schedule, from, to time.Time) ([]Minute, error) {
	return count(ctx, all, (*Schedule).ticks, from, to)
}

// count counts what of yields for each schedule that is not paused: wall times in a window, in ns.
func count(ctx context.Context, all []Schedule, of func(sc *Schedule, from, to int64) iter.Seq[int64], from, to time.Time) ([]Minute, error) {
	minutes := make([]Minute, (to.Sub(from)+time.Minute-1)/time.Minute)
	for i := range minutes {
		minutes[i].Time = from.Add(time.Duration(i) * time.Minute)
	}

	counted := make([]int, len(minutes)) // the last schedule that was counted in each minute, from 1
	for k := range all {
		sc := &all[k]
		if sc.Paused || sc.Rule == nil {
			continue
		}
		for at := range of(sc, from.UnixNano(), to.UnixNano()) {
			i := int((at - from.UnixNano()) / int64(time.Minute))
			minutes[i].Ticks++
			if counted[i] == k+1 {
				continue
			}

			// A schedule may have millions of ticks in the window. To look once a minute whether ctx has ended is enough.
			minutes[i].Schedules++
			counted[i] = k + 1
			if ctx.Err() != nil {
				break
			}
		}
		if err := ctx.Err(); err != nil {
			return nil, err
		}
	}
	return slices.DeleteFunc(minutes, func(m Minute) bool { return m.Ticks == 0 }), nil
}

// ticks yields the wall times of the ticks that are to come in a window.
func (sc *Schedule) ticks(from, to int64) iter.Seq[int64] {
	return func(yield func(int64) bool) {
		for at, n := sc.first(from-sc.Shift), sc.Fired; at != 0 && at+sc.Shift < to; at = sc.Rule.Next(at) {
			if most := sc.MaxRuns; most > 0 && n >= most {
				return
			}
			if at+sc.Shift >= from && !yield(at+sc.Shift) {
				return
			}
			n++
		}
	}
}

// first returns a tick to come from which the search for the ticks of a window begins. Ticks before the window are passed over at
// once, unless they have to be counted for the sake of MaxRuns.
func (sc *Schedule) first(from int64) int64 {
	at, every := sc.Next, sc.Trigger.Every
	switch {
	case at == 0 || at >= from || sc.MaxRuns > 0:
		return at
	case sc.Trigger.Kind == store.TriggerDelay: // as if runs took no time
		return at + (from-at)/every*every
	default:
		return sc.Rule.Last(at, from)
	}
}

// starts yields the wall times at which the runs of such ticks are to start, within the window, in the order of the ticks:
// they are later by jitter.
func (sc *Schedule) starts(from, to int64) iter.Seq[int64] {
	return func(yield func(int64) bool) {
		for at := range sc.ticks(from, to) {
			if at += sc.Jitter(at - sc.Shift); at < to && !yield(at) {
				return
			}
		}
	}
}
