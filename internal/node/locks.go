package node

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"sync"

	"github.com/escapement-go/scheduler/internal/workerbridge"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// LockService provides distributed locks.
//
// Each lock request is a run that executes on this node's worker, with the lock's
// name as its key. Only one run per key executes at a time. The run's handler wakes
// the caller of Lock and blocks until Unlock. Locks thus get the same ordering,
// fencing, failover and Explain support as other runs.
//
// That handler uses no worker slot. Otherwise the application's handlers could fill
// all slots while waiting for a lock, and deadlock.
type LockService struct {
	runs    *RunService
	worker  *localWorker
	tryGo   func(f func(ctx context.Context)) bool // [Node.TryGo]
	waiting sync.Map                               // store.RunID to lockWaiter
}

// A DistributedLock is an acquired distributed lock.
type DistributedLock struct {
	Fence uint64          // fencing token
	Ctx   context.Context //nolint:containedctx // canceled before another caller can acquire the lock

	cancel   context.CancelCauseFunc // cancels Ctx
	acquired chan struct{}           // closed when Fence is set
	released chan struct{}
	once     sync.Once
}

// errAcquired is the cancellation cause that wakes Lock once the lock is held.
var errAcquired = errors.New("lock acquired")

// Lock blocks until it acquires the named lock. Errors: those of [RunService.Enqueue];
// the cause of ctx; [store.ErrInvalid] if the node has no worker.
func (l *LockService) Lock(ctx context.Context, name string) (*DistributedLock, error) {
	if l.worker.pool == nil {
		return nil, fmt.Errorf("locks require a worker on this node: register at least one handler and keep WithConcurrency above 0: %w", store.ErrInvalid)
	}
	id := l.runs.NewRunID()
	waiting, endWait := context.WithCancelCause(ctx)
	defer endWait(nil)
	lock := &DistributedLock{acquired: make(chan struct{}), released: make(chan struct{})}
	lock.Ctx, lock.cancel = context.WithCancelCause(context.WithoutCancel(ctx))
	l.waiting.Store(id, lockWaiter{lock, endWait})

	// A handler yields its slot and permit while it waits.
	resume := func(context.Context) error { return nil }
	x := worker.Current(ctx)
	if x != nil {
		resume = x.Yield() //nolint:contextcheck // uses the attempt's context
	}
	err := l.runs.Enqueue(waiting, store.Locks, l.newLockRun(id, name))
	if err == nil {
		_, err = l.runs.Await(waiting, id)
	}
	if _, stillWaiting := l.waiting.LoadAndDelete(id); stillWaiting {
		lock.Unlock()
		_ = resume(ctx)
		l.tryGo(func(ctx context.Context) { _ = l.runs.Cancel(ctx, id) }) // if this fails, holdLock releases the lock at once
		if err == nil {
			err = fmt.Errorf("run %v, which represents this lock request, finished before the lock was acquired: %w", id, worker.ErrCanceled)
		}
		return nil, err
	}

	<-lock.acquired // holdLock is about to close it
	if err := resume(ctx); err != nil {
		lock.Unlock()
		return nil, err
	}
	if x != nil {
		// A handler that hangs would otherwise block its own retry, and every other caller.
		l.tryGo(func(ctx context.Context) {
			if workerbridge.AwaitAbandoned(ctx, x, lock.released, lock.cancel) {
				lock.Unlock()
			}
		})
	}
	return lock, nil
}

func (l *LockService) newLockRun(id store.RunID, name string) *store.Enqueue {
	spec := &store.Spec{
		Task: store.Locks, Queue: store.Locks, Tenant: store.Locks, Priority: store.Normal, Exclusive: true,
		Retry:  store.Retry{Factor: 1, Attempts: 1},
		Labels: []store.Pair{{Key: store.SessionLabel, Value: strconv.FormatUint(l.worker.session, 10)}},
	}
	return &store.Enqueue{Specs: [][]byte{spec.Encode()}, Runs: []store.NewRun{{ID: id, Key: name}}}
}

type lockWaiter struct {
	*DistributedLock
	endWait context.CancelCauseFunc
}

// holdLock is the task handler behind distributed locks: a lock is held while its run
// executes. The handler wakes the caller of Lock, then blocks until Unlock.
func (l *LockService) holdLock(ctx context.Context, x *worker.Execution) ([]byte, error) {
	found, isWaiting := l.waiting.LoadAndDelete(x.ID())
	if !isWaiting {
		return nil, nil // the caller gave up
	}
	lock := found.(lockWaiter)
	lock.Fence = x.Fence()
	close(lock.acquired)
	lock.endWait(errAcquired)

	select {
	case <-lock.released:
	case <-ctx.Done():
		reason := context.Cause(ctx)
		if errors.Is(reason, worker.ErrPreempted) { // canceling a lock's run arrives as preemption
			reason = worker.ErrCanceled
		}
		lock.cancel(reason)
		<-lock.released // hold the lock until the caller has stopped
	}
	return nil, nil
}

// Unlock releases the lock. It is idempotent.
func (l *DistributedLock) Unlock() {
	l.once.Do(func() {
		l.cancel(context.Canceled)
		close(l.released)
	})
}
