package replay

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// An OutcomeMismatch is a run or tick whose outcome changed when it was replayed.
type OutcomeMismatch struct {
	Time      time.Time // of the decision
	Schedule  string    // set for ticks and scheduled runs
	Tick      time.Time // nominal time; zero for other runs
	Run       store.RunID
	Task      string // set for runs
	Then, Now string // recorded and replayed outcomes
}

// tolerance is the smallest timing difference reported, in ns.
const tolerance = int64(time.Second)

// Differences compares the recorded and replayed outcomes, in time order.
func (t *Trace) Differences(replayed *RunOutcomeCollector) (all []OutcomeMismatch) {
	for tick := range t.Recorded.ticks {
		all = t.diffTick(all, tick, replayed)
	}
	for _, id := range t.Recorded.order {
		all = t.diffRun(all, id, replayed)
	}

	// Add the ticks and runs that occurred only in the replay.
	for tick := range replayed.ticks {
		if _, recorded := t.Recorded.ticks[tick]; !recorded {
			all = t.diffTick(all, tick, replayed)
		}
	}
	for _, id := range replayed.order {
		if t.Recorded.runs[id] == nil {
			all = t.diffRun(all, id, replayed)
		}
	}
	slices.SortFunc(all, func(a, b OutcomeMismatch) int { return cmp.Or(a.Time.Compare(b.Time), a.Run.Compare(b.Run)) })
	return all
}

// nearEnd reports whether a time is too near the recording's end to compare outcomes.
func (t *Trace) nearEnd(elapsed int64) bool { return elapsed > t.end-tolerance }

func (t *Trace) diffTick(all []OutcomeMismatch, tick scheduleTickKey, replayed *RunOutcomeCollector) []OutcomeMismatch {
	a, inRecording := t.Recorded.ticks[tick]
	b, inReplay := replayed.ticks[tick]
	if inRecording && inReplay && a.Outcome == b.Outcome && a.To == b.To {
		return all
	}
	decided := a.Decided
	if !inRecording {
		decided = b.Decided
	}
	if inRecording != inReplay && t.nearEnd(decided-t.start.wall+t.start.elapsed) {
		return all
	}
	d := OutcomeMismatch{Time: time.Unix(0, decided).UTC(), Schedule: tick.schedule, Tick: time.Unix(0, tick.nominal).UTC(), Then: describeTick(a, inRecording), Now: describeTick(b, inReplay)}
	return append(all, d)
}

func describeTick(t store.Tick, exists bool) string {
	switch {
	case !exists:
		return "no tick"
	case t.To != t.From:
		return fmt.Sprintf("%v for all ticks up to %s", t.Outcome, time.Unix(0, t.To).UTC().Format(time.DateTime))
	}
	return t.Outcome.String()
}

// diffRun appends any difference between a run's recorded and replayed outcomes. It
// skips a scheduled run that exists on only one side, since comparing the schedule's
// ticks already reports that.
func (t *Trace) diffRun(all []OutcomeMismatch, id store.RunID, replayed *RunOutcomeCollector) []OutcomeMismatch {
	a, b := t.Recorded.runs[id], replayed.runs[id]
	r := cmp.Or(a, b)
	d := OutcomeMismatch{Time: t.start.wallTime(r.last), Run: id, Task: r.run.Spec.Task}
	if m := r.run.More; m != nil && m.Schedule != "" {
		d.Schedule = m.Schedule
		if m.Nominal != 0 {
			d.Tick = time.Unix(0, m.Nominal).UTC()
		}
	}

	switch {
	case a == nil || b == nil:
		if !d.Tick.IsZero() || t.nearEnd(r.last) {
			return all
		}
		d.Then, d.Now = "refused", "refused"
		if a != nil {
			d.Then = a.run.State.String()
		} else {
			d.Now = b.run.State.String()
		}
	case a.run.State != b.run.State && !t.nearEnd(max(a.last, b.last)):
		d.Then, d.Now = a.run.State.String(), b.run.State.String()
	case len(a.starts) != len(b.starts) && !t.nearEnd(max(a.last, b.last)):
		d.Then, d.Now = describeAttempts(len(a.starts)), describeAttempts(len(b.starts))
	default:
		i := 0
		for i < min(len(a.starts), len(b.starts)) && max(a.starts[i]-b.starts[i], b.starts[i]-a.starts[i]) < tolerance {
			i++
		}
		if i == min(len(a.starts), len(b.starts)) {
			return all
		}
		d.Time = t.start.wallTime(a.starts[i])
		d.Then, d.Now = t.describeStart(a.starts[i]), t.describeStart(b.starts[i])
	}
	return append(all, d)
}

func describeAttempts(n int) string {
	if n == 1 {
		return "1 attempt"
	}
	return fmt.Sprintf("%d attempts", n)
}

func (t *Trace) describeStart(elapsed int64) string {
	return "started at " + t.start.wallTime(elapsed).Format("2006-01-02 15:04:05.000")
}
