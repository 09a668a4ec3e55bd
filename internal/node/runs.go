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
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// runs are the runs of the cluster: those that have not ended are in the state, the others in the history of the storage, and
// for a moment in both.
type Runs struct {
	replica *Replica
	peers   *Peers
	waiters *waiters
	room    room // when there is some again in what is full
	minted  IDs
	tel     *telemetry.Telemetry
}

// Get returns a run's newest record, as new as ctx asks for. Errors: [store.ErrNotFound].
func (r *Runs) Get(ctx context.Context, id store.RunID) (*store.Run, error) {
	if err := r.replica.Read(ctx); err != nil {
		return nil, err
	}
	return r.Find(id)
}

// Find returns a run's newest record that this node knows of now. Errors: [store.ErrNotFound].
func (r *Runs) Find(id store.RunID) (*store.Run, error) {
	if run := r.inMemory(id); run != nil {
		return run, nil
	}
	run, _, err := r.replica.storage.FinalRun(id)
	if err == nil && run == nil {
		err = store.ErrNotFound
	}
	return run, StorageError(err)
}

// inMemory returns a run's newest record unless the history alone has it.
func (r *Runs) inMemory(id store.RunID) (run *store.Run) {
	r.replica.View(func(st *store.State) { run = st.Run(id) })
	return run
}

// liveSteps yields the steps of a run that have not ended, except for those that run at its end.
func (r *Runs) liveSteps(id store.RunID) iter.Seq[*store.Run] {
	return cluster.Walk(r.replica.raft, func(st *store.State) iter.Seq[*store.Run] { return st.LiveSteps(id) })
}

// Ended returns those of some runs that have ended, as far as the memory of this node knows, each in its place, and nil for the others.
func (r *Runs) Ended(ids []store.RunID) []*store.Run {
	const atOnce = 4096 // then others may have the state's lock
	all := make([]*store.Run, 0, len(ids))
	for some := range slices.Chunk(ids, atOnce) {
		r.replica.View(func(st *store.State) {
			for _, id := range some {
				run := st.Run(id)
				if run != nil && !run.State.Final() {
					run = nil
				}
				all = append(all, run)
			}
		})
	}
	return all
}

// Await returns the run once it has ended; at once if it has already. Errors: [store.ErrNotFound], the cause of ctx, and
// [cluster.ErrParked] if this node stops for good before it has heard of the end.
func (r *Runs) Await(ctx context.Context, id store.RunID) (*store.Run, error) {
	return r.awaitUntil(ctx, id, nil)
}

// errLong ends a wait that was to be short.
var errLong = errors.New("the run takes long")

// awaitUntil is Await that gives up with errLong when it hears from enough. A context with a deadline would do too, and cost a goroutine
// each when thousands of them end at once.
func (r *Runs) awaitUntil(ctx context.Context, id store.RunID, enough <-chan time.Time) (*store.Run, error) {
	if err := r.replica.life.Check(); err != nil {
		return nil, err
	}

	// The waiting begins before the look: a run that ends in between is told.
	ended := r.waiters.add(id)
	defer r.waiters.remove(id, ended)
	if run, err := r.Get(ctx, id); err != nil || run.State.Final() {
		return run, err
	}
	return r.hear(ctx, ended, enough)
}

// hear returns what a waiter is told. Its errors are those of [runs.awaitUntil].
func (r *Runs) hear(ctx context.Context, told <-chan *store.Run, enough <-chan time.Time) (*store.Run, error) {
	select {
	case run, open := <-told:
		if !open && r.replica.past {
			return nil, errPast
		}
		if !open {
			return nil, errShutDown
		}
		return run, nil
	case <-r.replica.raft.Parked(): // it hears of no run any more
		return nil, r.replica.raft.Status().Parked
	case <-enough:
		return nil, errLong
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

// List yields the runs that match, the newest ID first, as [lists.Runs] does.
func (r *Runs) List(ctx context.Context, q *store.Query) iter.Seq2[*store.Run, error] {
	return func(yield func(*store.Run, error) bool) {
		for run, err := range listRuns(ctx, r.replica.raft, r.replica.storage, q) {
			if err != nil {
				yield(nil, StorageError(err))
				return
			}
			if !yield(run, nil) {
				return
			}
		}
	}
}

// Count counts the runs that match, as [lists.Count] does.
func (r *Runs) Count(ctx context.Context, q *store.Query, by store.Field) (store.Tally, error) {
	tally, err := countRuns(ctx, r.replica.raft, r.replica.storage, q, by)
	return tally, StorageError(err)
}

// Handlers returns what tells how far the handler of a running run is. Each node is asked once, however many runs it has.
func (r *Runs) Handlers(ctx context.Context) func(*store.Run) (worker.Running, bool) {
	heard := make(map[uint64][]worker.Running) // by session
	return func(run *store.Run) (worker.Running, bool) {
		all, asked := heard[run.Session]
		if !asked {
			all = r.peers.running(ctx, run.Session, store.RunID{})
			heard[run.Session] = all
		}
		return handlerOf(run, all)
	}
}

// Handler tells how far the handler of a running run is, if its node answers.
func (r *Runs) Handler(ctx context.Context, run *store.Run) (worker.Running, bool) {
	return handlerOf(run, r.peers.running(ctx, run.Session, run.ID))
}

// handlerOf returns the handler of the run's present attempt.
func handlerOf(run *store.Run, all []worker.Running) (worker.Running, bool) {
	if i := slices.IndexFunc(all, func(h worker.Running) bool { return h.Fence == run.Fence }); i >= 0 {
		return all[i], true
	}
	return worker.Running{}, false
}

// Retry runs a waiting run at once, and takes up one that has not succeeded again. Errors: [store.ErrNotFound];
// [store.ErrConflict] if it has started or succeeded.
func (r *Runs) Retry(ctx context.Context, id store.RunID) error {
	run, err := r.Get(ctx, id)
	if err != nil {
		return err
	}
	if run.State.Final() && run.Step != nil && run.Step.When != store.StepNow {
		if err := r.replica.RequireLevel(ctx, store.Level2, "retrying a cleanup step"); err != nil {
			return fmt.Errorf("%w: %w", err, store.ErrConflict)
		}
	}
	if handled, err := r.retryCleanup(ctx, run); handled {
		return err
	}
	return r.change(ctx, store.KindRetryNow, id)
}

// Pause lets nothing new of a run start, or lets it go on. Errors: [store.ErrNotFound]; [store.ErrConflict] if it has ended.
func (r *Runs) Pause(ctx context.Context, id store.RunID, pause bool) error {
	kind := store.KindResumeRun
	if pause {
		kind = store.KindPauseRun
	}
	return r.change(ctx, kind, id)
}

func (r *Runs) change(ctx context.Context, kind store.Kind, id store.RunID) error {
	for {
		c := store.RunCommand{ID: id}
		run, err := r.Get(ctx, id)
		switch {
		case err != nil:
			return err
		case run.State.Final() && (kind != store.KindRetryNow || run.State == store.Succeeded):
			return fmt.Errorf(message.AlreadyFinished+": %w", run.State, store.ErrConflict)
		case run.State.Final():
			if c, err = r.finalRow(ctx, id); err != nil {
				return err
			}
		}

		err = r.replica.Call(ctx, store.Command{Kind: kind, Run: &c})
		if errors.Is(err, store.ErrNotFound) || errors.Is(err, errOutdated) {
			continue // it has ended since it was looked at, or that was too long ago
		}
		return err
	}
}

// finalRow reads the row that a command about an ended run carries: applying a command reads no disk.
func (r *Runs) finalRow(ctx context.Context, id store.RunID) (store.RunCommand, error) {
	c := store.RunCommand{ID: id}
	r.replica.View(func(st *store.State) { c.AsOf = st.Meta().Index })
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
	c.Row, err = r.withHandledFailures(ctx, c.Row)
	return c, err
}
