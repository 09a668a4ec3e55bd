package replay

import (
	"fmt"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// A Difference is something that was decided otherwise than before.
type Difference struct {
	Time      time.Time // when it was decided, before or now
	Schedule  string    // of a tick, or of a run that a tick has made
	Tick      time.Time // nominal; zero for a run that none has made
	Run       store.RunID
	Task      string // of a run
	Then, Now string // what became of it
}

// enough is the least time that makes a difference, ns.
const enough = int64(time.Second)

// Differences compares what became of all then with what becomes of it now, in the order of time.
func (s *Story) Differences(now *Fates) (all []Difference) {
	for _, f := range []struct{ one, other *Fates }{{s.Then, now}, {now, s.Then}} {
		for at := range f.one.ticks {
			if _, both := f.other.ticks[at]; !both || f.one == s.Then {
				all = s.tick(all, at, now)
			}
		}
		for _, id := range f.one.order {
			if f.other.runs[id] == nil || f.one == s.Then {
				all = s.run(all, id, now)
			}
		}
	}
	slices.SortFunc(all, func(a, b Difference) int {
		if c := a.Time.Compare(b.Time); c != 0 {
			return c
		}
		return a.Run.Compare(b.Run)
	})
	return all
}

// late reports whether something has happened so near to the end that it may lie behind it in the other story.
func (s *Story) late(elapsed int64) bool { return elapsed > s.end-enough }

// tick adds the difference of a tick, if there is one.
func (s *Story) tick(all []Difference, at tick, now *Fates) []Difference {
	a, was := s.Then.ticks[at]
	b, is := now.ticks[at]
	if was && is && a.Outcome == b.Outcome && a.To == b.To {
		return all
	}
	decided := a.Decided
	if !was {
		decided = b.Decided
	}
	if was != is && s.late(decided-s.begun.wall+s.begun.elapsed) {
		return all
	}
	d := Difference{Time: time.Unix(0, decided).UTC(), Schedule: at.schedule, Tick: time.Unix(0, at.nominal).UTC(), Then: outcome(a, was), Now: outcome(b, is)}
	return append(all, d)
}

func outcome(t store.Tick, was bool) string {
	switch {
	case !was:
		return "no tick"
	case t.To != t.From:
		return fmt.Sprintf("%v, as all up to %s", t.Outcome, time.Unix(0, t.To).UTC().Format(time.DateTime))
	}
	return t.Outcome.String()
}

// run adds the difference of a run, if there is one. Where a tick has made a run only once, the tick tells the difference.
func (s *Story) run(all []Difference, id store.RunID, now *Fates) []Difference {
	a, b := s.Then.runs[id], now.runs[id]
	r := b
	if a != nil {
		r = a
	}
	d := Difference{Time: s.begun.of(r.last), Run: id, Task: r.run.Spec.Task}
	if m := r.run.More; m != nil && m.Schedule != "" {
		d.Schedule = m.Schedule
		if m.Nominal != 0 {
			d.Tick = time.Unix(0, m.Nominal).UTC()
		}
	}

	switch {
	case a == nil || b == nil:
		if !d.Tick.IsZero() || s.late(r.last) {
			return all
		}
		d.Then, d.Now = "refused", "refused"
		if a != nil {
			d.Then = a.run.State.String()
		} else {
			d.Now = b.run.State.String()
		}
	case a.run.State != b.run.State && !s.late(max(a.last, b.last)):
		d.Then, d.Now = a.run.State.String(), b.run.State.String()
	case len(a.starts) != len(b.starts) && !s.late(max(a.last, b.last)):
		d.Then, d.Now = attempts(len(a.starts)), attempts(len(b.starts))
	default:
		i := 0
		for i < min(len(a.starts), len(b.starts)) && max(a.starts[i]-b.starts[i], b.starts[i]-a.starts[i]) < enough {
			i++
		}
		if i == min(len(a.starts), len(b.starts)) {
			return all
		}
		d.Time = s.begun.of(a.starts[i])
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

func (s *Story) started(elapsed int64) string {
	return "started at " + s.begun.of(elapsed).Format("2006-01-02 15:04:05.000")
}
