package cluster

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// clocks produces the wall and elapsed timestamps of log entries.
//
// Elapsed time is a cluster-wide monotonic clock that passes from leader to leader.
// Followers receive it several times a second and extrapolate with their own
// monotonic clocks. It depends on a wall clock only after a full cluster restart,
// when it leaps forward over the downtime.
type clocks struct {
	id     string // local node ID
	wall   Clock
	anchor atomic.Pointer[clockAnchor] // nil until this process leads or receives elapsed time

	mu      sync.Mutex // serializes updates and guards leading
	leading bool       // while set, peers' readings are ignored

	leapEnd atomic.Int64          // elapsed time after this node's unverified leap, or 0
	settled atomic.Pointer[int64] // spurious part of the recorded leap; nil until known

	lastWall, lastElapsed atomic.Int64 // from the last applied entry

	unsyncedAt atomic.Int64 // elapsed ns when the wall clock was last found unsynchronized
}

// clockAnchor ties elapsed time and a node's wall time to a local monotonic instant.
type clockAnchor struct {
	elapsed, wall int64
	node          string // source of wall
	at            time.Time
}

func (k *clockAnchor) elapsedAt(now time.Time) int64 { return k.elapsed + int64(now.Sub(k.at)) }

// observe records a peer's clocks, read within the last trip ns. The local estimate
// is only clamped to that interval, so a delayed reading has little effect and
// drift cannot accumulate.
func (c *clocks) observe(node string, elapsed, wall, trip int64) {
	if elapsed == 0 || trip < 0 {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.leading {
		return
	}

	now := time.Now()
	if k := c.anchor.Load(); k != nil {
		elapsed = min(max(k.elapsedAt(now), elapsed), elapsed+trip)
	}
	c.anchor.Store(&clockAnchor{elapsed, wall, node, now})
}

// maxUnverifiedLeap is the largest leap in elapsed time, in ns, that needs no verification.
const maxUnverifiedLeap = int64(time.Second)

// start initializes elapsed time for a new leader that has applied all entries.
// Without an anchor, it leaps by the wall time since the last entry. If the wall
// clock is verified, the leap is measured from the last verified moment instead,
// because the last entry's timestamp may have been wrong.
func (c *clocks) start(m store.Meta, verified bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.leading = true
	c.settled.Store(nil)

	next := &clockAnchor{wall: c.wall.Now().UnixNano(), node: c.id, at: time.Now()}

	switch k := c.anchor.Load(); {
	case k != nil:
		next.elapsed = k.elapsedAt(next.at)
	case m.Elapsed != 0 || m.Wall != 0:
		since := store.Moment{Wall: m.Wall, Elapsed: m.Elapsed}
		if verified && m.Known != nil {
			since = *m.Known
		}
		leap := max(0, next.wall-since.Ahead()-m.Elapsed)
		next.elapsed = m.Elapsed + leap
		if leap > maxUnverifiedLeap && !verified {
			c.leapEnd.Store(next.elapsed)
		}
	default:
		next.elapsed = next.wall
	}

	next.elapsed = max(next.elapsed, m.Elapsed)
	c.anchor.Store(next)
}

// stop resumes following the clock of whichever node leads next.
func (c *clocks) stop() {
	c.mu.Lock()
	defer c.mu.Unlock()

	c.leading = false
	if !c.leapRecorded() { // never pass on an unrecorded leap
		c.anchor.Store(nil)
	}
	c.leapEnd.Store(0)
}

// leapRecorded reports whether this node's leap, if any, has been applied.
func (c *clocks) leapRecorded() bool { return c.lastElapsed.Load() >= c.leapEnd.Load() }

// needsSyncPoint reports whether m.Known should move to b's timestamps, provided
// the wall clock is synchronized.
func (c *clocks) needsSyncPoint(b *store.Batch, m store.Meta) bool {
	if m.Leap != nil || c.leapEnd.Load() != 0 {
		return false // the old point is needed to settle the leap
	}

	if m.Known == nil {
		return true
	}

	moved := store.Moment{Wall: b.Wall, Elapsed: b.Elapsed}.Ahead() - m.Known.Ahead()
	return max(moved, -moved) > maxUnverifiedLeap/10
}

// synchronized reports whether the wall clock is synchronized. A negative result is
// cached for a second to avoid a system call per entry.
func (c *clocks) synchronized(b *store.Batch) bool {
	if past := b.Elapsed - c.unsyncedAt.Load(); past >= 0 && past < int64(time.Second) {
		return false
	}
	synced := isSynchronized(c.wall)
	if !synced {
		c.unsyncedAt.Store(b.Elapsed)
	}
	return synced
}

// stamp sets b's timestamps and any leap information that m lacks.
func (c *clocks) stamp(b *store.Batch, m store.Meta) {
	b.Wall, b.Elapsed = c.now()

	if leapt := c.leapEnd.Load(); leapt != 0 && (m.Leap == nil || m.Leap.To() < leapt) {
		b.Leap = store.LeapInDoubt
	} else if excess := c.settled.Load(); excess != nil && m.Leap != nil {
		b.Leap, b.False = store.LeapSettled, *excess
	}
}

// settle computes the spurious part of the recorded leap, now that the wall clock
// is trusted.
func (c *clocks) settle(m *store.Meta) {
	wall, elapsed := c.now()
	excess := m.FalseLeap(store.Moment{Wall: wall, Elapsed: elapsed})
	if excess <= maxUnverifiedLeap {
		excess = 0
	}

	c.leapEnd.Store(0)
	c.settled.Store(&excess)
}

// elapsed returns the elapsed time, or 0 without an anchor.
func (c *clocks) elapsed() int64 {
	if k := c.anchor.Load(); k != nil {
		return k.elapsedAt(time.Now())
	}
	return 0
}

// shareable returns the elapsed time to send to peers. It is 0 while a leap is
// unrecorded, since peers would take the leap as verified.
func (c *clocks) shareable() int64 {
	if !c.leapRecorded() {
		return 0
	}
	return c.elapsed()
}

// leaderOffset returns how far the local wall clock is ahead of the last leader's
// extrapolated clock, and that leader's ID ("" if unknown).
func (c *clocks) leaderOffset() (off int64, leader string) {
	k := c.anchor.Load()
	if k == nil {
		return 0, ""
	}
	return c.wall.Now().UnixNano() - k.wall - int64(time.Since(k.at)), k.node
}

// applied records the timestamps of an applied entry.
func (c *clocks) applied(wall, elapsed int64) {
	c.lastWall.Store(wall)
	c.lastElapsed.Store(elapsed)
}

// now returns both times in ns. Without an anchor, elapsed time is extrapolated
// from the last entry using the wall clock.
func (c *clocks) now() (wall, elapsed int64) {
	wall = c.wall.Now().UnixNano()

	last := c.lastElapsed.Load()
	if stored := c.elapsed(); stored != 0 {
		return wall, max(stored, last)
	}
	if last == 0 {
		return wall, wall
	}
	return wall, last + max(0, wall-c.lastWall.Load())
}

// wallAhead returns wall minus elapsed time, in ns.
func (c *clocks) wallAhead() int64 {
	wall, elapsed := c.now()
	return wall - elapsed
}
