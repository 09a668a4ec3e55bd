package dispatch

import (
	"context"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/chansync"
	"github.com/escapement-go/scheduler/internal/threshold"
	"github.com/escapement-go/scheduler/store"
)

// A deliveryQueue holds leased runs until their payloads have been read from disk.
// The reads happen outside all locks. They usually add little delay, because a run
// can be leased early, while it still has to wait for its due time or a free slot.
//
// Workers must receive runs in the order they were leased. While the queue is not
// empty, even a run whose payload is in memory therefore waits in it.
type deliveryQueue struct {
	wake chan struct{} // capacity 1: wake-ups coalesce

	pending []workerOutboxEntry // including the batch being loaded
	failed  []workerOutboxEntry // to retry after loadRetryDelay
	lost    []*store.Run        // to fail; see [store.Run.PayloadLost]
	resets  int                 // invalidates the batch being loaded

	// unstarted holds the leases that ended before they were delivered. Their
	// workers will not report them, so nothing must wait for a report.
	unstarted []store.RevokedLease
}

// A workerOutboxEntry is a leased run on its way to a worker, or a marker that
// lets [Dispatcher.AwaitDeliveries] wait for the deliveries queued before it.
type workerOutboxEntry struct {
	run     *store.Run
	first   bool          // the worker cannot have received it before
	barrier chan struct{} // if not nil, closed in place of a delivery
}

const (
	// maxLoadedBytes limits the payloads loaded from disk for one worker's leases.
	// Above it, the worker gets no prefetched runs. It also limits the payloads of
	// runs that expire in one log entry, since the next flush must load them.
	maxLoadedBytes = 8 << 20

	loadRetryDelay = 5 * time.Second
)

var maxLoadBatch = threshold.New(256, 1) // runs

// reset empties the queue when the dispatcher rebuilds its state. No run is lost,
// because workers are then sent all their leased runs again.
func (q *deliveryQueue) reset() {
	for _, x := range q.pending {
		if x.barrier != nil {
			close(x.barrier)
		}
	}
	q.pending, q.failed, q.lost, q.unstarted = nil, nil, nil, nil
	q.resets++
}

func (q *deliveryQueue) push(x workerOutboxEntry) {
	if q.pending = append(q.pending, x); len(q.pending) == 1 {
		chansync.Notify(q.wake)
	}
}

// deliver sends the leased runs in grants to w, now or once their payloads are loaded.
// It is the only way for a run to reach a worker, and it takes ownership of the slice.
// first means that w cannot have received these leases before.
func (r *leaseTracker) deliver(w *workerState, grants []LeaseGrant, first bool) {
	direct := grants[:0]
	for _, g := range grants {
		// A lock is never delayed, because recallLock must find it at the worker.
		if g.Run.Evicted() || g.Run.PayloadLost() || len(r.deliveries.pending) > 0 && g.Run.Spec.Task != store.Locks {
			r.countLoaded(w, g.Run)
			r.deliveries.push(workerOutboxEntry{run: g.Run, first: first})
		} else {
			direct = append(direct, g)
		}
	}
	if len(direct) > 0 {
		w.Assign(direct)
	}
}

// countLoaded adds the size of a payload that must be read from disk to w.loadedBytes,
// once per lease. That total limits prefetching, to bound memory use.
func (r *leaseTracker) countLoaded(w *workerState, run *store.Run) {
	if !run.Evicted() {
		return
	}
	if l, ok := r.leases[run.ID]; ok && l.loadedBytes == 0 {
		l.loadedBytes = int32(run.PayloadBytes())
		w.loadedBytes += int(l.loadedBytes)
		r.leases[run.ID] = l
	}
}

// RunLoader delivers the leased runs whose payloads are only on disk, until ctx is
// done. load must replace each run in its argument with a complete record, as
// cluster.Node.LoadPayloads does. If loading fails, the run keeps its lease and the
// load is retried; this does not count as an attempt.
func (d *Dispatcher) RunLoader(ctx context.Context, load func([]*store.Run) error) {
	retry := time.NewTimer(loadRetryDelay)
	retry.Stop()
	defer retry.Stop()

	q := &d.tracker.deliveries
	for retrying := false; ctx.Err() == nil; {
		d.mu.Lock()
		batch, resets := slices.Clone(q.pending[:min(len(q.pending), maxLoadBatch.Get())]), q.resets
		d.mu.Unlock()

		if len(batch) > 0 {
			runs, err := loadBatch(batch, load)
			if err != nil && !retrying {
				d.cfg.Logger.Error("run cannot start because its input is unreadable", keyError, err)
				retrying = true
				retry.Reset(loadRetryDelay)
			}
			d.deliverLoaded(batch, runs, resets)
			continue
		}

		select {
		case <-ctx.Done():
		case <-q.wake:
		case <-retry.C:
			retrying = false
			d.mu.Lock()
			q.pending, q.failed = append(q.pending, q.failed...), nil
			d.mu.Unlock()
		}
	}
}

// loadBatch returns all of the batch's runs and loads their payloads. If err is not
// nil, some runs may lack their payloads.
func loadBatch(batch []workerOutboxEntry, load func([]*store.Run) error) (runs []*store.Run, err error) {
	runs = make([]*store.Run, len(batch))
	for i := range batch {
		runs[i] = batch[i].run
	}
	if err = load(runs); err != nil {
		for i := range runs {
			_ = load(runs[i : i+1]) // one corrupt run must not block the others
		}
	}
	return runs, err
}

// deliverLoaded sends runs to their workers after their payloads were read from disk.
// It removes batch from the front of the [deliveryQueue]; runs[i] is the loaded run
// for batch[i]. Runs whose leases have ended are not sent. If the queue's reset count
// no longer equals resets, the batch is stale and is ignored.
func (d *Dispatcher) deliverLoaded(batch []workerOutboxEntry, runs []*store.Run, resets int) {
	d.mu.Lock()
	defer d.unlock()
	q := &d.tracker.deliveries
	if q.resets != resets {
		return
	}
	q.pending = slices.Delete(q.pending, 0, len(batch))

	grants, now := make(map[*workerState][]LeaseGrant), d.cfg.now()
	for i, x := range batch {
		if x.barrier != nil {
			continue
		}
		switch w := d.tracker.workers[x.run.Session]; {
		case runs[i] == nil || d.tracker.leases[x.run.ID].fence != x.run.Fence:
			if x.first {
				q.unstarted = append(q.unstarted, store.RevokedLease{Run: x.run.ID, Fence: x.run.Fence, Session: x.run.Session})
				d.wakeUp()
			}
		case w == nil: // delivered again if it reattaches
		case runs[i].Evicted():
			q.failed = append(q.failed, workerOutboxEntry{run: x.run})
		case runs[i].PayloadLost():
			q.lost = append(q.lost, x.run)
			d.wakeUp()
		default:
			grants[w] = append(grants[w], LeaseGrant{Run: runs[i], In: now.until(runs[i])})
		}
	}

	for w, list := range grants {
		w.Assign(list)
	}
	for _, x := range batch {
		if x.barrier != nil {
			close(x.barrier)
		}
	}
}

// AwaitDeliveries waits until the runs leased so far have been passed to their
// workers, or have failed to load. It returns the cause of ctx if that is done first.
func (d *Dispatcher) AwaitDeliveries(ctx context.Context) error {
	barrier := make(chan struct{})
	d.mu.Lock()
	q := &d.tracker.deliveries
	empty := len(q.pending) == 0
	if !empty {
		q.push(workerOutboxEntry{barrier: barrier})
	}
	d.mu.Unlock()
	if empty {
		return nil
	}

	select {
	case <-barrier:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// takeUnstarted removes and returns up to maxOrphans leases that were revoked before
// the run reached its worker. A revoked lease normally ends when its worker reports.
// No report will come for these, so the caller must propose EndLease for each.
// Until then, they block workflow cleanup or runs with the same concurrency key.
func (q *deliveryQueue) takeUnstarted(st *store.State) []store.RevokedLease {
	n := min(len(q.unstarted), maxOrphans.Get())
	leases := q.unstarted[:n:n]
	q.unstarted = q.unstarted[n:]
	return slices.DeleteFunc(leases, func(l store.RevokedLease) bool { return !st.Revoked(l) })
}

// failLost permanently fails the leased runs whose input or checkpoint is lost.
func (r *leaseTracker) failLost(e *logEntryBuilder) {
	for _, run := range r.deliveries.lost {
		report := store.Report{Run: run.ID, Fence: run.Fence, Outcome: store.OutcomePermanent, Error: store.PayloadLostReason}
		c := &store.Complete{Session: run.Session, Reports: []store.Report{report}}
		r.settle(e.st, c)
		e.add(store.Command{Kind: store.KindComplete, Complete: c})
	}
	r.deliveries.lost = nil
}
