package forecast

import (
	"context"
	"iter"
	"math"
	"time"

	"github.com/escapement-go/scheduler/internal/schedule/trigger"
	"github.com/escapement-go/scheduler/store"
)

// A Schedule is a stored or proposed schedule with its compiled trigger.
type Schedule struct {
	*store.Schedule
	Rule    *trigger.CompiledTrigger // nil if this node cannot evaluate the trigger
	RuleErr error                    // why Rule is nil
	Where   string                   // file:line:column, if proposed by a schedule file
	Shift   int64                    // ns to add to a tick to get wall time; nonzero for intervals
	Stored  bool                     // Rule has the stored calendars, which are the same throughout a pass

	SkipReason string // why it keeps skipping ticks; by default, [DescribeSkips] of its run
}

// A PerMinuteLoad counts the schedule ticks expected in one minute.
type PerMinuteLoad struct {
	Time      time.Time // start of the minute
	Ticks     int
	Schedules int // with at least one tick
}

// Ticks counts the upcoming ticks in [from, to) in one-minute buckets aligned to
// from. It omits empty buckets, and fails only if ctx is done.
func Ticks(ctx context.Context, schedules iter.Seq[*Schedule], from, to time.Time) ([]PerMinuteLoad, error) {
	counter := newLoadCounter(from, to)
	for sc := range schedules {
		counter.add(ctx, sc)
	}
	return counter.result(ctx)
}

// NextTicks returns the first n ticks that the schedule has yet to decide, in the trigger's zone.
// Every preview of a schedule comes from here, because its trigger alone does not show which
// periods have had their tick, when an interval began, or how many runs remain.
//
// The first ticks may be overdue, except that a paused schedule's start at now, in ns wall.
// Without a Rule, only the first is known.
func (sc *Schedule) NextTicks(now int64, n int) []time.Time {
	if sc.Next == 0 || n <= 0 {
		return nil
	}
	from := sc.Next + sc.Shift
	switch {
	case sc.Paused:
		from = max(from, now)
	case sc.Rule == nil:
		return []time.Time{time.Unix(0, from).UTC()}
	}
	return sc.Upcoming(time.Unix(0, from), n)
}

// Upcoming returns up to n ticks, starting at from, in the trigger's zone.
func (sc *Schedule) Upcoming(from time.Time, n int) (times []time.Time) {
	if sc.Rule == nil {
		return nil
	}
	for at := range sc.ticks(from.UnixNano(), math.MaxInt64) {
		if len(times) == n {
			break
		}
		times = append(times, time.Unix(0, at).In(sc.Rule.Location()))
	}
	return times
}

// ticks yields the wall times of the upcoming ticks in [from, to).
func (sc *Schedule) ticks(from, to int64) iter.Seq[int64] {
	return func(yield func(int64) bool) {
		for at, n := sc.searchStart(from-sc.Shift), sc.Fired; at != 0 && at+sc.Shift < to; at = sc.Rule.Next(at) {
			if limit := sc.MaxRuns; limit > 0 && n >= limit {
				return
			}
			if at+sc.Shift >= from && !yield(at+sc.Shift) {
				return
			}
			n++
		}
	}
}

// searchStart picks the tick at which to start a forecast, normally one shortly before
// time from. It returns the schedule's next tick, sc.Next, if no tick precedes that time.
// It does so too if the schedule has a MaxRuns limit, since every tick must be counted.
func (sc *Schedule) searchStart(from int64) int64 {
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

// starts yields the run start times in [from, to): each tick plus its jitter.
func (sc *Schedule) starts(from, to int64) iter.Seq[int64] {
	return func(yield func(int64) bool) {
		for at := range sc.ticks(from, to) {
			if at += sc.Jitter(at - sc.Shift); at < to && !yield(at) {
				return
			}
		}
	}
}
