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
func (d *Dispatcher) Upcoming(lead time.Duration) (u UpcomingTimers) {
	now := d.cfg.now()
	d.mu.Lock()
	defer d.unlockQuery()
	if !d.leading {
		return u
	}

	u.Took = maps.Clone(d.tracker.took)
	for i, wheel := range d.timers.wheels {
		limit := len(u.Runs) + maxUpcoming
		for t := range wheel.DueBy(now.on(store.Clock(i)) + int64(lead)) {
			if t.kind == runDue {
				u.Runs = append(u.Runs, t.id)
			}
			if len(u.Runs) == limit {
				break
			}
		}
	}
	for q := range d.timers.ticks.all() {
		limit := len(u.Schedules) + maxUpcoming
		for t := range q.dueBy(now.on(q.clock) + int64(lead)) {
			if d.timers.schedules.armed(t.number) == t.due {
				u.Schedules = append(u.Schedules, d.timers.summaries.Get(t.number).ID)
			}
			if len(u.Schedules) == limit {
				break
			}
		}
	}

	if len(u.Runs)+len(u.Schedules) == 0 {
		return u
	}
	u.Ages = make(map[store.RunID]time.Duration)
	for id, l := range d.tracker.leases {
		if l.fence != 0 && l.place == store.PlaceHeld && len(u.Ages) < maxUpcoming {
			u.Ages[id] = time.Duration(now.elapsed - l.since)
		}
	}
	return u
}
