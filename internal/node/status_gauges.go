package node

import (
	"cmp"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/attention"
	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/internal/node/failing"
	"github.com/escapement-go/scheduler/internal/telemetry"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/boltstore"
)

func (n *Node) observeStatus() {
	started := n.Replica.Clock().Now()
	// A zero t counts as since, so that alerts fire for events that never happen.
	age := func(t, since time.Time) time.Duration {
		if t.IsZero() {
			t = since
		}
		return max(n.Replica.Clock().Now().Sub(t), 0)
	}

	n.tel.ObserveStatus(func() telemetry.NodeStatusMeasurements {
		h := n.Health()
		g := telemetry.NodeStatusMeasurements{
			Ready: h.OK, DiskFree: -1, Sites: n.Sites.Summary().Counts, Certificates: n.certificateGauges(),
			Schedules: n.diagnostics.scheduleGauges, Schedule: n.diagnostics.scheduleGauge, Objectives: n.Objectives.gauges(),
		}
		if n.cfg.Dir != "" {
			g.DiskFree = boltstore.Free(n.cfg.Dir)
		}
		if n.cfg.Backups.Dir != "" {
			g.Backups = append(g.Backups, telemetry.BackupGauge{
				Destination: "local", Age: age(h.Backup.Time, started), Failing: h.Backup.Error != "",
			})
		}
		if n.cfg.Offsite != nil && n.Replica.Raft().Leading() {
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
func (d *diagnosticsCollector) scheduleGauges(matters, yield func(telemetry.ScheduleHealthMetrics) bool) {
	if !d.replica.Raft().Leading() {
		return
	}
	wall, elapsed := d.replica.Now()
	for s := range d.replica.Attention().With(attention.Declared) {
		if !s.Paused && !yield(gaugesOf(s, wall, elapsed)) {
			return
		}
	}
	pageMatters := func(worst attention.Health) bool { return matters(healthGauges("", worst, wall)) }
	for s := range attention.Unpaused(d.replica.Attention(), wall-elapsed, pageMatters) {
		if !s.Declared && !yield(gaugesOf(s, wall, elapsed)) {
			return
		}
	}
}

// scheduleGauge returns the metrics of one schedule, unless it is paused or deleted.
func (d *diagnosticsCollector) scheduleGauge(id string) (m telemetry.ScheduleHealthMetrics, ok bool) {
	var s attention.Summary
	d.replica.View(func(st *store.State) {
		if sc := st.Schedule(id); sc != nil && !sc.Paused {
			s, ok = st.Attention().Get(sc.Number), true
		}
	})
	wall, elapsed := d.replica.Now()
	return gaugesOf(&s, wall, elapsed), ok
}

func gaugesOf(s *attention.Summary, wall, elapsed int64) telemetry.ScheduleHealthMetrics {
	return healthGauges(s.ID, attention.HealthOf(s, wall-elapsed), wall)
}

func healthGauges(id string, h attention.Health, wall int64) telemetry.ScheduleHealthMetrics {
	return telemetry.ScheduleHealthMetrics{Schedule: id, SuccessAge: time.Duration(max(wall-h.LastSuccess, 0)), Failures: h.Failing, Skips: h.Skips}
}

// queueGauges returns queue metrics on the leader, and nil elsewhere.
func (d *diagnosticsCollector) queueGauges() []telemetry.QueueGauge {
	if !d.replica.Raft().Leading() {
		return nil
	}
	ready := d.dispatch.Waits(dispatch.BacklogQuery{})
	behindKeys := d.dispatch.WaitsBehindKeys(d.replica.View)
	upcoming := d.upcoming.forGauges()
	gauges := make([]telemetry.QueueGauge, 0, len(ready))
	for q := range cluster.Walk(d.replica.Raft(), (*store.State).AllQueues) {
		r, soon := ready[q.Name], upcoming[q.Name]
		gauges = append(gauges, telemetry.QueueGauge{
			Queue: q.Name, Scheduled: max(q.Waiting-r.Runs, 0), Ready: r.Runs, Running: q.Leased, OldestAge: r.First.Wait, BehindKeyAge: behindKeys[q.Name],
			UpcomingRuns: soon.Runs, UpcomingPeak: soon.Peak, UpcomingWork: soon.Total,
		})
		d.addHolds(&gauges[len(gauges)-1], &q)
	}
	d.omitHeldWaits(gauges)
	return gauges
}

// omitHeldWaits removes from OldestAge the waits that a hold explains, as the backlog alert does.
// An alerting rule could not tell the runs of a held key from the rest of their queue.
func (d *diagnosticsCollector) omitHeldWaits(gauges []telemetry.QueueGauge) {
	var names []string
	for i := range gauges {
		if g := &gauges[i]; g.MayHold && g.OldestAge > 0 {
			names = append(names, g.Queue)
		}
	}
	if len(names) == 0 {
		return
	}

	backlog := d.dispatch.Backlog(dispatch.BacklogQuery{Queues: names})
	if backlog == nil { // no longer the leader
		return
	}
	for i := range gauges {
		if q := backlog.Queues[gauges[i].Queue]; q.Held {
			gauges[i].OldestAge = q.OtherWait
		}
	}
}

// addHolds sets the gauges of q's breakers with OnRetryAfter.
func (d *diagnosticsCollector) addHolds(g *telemetry.QueueGauge, q *store.QueueStats) {
	overdue, overdueKeys := failing.Breakers(d.replica, q)
	if q.KeyBreaker.OnRetryAfter {
		g.MayHold, g.HeldKeys, g.OverdueHolds = true, q.TrippedKeys, overdueKeys
	}
	if !q.Breaker.OnRetryAfter {
		return
	}
	g.MayHold = true
	if q.Shut.Pause > 0 {
		g.Held = 1
	}
	if overdue {
		g.OverdueHolds++
	}
}

// nodeGauges returns metrics about the other cluster members, such as their clock
// offsets. Only the leader reports these, so the result is nil on any other node.
func (d *diagnosticsCollector) nodeGauges() []telemetry.NodeGauge {
	if !d.replica.Raft().Leading() {
		return nil
	}
	var gauges []telemetry.NodeGauge
	for _, m := range d.replica.Raft().Members() {
		if m.ID != d.replica.ID() && m.Contact >= 0 {
			gauges = append(gauges, telemetry.NodeGauge{Node: m.ID, Contact: m.Contact, Offset: m.Offset, Drift: m.Drift, Clock: m.Error > 0})
		}
	}
	return gauges
}
