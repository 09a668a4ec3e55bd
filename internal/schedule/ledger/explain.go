package ledger

import (
	"fmt"
	"slices"
	"sort"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// Explain returns what became of the tick at a time, and says it in a sentence. If the ledger has nothing there, the tick has
// no outcome and the sentence says why.
func (b *Book) Explain(at int64) (tick store.Tick, why string, err error) {
	for t, err := range b.Ticks(at, at+1) {
		if err != nil {
			return t, "", err
		}
		tick = t // of two on different clocks, the one on the present clock comes last
	}
	if tick.Outcome == 0 {
		return tick, b.absence(at), nil
	}
	return tick, sentence(&tick), nil
}

// sentence says what became of a tick that has its outcome.
func sentence(t *store.Tick) string {
	why := ""
	if t.Reason != "" {
		why = ": " + t.Reason
	}

	switch t.Outcome {
	case store.TickRan:
		late := ""
		if d := time.Duration(t.Late); d >= time.Second {
			late = fmt.Sprintf(", %v late", d.Round(time.Second))
		}
		return fmt.Sprintf("it ran%s, as run %v of version %d%s", late, t.Run, t.Version, why)
	case store.TickSkipped, store.TickMerged:
		if !t.Run.IsZero() {
			why += fmt.Sprintf(" (run %v)", t.Run)
		}
	default: // the reason says it all
	}
	return fmt.Sprintf("it did not run, it was %v%s", t.Outcome, why)
}

// absence says why the ledger has nothing at a time. The first reason that holds is given: that the schedule or its trigger
// has no tick there comes before what holds up a tick.
func (b *Book) absence(at int64) string {
	sc, now := b.Schedule, b.Now()
	interval := sc.Trigger.TickClock() == store.Elapsed
	wait := waiting(sc, at)

	switch {
	case sc.Deleted != 0 && at > sc.Deleted+now-b.Elapsed:
		return "the schedule was deleted at " + b.text(sc.Deleted+b.Wall-b.Elapsed)
	case sc.Trigger.Kind == store.TriggerCustom && at == sc.Next && at > now && !sc.Paused:
		if why := b.Unanswered(); why != "" {
			return b.toCome(at) + ", but " + why
		}
		return b.toCome(at)
	case b.Rule == nil:
		return "this node cannot evaluate its trigger: " + b.Fault.Error()
	case wait != nil && wait.Since != 0:
		return "the schedule had another trigger then; a tick that this had here waits for its turn" + b.turn()
	case !interval && b.Rule.Next(at-1) != at:
		return b.noTick(at)
	case wait != nil:
		return "it waits for its turn" + b.turn()
	case at < sc.CreatedAt+now-b.Wall:
		return "the schedule was made later, at " + b.text(sc.CreatedAt)
	case sc.Next == 0 && sc.MaxRuns > 0 && sc.Fired >= sc.MaxRuns:
		return fmt.Sprintf("the schedule has made all the runs that it may: %d", sc.MaxRuns)
	case at > now && interval && b.upcoming(at) != at:
		return b.noBeat(at)
	case sc.Trigger.Kind == store.TriggerAfterAll && sc.Next == 0:
		return b.waitsForOthers()
	case at > now && sc.Paused:
		return b.toCome(at) + ", but the schedule is paused"
	case at > now:
		return b.toCome(at)
	case at == sc.Next:
		return "its time has come, and it is about to be decided"
	case interval:
		return "it is no tick of the schedule, whose ticks are counted from the one before"
	case sc.Since > 1:
		return "the schedule had another trigger then, or its outcome is not kept any more"
	}
	return "its outcome is not kept any more"
}

// turn says what holds up the first of the schedule's starts that wait for their turn; "" if nothing does.
func (b *Book) turn() string {
	sc := b.Schedule
	first := &sc.Waiting[0]
	switch next := time.Duration(first.At - b.Elapsed + int64(time.Second) - 1).Truncate(time.Second); { // up to its last moment there is a reason
	case sc.Paused:
		return ": the schedule is paused"
	case sc.Room() == 0 && sc.Overlap == store.OverlapAllow:
		return fmt.Sprintf(": %d runs have not ended, and ticks are made up beside %d at most", len(sc.Live), store.MaxMadeUp-1)
	case sc.Room() == 0:
		return fmt.Sprintf(": run %v has not ended", sc.Live[0])
	case next > 0 && first.Pace > 0:
		return fmt.Sprintf(": one starts every %v, and the next one in %v", time.Duration(first.Pace), next)
	case next > 0:
		return fmt.Sprintf(": its queue or its tenant has as many runs waiting as it may, which is looked at again in %v", next)
	}
	return ""
}

// waitsForOthers says which schedules have not succeeded that the schedule ticks after.
func (b *Book) waitsForOthers() string {
	sc := b.Schedule
	open := slices.DeleteFunc(slices.Clone(sc.Trigger.After), func(id string) bool { return slices.Contains(sc.Succeeded, id) })
	return fmt.Sprintf("it is no tick of the schedule as far as is known: the next one comes once %q has succeeded, and %d more", open[0], len(open)-1)
}

func (b *Book) toCome(at int64) string {
	return fmt.Sprintf("it is to come in %v", time.Duration(at-b.Now()).Round(time.Second))
}

// upcoming returns the first tick of an interval that is not before a time to come; 0 if there is none, or if it depends on
// the end of a run.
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

// noBeat says why an interval has no tick at a time to come.
func (b *Book) noBeat(at int64) string {
	const text = "it is no tick of the schedule"
	if next := b.upcoming(at); next != 0 {
		return text + ": the next one is at " + b.text(next)
	}
	if b.Schedule.Trigger.Kind == store.TriggerDelay {
		return text + " as far as is known: each is counted from the end of the run before"
	}
	return text
}

// noTick says why a time of day is no tick.
func (b *Book) noTick(at int64) string {
	text := "it is no tick of the schedule"
	if end := b.Rule.Excluded(at); end != 0 {
		text = "a calendar of the trigger excludes it, up to " + b.text(end)
	} else {
		if next := b.Rule.Next(at); next != 0 {
			text += ": the next one is at " + b.text(next)
		}
		if step := b.clockStep(at); step != "" {
			text += ", and " + step
		}
	}

	// A Go trigger that has failed meanwhile says never to all questions.
	if err := b.Rule.Err(); err != nil {
		return "this node cannot evaluate its trigger: " + err.Error()
	}
	return text
}

// clockStep says if the zone's offset changes within half a day of a time; "" if it does not.
func (b *Book) clockStep(at int64) string {
	const near = int64(12 * time.Hour)
	offset := func(ns int64) int {
		_, sec := time.Unix(0, ns).In(b.Zone).Zone()
		return sec
	}
	before, after := offset(at-near), offset(at+near)
	if before == after {
		return ""
	}

	// The offset changes once in that day, so the second of the change is found by halving.
	first := sort.Search(int(2*near/1e9), func(sec int) bool { return offset(at-near+int64(sec)*1e9) != before })
	way := "forward"
	if after < before {
		way = "back"
	}
	return fmt.Sprintf("the clock of %v is put %s by %v at %s",
		b.Zone, way, time.Duration(max(after-before, before-after))*time.Second, b.text(at-near+int64(first)*1e9))
}

func (b *Book) text(ns int64) string {
	return time.Unix(0, ns).In(b.Zone).Format("2006-01-02 15:04:05 MST")
}
