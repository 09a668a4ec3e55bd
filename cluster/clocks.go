package cluster

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/internal/timeskip"
	"github.com/escapement-go/scheduler/store"
)

// clusterClock produces the two timestamps of each log entry: wall time and
// "elapsed" time, a monotonic clock shared by the whole cluster.
//
// The leader sends the elapsed time to followers several times a second. They
// advance it with their own monotonic clocks, so a new leader can continue it.
// After a full cluster restart, no node has a current value. The machine's boot clock
// or else a wall clock then supplies the downtime. That jump is called a leap.
type clusterClock struct {
	id     string // local node ID
	wall   Clock
	anchor atomic.Pointer[clusterClockReading] // nil until this process leads or receives elapsed time

	mu      sync.Mutex // serializes updates and guards leading
	leading bool       // while set, peers' readings are ignored

	leapEnd    atomic.Int64          // elapsed time after this node added unverified downtime, or 0
	leapExcess atomic.Pointer[int64] // ns by which the downtime was overestimated; nil until known

	lastWall, lastElapsed atomic.Int64 // from the last applied entry

	unsyncedAt atomic.Int64 // elapsed ns when the wall clock was last found unsynchronized
}

type clusterClockReading struct {
	elapsed, wall int64
	node          string // source of wall
	at            time.Time
}

func (r *clusterClockReading) elapsedAt(now time.Time) int64 { return r.elapsed + int64(now.Sub(r.at)) }

// observe updates a follower's copy of the cluster clock from a peer's readings.
// They are up to roundTrip ns old, so the true elapsed time lies in
// [elapsed, elapsed+roundTrip]. The follower's elapsed time is adjusted only if it is
// outside that range. This corrects drift without adding network delay.
func (c *clusterClock) observe(node string, elapsed, wall, roundTrip int64) {
	if elapsed == 0 || roundTrip < 0 {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.leading {
		return
	}

	now := time.Now()
	if anchor := c.anchor.Load(); anchor != nil {
		elapsed = min(max(anchor.elapsedAt(now), elapsed), elapsed+roundTrip)
	}
	c.anchor.Store(&clusterClockReading{elapsed, wall, node, now})
}

// maxUnverifiedLeap is the longest cluster downtime, in ns, that is trusted as measured.
// A longer one must be verified, because the wall clock may have been wrong.
const maxUnverifiedLeap = int64(time.Second)

// maxPause is the longest plausible pause of a virtual machine, in ns. A wall clock that has
// gained more on the boot clock is wrong.
const maxPause = int64(365 * 24 * time.Hour)

// maxBaselineDrift is how inaccurate, in ns, the stored readings from which downtime is
// measured may become before they are replaced.
const maxBaselineDrift = maxUnverifiedLeap / 10

// start initializes the cluster's monotonic clock on a new leader that has applied
// all entries. verified means that the local wall clock is known to be correct.
func (c *clusterClock) start(m store.Meta, verified bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.leading = true
	c.leapExcess.Store(nil)

	next := &clusterClockReading{wall: c.wall.Now().UnixNano(), node: c.id, at: timeskip.Of(c.wall).Now()}

	switch anchor := c.anchor.Load(); {
	case anchor != nil: // continue from the previous leader's reading
		next.elapsed = anchor.elapsedAt(next.at)
	case m.Elapsed != 0 || m.Wall != 0: // the whole cluster restarted
		leap, trusted := c.downtime(m, next.wall, verified)
		next.elapsed = m.Elapsed + leap
		if leap > maxUnverifiedLeap && !trusted {
			c.leapEnd.Store(next.elapsed)
		}
	default:
		next.elapsed = next.wall
	}

	next.elapsed = max(next.elapsed, m.Elapsed)
	c.anchor.Store(next)
}

// downtime returns the ns since the last log entry, and whether the result can be trusted.
// verified means that the current time, wall, is correct.
func (c *clusterClock) downtime(m store.Meta, wall int64, verified bool) (downtime int64, trusted bool) {
	// Prefer two correct wall times, because a boot clock may stop with its virtual machine.
	if verified && m.Known != nil {
		return max(0, wall-m.Known.Ahead()-m.Elapsed), true
	}

	// If the wall clock shows a longer outage than the boot clock, either it was set forward
	// or the machine was paused. Only verifying it can tell, as after a reboot.
	byWall := max(0, wall-m.Wall)
	byBoot, sameBoot := c.downtimeWithinBoot(m)
	pause := byWall - byBoot
	mayHavePaused := pause > maxUnverifiedLeap && pause < maxPause
	if sameBoot && !mayHavePaused {
		return byBoot, true
	}
	return byWall, verified
}

// stop lets the clock follow peers' readings again, once this node is no longer leader.
func (c *clusterClock) stop() {
	c.mu.Lock()
	defer c.mu.Unlock()

	c.leading = false
	if !c.leapRecorded() { // peers must not adopt downtime that is not in the log
		c.anchor.Store(nil)
	}
	c.leapEnd.Store(0)
}

// leapRecorded reports whether the Raft log has recorded this node's leap. A leap is
// a forward jump of the cluster's monotonic clock, made after a full restart to cover
// the estimated downtime. The result is also true if this node has no unverified leap.
func (c *clusterClock) leapRecorded() bool { return c.lastElapsed.Load() >= c.leapEnd.Load() }

// needsSyncPoint reports whether the cluster should save a fresh clock reading. m.Known
// holds one trusted pair of wall and monotonic times, for measuring downtime after a
// restart. A fresh pair is needed if there is none, or if the two clocks have since
// drifted apart. The current times come from b, a new log entry.
func (c *clusterClock) needsSyncPoint(b *store.Batch, m store.Meta) bool {
	if m.Leap != nil || c.leapEnd.Load() != 0 {
		return false // the old reading is needed to correct the downtime
	}

	if m.Known == nil {
		return true
	}

	drift := store.Moment{Wall: b.Wall, Elapsed: b.Elapsed}.Ahead() - m.Known.Ahead()
	return abs(drift) > maxBaselineDrift
}

// synchronized reports whether the wall clock is synchronized, for example by NTP.
// b is the new log entry, which supplies the current time.
func (c *clusterClock) synchronized(b *store.Batch) bool {
	// While the result is false, every log entry checks again. Cache it for a second
	// to avoid a system call per entry.
	if age := b.Elapsed - c.unsyncedAt.Load(); age >= 0 && age < int64(time.Second) {
		return false
	}
	synced := isSynchronized(c.wall)
	if !synced {
		c.unsyncedAt.Store(b.Elapsed)
	}
	return synced
}

// stamp sets the timestamps and clock flags of b, a new log entry, given the current
// state.
func (c *clusterClock) stamp(b *store.Batch, st *store.State) {
	m := st.Meta()
	b.Wall, b.Elapsed = c.now()
	if format.BootClock.Open(st) {
		b.Boot = c.bootUpdate(m.Boot, b.Elapsed)
	}
	// Known makes nodes save these times, to measure future downtime from.
	b.Known = c.needsSyncPoint(b, m) && c.synchronized(b)

	// Log the status of the downtime estimated after a full restart; see store.LeapNews.
	if leapEnd := c.leapEnd.Load(); leapEnd != 0 && (m.Leap == nil || m.Leap.To() < leapEnd) {
		b.Leap = store.LeapInDoubt
	} else if m.Correction != nil {
		b.Leap = store.LeapCorrecting
	} else if excess := c.leapExcess.Load(); excess != nil && m.Leap != nil {
		b.Leap, b.False = store.LeapSettled, *excess
	}
}

// settle rechecks the downtime estimated at the last full cluster restart. If the wall
// clock was an hour fast at the restart, the estimate was an hour too long. settle saves
// this excess, up to limit ns, and the next log entry carries it to all nodes so that
// they can correct for it.
func (c *clusterClock) settle(m *store.Meta, limit int64) {
	wall, elapsed := c.now()
	excess := min(m.FalseLeap(store.Moment{Wall: wall, Elapsed: elapsed}), limit)
	if excess <= maxUnverifiedLeap {
		excess = 0
	}

	c.leapEnd.Store(0)
	c.leapExcess.Store(&excess)
}

// elapsed returns the cluster's monotonic time in ns. It returns 0 until this
// process becomes leader or receives the time from a peer.
func (c *clusterClock) elapsed() int64 {
	if anchor := c.anchor.Load(); anchor != nil {
		return anchor.elapsedAt(timeskip.Of(c.wall).Now())
	}
	return 0
}

// elapsedForPeers returns the [clusterClock] reading to send to peers. After a full
// cluster restart, the reading can include an unverified estimate of the downtime.
// Peers must not adopt it before the log records it, so until then the result is 0.
func (c *clusterClock) elapsedForPeers() int64 {
	if !c.leapRecorded() {
		return 0
	}
	return c.elapsed()
}

// leaderOffset returns how far the local wall clock is ahead of the last leader's,
// in ns, and that leader's ID ("" if unknown). It estimates the leader's clock from
// the last reading received.
func (c *clusterClock) leaderOffset() (off int64, leader string) {
	anchor := c.anchor.Load()
	if anchor == nil {
		return 0, ""
	}
	return c.wall.Now().UnixNano() - anchor.wall - int64(timeskip.Of(c.wall).Since(anchor.at)), anchor.node
}

func (c *clusterClock) recordApplied(wall, elapsed int64) {
	c.lastWall.Store(wall)
	c.lastElapsed.Store(elapsed)
}

// now returns the wall time and the cluster's monotonic time, in ns. Just after
// startup, the monotonic time is not known yet. It is then estimated as the value
// in the last log entry plus the wall time that has passed since.
func (c *clusterClock) now() (wall, elapsed int64) {
	wall = c.wall.Now().UnixNano()

	// A test's clock may jump between two readings, which would look like a clock step.
	if anchor := c.anchor.Load(); anchor != nil && timeskip.Of(c.wall) != nil {
		return wall, anchor.elapsedAt(time.Unix(0, wall))
	}

	last := c.lastElapsed.Load()
	if current := c.elapsed(); current != 0 {
		return wall, max(current, last)
	}
	if last == 0 {
		return wall, wall
	}
	return wall, last + max(0, wall-c.lastWall.Load())
}

func (c *clusterClock) wallMinusElapsed() int64 {
	wall, elapsed := c.now()
	return wall - elapsed
}
