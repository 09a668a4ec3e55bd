package cluster

import (
	"time"

	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/store"
)

// uptime reads the machine's boot clock. boot is "" if there is none.
func (c *clusterClock) uptime() (boot string, uptime time.Duration) {
	if reporter, ok := c.wall.(clock.UptimeReporter); ok {
		return reporter.Uptime()
	}
	return "", 0
}

// bootUpdate returns what a log entry with the given elapsed time must store in place
// of stored, or nil if that is still accurate. It changes with the leader's machine, and
// after a suspension, which only the boot clock counts.
func (c *clusterClock) bootUpdate(stored *store.Boot, elapsed int64) *store.Boot {
	var before, now store.Boot
	if stored != nil {
		before = *stored
	}
	if id, uptime := c.uptime(); id != "" {
		now = store.Boot{ID: id, Elapsed: elapsed - int64(uptime)}
	}

	if now.ID == before.ID && abs(now.Elapsed-before.Elapsed) <= maxBaselineDrift {
		return nil
	}
	return new(now)
}

// downtimeWithinBoot returns the ns since the last log entry by the boot clock. ok is
// false unless this machine wrote that entry, and has not rebooted since.
func (c *clusterClock) downtimeWithinBoot(m store.Meta) (downtime int64, ok bool) {
	id, uptime := c.uptime()
	if id == "" || m.Boot == nil || m.Boot.ID != id {
		return 0, false
	}

	// Restoring a snapshot of a virtual machine sets its boot clock back.
	downtime = m.Boot.Elapsed + int64(uptime) - m.Elapsed
	return max(downtime, 0), downtime >= -maxBaselineDrift
}
