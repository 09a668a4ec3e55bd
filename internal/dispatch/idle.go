package dispatch

import (
	"time"

	"github.com/escapement-go/scheduler/store"
)

// IdleFor replaces Config.Alarm for a clock that a test moves. It starts the work
// that is due, and returns the time until there is more. The result is zero or less
// while any is in progress, including payload loads and custom triggers.
func (d *Dispatcher) IdleFor() time.Duration {
	d.mu.Lock()
	defer d.unlock()
	if len(d.tracker.deliveries.pending) > 0 {
		return 0
	}
	for _, q := range d.timers.queries.pending {
		if q.result == nil && q.retryAt == 0 {
			return 0
		}
	}

	sleep := d.nextLocked(d.cfg.now())
	if sleep <= 0 {
		d.wakeUp()
	}
	return sleep
}

// A RemoteAttempt is a run that a connected remote worker holds.
type RemoteAttempt struct {
	Run          store.RunID
	Task, Worker string
}

// RemoteActivity returns the work of remote workers that a test's clock must wait for,
// which excludes sites and locks. changing is true while a worker connects or drains.
func (d *Dispatcher) RemoteActivity() (attempts []RemoteAttempt, changing bool) {
	d.mu.Lock()
	defer d.unlock()
	for id, ses := range d.tracker.sessions {
		if !ses.Worker || ses.Site != nil || ses.Ended {
			continue
		}
		w := d.tracker.workers[id]
		if w == nil {
			_, detached := d.shards.detachedAt[id]
			changing = changing || !detached && ses.Opened >= d.shards.electedAt
			continue
		}

		changing = changing || w.draining()
		for run, lease := range d.tracker.leases {
			if lease.session == id && lease.spec != nil && lease.spec.Task != store.Locks {
				attempts = append(attempts, RemoteAttempt{run, lease.spec.Task, ses.Node})
			}
		}
	}
	return attempts, changing
}

// PrepareIfDue replaces [Dispatcher.Prepare] for a clock that a test moves. It ignores
// a call of Config.Kick that arrives after its work is done. The clock may have jumped
// since, and timers that are being gathered would fire early, depending on the load.
func (d *Dispatcher) PrepareIfDue(b *store.Batch, st *store.State) {
	if len(b.Commands) > 0 || d.isDue() {
		d.Prepare(b, st)
	}
}

func (d *Dispatcher) isDue() bool {
	d.mu.Lock()
	defer d.unlock()
	return d.nextLocked(d.cfg.now()) <= 0
}
