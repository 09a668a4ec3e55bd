package dispatch

import (
	"cmp"
	"time"

	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/store"
)

// extendedLease is how long (ns) a silent remote worker keeps an attempt that cannot be
// repeated. No other worker may take that run over, so giving up sooner would only turn a
// brief outage into a failure.
const extendedLease = 2 * int64(time.Minute)

// LeaseTimeout returns how long (ns) run keeps its lease while the worker of ses is
// disconnected. lostAfter is [Config].LostAfter.
func LeaseTimeout(st *store.State, ses *store.Session, run *store.Run, lostAfter int64) int64 {
	if extendsLease(st, ses, run) {
		return max(extendedLease, lostAfter)
	}
	return cmp.Or(ses.Patience, lostAfter)
}

func extendsLease(st *store.State, ses *store.Session, run *store.Run) bool {
	if run == nil || !ses.Worker || ses.Patience != 0 || !format.ExtendedLeases.Open(st) {
		return false
	}
	processEnded := ses.Ended || ses.Exit != nil
	stopsItself := run.Spec.Exclusive || run.Spec.Task == store.Locks
	return !processEnded && !stopsItself && failsIfLost(ses, run)
}

// failsIfLost reports whether revoking the lease would fail run. A run with one attempt
// starts again if its worker was draining, or its handler was waiting for a step.
func failsIfLost(ses *store.Session, run *store.Run) bool {
	awaitsStep := run.Place != store.PlaceHeld && run.Steps() != nil && run.Steps().Added > 0
	return run.Spec.AtMostOnce || fragile(run.Spec) && !ses.Stops && !awaitsStep
}

// extendedUntil returns when the extension of lease o ends (elapsed ns), or 0 if it has none.
func (r *leaseTracker) extendedUntil(st *store.State, o *orphanedLease) int64 {
	ses, _ := st.Session(o.session)
	absent := r.losses.absent[o.session]
	if absent == nil || r.cfg.NoExtendedLeases || !extendsLease(st, &ses, st.LiveRun(o.run)) {
		return 0
	}
	return absent.since + extendedLease
}

// extendLeases postpones the revocations that are due, where the lease has an extension.
func (r *leaseTracker) extendLeases(e *logEntryBuilder) {
	for i := range r.orphans {
		if o := &r.orphans[i]; o.due <= e.elapsed {
			o.due = max(o.due, r.extendedUntil(e.st, o))
			o.extended = o.due > e.elapsed
		}
	}
}

// reviewExtensions makes the extended leases due, so that [leaseTracker.extendLeases] takes
// account of new evidence that their process has ended.
func (r *leaseTracker) reviewExtensions(elapsed int64) {
	for i := range r.orphans {
		if o := &r.orphans[i]; o.extended {
			o.due = elapsed
		}
	}
}

// A SilentWorker is a remote worker that has been disconnected for Config.LostAfter.
type SilentWorker struct {
	Name string
	For  time.Duration

	Runs int           // with an extended lease
	Left time.Duration // until those leases end
}

// SilentWorkers returns the workers that hold extended leases, by session. It is empty on a
// follower. The caller holds st's read lock.
func (d *Dispatcher) SilentWorkers(st *store.State) map[uint64]SilentWorker {
	now := d.cfg.now().elapsed
	d.mu.Lock()
	defer d.unlockQuery()

	silent := make(map[uint64]SilentWorker)
	for _, o := range d.tracker.orphans {
		silence := d.tracker.silence(o.session, now)
		if silence == 0 || d.tracker.leases[o.run].fence != o.fence {
			continue
		}
		if until := d.tracker.extendedUntil(st, &o); until > now {
			ses, _ := st.Session(o.session)
			silent[o.session] = SilentWorker{ses.Node, silence, silent[o.session].Runs + 1, time.Duration(until - now)}
		}
	}
	return silent
}

// Silence returns how long a session's worker has been disconnected. It returns 0 before
// Config.LostAfter has passed, and on a follower.
func (d *Dispatcher) Silence(session uint64) time.Duration {
	now := d.cfg.now().elapsed
	d.mu.Lock()
	defer d.unlockQuery()
	if !d.leading {
		return 0
	}
	return d.tracker.silence(session, now)
}

func (r *leaseTracker) silence(session uint64, elapsed int64) time.Duration {
	absent := r.losses.absent[session]
	if absent == nil || elapsed-absent.since < int64(r.cfg.LostAfter) {
		return 0
	}
	return time.Duration(elapsed - absent.since)
}
