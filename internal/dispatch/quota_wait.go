package dispatch

import (
	"slices"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// quotaPollInterval is how often (ns) a [QuotaBlockedSchedule] is reconsidered.
const quotaPollInterval = int64(10 * time.Second)

// A QuotaBlockedSchedule is a schedule tick that cannot create its run, because the queue
// or tenant has reached its limit on pending runs (MaxWaiting).
type QuotaBlockedSchedule struct {
	Schedule string
	Queue    store.Queue // effective configuration of the full queue or tenant
}

// BlockedTicks returns, for each schedule, the first tick that is blocked by a limit
// on pending runs (MaxWaiting). The result is unordered, and empty on a follower.
func (d *Dispatcher) BlockedTicks() []QuotaBlockedSchedule {
	return scanned(d, func(s *scan) (blocked []QuotaBlockedSchedule) {
		for _, t := range d.timers.overQuota {
			if len(blocked) == cap(blocked) { // the elements are large
				s.unlocked(func() { blocked = slices.Grow(blocked, len(blocked)+1) })
			}
			blocked = append(blocked, t)
			s.step()
		}
		return blocked
	})
}

// deferOverQuota reports whether the schedule's oldest waiting tick cannot start
// because its queue or tenant is full. If so, it sets a timer to check again.
// Checking here avoids writing a log entry for each start that would be rejected.
func (a *timerQueue) deferOverQuota(e *logEntryBuilder, sc *store.Schedule) bool {
	queue, blocked := e.st.BlockingQuota(sc, store.Moment{Wall: e.wall, Elapsed: e.elapsed})
	if blocked {
		a.armWait(e.st, sc, e.elapsed+quotaPollInterval+releaseAhead-gather)
		a.overQuota[sc.Number] = QuotaBlockedSchedule{sc.ID, e.st.Bounds(queue)}
	}
	return blocked
}
