package node

import (
	"cmp"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/telemetry"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/boltstore"
)

func (n *Node) observeStatus() {
	started := n.Replica.clock.Now()
	// A zero t counts as since, so that alerts fire for events that never happen.
	age := func(t, since time.Time) time.Duration {
		if t.IsZero() {
			t = since
		}
		return max(n.Replica.clock.Now().Sub(t), 0)
	}

	n.tel.ObserveStatus(func() telemetry.StatusGauge {
		h := n.Health()
		g := telemetry.StatusGauge{Ready: h.OK, DiskFree: -1, Schedules: n.diagnostics.scheduleGauges}
		if n.cfg.Dir != "" {
			g.DiskFree = boltstore.Free(n.cfg.Dir)
		}
		if n.cfg.Backups.Dir != "" {
			g.Backups = append(g.Backups, telemetry.BackupGauge{
				Destination: "local", Age: age(h.Backup.Time, started), Failing: h.Backup.Error != "",
			})
		}
		if n.cfg.Offsite != nil && n.Replica.raft.Leading() {
			g.Backups = append(g.Backups, telemetry.BackupGauge{
				Destination: "offsite", Age: age(cmp.Or(h.Offsite.Synced, h.LeaderSince), started), Failing: h.Offsite.Error != "",
			})
		}
		return g
	})
}

// scheduleGauges yields the metrics of each unpaused schedule, or nothing on a
// follower. Only a limited number of schedules get their own time series, so those
// declared in code or files come before those created at run time.
func (d *diagnosticsCollector) scheduleGauges(yield func(telemetry.ScheduleGauge) bool) {
	if !d.replica.raft.Leading() {
		return
	}
	wall, elapsed := d.replica.Now()
	for _, declared := range []bool{true, false} {
		for ref := range cluster.Walk(d.replica.raft, (*store.State).Schedules) {
			if ref.Declared() != declared {
				continue
			}
			sc := ref.Schedule()
			if sc.Paused {
				continue
			}

			now := wall
			if sc.Trigger.TickClock() == store.Elapsed {
				now = elapsed
			}
			age := min(now-sc.Done, wall-sc.CreatedAt) // initially, Done precedes the schedule's creation
			if !yield(telemetry.ScheduleGauge{Schedule: sc.ID, SuccessAge: time.Duration(max(age, 0)), Failures: sc.Failing, Skips: sc.Skips}) {
				return
			}
		}
	}
}
