package node

import (
	"context"
	"sync"
	"time"

	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// places are what runs have of the limits of their queues and keys. A run that executes has a place in its queue. While its handler waits for
// another run it gives the place back, for that run may need it; and it goes on only once it has a place again. So a handler can
// wait for runs in its own full queue.
//
// The state decides who gets a place. This type wakes the handlers of this node that wait, whenever the state may have decided about
// them.
type places struct {
	mu    sync.Mutex                    // guards byRun
	byRun map[store.RunID]chan struct{} // 1: there is something to look at
}

func (p *places) watch(id store.RunID) <-chan struct{} {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.byRun == nil {
		p.byRun = make(map[store.RunID]chan struct{})
	}
	ch := make(chan struct{}, 1)
	p.byRun[id] = ch
	return ch
}

// forget ends a watch, unless a later one of the run has taken its place.
func (p *places) forget(id store.RunID, watch <-chan struct{}) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.byRun[id] == watch {
		delete(p.byRun, id)
	}
}

// tell follows the events of an entry.
func (p *places) tell(events []store.Event) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.byRun) == 0 {
		return
	}
	for i := range events {
		switch e := &events[i]; {
		case e.Run != nil:
			wake(p.byRun[e.Run.ID])
		case e.Kind == store.EventQueueSet, e.Kind == store.EventTenantSet:
			p.wakeAllLocked()
		}
	}
}

// wakeAll is for when the state was replaced, without events.
func (p *places) wakeAll() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.wakeAllLocked()
}

func (p *places) wakeAllLocked() {
	for _, ch := range p.byRun {
		wake(ch)
	}
}

// wake leaves a token in the channel, which has room for one and may be nil.
func wake(ch chan struct{}) {
	select {
	case ch <- struct{}{}:
	default:
	}
}

// yieldPause is between two tries to write that a handler waits, or wants to go on.
const yieldPause = 100 * time.Millisecond

// settled is for how long a handler has waited when that comes into the log although no limit counts its run: from then on the loss of its
// process is no fault of the run. Most waits are shorter, and cost no entry.
const settled = time.Second

// yield gives the place of a run back while its handler waits, until back is closed, and returns as soon as the run has a place again.
//
// It compares what is with what should be whenever something has changed. So it does not matter when the limit is set or lifted, who
// leads, or which events were missed.
func (p *places) yield(ctx context.Context, in *Replica, r *store.Run, back <-chan struct{}) error {
	changed := p.watch(r.ID)
	defer p.forget(r.ID, changed)
	pause, began := time.NewTimer(settled), time.Now()
	defer pause.Stop()

	wanted := false
	for {
		place, limited, held := in.place(r)
		var again <-chan time.Time // nil: time alone changes nothing
		switch long := settled - time.Since(began); {
		case !held:
			return worker.ErrLeaseLost
		case wanted && place == store.PlaceHeld:
			return nil
		case !wanted && place == store.PlaceHeld && !limited && long > 0:
			pause.Reset(long)
			again = pause.C
		case wanted && place == store.PlaceYielded, !wanted && place == store.PlaceHeld:
			if in.commitYield(ctx, store.Yield{Run: r.ID, Fence: r.Fence, Back: wanted}) {
				continue
			}
			pause.Reset(yieldPause)
			again = pause.C
		}

		select {
		case <-back:
			wanted, back = true, nil
		case <-changed:
		case <-again:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// place returns the place of a leased run, whether a limit counts it, and whether the lease is still held, as far as this node knows. Of the
// run itself only ID and Fence count: a worker that is a process of its own says no more.
func (r *Replica) place(run *store.Run) (place store.RunPlace, limited, held bool) {
	r.View(func(st *store.State) {
		now := st.LiveRun(run.ID)
		switch {
		case st.Meta().Fence < run.Fence: // the lease was here before its entry, which wakes the handler
			held = true
		case now != nil && now.State == store.Running && now.Fence == run.Fence:
			place, limited, held = now.Place, counted(st, now), true
		}
	})
	return place, limited, held
}

// counted reports whether a limit of its queue, its key or its tenant counts a run.
func counted(st *store.State, r *store.Run) bool {
	q := st.Queue(r.Spec.Queue)
	return q.Limit > 0 || q.KeyLimit > 0 && r.Key != "" || st.Bounds(store.TenantQueue(r.Spec.Tenant)).Limit > 0
}

// commitYield reports whether the command was applied, here too.
func (r *Replica) commitYield(ctx context.Context, y store.Yield) bool {
	res, err := r.raft.Call(ctx, store.Command{Kind: store.KindYield, Yield: &y})
	return err == nil && res.Code == store.OK && r.raft.Promised(ctx) == nil
}
