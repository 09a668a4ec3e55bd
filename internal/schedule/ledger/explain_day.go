package ledger

import (
	"fmt"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/store"
)

// MaxDayTicks is the most ticks that [Explainer.ExplainDay] returns.
const MaxDayTicks = 100

// DayBounds returns the range [from, to) that the calendar date of day has in zone.
func DayBounds(day time.Time, zone *time.Location) (from, to int64) {
	start := func(date time.Time) int64 {
		t := time.Date(date.Year(), date.Month(), date.Day(), 0, 0, 0, 0, zone)
		if t.Day() == date.AddDate(0, 0, -1).Day() { // the zone skips that midnight
			_, t = t.ZoneBounds()
		}
		return t.UnixNano()
	}
	return start(day), start(day.AddDate(0, 0, 1))
}

// ExplainDay explains, in order, the ticks that a day from [DayBounds] had or will have, and
// those that an edit, deletion or calendar removed. If there are none, it returns a single
// entry for the start of the day. truncated reports that there are more than [MaxDayTicks].
func (e *Explainer) ExplainDay(from, to int64) (ticks []store.Tick, truncated bool, _ error) {
	times, err := e.recordedTimes(from, to)
	if err != nil {
		return nil, false, err
	}
	times = append(times, e.expectedTimes(from, to)...)
	if len(times) == 0 {
		times = e.timesOfOtherTriggers(from, to)
	}
	if len(times) == 0 {
		return []store.Tick{{From: from, To: from, Reason: e.explainEmptyDay(from, to)}}, false, nil
	}

	slices.Sort(times)
	times = slices.Compact(times)
	for _, at := range times[:min(len(times), MaxDayTicks)] {
		tick, err := e.Explain(at)
		if err != nil {
			return nil, false, err
		}
		if n := len(ticks); n == 0 || ticks[n-1].From != tick.From { // a range explains all its ticks
			ticks = append(ticks, tick)
		}
	}
	return ticks, len(times) > MaxDayTicks, nil
}

func (e *Explainer) recordedTimes(from, to int64) (times []int64, _ error) {
	for tick, err := range e.reader.Ticks(from, to) {
		visible := false
		if err == nil && tick.From >= from {
			visible, err = e.source.TickVisible(&tick)
		}
		if err != nil {
			return nil, err
		}
		if visible {
			times = append(times, tick.From)
		}
		if len(times) > MaxDayTicks {
			break
		}
	}
	return times, nil
}

// expectedTimes returns the ticks in a day of each trigger that was active during it, or
// would have been but for a deletion. It ignores exclusions.
func (e *Explainer) expectedTimes(from, to int64) (times []int64) {
	for i := e.termAt(from); i <= e.termAt(to); i++ {
		if e.visible(i) {
			times = append(times, e.timesOf(e.terms[i], from, to)...)
		}
	}

	r, sc := e.reader, e.reader.Schedule
	if r.Rule == nil || sc.Trigger.TickClock() == store.Wall {
		return times
	}
	for at, n := r.nextIntervalTick(from), 0; at >= from && at < to && n <= MaxDayTicks; n++ {
		times, at = append(times, at), r.nextIntervalTick(at+1)
	}
	return times
}

// timesOfOtherTriggers returns the ticks in a day of the latest earlier trigger that has
// any, or else of the first later one.
func (e *Explainer) timesOfOtherTriggers(from, to int64) (times []int64) {
	i := e.termAt(from)
	for before := i - 1; len(times) == 0 && e.visible(before) && e.visible(before+1) && !e.terms[before+1].created; before-- {
		times = e.timesOf(e.terms[before], from, to)
	}
	for after := i + 1; len(times) == 0 && after < len(e.terms); after++ {
		if e.visible(after) {
			times = e.timesOf(e.terms[after], from, to)
		}
	}
	return times
}

func (e *Explainer) timesOf(t *triggerTerm, from, to int64) (times []int64) {
	rule := e.rule(t, noExclusions)
	if rule == nil {
		return nil
	}
	for at := rule.Next(from - 1); at != 0 && at < to && len(times) <= MaxDayTicks; at = rule.Next(at) {
		times = append(times, at)
	}
	return times
}

func (e *Explainer) explainEmptyDay(from, to int64) string {
	r, sc, i := e.reader, e.reader.Schedule, e.termAt(to)
	switch deletion := e.deletionBefore(to); {
	case deletion != nil:
		return joinClauses(message.NoTickOnDay, e.describeDeletion(deletion))
	case r.Rule == nil || r.Rule.Err() != nil:
		return r.explainAbsence(from)
	case !e.visible(i) && to <= sc.CreatedAt:
		return fmt.Sprintf(message.ScheduleCreatedLater, r.formatTime(sc.CreatedAt))
	case !e.visible(i):
		return message.NoTickOnDay
	case e.terms[i].interval() && !e.terms[i].created && e.visible(i-1): // the edit restarted the interval
		return joinClauses(message.NoTickOnDay, e.describeVersion(e.terms[i].version))
	case i == len(e.terms)-1 && !e.terms[i].interval() && sc.Deleted == 0:
		if next := r.Rule.Next(to - 1); next != 0 {
			return fmt.Sprintf(message.NoTickOnDayNextAt, r.formatTime(next))
		}
	}
	return message.NoTickOnDay
}
