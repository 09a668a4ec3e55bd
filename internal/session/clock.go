package session

import (
	"math"
	"time"

	"github.com/escapement-go/scheduler/internal/clock"
)

// A monotonicClock starts at 0 and keeps counting while the machine is suspended.
type monotonicClock struct {
	epoch     time.Time
	suspended time.Duration // time suspended before epoch
}

func newMonotonicClock() monotonicClock { return monotonicClock{time.Now(), clock.Asleep()} }

// now returns nanoseconds since the clock was created, including system sleep.
func (s monotonicClock) now() int64 { return int64(time.Since(s.epoch) + clock.Asleep() - s.suspended) }

// A clockOffset is a lower bound on the leader's monotonic clock minus the worker's,
// so the worker never overestimates the leader's time.
//
// A frame sent at leader time t proves that the leader's clock is at least t on arrival.
// The fastest frame gives the best bound, which is lowered over time to allow for drift.
type clockOffset struct {
	bound      int64 // ns
	observedAt int64 // on the worker's clock
	known      bool
}

// maxDrift means that two clocks diverge by at most 1 part in 1000 (500 ppm each).
const maxDrift = 1000

// observe refines the estimated clock offset with one frame. written is the frame's send
// time on the leader's clock, and now is its arrival time on the worker's clock.
func (a *clockOffset) observe(written, now int64) {
	least := written - now
	if a.known {
		least = max(least, a.at(now))
	}
	*a = clockOffset{least, now, true}
}

// at returns a lower bound on the clock offset (leader minus worker, in ns) at worker
// time now. It assumes the worst drift since the last measurement.
func (a *clockOffset) at(now int64) int64 { return a.bound - (now-a.observedAt+maxDrift-1)/maxDrift }

// until returns how long the worker must wait to be sure that the leader's clock
// has reached the time due. now is a reading of the worker's clock.
func (a *clockOffset) until(due, now int64) time.Duration {
	return time.Duration(due - a.at(now) - now)
}

// after returns now+d, capped at MaxInt64/2 so that later sums cannot overflow.
func after(now int64, d time.Duration) int64 {
	return now + min(int64(d), math.MaxInt64/2-now)
}
