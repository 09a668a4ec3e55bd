package node

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/escapement-go/scheduler/internal/message"
	nodeerr "github.com/escapement-go/scheduler/internal/node/nodeerr"
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/internal/telemetry"
	"github.com/escapement-go/scheduler/internal/threshold"
	"github.com/escapement-go/scheduler/internal/usage"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// RunService enqueues, awaits, explains and changes runs.
type RunService struct {
	*replica.RunReader

	replica    *replica.Replica
	peers      *PeerClient
	waiters    *runWaiters
	sites      *SiteMonitor
	trouble    *troubleMonitor
	deadlocks  *deadlockDetector
	retryAfter retryAfterEstimator
	ids        IDGenerator
	tel        *telemetry.Telemetry
	usage      *usage.Reporter

	retryWarnings sync.Map // by task, the last minute in which [RunService.NoteRetry] logged
	periodRetries usage.ConcurrentRetries
}

// finishedChunkSize limits how long [RunService.Finished] holds the state lock.
var finishedChunkSize = threshold.New(4096, 1)

// Finished returns, for each ID, the run if it has finished and is still in memory,
// and otherwise nil.
func (r *RunService) Finished(ids []store.RunID) []*store.Run {
	all := make([]*store.Run, 0, len(ids))
	for chunk := range slices.Chunk(ids, finishedChunkSize.Get()) {
		r.replica.View(func(st *store.State) {
			for _, id := range chunk {
				run := st.Run(id)
				if run != nil && !run.State.Final() || run.Evicted() {
					run = nil
				}
				all = append(all, run)
			}
		})
	}
	return all
}

// Await waits for the run that [replica.RunReader.Resolve] returns to finish, and returns it.
// Errors: [store.ErrNotFound]; [store.ErrInvalid] for a deadlock; [cluster.ErrParked] if
// the node has halted; the cause of ctx.
func (r *RunService) Await(ctx context.Context, id store.RunID) (*store.Run, error) {
	for {
		run, err := r.AwaitUntil(ctx, id, nil)
		if !errors.Is(err, store.ErrNotFound) {
			return run, err
		}
		if run, err = r.Resolve(ctx, id); err != nil {
			return nil, err
		}
		id = run.ID
	}
}

// AwaitUntil is Await with a timeout channel. A context deadline would cost a
// goroutine per wait when thousands expire together.
func (r *RunService) AwaitUntil(ctx context.Context, id store.RunID, stop <-chan time.Time) (*store.Run, error) {
	if err := r.replica.Check(); err != nil {
		return nil, err
	}

	// Subscribe before reading, so that a completion in between is not missed.
	finished := r.waiters.Add(&replica.Waiter{Run: id})
	defer r.waiters.Remove(finished)
	run, err := r.Get(ctx, id)
	if err != nil || run.State.Final() {
		return run, err
	}
	caller := handlerAwaiting(ctx, run)
	if err := r.checkKeyDeadlock(caller.run, run); err != nil {
		return nil, err
	}

	waitCtx, unwatch := ctx, func() {}
	if len(caller.wait.Attempts) > 0 && stop == nil {
		waitCtx, unwatch = r.deadlocks.watch(ctx, caller.wait, run.ID)
	}
	run, err = r.replica.Receive(waitCtx, finished, stop)
	unwatch()
	if err != nil {
		return nil, err
	}
	if run, err = r.Load(run); err == nil && !run.State.Final() { // retried in the meantime
		return r.AwaitUntil(ctx, id, stop)
	}
	return run, err
}

// ProgressLookup returns a function like [RunService.Progress] that queries each worker
// only once.
func (r *RunService) ProgressLookup(ctx context.Context) func(*store.Run) (worker.Running, bool) {
	cache := make(map[uint64][]worker.Running) // by session
	return func(run *store.Run) (worker.Running, bool) {
		all, cached := cache[run.Session]
		if !cached {
			all, _ = r.peers.progress(ctx, run.Session, store.RunID{}) // a run is readable while its node is down
			cache[run.Session] = all
		}
		return findCurrentHandler(run, all)
	}
}

// Progress returns the progress of a run's handler, if its node responds.
func (r *RunService) Progress(ctx context.Context, run *store.Run) (worker.Running, bool) {
	all, err := r.peers.progress(ctx, run.Session, run.ID)
	if err != nil {
		return worker.Running{}, false
	}
	return findCurrentHandler(run, all)
}

func findCurrentHandler(run *store.Run, all []worker.Running) (worker.Running, bool) {
	if i := slices.IndexFunc(all, func(h worker.Running) bool { return h.Fence == run.Fence }); i >= 0 {
		return all[i], true
	}
	return worker.Running{}, false
}

// Pause pauses or resumes a run. Errors: [store.ErrNotFound]; [store.ErrConflict]
// if it has finished.
func (r *RunService) Pause(ctx context.Context, id store.RunID, pause bool) error {
	kind := store.KindResumeRun
	if pause {
		kind = store.KindPauseRun
	}
	return r.ChangeLatest(ctx, id, func(id store.RunID) error { return r.proposeChange(ctx, kind, id) })
}

func (r *RunService) proposeChange(ctx context.Context, kind store.Kind, id store.RunID) error {
	for {
		err := r.replica.Confirm(ctx, func() error {
			run, err := r.Get(ctx, id)
			if err == nil && run.State.Final() {
				return fmt.Errorf(message.AlreadyFinished+": %w", run.State, store.ErrConflict)
			}
			return err
		})
		if err != nil {
			return err
		}
		err = r.replica.Call(ctx, store.Command{Kind: kind, Run: &store.RunCommand{ID: id}})
		if !errors.Is(err, store.ErrNotFound) && !errors.Is(err, nodeerr.ErrOutdated) { // otherwise the read is stale
			return err
		}
	}
}

// Reschedule changes a pending run. Errors: [store.ErrNotFound]; [store.ErrConflict]
// if its state does not allow the change.
func (r *RunService) Reschedule(ctx context.Context, c *store.Reschedule) error {
	return r.ChangeLatest(ctx, c.ID, func(id store.RunID) error {
		change := *c // the log may still read the previous command
		change.ID = id
		return r.reschedule(ctx, &change)
	})
}

func (r *RunService) reschedule(ctx context.Context, c *store.Reschedule) error {
	for {
		err := r.replica.Call(ctx, store.Command{Kind: store.KindReschedule, Reschedule: c})
		if !errors.Is(err, store.ErrNotFound) {
			return err
		}

		// Apply sees only live runs. One that is live now was retried in the meantime.
		run, err := r.Get(replica.Linearizable(ctx), c.ID)
		if err != nil {
			return err
		}
		if run.State.Final() {
			return fmt.Errorf(message.AlreadyFinished+": %w", run.State, store.ErrConflict)
		}
	}
}
