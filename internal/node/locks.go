package node

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"sync"

	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// locks are those that callers of this node wait for, or have.
//
// A lock is a run whose work the caller does himself: it is about the lock's name, of which one run is at work at a time, and only the
// worker of this process may have it. Its handler tells the caller that his turn has come, and returns when he is done. So turns, fences,
// lost nodes and explanations are those of all runs, and nothing else had to be made.
//
// The handler takes no slot. Else handlers that wait for a lock could take all slots, and the one that has it would wait for them.
type Locks struct {
	runs    *Runs
	host    *host
	while   func(f func(ctx context.Context)) bool // [Node.While]
	waiting sync.Map                               // of [awaited] by [store.RunID]
}

// A Lock is one that the caller has.
type Lock struct {
	Fence uint64
	Ctx   context.Context //nolint:containedctx // ends before anybody else can have the lock

	end      context.CancelCauseFunc // of Ctx
	begun    chan struct{}           // closed when Fence is set
	released chan struct{}
	once     sync.Once
}

// errTurn ends the waiting for a lock.
var errTurn = errors.New("its turn has come")

// Lock waits until the caller has the lock of a name. Errors: those of every call; the cause of ctx; [store.ErrInvalid] if this node
// executes nothing.
func (l *Locks) Lock(ctx context.Context, name string) (*Lock, error) {
	if l.host.pool == nil {
		return nil, fmt.Errorf("a node without a worker cannot have a lock, WithConcurrency gives it one: %w", store.ErrInvalid)
	}
	id := l.runs.NewRunID()
	waiting, turn := context.WithCancelCause(ctx)
	defer turn(nil)
	lock := &Lock{begun: make(chan struct{}), released: make(chan struct{})}
	lock.Ctx, lock.end = context.WithCancelCause(context.WithoutCancel(ctx))
	l.waiting.Store(id, awaited{lock, turn})

	// Whoever waits in a handler takes no slot and no place of his queue meanwhile, as with all that handlers wait for.
	goOn := func(context.Context) error { return nil }
	if x := worker.Current(ctx); x != nil {
		goOn = x.Yield() //nolint:contextcheck // the pool ends its handlers by contexts of its own
	}
	err := l.runs.Enqueue(waiting, store.Locks, l.turn(id, name))
	if err == nil {
		_, err = l.runs.Await(waiting, id)
	}
	if _, still := l.waiting.LoadAndDelete(id); still {
		lock.Unlock()
		_ = goOn(ctx)
		l.while(func(ctx context.Context) { _ = l.runs.Cancel(ctx, id) }) // if that fails, the lock is passed on when its turn comes
		if err == nil {
			err = fmt.Errorf("somebody has ended its run %v: %w", id, worker.ErrCanceled)
		}
		return nil, err
	}

	<-lock.begun // the handler is about to
	if err := goOn(ctx); err != nil {
		lock.Unlock()
		return nil, err
	}
	return lock, nil
}

// turn returns the run of a lock. If this process dies, it goes to nobody else.
func (l *Locks) turn(id store.RunID, name string) *store.Enqueue {
	spec := &store.Spec{
		Task: store.Locks, Queue: store.Locks, Tenant: store.Locks, Priority: store.Normal, Exclusive: true,
		Retry:  store.Retry{Factor: 1, Attempts: 1},
		Labels: []store.Pair{{Key: store.SessionLabel, Value: strconv.FormatUint(l.host.session, 10)}},
	}
	return &store.Enqueue{Specs: [][]byte{spec.Encode()}, Runs: []store.NewRun{{ID: id, Key: name}}}
}

// awaited is a lock that its caller waits for.
type awaited struct {
	*Lock
	turn context.CancelCauseFunc // ends the waiting
}

// hold is the handler of the runs of locks.
func (l *Locks) hold(ctx context.Context, x *worker.Execution) ([]byte, error) {
	found, waits := l.waiting.LoadAndDelete(x.ID())
	if !waits {
		return nil, nil // who has given up meanwhile
	}
	lock := found.(awaited)
	lock.Fence = x.Fence()
	close(lock.begun)
	lock.turn(errTurn)

	select {
	case <-lock.released:
	case <-ctx.Done():
		why := context.Cause(ctx)
		if errors.Is(why, worker.ErrPreempted) { // so a lock is asked for whose run somebody has canceled
			why = worker.ErrCanceled
		}
		lock.end(why)
		<-lock.released // the caller needs a moment to stop, and nobody else may have the lock meanwhile
	}
	return nil, nil
}

// Unlock lets the next one have the lock. A second call does nothing.
func (l *Lock) Unlock() {
	l.once.Do(func() {
		l.end(context.Canceled)
		close(l.released)
	})
}
