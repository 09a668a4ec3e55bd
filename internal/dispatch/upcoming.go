package dispatch

import (
	"maps"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// maxUpcoming limits the timers of each clock and lane that [Dispatcher.Upcoming] returns, because
// dispatch is blocked while it collects them.
const maxUpcoming = 100_000

// UpcomingTimers lists what may become due soon. Entries can be stale or repeated, so
// check them against the state.
type UpcomingTimers struct {
	Runs      []store.RunID
	Schedules []string
	Took      map[string]time.Duration      // recent attempt duration by task, if this leader saw one
	Ages      map[store.RunID]time.Duration // of the attempts that hold a slot
}

// Upcoming returns the delayed runs and the schedules with a timer within lead. Its cost
// does not depend on the later ones. The result is empty on a follower.
func (d *Dispatcher) Upcoming(lead time.Duration) UpcomingTimers {
	return scanned(d, func(s *scan) UpcomingTimers {
		u := UpcomingTimers{Took: maps.Clone(d.tracker.took), Runs: s.upcomingRuns(lead)}
		u.Schedules = s.upcomingSchedules(lead)
		if len(u.Runs)+len(u.Schedules) == 0 {
			return u
		}

		u.Ages = make(map[store.RunID]time.Duration)
		for id, l := range s.leases() {
			if l.fence != 0 && l.place == store.PlaceHeld && len(u.Ages) < maxUpcoming {
				u.Ages[id] = time.Duration(s.now.elapsed - l.since)
			}
		}
		return u
	})
}

// upcomingRuns reads each wheel in one slice, because a wheel must not change meanwhile.
func (s *scan) upcomingRuns(lead time.Duration) (runs []store.RunID) {
	for i, wheel := range s.d.timers.wheels {
		before := len(runs)
		for t := range wheel.DueBy(s.start.on(store.Clock(i)) + int64(lead)) {
			if t.kind == runDue {
				runs = append(runs, t.id)
			}
			if len(runs)-before == maxUpcoming {
				break
			}
		}
		s.work += len(runs) - before
		s.step()
		if s.outdated() {
			break
		}
	}
	return runs
}

// upcomingSchedules likewise reads each lane in one slice.
func (s *scan) upcomingSchedules(lead time.Duration) (ids []string) {
	timers := &s.d.timers
	var due []tickTimer
	for q := range timers.ticks.all() {
		due = due[:0]
		for t := range q.dueBy(s.start.on(q.clock) + int64(lead)) {
			if timers.schedules.armed(t.number) == t.due {
				due = append(due, t)
			}
			if len(due) == maxUpcoming {
				break
			}
		}
		s.work += len(due)

		for _, t := range due {
			s.step()
			if timers.schedules.armed(t.number) == t.due {
				ids = append(ids, timers.summaries.Get(t.number).ID)
			}
		}
	}
	return ids
}
