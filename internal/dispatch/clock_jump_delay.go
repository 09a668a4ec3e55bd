package dispatch

import (
	"time"

	"github.com/escapement-go/scheduler/store"
)

// maxClockHold is how long runs wait for NTP to synchronize the clock after a restart,
// in ns. The wait is limited because the time server may be unreachable.
const maxClockHold = int64(2 * time.Minute)

// A clockSyncGracePeriod gives NTP time to correct the clock after a single node
// restarts. A clock that is ahead would start runs too early, so runs that seem to
// have become due during the downtime are delayed. It applies only if the clock was
// synchronized before the restart and is not synchronized yet.
type clockSyncGracePeriod struct {
	leap  *store.Leap
	until int64 // elapsed ns
	wall  int64 // wall clock when the hold began, ns
}

// newClockSyncGracePeriod returns the delay that keeps runs from starting while the clock
// is unsynchronized after a restart, or nil if none applies.
func newClockSyncGracePeriod(m store.Meta, now clockReading) *clockSyncGracePeriod {
	if m.Leap == nil || m.Known == nil || now.elapsed >= m.Leap.To()+maxClockHold {
		return nil
	}
	return &clockSyncGracePeriod{leap: m.Leap, until: m.Leap.To() + maxClockHold, wall: now.wall}
}

// appliesTo reports whether run r was created before the restart. If h is nil, none was.
func (h *clockSyncGracePeriod) appliesTo(r *store.Run) bool {
	return h != nil && r.Created <= h.leap.Wall
}

// covers reports whether run r must wait for the clock to synchronize, because it
// seems to have become due during the downtime. If h is nil, no run waits.
func (h *clockSyncGracePeriod) covers(r *store.Run) bool {
	switch {
	case !h.appliesTo(r):
		return false
	case r.Clock == store.Wall:
		return h.leap.Wall < r.Due && r.Due <= h.wall
	}
	return h.leap.Passed(r.Due) && r.Due < h.leap.To() // interrupted runs may be requeued at To
}

// setClockHold updates the [clockSyncGracePeriod], which delays runs after a restart
// in case the clock is wrong. The period ends once the downtime is settled or
// maxClockHold has passed. Runs and deadlines that were held are scheduled again.
func (d *Dispatcher) setClockHold(st *store.State, now clockReading) {
	before := d.timers.hold
	d.timers.hold = newClockSyncGracePeriod(st.Meta(), now)
	d.timers.releaseDeadlines(st)
	if before != nil {
		d.armRuns(st, now, before.covers)
	}
}
