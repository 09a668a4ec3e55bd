package ledger

import (
	"fmt"
	"slices"
	"sort"
	"time"

	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/store"
)

// Explain returns the tick at a nominal time and describes its outcome. If none is
// recorded, the tick is zero and the description explains why.
func (b *Book) Explain(at int64) (tick store.Tick, why string, err error) {
	for t, err := range b.Ticks(at, at+1) {
		if err != nil {
			return t, "", err
		}
		tick = t // the last is on the current clock
	}
	if tick.Outcome == 0 {
		return tick, b.absence(at), nil
	}
	return tick, sentence(&tick), nil
}

func sentence(t *store.Tick) string {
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

// explainAbsence explains why no outcome is recorded at a time. Order matters:
// reasons that there is no tick precede reasons that a tick is delayed.
func (b *Book) absence(at int64) string {
	sc, now := b.Schedule, b.Now()
	interval := sc.Trigger.TickClock() == store.Elapsed
	wait := waiting(sc, at)

	switch {
	case sc.Deleted != 0 && at > sc.Deleted+now-b.Elapsed:
		return fmt.Sprintf(message.ScheduleDeletedAt, b.text(sc.Deleted+b.Wall-b.Elapsed))
	case sc.Trigger.Kind == store.TriggerCustom && at == sc.Next && at > now && !sc.Paused:
		if why := b.Unanswered(); why != "" {
			return fmt.Sprintf(message.TickDueBut, b.toCome(at), why)
		}
		return b.toCome(at)
	case b.Rule == nil:
		return fmt.Sprintf(message.TriggerUnavailableHere, b.Fault.Error())
	case wait != nil && wait.Since != 0:
		return message.TickQueuedOldTrigger + b.turn()
	case !interval && b.Rule.Next(at-1) != at:
		return b.noTick(at)
	case wait != nil:
		return message.TickQueued + b.turn()
	case at < sc.CreatedAt+now-b.Wall:
		return fmt.Sprintf(message.ScheduleCreatedLater, b.text(sc.CreatedAt))
	case sc.Next == 0 && sc.MaxRuns > 0 && sc.Fired >= sc.MaxRuns:
		return fmt.Sprintf(message.MaxRunsReached, sc.MaxRuns)
	case at > now && interval && b.upcoming(at) != at:
		return b.noBeat(at)
	case sc.Trigger.Kind == store.TriggerAfterAll && sc.Next == 0:
		return b.waitsForOthers()
	case at > now && sc.Paused:
		return fmt.Sprintf(message.TickDueBut, b.toCome(at), message.ScheduleIsPaused)
	case at > now:
		return b.toCome(at)
	case at == sc.Next:
		return message.TickDueNow
	case interval:
		return message.NoIntervalTick
	case sc.Since > 1:
		return message.TickUnknown
	}
	return message.TickNotRetained
}

// queueDelay describes what blocks the first queued start, or returns "".
func (b *Book) turn() string {
	sc := b.Schedule
	first := &sc.Waiting[0]
	switch next := time.Duration(first.At - b.Elapsed + int64(time.Second) - 1).Truncate(time.Second); { // round up, so that any delay is reported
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
	}
	return ""
}

// explainUpstream names the upstream schedules that have not succeeded yet.
func (b *Book) waitsForOthers() string {
	sc := b.Schedule
	open := slices.DeleteFunc(slices.Clone(sc.Trigger.After), func(id string) bool { return slices.Contains(sc.Succeeded, id) })
	upstream := fmt.Sprintf("%q", open[0])
	if len(open) > 1 {
		upstream = fmt.Sprintf(message.AndMore, upstream, len(open)-1)
	}
	return fmt.Sprintf(message.NoTickUntilUpstream, upstream)
}

func (b *Book) toCome(at int64) string {
	return fmt.Sprintf(message.TickDueIn, time.Duration(at-b.Now()).Round(time.Second))
}

// upcoming returns an interval's first tick at or after a future time, or 0 if
// there is none or it depends on when a run finishes.
func (b *Book) upcoming(at int64) int64 {
	armed := b.Schedule.Next
	switch {
	case at <= armed || armed == 0:
		return armed
	case b.Schedule.Trigger.Kind == store.TriggerDelay:
		return 0
	}
	return b.Rule.Next(b.Rule.Last(armed, at-1))
}

// noIntervalTick explains why an interval has no tick at a future time.
func (b *Book) noBeat(at int64) string {
	if next := b.upcoming(at); next != 0 {
		return fmt.Sprintf(message.NoTickNextAt, b.text(next))
	}
	if b.Schedule.Trigger.Kind == store.TriggerDelay {
		return message.NoTickUntilRunEnds
	}
	return message.NoTick
}

// noTick explains why a wall-clock trigger has no tick at a time.
func (b *Book) noTick(at int64) string {
	text := message.NoTick
	if end := b.Rule.Excluded(at); end != 0 {
		text = fmt.Sprintf(message.CalendarExcludes, b.text(end))
	} else {
		if next := b.Rule.Next(at); next != 0 {
			text = fmt.Sprintf(message.NoTickNextAt, b.text(next))
		}
		text = b.withClockChange(text, at)
	}

	// If a custom trigger failed above, its results are meaningless.
	if err := b.Rule.Err(); err != nil {
		return fmt.Sprintf(message.TriggerUnavailableHere, err.Error())
	}
	return text
}

// withClockChange appends a note to text if the zone's UTC offset changes
// within 12 hours of at.
func (b *Book) withClockChange(text string, at int64) string {
	const near = int64(12 * time.Hour)
	offset := func(ns int64) int {
		_, sec := time.Unix(0, ns).In(b.Zone).Zone()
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
		b.Zone, time.Duration(max(after-before, before-after))*time.Second, b.text(at-near+int64(first)*1e9))
}

func (b *Book) text(ns int64) string {
	return time.Unix(0, ns).In(b.Zone).Format("2006-01-02 15:04:05 MST")
}
