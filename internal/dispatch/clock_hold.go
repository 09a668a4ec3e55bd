package dispatch

import (
	"time"

	"github.com/escapement-go/scheduler/store"
)

// maxClockHold limits a clockHold (ns), since the time server may be unreachable.
const maxClockHold = int64(2 * time.Minute)

// A clockHold delays the runs that appear to have become due while a single node was
// down. It applies if the system clock was synchronized before the restart and is
// not yet, which suggests that a correction is imminent.
type clockHold struct {
	leap  *store.Leap
	until int64 // elapsed ns
	wall  int64 // wall clock when the hold began, ns
}

// newClockHold returns the hold that applies at now, or nil.
func newClockHold(m store.Meta, now instant) *clockHold {
	if m.Leap == nil || m.Known == nil || now.elapsed >= m.Leap.To()+maxClockHold {
		return nil
	}
	return &clockHold{leap: m.Leap, until: m.Leap.To() + maxClockHold, wall: now.wall}
}

// covers reports whether r must wait. It is false for a nil hold.
func (h *clockHold) covers(r *store.Run) bool {
	switch {
	case h == nil || r.Created > h.leap.Wall: // enqueued after the restart
		return false
	case r.Clock == store.Wall:
		return h.leap.Wall < r.Due && r.Due <= h.wall
	}
	return h.leap.Passed(r.Due) && r.Due < h.leap.To() // interrupted runs may be requeued at To
}

// setClockHold starts or ends the hold as st and now require, and rearms the runs
// that it releases.
func (d *Dispatcher) setClockHold(st *store.State, now instant) {
	before := d.timers.hold
	d.timers.hold = newClockHold(st.Meta(), now)
	if before != nil {
		d.armRuns(st, now, before.covers)
	}
}
