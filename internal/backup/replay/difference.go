package replay

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// A DecisionMismatch is a run or tick whose outcome changed when it was replayed.
type DecisionMismatch struct {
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
func (s *Trace) Differences(now *OutcomeCollector) (all []DecisionMismatch) {
	for tick := range s.Recorded.ticks {
		all = s.diffTick(all, tick, now)
	}
	for _, id := range s.Recorded.order {
		all = s.diffRun(all, id, now)
	}

	// Add the ticks and runs that occurred only in the replay.
	for tick := range now.ticks {
		if _, recorded := s.Recorded.ticks[tick]; !recorded {
			all = s.diffTick(all, tick, now)
		}
	}
	for _, id := range now.order {
		if s.Recorded.runs[id] == nil {
			all = s.diffRun(all, id, now)
		}
	}
	slices.SortFunc(all, func(a, b DecisionMismatch) int { return cmp.Or(a.Time.Compare(b.Time), a.Run.Compare(b.Run)) })
	return all
}

// nearEnd reports whether a time is so near the end of the recording that replayed
// and recorded outcomes cannot be compared.
func (s *Trace) nearEnd(elapsed int64) bool { return elapsed > s.end-tolerance }

func (s *Trace) diffTick(all []DecisionMismatch, at tickKey, now *OutcomeCollector) []DecisionMismatch {
	a, was := s.Recorded.ticks[at]
	b, is := now.ticks[at]
	if was && is && a.Outcome == b.Outcome && a.To == b.To {
		return all
	}
	decided := a.Decided
	if !was {
		decided = b.Decided
	}
	if was != is && s.nearEnd(decided-s.start.wall+s.start.elapsed) {
		return all
	}
	d := DecisionMismatch{Time: time.Unix(0, decided).UTC(), Schedule: at.schedule, Tick: time.Unix(0, at.nominal).UTC(), Then: outcome(a, was), Now: outcome(b, is)}
	return append(all, d)
}

func outcome(t store.Tick, exists bool) string {
	switch {
	case !exists:
		return "no tick"
	case t.To != t.From:
		return fmt.Sprintf("%v for all ticks up to %s", t.Outcome, time.Unix(0, t.To).UTC().Format(time.DateTime))
	}
	return t.Outcome.String()
}

// diffRun appends any difference between a run's recorded and replayed outcomes. A
// scheduled run that exists in only one of them is reported through its tick.
func (s *Trace) diffRun(all []DecisionMismatch, id store.RunID, now *OutcomeCollector) []DecisionMismatch {
	a, b := s.Recorded.runs[id], now.runs[id]
	r := cmp.Or(a, b)
	d := DecisionMismatch{Time: s.start.wallTime(r.last), Run: id, Task: r.run.Spec.Task}
	if m := r.run.More; m != nil && m.Schedule != "" {
		d.Schedule = m.Schedule
		if m.Nominal != 0 {
			d.Tick = time.Unix(0, m.Nominal).UTC()
		}
	}

	switch {
	case a == nil || b == nil:
		if !d.Tick.IsZero() || s.nearEnd(r.last) {
			return all
		}
		d.Then, d.Now = "refused", "refused"
		if a != nil {
			d.Then = a.run.State.String()
		} else {
			d.Now = b.run.State.String()
		}
	case a.run.State != b.run.State && !s.nearEnd(max(a.last, b.last)):
		d.Then, d.Now = a.run.State.String(), b.run.State.String()
	case len(a.starts) != len(b.starts) && !s.nearEnd(max(a.last, b.last)):
		d.Then, d.Now = attempts(len(a.starts)), attempts(len(b.starts))
	default:
		i := 0
		for i < min(len(a.starts), len(b.starts)) && max(a.starts[i]-b.starts[i], b.starts[i]-a.starts[i]) < tolerance {
			i++
		}
		if i == min(len(a.starts), len(b.starts)) {
			return all
		}
		d.Time = s.start.wallTime(a.starts[i])
		d.Then, d.Now = s.started(a.starts[i]), s.started(b.starts[i])
	}
	return append(all, d)
}

func attempts(n int) string {
	if n == 1 {
		return "1 attempt"
	}
	return fmt.Sprintf("%d attempts", n)
}

func (s *Trace) started(elapsed int64) string {
	return "started at " + s.start.wallTime(elapsed).Format("2006-01-02 15:04:05.000")
}
