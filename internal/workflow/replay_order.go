package workflow

import (
	"context"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler/internal/chansync"
	"github.com/escapement-go/scheduler/store"
)

// firstCensusAfter is the time that a replayed wait gives the other goroutines to reach
// their next wait, before it checks whether they have returned or are blocked.
const firstCensusAfter = time.Millisecond

// maxCensuses limits the censuses of one replay. With more goroutines than that, the
// wait of firstCensusAfter has to suffice.
const maxCensuses = 32

// maxTurn limits the time that a replayed wait gives a running goroutine. The replay
// then continues unordered.
const maxTurn = 10 * time.Second

// A replayOrder makes the waits of a concurrent workflow return in their original
// order when it is replayed. Their steps have all finished by then, so a handler that
// slept for an hour would otherwise overtake a goroutine that received signals
// during that hour.
//
// Waits queue by the time at which their steps finished. The first returns when the
// other goroutines have caught up: each is in a wait, and the steps that existed when
// its step finished have been declared again. If that does not happen, because a
// goroutine has returned or the code has changed, it is enough that none is running.
//
// A replayOrder is safe for concurrent use.
type replayOrder struct {
	enabled  atomic.Bool // until the replay has caught up
	total    uint32      // steps that earlier attempts declared
	censuses atomic.Int32

	mu       sync.Mutex
	queue    []*replayTurn
	active   lazySet[string] // goroutines that made a call and have not waited since
	calls    int             // in progress; they may block on the log or a codec
	changes  uint64
	declared lazySet[uint32] // step numbers above reached
	reached  uint32          // steps up to this number are declared again, or never will be
}

type replayTurn struct {
	step  *store.Run
	needs uint32 // the value of reached that it waits for
	wake  chan struct{}
}

func (o *replayOrder) init(run *store.Run) {
	if run.Waits().Concurrent {
		o.total = run.Steps().Added
		o.enabled.Store(true)
	}
}

// update calls change with o.mu held, and wakes the first queued wait.
func (o *replayOrder) update(change func()) {
	o.mu.Lock()
	defer o.mu.Unlock()
	change()
	if o.changes++; len(o.queue) > 0 {
		chansync.Notify(o.queue[0].wake)
	}
}

// beginCall keeps queued waits from returning until the caller calls end.
func (o *replayOrder) beginCall() (end func()) {
	if !o.enabled.Load() {
		return func() {}
	}
	name := goroutineName()
	o.update(func() { o.calls++; o.active.add(name) })
	return func() { o.update(func() { o.calls-- }) }
}

// leave records that the caller has caught up, and blocks or does new work.
func (o *replayOrder) leave() {
	if o.enabled.Load() {
		name := goroutineName()
		o.update(func() { delete(o.active, name) })
	}
}

// rejoin reverses leave.
func (o *replayOrder) rejoin() { o.beginCall()() }

// noteDeclared records that the handler has declared the stored step r, if not nil.
func (o *replayOrder) noteDeclared(r *store.Run) {
	if r != nil && o.enabled.Load() {
		o.update(func() { o.declared.add(r.Step.Number) })
	}
}

func (o *replayOrder) hasQueued() bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return len(o.queue) > 0
}

// await blocks until the caller may act on the finished step r, or ctx is done. A nil
// r means an outcome that has just occurred, such as an inline step's.
// running counts the other goroutines that are not blocked.
func (o *replayOrder) await(ctx context.Context, r *store.Run, running func() int) {
	turn, name := o.newTurn(r), goroutineName()
	o.update(func() {
		at := len(o.queue)
		for at > 0 && finishedBefore(turn.step, o.queue[at-1].step) {
			at--
		}
		o.queue = slices.Insert(o.queue, at, turn)
		delete(o.active, name)
	})
	defer o.update(func() {
		o.queue = slices.DeleteFunc(o.queue, func(other *replayTurn) bool { return other == turn })
		if o.active.add(name); turn.step.Step.Number > o.total && len(o.queue) == 0 {
			o.enabled.Store(false)
		}
	})

	for since, pause := time.Now(), firstCensusAfter; ctx.Err() == nil; {
		first, ready, idle, changes := o.status(turn)
		switch {
		case ready:
			return
		case !first:
			select {
			case <-turn.wake:
			case <-ctx.Done():
			}
			since, pause = time.Now(), firstCensusAfter
		case time.Since(since) > maxTurn:
			o.enabled.Store(false)
		case !chansync.Wait(turn.wake, pause):
			if pause = min(2*pause, time.Second); idle {
				o.settleIfBlocked(turn, changes, running)
			}
		}
	}
}

func (o *replayOrder) newTurn(r *store.Run) *replayTurn {
	if r == nil {
		r = &store.Run{State: store.Succeeded, Index: math.MaxUint64, Finished: math.MaxInt64, Step: &store.Step{Kind: store.StepValue, Number: o.total + 1}}
	}
	needs := r.Step.Number - 1
	if more := r.Step.More; more != nil {
		needs = max(needs, more.FinishedAfter)
	}
	return &replayTurn{step: r, needs: min(needs, o.total), wake: make(chan struct{}, 1)}
}

// status reports whether turn is first in the queue, whether it may return, and
// whether no call is in progress.
func (o *replayOrder) status(turn *replayTurn) (first, ready, idle bool, changes uint64) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for o.declared[o.reached+1] {
		o.reached++
		delete(o.declared, o.reached)
	}
	first, idle = o.queue[0] == turn, o.calls == 0
	ready = first && (!o.enabled.Load() || idle && len(o.active) == 0 && o.reached >= turn.needs)
	return first, ready, idle, o.changes
}

// settleIfBlocked stops waiting for the other goroutines if none is running, and none
// has made a call since changes was read.
func (o *replayOrder) settleIfBlocked(turn *replayTurn, changes uint64, running func() int) {
	if o.censuses.Add(1) <= maxCensuses && running() > 0 {
		return
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.changes == changes {
		o.active, o.reached = nil, max(o.reached, turn.needs)
	}
}

// finishedBefore reports whether a finished before b. A signal counts from when it was
// sent, because a handler that had stayed in memory would have received it then.
func finishedBefore(a, b *store.Run) bool {
	if (a.Answer() != nil || b.Answer() != nil) && finishTime(a) != finishTime(b) {
		return finishTime(a) < finishTime(b)
	}
	return earliest([]*store.Run{b, a}) == 1
}

// awaitTurn delays the outcome of the finished step r during a replay; see [replayOrder].
func (t *StepTracker) awaitTurn(ctx context.Context, r *store.Run) {
	if !t.order.enabled.Load() {
		return
	}
	running := func() int { return t.goroutines.running(ctx) }
	t.order.await(t.attempt.Context(), r, running) //nolint:contextcheck // the caller's deadline must not change the order
}

// BeginCall marks the start of work that may block, such as a call of a codec. The
// handler's other goroutines do not overtake the caller until it calls end.
func (t *StepTracker) BeginCall() (end func()) { return t.order.beginCall() }
