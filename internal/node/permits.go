package node

import (
	"context"
	"sync"
	"time"

	"github.com/escapement-go/scheduler/internal/chansync"
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/internal/storebridge/storeops"
	"github.com/escapement-go/scheduler/internal/timeskip"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// A concurrencyPermitTracker yields and reacquires the concurrency permits of running
// handlers. A handler that waits for another run releases its permit, so it can
// wait for runs in its own full queue without deadlock.
//
// The state machine assigns the permits. The tracker wakes a local handler whenever
// its permit may have changed.
type concurrencyPermitTracker struct {
	mu    sync.Mutex
	byRun map[store.RunID]chan struct{} // signaled on a possible change
}

func (p *concurrencyPermitTracker) watch(id store.RunID) <-chan struct{} {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.byRun == nil {
		p.byRun = make(map[store.RunID]chan struct{})
	}
	ch := make(chan struct{}, 1)
	p.byRun[id] = ch
	return ch
}

// unwatch unregisters a run's watch channel, unless a newer one has replaced it.
func (p *concurrencyPermitTracker) unwatch(id store.RunID, watch <-chan struct{}) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.byRun[id] == watch {
		delete(p.byRun, id)
	}
}

// notify wakes the handlers whose concurrency permits the events may affect.
func (p *concurrencyPermitTracker) notify(events []store.Event) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.byRun) == 0 {
		return
	}
	for i := range events {
		switch e := &events[i]; {
		case e.Run != nil:
			chansync.Notify(p.byRun[e.Run.ID])
		case e.Kind == store.EventQueueSet, e.Kind == store.EventTenantSet:
			p.wakeAllLocked()
		}
	}
}

// wakeAll wakes all waiting handlers after a snapshot install, which produces no events.
func (p *concurrencyPermitTracker) wakeAll() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.wakeAllLocked()
}

func (p *concurrencyPermitTracker) wakeAllLocked() {
	for _, ch := range p.byRun {
		chansync.Notify(ch)
	}
}

// yieldRetryDelay is the pause after a failed Yield command.
const yieldRetryDelay = 100 * time.Millisecond

// longWait is how long a handler waits for another run before the wait is recorded in
// the Raft log. From then on, a crash does not count toward the run's crash limit.
const longWait = time.Second

// yield releases a run's concurrency permit, waits for resume to be closed, and
// returns once the permit is reacquired. It rereads the permit's state on every
// wakeup, so it tolerates limit changes, failovers and missed events.
func (p *concurrencyPermitTracker) yield(ctx context.Context, rep *replica.Replica, r *store.Run, resume <-chan struct{}) error {
	endWait := rep.TrackWait(ctx)
	defer endWait()
	changed := p.watch(r.ID)
	defer p.unwatch(r.ID, changed)
	clock := timeskip.Of(rep.Clock())
	timer, started := clock.NewTimer(longWait), clock.Now()
	defer timer.Stop()

	resuming := false
	for {
		permit, limited, held := permitState(rep, r)
		var timerC <-chan time.Time // nil if no timer is needed
		switch untilLongWait := longWait - clock.Since(started); {
		case !held && !resuming && isStopping(rep, r) && ctx.Err() == nil:
			commitYield(ctx, rep, store.Yield{Run: r.ID, Fence: r.Fence}) // releases its permit for good
			return worker.ErrLeaseLost
		case !held:
			return worker.ErrLeaseLost
		case resuming && permit == store.PlaceHeld:
			return nil
		// Most waits are too short to be worth a log entry. Under a concurrency limit,
		// the wait is recorded at once, because that is what frees the permit.
		case !resuming && permit == store.PlaceHeld && !limited && untilLongWait > 0:
			timer.Reset(untilLongWait)
			timerC = timer.C
		case resuming && permit == store.PlaceYielded, !resuming && permit == store.PlaceHeld:
			if commitYield(ctx, rep, store.Yield{Run: r.ID, Fence: r.Fence, Back: resuming}) {
				continue
			}
			timer.Reset(yieldRetryDelay)
			timerC = timer.C
		}

		select {
		case <-resume:
			resuming, resume = true, nil
		case <-changed:
		case <-timerC:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// permitState looks up a running attempt's concurrency permit in this node's state.
// A handler releases that permit while it waits for another run, but keeps its lease.
//   - permit is whether the permit is in use, released, or being reacquired.
//   - limited is true if a concurrency limit applies to the run.
//   - held is false if the attempt has lost its lease.
//
// It reads only run's ID and fencing token, because remote workers send nothing else.
func permitState(r *replica.Replica, run *store.Run) (permit store.RunPlace, limited, held bool) {
	r.View(func(st *store.State) {
		current := st.LiveRun(run.ID)
		switch {
		case st.Meta().Fence < run.Fence: // the lease's entry is not applied yet; it will wake the handler
			held = true
		case current != nil && current.State == store.Running && current.Fence == run.Fence:
			permit, limited, held = current.Place, isLimited(st, current), true
		}
	})
	return permit, limited, held
}

// isStopping reports whether the attempt of run keeps its permit although it was canceled.
func isStopping(r *replica.Replica, run *store.Run) (stopping bool) {
	r.View(func(st *store.State) { stopping = storeops.Table.Stopping(st).HoldsPermit(run.Fence) })
	return stopping
}

func isLimited(st *store.State, r *store.Run) bool {
	q := st.Queue(r.Spec.Queue)
	return q.Limit > 0 || q.KeyLimit > 0 && r.Key != "" || st.Bounds(store.TenantQueue(r.Spec.Tenant)).Limit > 0
}

// commitYield releases or reacquires a run's concurrency permit through the Raft log.
// It reports whether the change succeeded and this node has applied it.
func commitYield(ctx context.Context, r *replica.Replica, y store.Yield) bool {
	res, err := r.Raft().Call(ctx, store.Command{Kind: store.KindYield, Yield: &y})
	return err == nil && res.Code == store.OK && r.Raft().Promised(ctx) == nil
}
