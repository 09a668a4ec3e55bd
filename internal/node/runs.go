package node

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/telemetry"
	"github.com/escapement-go/scheduler/internal/threshold"
	"github.com/escapement-go/scheduler/internal/workflow/retryplan"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// RunService enqueues, queries and changes runs. Unfinished runs are in memory and
// finished runs in storage; a run is briefly in both.
type RunService struct {
	codec      worker.Codec // may be nil
	replica    *Replica
	peers      *PeerClient
	waiters    *runWaiters
	deadlocks  *deadlockDetector
	retryAfter retryAfterEstimator
	ids        IDGenerator
	tel        *telemetry.Telemetry

	replies  Waiters // callers of updates, until their requests stop waiting for a reply
	readers  Waiters // of streams, until the run gets items or finishes
	watchers Waiters // of published state; see [RunService.NextState]
}

// Get returns a run, after catching up as [Replica.Read] does. Errors:
// [store.ErrNotFound].
func (r *RunService) Get(ctx context.Context, id store.RunID) (*store.Run, error) {
	if err := r.replica.Read(ctx); err != nil {
		return nil, err
	}
	return r.Find(id)
}

// Find returns a run without waiting for this node to catch up. Errors:
// [store.ErrNotFound].
func (r *RunService) Find(id store.RunID) (*store.Run, error) {
	var run *store.Run
	deleted := false
	r.replica.View(func(st *store.State) { run, deleted = st.Run(id), st.RunDeleted(id) })
	switch {
	case run != nil:
		return r.load(run)
	case deleted:
		return nil, store.ErrNotFound
	}

	run, _, err := r.replica.storage.FinalRun(id)
	if err == nil && run == nil {
		err = store.ErrNotFound
	}
	return run, StorageError(err)
}

// inMemory returns a run from the state, possibly without its payloads, or nil.
func (r *RunService) inMemory(id store.RunID) (run *store.Run) {
	r.replica.View(func(st *store.State) { run = st.Run(id) })
	return run
}

// liveSteps yields a workflow's unfinished steps, excluding cleanup steps.
func (r *RunService) liveSteps(id store.RunID) iter.Seq[*store.Run] {
	return cluster.Walk(r.replica.raft, func(st *store.State) iter.Seq[*store.Run] { return st.LiveSteps(id) })
}

// allSteps yields a workflow's steps, finished or not. Step IDs contain the same
// millisecond timestamp as the workflow's ID, so only IDs with that timestamp are read.
func (r *RunService) allSteps(ctx context.Context, id store.RunID) iter.Seq2[*store.Run, error] {
	created := id.Time().UnixMilli()
	return r.List(ctx, &store.Query{Parent: id, From: created, To: created + 1})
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

// Await waits for the run that [RunService.Resolve] returns to finish, and returns it.
// Errors: [store.ErrNotFound]; [store.ErrInvalid] for a deadlock; [cluster.ErrParked] if
// the node has halted; the cause of ctx.
func (r *RunService) Await(ctx context.Context, id store.RunID) (*store.Run, error) {
	for {
		run, err := r.awaitUntil(ctx, id, nil)
		if !errors.Is(err, store.ErrNotFound) {
			return run, err
		}
		next := r.liveSuccessor(id)
		if next == nil || next.ID == id {
			return nil, err
		}
		id = next.ID
	}
}

var errAwaitTimeout = errors.New("timed out waiting for the run")

// awaitUntil is Await with a timeout channel. A context deadline would cost a
// goroutine per wait when thousands expire together.
func (r *RunService) awaitUntil(ctx context.Context, id store.RunID, stop <-chan time.Time) (*store.Run, error) {
	if err := r.replica.lifecycle.Check(); err != nil {
		return nil, err
	}

	// Subscribe before reading, so that a completion in between is not missed.
	finished := r.waiters.Add(&Waiter{Run: id})
	defer r.waiters.Remove(finished)
	run, err := r.Get(ctx, id)
	if err != nil || run.State.Final() {
		return run, err
	}
	wait := newHandlerWait(ctx, run)
	if err := r.checkKeyDeadlock(wait.Run, run); err != nil {
		return nil, err
	}

	waitCtx, unwatch := ctx, func() {}
	if wait.Fence != 0 && stop == nil {
		waitCtx, unwatch = r.deadlocks.watch(ctx, wait)
	}
	run, err = r.receive(waitCtx, finished.C, stop)
	unwatch()
	if err != nil {
		return nil, err
	}
	if run, err = r.load(run); err == nil && !run.State.Final() { // retried in the meantime
		return r.awaitUntil(ctx, id, stop)
	}
	return run, err
}

func (r *RunService) receive(ctx context.Context, received <-chan *store.Run, stop <-chan time.Time) (*store.Run, error) {
	endWait := r.replica.trackWait(ctx)
	defer endWait()
	select {
	case run, open := <-received:
		if !open && r.replica.historical {
			return nil, errReadOnly
		}
		if !open {
			return nil, errShutDown
		}
		return run, nil
	case <-r.replica.raft.Parked(): // no more entries will be applied
		return nil, r.replica.raft.Status().Parked
	case <-stop:
		return nil, errAwaitTimeout
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

// List yields matching runs, newest ID first. A run that exists and matches
// throughout the iteration is yielded exactly once; others may be missed.
func (r *RunService) List(ctx context.Context, q *store.Query) iter.Seq2[*store.Run, error] {
	return func(yield func(*store.Run, error) bool) {
		remaining := *q
		for run, err := range listRuns(ctx, r.replica.raft, r.replica.storage, q) {
			if r.replica.raft.Repair(ctx, err) {
				r.List(ctx, &remaining)(yield)
				return
			}
			if err != nil {
				yield(nil, StorageError(err))
				return
			}
			if remaining.Before = run.ID; !yield(run, nil) {
				return
			}
		}
	}
}

// Count counts matching runs, grouped by a field.
func (r *RunService) Count(ctx context.Context, q *store.Query, by store.Field) (store.Tally, error) {
	tally, err := countRuns(ctx, r.replica.raft, r.replica.storage, q, by)
	if r.replica.raft.Repair(ctx, err) {
		return r.Count(ctx, q, by)
	}
	return tally, StorageError(err)
}

// ProgressLookup returns a function like [RunService.Progress] that queries each worker
// only once.
func (r *RunService) ProgressLookup(ctx context.Context) func(*store.Run) (worker.Running, bool) {
	cache := make(map[uint64][]worker.Running) // by session
	return func(run *store.Run) (worker.Running, bool) {
		all, cached := cache[run.Session]
		if !cached {
			all = r.peers.progress(ctx, run.Session, store.RunID{})
			cache[run.Session] = all
		}
		return findCurrentHandler(run, all)
	}
}

// Progress returns the progress of a run's handler, if its node responds.
func (r *RunService) Progress(ctx context.Context, run *store.Run) (worker.Running, bool) {
	return findCurrentHandler(run, r.peers.progress(ctx, run.Session, run.ID))
}

func findCurrentHandler(run *store.Run, all []worker.Running) (worker.Running, bool) {
	if i := slices.IndexFunc(all, func(h worker.Running) bool { return h.Fence == run.Fence }); i >= 0 {
		return all[i], true
	}
	return worker.Running{}, false
}

// Retry makes a pending run due now, or restarts an unsuccessful one. Errors:
// [store.ErrNotFound]; [store.ErrConflict] if it is running or has succeeded.
func (r *RunService) Retry(ctx context.Context, id store.RunID) error {
	ctx, err := r.replica.CatchUp(ctx)
	if err != nil {
		return err
	}
	return r.changeLatest(ctx, id, func(id store.RunID) error { return r.retry(ctx, id) })
}

func (r *RunService) retry(ctx context.Context, id store.RunID) error {
	run, err := r.Get(ctx, id)
	if err != nil {
		return err
	}
	if run.State.Final() && run.Step != nil && run.Step.When != store.StepNow {
		if err := r.replica.RequireLevel(ctx, store.Level2, "retrying a workflow's Undo or Finally step"); err != nil {
			return fmt.Errorf("%w: %w", err, store.ErrConflict)
		}
	}
	if handled, err := r.retryCleanup(ctx, run); handled {
		return err
	}
	if handled, err := r.retryPausedIn(ctx, id); handled {
		return err
	}
	return r.proposeChange(ctx, store.KindRetryNow, id)
}

// Pause pauses or resumes a run. Errors: [store.ErrNotFound]; [store.ErrConflict]
// if it has finished.
func (r *RunService) Pause(ctx context.Context, id store.RunID, pause bool) error {
	kind := store.KindResumeRun
	if pause {
		kind = store.KindPauseRun
	}
	return r.changeLatest(ctx, id, func(id store.RunID) error { return r.proposeChange(ctx, kind, id) })
}

func (r *RunService) proposeChange(ctx context.Context, kind store.Kind, id store.RunID) error {
	for {
		c := store.RunCommand{ID: id}
		var run *store.Run
		err := r.replica.Confirm(ctx, func() (err error) {
			if run, err = r.Get(ctx, id); err == nil && run.State.Final() && (kind != store.KindRetryNow || run.State == store.Succeeded) {
				return fmt.Errorf(message.AlreadyFinished+": %w", run.State, store.ErrConflict)
			}
			return err
		})
		if err != nil {
			return err
		}
		if kind == store.KindRetryNow && awaitsRetry(run) {
			if c, err = r.retryCommand(ctx, run); err != nil {
				return err
			}
			if err := r.checkRetry(ctx, c.Row, nil); err != nil {
				return err
			}
		}

		err = r.replica.Call(ctx, store.Command{Kind: kind, Run: &c})
		if errors.Is(err, store.ErrNotFound) || errors.Is(err, errOutdated) {
			continue // the read is stale
		}
		return err
	}
}

// finishedRunCommand returns a command for changing a finished run. The command includes
// the run's stored record, because the state machine never reads the disk.
func (r *RunService) finishedRunCommand(ctx context.Context, id store.RunID) (store.RunCommand, error) {
	c := store.RunCommand{ID: id, AsOf: r.replica.meta().Index}
	if err := r.replica.raft.Flush(ctx); err != nil {
		return c, callError(err)
	}

	var err error
	c.Row, c.Segment, err = r.replica.storage.FinalRun(id)
	if err == nil && c.Row == nil {
		err = store.ErrNotFound
	}
	if err != nil {
		return c, StorageError(err)
	}
	c.Row, err = retryplan.Upgrade(r.planSource(ctx), c.Row)
	return c, err
}

// Reschedule changes a pending run. Errors: [store.ErrNotFound]; [store.ErrConflict]
// if its state does not allow the change.
func (r *RunService) Reschedule(ctx context.Context, c *store.Reschedule) error {
	return r.changeLatest(ctx, c.ID, func(id store.RunID) error {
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
		run, err := r.Get(Linearizable(ctx), c.ID)
		if err != nil {
			return err
		}
		if run.State.Final() {
			return fmt.Errorf(message.AlreadyFinished+": %w", run.State, store.ErrConflict)
		}
	}
}

// Applied wakes the callers that an applied log entry concerns.
func (r *RunService) Applied(b *store.Batch, results []store.Result, events []store.Event) {
	for i := range results {
		if b.Commands[i].Kind == store.KindAppendItems {
			r.readers.Wake(results[i].Runs...)
		}
	}
	r.readers.Notify(events, store.EventFinished)
	r.replies.Notify(events)
	r.watchers.Notify(events, store.EventSteps, store.EventFinished)
}

// WakeAll wakes all callers after a snapshot install, which emits no events.
func (r *RunService) WakeAll() {
	for _, w := range []*Waiters{&r.replies, &r.readers, &r.watchers} {
		w.Wake(w.Runs()...)
	}
}

// Close makes all current and later waits for replies, items and published state fail.
func (r *RunService) Close() {
	r.replies.Close()
	r.readers.Close()
	r.watchers.Close()
}
