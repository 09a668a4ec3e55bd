package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"math"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/lists"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/telemetry"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// runs are the runs of the cluster: those that have not ended are in the state, the others in the history of the storage, and
// for a moment in both.
type runs struct {
	*replica
	peers   *peers
	waiters waiters // for the end of a run
	places  places  // that handlers which wait have given back
	room    room    // when there is some again in what is full
	minted  IDs
	tel     *telemetry.Telemetry
}

// Get returns a run's newest record, as new as ctx asks for. Errors: [store.ErrNotFound].
func (r *runs) Get(ctx context.Context, id store.RunID) (*store.Run, error) {
	if err := r.Read(ctx); err != nil {
		return nil, err
	}
	return r.Find(id)
}

// Find returns a run's newest record that this node knows of now. Errors: [store.ErrNotFound].
func (r *runs) Find(id store.RunID) (*store.Run, error) {
	if run := r.inMemory(id); run != nil {
		return run, nil
	}
	run, _, err := r.storage.FinalRun(id)
	if err == nil && run == nil {
		err = store.ErrNotFound
	}
	return run, StorageError(err)
}

// inMemory returns a run's newest record unless the history alone has it.
func (r *runs) inMemory(id store.RunID) (run *store.Run) {
	r.View(func(st *store.State) { run = st.Run(id) })
	return run
}

// liveSteps yields the steps of a run that have not ended, except for those that run at its end.
func (r *runs) liveSteps(id store.RunID) iter.Seq[*store.Run] {
	return cluster.Walk(r.raft, func(st *store.State) iter.Seq[*store.Run] { return st.LiveSteps(id) })
}

// Ended returns those of some runs that have ended, as far as the memory of this node knows, each in its place, and nil for the others.
func (r *runs) Ended(ids []store.RunID) []*store.Run {
	const atOnce = 4096 // then others may have the state's lock
	all := make([]*store.Run, 0, len(ids))
	for some := range slices.Chunk(ids, atOnce) {
		r.View(func(st *store.State) {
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
func (r *runs) Await(ctx context.Context, id store.RunID) (*store.Run, error) {
	return r.awaitUntil(ctx, id, nil)
}

// errLong ends a wait that was to be short.
var errLong = errors.New("the run takes long")

// awaitUntil is Await that gives up with errLong when it hears from enough. A context with a deadline would do too, and cost a goroutine
// each when thousands of them end at once.
func (r *runs) awaitUntil(ctx context.Context, id store.RunID, enough <-chan time.Time) (*store.Run, error) {
	if err := r.life.Check(); err != nil {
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
func (r *runs) hear(ctx context.Context, told <-chan *store.Run, enough <-chan time.Time) (*store.Run, error) {
	select {
	case run, open := <-told:
		if !open && r.past {
			return nil, errPast
		}
		if !open {
			return nil, errShutDown
		}
		return run, nil
	case <-r.raft.Parked(): // it hears of no run any more
		return nil, r.raft.Status().Parked
	case <-enough:
		return nil, errLong
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

// List yields the runs that match, the newest ID first, as [lists.Runs] does.
func (r *runs) List(ctx context.Context, q *store.Query) iter.Seq2[*store.Run, error] {
	return func(yield func(*store.Run, error) bool) {
		for run, err := range lists.Runs(ctx, r.raft, r.storage, q) {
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
func (r *runs) Count(ctx context.Context, q *store.Query, by store.Field) (store.Tally, error) {
	tally, err := lists.Count(ctx, r.raft, r.storage, q, by)
	return tally, StorageError(err)
}

// Handlers returns what tells how far the handler of a running run is. Each node is asked once, however many runs it has.
func (r *runs) Handlers(ctx context.Context) func(*store.Run) (worker.Running, bool) {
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
func (r *runs) Handler(ctx context.Context, run *store.Run) (worker.Running, bool) {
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
func (r *runs) Retry(ctx context.Context, id store.RunID) error {
	run, err := r.Get(ctx, id)
	if err != nil {
		return err
	}
	if run.State.Final() && run.Step != nil && run.Step.When != store.StepNow {
		if err := r.RequireLevel(ctx, store.Level2, "retrying a cleanup step"); err != nil {
			return fmt.Errorf("%w: %w", err, store.ErrConflict)
		}
	}
	if handled, err := r.retryCleanup(ctx, run); handled {
		return err
	}
	return r.change(ctx, store.KindRetryNow, id)
}

// Pause lets nothing new of a run start, or lets it go on. Errors: [store.ErrNotFound]; [store.ErrConflict] if it has ended.
func (r *runs) Pause(ctx context.Context, id store.RunID, pause bool) error {
	kind := store.KindResumeRun
	if pause {
		kind = store.KindPauseRun
	}
	return r.change(ctx, kind, id)
}

func (r *runs) change(ctx context.Context, kind store.Kind, id store.RunID) error {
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

		err = r.Call(ctx, store.Command{Kind: kind, Run: &c})
		if errors.Is(err, store.ErrNotFound) || errors.Is(err, errOutdated) {
			continue // it has ended since it was looked at, or that was too long ago
		}
		return err
	}
}

// finalRow reads the row that a command about an ended run carries: applying a command reads no disk.
func (r *runs) finalRow(ctx context.Context, id store.RunID) (store.RunCommand, error) {
	c := store.RunCommand{ID: id}
	r.View(func(st *store.State) { c.AsOf = st.Meta().Index })
	if err := r.raft.Flush(ctx); err != nil {
		return c, callError(err)
	}

	var err error
	c.Row, c.Segment, err = r.storage.FinalRun(id)
	if err == nil && c.Row == nil {
		err = store.ErrNotFound
	}
	if err != nil {
		return c, StorageError(err)
	}
	c.Row, err = r.withHandledFailures(ctx, c.Row)
	return c, err
}

// Events yields what has happened in the log entries after an index, oldest first, packed as it is stored.
func (r *runs) Events(ctx context.Context, after uint64) iter.Seq2[store.PackedEvents, error] {
	return func(yield func(store.PackedEvents, error) bool) {
		if err := r.Read(ctx); err != nil {
			yield(store.PackedEvents{}, err)
			return
		}
		r.recorded(ctx, after)(yield)
	}
}

// recorded is Events as far as this node knows now.
func (r *runs) recorded(ctx context.Context, after uint64) iter.Seq2[store.PackedEvents, error] {
	return func(yield func(store.PackedEvents, error) bool) {
		// What is not yet in the storage is looked at first: it may get there meanwhile, and then it is skipped here.
		recent := slices.Collect(cluster.Walk(r.raft, (*store.State).UnflushedEvents))
		for p, err := range journal(r.storage, after) {
			if err = cmp.Or(err, ctx.Err()); err != nil {
				yield(store.PackedEvents{}, StorageError(err))
				return
			}
			after = p.Index
			if !yield(p, nil) {
				return
			}
		}
		for _, p := range recent {
			if p.Index > after {
				after = p.Index
				if err := ctx.Err(); !yield(p, err) || err != nil {
					return
				}
			}
		}
	}
}

const (
	followPause = 10 * time.Millisecond // between two looks of those who follow what happens: what comes in between is one look
	followGrace = time.Second           // for what was acknowledged before the last look, and is not here yet
)

// Follow yields what Events does, and then what happens, until ctx ends. Its last look comes after that, so whoever ends it has all that was before,
// also if he is slow. What comes later is left out: otherwise a slow loop would never end.
func (r *runs) Follow(ctx context.Context, after uint64) iter.Seq2[store.PackedEvents, error] {
	return func(yield func(store.PackedEvents, error) bool) {
		last := uint64(math.MaxUint64) // entry that is wanted
		look := func(ctx context.Context, events func(context.Context, uint64) iter.Seq2[store.PackedEvents, error]) (more bool) {
			for p, err := range events(ctx, after) {
				if err != nil && ctx.Err() != nil || p.Index > last {
					return true // the last look has the rest, or is at its end
				}
				if !yield(p, err) || err != nil {
					return false
				}
				after = p.Index
			}
			return true
		}

		for {
			news := r.waiters.add(anything) // before the look: what happens in between is told
			more, err := look(ctx, r.Events), error(nil)
			if more {
				time.Sleep(followPause)
				if _, err = r.hear(ctx, news, nil); ctx.Err() != nil { // it may hear of both at once
					err = context.Cause(ctx)
				}
			}
			r.waiters.remove(anything, news)

			if err != nil {
				lasting := context.WithoutCancel(ctx)
				soon, cancel := context.WithTimeout(lasting, followGrace)
				_ = r.Read(soon) // without a leader it may never come
				cancel()
				r.View(func(st *store.State) { last = st.Meta().Index })
				if look(lasting, r.recorded) {
					yield(store.PackedEvents{}, err)
				}
			}
			if err != nil || !more {
				return
			}
		}
	}
}

// journal yields the stored rows after a log index. Errors: [store.ErrNotFound] if some of them are gone.
func journal(storage Storage, after uint64) iter.Seq2[store.PackedEvents, error] {
	return func(yield func(store.PackedEvents, error) bool) {
		first := after > 0
		for p, err := range storage.Events(after) {
			if first && err == nil && p.Index > after+1 && oldest(storage) == p.Index {
				err = fmt.Errorf("the journal begins with entry %d, and what was before is gone: %w", p.Index, store.ErrNotFound)
			}
			first = false
			if (err != nil || p.Index > after) && !yield(p, err) {
				return
			}
		}
	}
}

// oldest returns the index of the first row that the journal still has.
func oldest(storage Storage) uint64 {
	for p := range storage.Events(0) {
		return p.Index
	}
	return 0
}

// Changes returns the rows of the audit log from a log index on, the oldest first.
func (r *replica) Changes(after uint64) []store.Change {
	return slices.Collect(cluster.Walk(r.raft, func(st *store.State) iter.Seq[store.Change] { return st.Changes(after) }))
}
