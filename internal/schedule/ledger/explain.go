package ledger

import (
	"fmt"
	"slices"
	"sort"
	"time"

	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/store"
)

// Explain returns the tick scheduled for a time and describes its outcome. If none
// is recorded, the tick is zero and the description explains why.
func (v *TickReader) Explain(at int64) (tick store.Tick, why string, err error) {
	for t, err := range v.Ticks(at, at+1) {
		if err != nil {
			return t, "", err
		}
		tick = t // the last is on the current clock
	}
	if tick.Outcome == 0 {
		return tick, v.explainAbsence(at), nil
	}
	return tick, describeOutcome(&tick), nil
}

func describeOutcome(t *store.Tick) string {
	why := ""
	if t.Reason != "" {
		why = ": " + message.Display(t.Reason)
	}

	switch t.Outcome {
	case store.TickRan:
		if d := time.Duration(t.Late); d >= time.Second {
			return fmt.Sprintf(message.TickRanLate, d.Round(time.Second), t.Run, t.Version) + why
		}
		return fmt.Sprintf(message.TickRan, t.Run, t.Version) + why
	case store.TickSkipped, store.TickMerged:
		if !t.Run.IsZero() {
			why = fmt.Sprintf(message.WithRun, why, t.Run)
		}
	default: // no run to mention
	}
	return fmt.Sprintf(message.TickNotRun, t.Outcome) + why
}

// explainAbsence explains why the history has no tick at the given time. It checks
// whether the schedule fires at that time before looking for a cause of delay.
func (v *TickReader) explainAbsence(at int64) string {
	sc, now := v.Schedule, v.Now()
	interval := sc.Trigger.TickClock() == store.Elapsed
	wait := queuedSpan(sc, at)

	switch {
	case sc.Deleted != 0 && at > sc.Deleted+now-v.Elapsed:
		return fmt.Sprintf(message.ScheduleDeletedAt, v.formatTime(sc.Deleted+v.Wall-v.Elapsed))
	case sc.Trigger.Kind == store.TriggerCustom && at == sc.Next && at > now && !sc.Paused:
		if why := v.TriggerFailure(); why != "" {
			return fmt.Sprintf(message.TickDueBut, v.dueIn(at), why)
		}
		return v.dueIn(at)
	case v.Rule == nil:
		return fmt.Sprintf(message.TriggerUnavailableHere, v.RuleErr.Error())
	case wait != nil && wait.Since != 0:
		return message.TickQueuedOldTrigger + v.queueDelay()
	case !interval && v.Rule.Next(at-1) != at:
		return v.noTick(at)
	case wait != nil:
		return message.TickQueued + v.queueDelay()
	case at < sc.CreatedAt+now-v.Wall:
		return fmt.Sprintf(message.ScheduleCreatedLater, v.formatTime(sc.CreatedAt))
	case sc.Next == 0 && sc.MaxRuns > 0 && sc.Fired >= sc.MaxRuns:
		return fmt.Sprintf(message.MaxRunsReached, sc.MaxRuns)
	case at > now && interval && v.upcoming(at) != at:
		return v.noIntervalTick(at)
	case sc.Trigger.Kind == store.TriggerAfterAll && sc.Next == 0:
		return v.explainUpstream()
	case at > now && sc.Paused:
		return fmt.Sprintf(message.TickDueBut, v.dueIn(at), message.ScheduleIsPaused)
	case at > now:
		return v.dueIn(at)
	case at == sc.Next:
		return message.TickDueNow
	case interval:
		return message.NoIntervalTick
	case sc.Since > 1:
		return message.TickUnknown
	}
	return message.TickNotRetained
}

// queueDelay explains why the first queued tick has not started, or returns "".
func (v *TickReader) queueDelay() string {
	sc := v.Schedule
	first := &sc.Waiting[0]
	switch next := time.Duration(first.At - v.Elapsed + int64(time.Second) - 1).Truncate(time.Second); { // round up, so that any delay is reported
	case sc.Paused:
		return ": " + message.ScheduleIsPaused
	case sc.Room() == 0 && sc.Overlap == store.OverlapAllow:
		return fmt.Sprintf(": "+message.CatchUpAtLimit, len(sc.Live), store.MaxMadeUp-1)
	case sc.Room() == 0:
		return fmt.Sprintf(": "+message.RunUnfinished, sc.Live[0])
	case next > 0 && first.Pace > 0:
		return fmt.Sprintf(": "+message.CatchUpPaced, time.Duration(first.Pace), next)
	case next > 0:
		return fmt.Sprintf(": "+message.CatchUpQueueFull, next)
	case v.OverQuota:
		return ": " + message.CatchUpOverQuota
	}
	return ""
}

// explainUpstream names the upstream schedules that have not succeeded yet.
func (v *TickReader) explainUpstream() string {
	sc := v.Schedule
	open := slices.DeleteFunc(slices.Clone(sc.Trigger.After), func(id string) bool { return slices.Contains(sc.Succeeded, id) })
	upstream := fmt.Sprintf("%q", open[0])
	if len(open) > 1 {
		upstream = fmt.Sprintf(message.AndMore, upstream, len(open)-1)
	}
	return fmt.Sprintf(message.NoTickUntilUpstream, upstream)
}

func (v *TickReader) dueIn(at int64) string {
	return fmt.Sprintf(message.TickDueIn, time.Duration(at-v.Now()).Round(time.Second))
}

// upcoming returns an interval schedule's first tick at or after a future time, or
// 0 if there is none or it depends on when a run finishes.
func (v *TickReader) upcoming(at int64) int64 {
	armed := v.Schedule.Next
	switch {
	case at <= armed || armed == 0:
		return armed
	case v.Schedule.Trigger.Kind == store.TriggerDelay:
		return 0
	}
	return v.Rule.Next(v.Rule.Last(armed, at-1))
}

// noIntervalTick explains why an interval schedule will not fire at a given time.
func (v *TickReader) noIntervalTick(at int64) string {
	if next := v.upcoming(at); next != 0 {
		return fmt.Sprintf(message.NoTickNextAt, v.formatTime(next))
	}
	if v.Schedule.Trigger.Kind == store.TriggerDelay {
		return message.NoTickUntilRunEnds
	}
	return message.NoTick
}

// noTick explains why a wall-clock trigger has no tick at a time.
func (v *TickReader) noTick(at int64) string {
	text := message.NoTick
	if end := v.Rule.Excluded(at); end != 0 {
		text = fmt.Sprintf(message.CalendarExcludes, v.formatTime(end))
	} else {
		if next := v.Rule.Next(at); next != 0 {
			text = fmt.Sprintf(message.NoTickNextAt, v.formatTime(next))
		}
		text = v.withClockChange(text, at)
	}

	// If a custom trigger failed above, its results are meaningless.
	if err := v.Rule.Err(); err != nil {
		return fmt.Sprintf(message.TriggerUnavailableHere, err.Error())
	}
	return text
}

// withClockChange appends a note to text if the zone's UTC offset changes
// within 12 hours of at.
func (v *TickReader) withClockChange(text string, at int64) string {
	const near = int64(12 * time.Hour)
	offset := func(ns int64) int {
		_, sec := time.Unix(0, ns).In(v.Zone).Zone()
		return sec
	}
	before, after := offset(at-near), offset(at+near)
	if before == after {
		return text
	}

	// Binary search for the transition, assuming at most one in 24 hours.
	first := sort.Search(int(2*near/1e9), func(sec int) bool { return offset(at-near+int64(sec)*1e9) != before })
	format := message.ClockMovesForward
	if after < before {
		format = message.ClockMovesBack
	}
	return fmt.Sprintf(format, text,
		v.Zone, time.Duration(max(after-before, before-after))*time.Second, v.formatTime(at-near+int64(first)*1e9))
}

func (v *TickReader) formatTime(ns int64) string {
	return time.Unix(0, ns).In(v.Zone).Format("2006-01-02 15:04:05 MST")
}
