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
func (r *TickReader) Explain(at int64) (tick store.Tick, reason string, err error) {
	for t, err := range r.Ticks(at, at+1) {
		if err != nil {
			return t, "", err
		}
		tick = t // on a tie, the current trigger's tick comes last
	}
	if tick.Outcome == 0 {
		return tick, r.explainAbsence(at), nil
	}
	return tick, describeOutcome(&tick), nil
}

func describeOutcome(t *store.Tick) string {
	reason := ""
	if t.Reason != "" {
		reason = ": " + message.Display(t.Reason)
	}

	switch t.Outcome {
	case store.TickRan:
		if d := time.Duration(t.Late); d >= time.Second {
			return fmt.Sprintf(message.TickRanLate, d.Round(time.Second), t.Run, t.Version) + reason
		}
		return fmt.Sprintf(message.TickRan, t.Run, t.Version) + reason
	case store.TickSkipped, store.TickMerged:
		if !t.Run.IsZero() {
			reason = fmt.Sprintf(message.WithRun, reason, t.Run)
		}
	default: // no run to mention
	}
	return fmt.Sprintf(message.TickNotRun, t.Outcome) + reason
}

// explainAbsence explains why the history has no tick at the given time.
func (r *TickReader) explainAbsence(at int64) string {
	sc, now := r.Schedule, r.Now()
	interval := sc.Trigger.TickClock() == store.Elapsed
	wait := queuedSpan(sc, at)

	switch {
	case sc.Deleted != 0 && at > sc.Deleted+now-r.Elapsed:
		return fmt.Sprintf(message.ScheduleDeletedAt, r.formatTime(sc.Deleted+r.Wall-r.Elapsed))
	case sc.Trigger.Kind == store.TriggerCustom && at == sc.Next && at > now && !sc.Paused:
		if reason := r.TriggerFailure(); reason != "" {
			return fmt.Sprintf(message.TickDueBut, r.timeUntil(at), reason)
		}
		return fmt.Sprintf(message.TickDueIn, r.timeUntil(at))
	case r.Rule == nil:
		return fmt.Sprintf(message.TriggerUnavailableHere, r.RuleErr.Error())
	case wait != nil && wait.Since != 0:
		return message.TickQueuedOldTrigger + r.explainQueueDelay()
	case !interval && r.Rule.Next(at-1) != at:
		return r.explainNoTick(at)
	case wait != nil:
		return message.TickQueued + r.explainQueueDelay()
	case r.closed(at) && at > sc.Period.Tick:
		return r.explainClosed()
	case at < sc.CreatedAt+now-r.Wall:
		return fmt.Sprintf(message.ScheduleCreatedLater, r.formatTime(sc.CreatedAt))
	case sc.Next == 0 && sc.MaxRuns > 0 && sc.Fired >= sc.MaxRuns:
		return fmt.Sprintf(message.MaxRunsReached, sc.MaxRuns)
	case at > now && interval && r.nextIntervalTick(at) != at:
		return r.explainNoIntervalTick(at)
	case sc.Trigger.Kind == store.TriggerAfterAll && sc.Next == 0:
		return r.explainUpstream()
	case at > now && sc.Paused:
		return fmt.Sprintf(message.TickDueBut, r.timeUntil(at), message.ScheduleIsPaused)
	case at > now:
		return fmt.Sprintf(message.TickDueIn, r.timeUntil(at))
	case at == sc.Next:
		return message.TickDueNow
	case interval:
		return message.NoIntervalTick
	case sc.Since > 1:
		return message.TickUnknown
	}
	return message.TickNotRetained
}

// explainQueueDelay explains why the first queued tick has not started, or returns "".
func (r *TickReader) explainQueueDelay() string {
	sc := r.Schedule
	first := &sc.Waiting[0]
	switch next := time.Duration(first.At - r.Elapsed + int64(time.Second) - 1).Truncate(time.Second); { // round up, so that any delay is reported
	case sc.Paused:
		return ": " + message.ScheduleIsPaused
	case sc.Room() == 0 && sc.Overlap == store.OverlapAllow:
		return fmt.Sprintf(": "+message.CatchUpAtLimit, len(sc.Live), store.MaxMadeUp-1)
	case sc.Room() == 0:
		return fmt.Sprintf(": "+message.RunUnfinished, sc.Live[0])
	case !r.Stopping.IsZero():
		return fmt.Sprintf(": "+message.HandlerStopping, r.Stopping)
	case next > 0 && first.Pace > 0:
		return fmt.Sprintf(": "+message.CatchUpPaced, time.Duration(first.Pace), next)
	case next > 0:
		return fmt.Sprintf(": "+message.CatchUpQueueFull, next)
	case r.OverQuota:
		return ": " + message.CatchUpOverQuota
	}
	return ""
}

// explainUpstream names the upstream schedules that have not succeeded yet.
func (r *TickReader) explainUpstream() string {
	sc := r.Schedule
	pending := slices.DeleteFunc(slices.Clone(sc.Trigger.After), func(id string) bool { return slices.Contains(sc.Succeeded, id) })
	upstream := fmt.Sprintf("%q", pending[0])
	if len(pending) > 1 {
		upstream = fmt.Sprintf(message.AndMore, upstream, len(pending)-1)
	}
	return fmt.Sprintf(message.NoTickUntilUpstream, upstream)
}

func (r *TickReader) timeUntil(at int64) time.Duration {
	return time.Duration(at - r.Now()).Round(time.Second)
}

// nextIntervalTick returns an interval schedule's first tick at or after the future time
// at. It returns 0 if there is none, or if the tick depends on when a run finishes.
func (r *TickReader) nextIntervalTick(at int64) int64 {
	next := r.Schedule.Next
	switch {
	case at <= next || next == 0:
		return next
	case r.Schedule.Trigger.Kind == store.TriggerDelay:
		return 0
	}
	return r.Rule.Next(r.Rule.Last(next, at-1))
}

func (r *TickReader) explainNoIntervalTick(at int64) string {
	if next := r.nextIntervalTick(at); next != 0 {
		return fmt.Sprintf(message.NoTickNextAt, r.formatTime(next))
	}
	if r.Schedule.Trigger.Kind == store.TriggerDelay {
		return message.NoTickUntilRunEnds
	}
	return message.NoTick
}

func (r *TickReader) explainNoTick(at int64) string {
	text := message.NoTick
	if end := r.Rule.Excluded(at); end != 0 {
		text = fmt.Sprintf(message.CalendarExcludes, r.formatTime(end))
	} else {
		if next := r.Rule.Next(at); next != 0 {
			text = fmt.Sprintf(message.NoTickNextAt, r.formatTime(next))
		}
		text = r.withClockChange(text, at)
	}

	// If a custom trigger failed above, its results are meaningless.
	if err := r.Rule.Err(); err != nil {
		return fmt.Sprintf(message.TriggerUnavailableHere, err.Error())
	}
	return text
}

// withClockChange appends a note to text if the zone's UTC offset changes
// within 12 hours of at.
func (r *TickReader) withClockChange(text string, at int64) string {
	const window = int64(12 * time.Hour)
	offset := func(ns int64) int {
		_, sec := time.Unix(0, ns).In(r.Zone).Zone()
		return sec
	}
	before, after := offset(at-window), offset(at+window)
	if before == after {
		return text
	}

	// Binary search for the transition, assuming at most one in 24 hours.
	first := sort.Search(int(2*window/1e9), func(sec int) bool { return offset(at-window+int64(sec)*1e9) != before })
	format := message.ClockMovesForward
	if after < before {
		format = message.ClockMovesBack
	}
	return text + "; " + fmt.Sprintf(format,
		r.Zone, time.Duration(max(after-before, before-after))*time.Second, r.formatTime(at-window+int64(first)*1e9))
}

func (r *TickReader) formatTime(ns int64) string {
	return time.Unix(0, ns).In(r.Zone).Format("2006-01-02 15:04:05 MST")
}
