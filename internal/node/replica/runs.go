package replica

import (
	"context"
	"errors"
	"iter"

	"github.com/escapement-go/scheduler/cluster"
	nodeerr "github.com/escapement-go/scheduler/internal/node/nodeerr"
	"github.com/escapement-go/scheduler/internal/runcount"
	"github.com/escapement-go/scheduler/store"
)

// A RunReader reads runs from a replica. Unfinished runs are in memory and finished runs
// in storage; a run is briefly in both.
type RunReader struct{ replica *Replica }

// Runs returns the reader of r's runs.
func (r *Replica) Runs() *RunReader { return &RunReader{r} }

// Get returns a run, after catching up as [Replica.Read] does. Errors:
// [store.ErrNotFound].
func (r *RunReader) Get(ctx context.Context, id store.RunID) (*store.Run, error) {
	if err := r.replica.Read(ctx); err != nil {
		return nil, err
	}
	return r.Find(id)
}

// Find returns a run without waiting for this node to catch up. Errors:
// [store.ErrNotFound].
func (r *RunReader) Find(id store.RunID) (*store.Run, error) {
	var run *store.Run
	deleted := false
	r.replica.View(func(st *store.State) { run, deleted = st.Run(id), st.RunDeleted(id) })
	switch {
	case run != nil:
		return r.Load(run)
	case deleted:
		return nil, store.ErrNotFound
	}

	run, _, err := r.replica.storage.FinalRun(id)
	if err == nil && run == nil {
		err = store.ErrNotFound
	}
	return run, nodeerr.StorageError(err)
}

// InMemory returns a run from the state, possibly without its payloads, or nil.
func (r *RunReader) InMemory(id store.RunID) (run *store.Run) {
	r.replica.View(func(st *store.State) { run = st.Run(id) })
	return run
}

// LiveSteps yields a workflow's unfinished steps, excluding cleanup steps.
func (r *RunReader) LiveSteps(id store.RunID) iter.Seq[*store.Run] {
	return cluster.Walk(r.replica.raft, func(st *store.State) iter.Seq[*store.Run] { return st.LiveSteps(id) })
}

// AllSteps yields a workflow's steps, finished or not. Step IDs contain the same
// millisecond timestamp as the workflow's ID, so only IDs with that timestamp are read.
func (r *RunReader) AllSteps(ctx context.Context, id store.RunID) iter.Seq2[*store.Run, error] {
	created := id.Time().UnixMilli()
	return r.List(ctx, &store.Query{Parent: id, From: created, To: created + 1})
}

// List yields matching runs, newest ID first. A run that exists and matches
// throughout the iteration is yielded exactly once; others may be missed.
func (r *RunReader) List(ctx context.Context, q *store.Query) iter.Seq2[*store.Run, error] {
	return func(yield func(*store.Run, error) bool) {
		remaining := *q
		for run, err := range listRuns(ctx, r.replica.raft, r.replica.storage, q) {
			if r.replica.raft.Repair(ctx, err) {
				r.List(ctx, &remaining)(yield)
				return
			}
			if skipsCorruption(ctx, err) {
				continue
			}
			if err != nil {
				yield(nil, nodeerr.StorageError(err))
				return
			}
			if remaining.Before = run.ID; !yield(run, nil) {
				return
			}
		}
	}
}

type skipCorruptKey struct{}

// SkipCorrupt returns a context whose listings and counts omit unreadable runs instead of
// failing. They pass the errors to report, which may be nil.
func SkipCorrupt(ctx context.Context, report func(error)) context.Context {
	return context.WithValue(ctx, skipCorruptKey{}, report)
}

// skipsCorruption reports whether a query continues after err; see [SkipCorrupt].
func skipsCorruption(ctx context.Context, err error) bool {
	if !errors.Is(err, store.ErrCorrupt) {
		return false
	}
	report, skips := ctx.Value(skipCorruptKey{}).(func(error))
	if report != nil {
		report(nodeerr.StorageError(err))
	}
	return skips
}

// Count counts matching runs, grouped by a field.
func (r *RunReader) Count(ctx context.Context, q *store.Query, by store.Field) (store.Tally, error) {
	tally, err := countRuns(ctx, r.replica.raft, r.replica.storage, q, by)
	if r.replica.raft.Repair(ctx, err) {
		return r.Count(ctx, q, by)
	}
	return tally, nodeerr.StorageError(err)
}

// CountInto is like [RunReader.Count], but passes only the numbers of runs to sink. It needs much
// less memory if there are many groups.
func (r *RunReader) CountInto(ctx context.Context, q *store.Query, by store.Field, sink runcount.Sink) error {
	tally, err := countRuns(runcount.WithSink(ctx, sink), r.replica.raft, r.replica.storage, q, by)
	if r.replica.raft.Repair(ctx, err) {
		sink.Reset()
		return r.CountInto(ctx, q, by, sink)
	}
	for g, runs := range tally {
		sink.Add(g, runs.N)
	}
	return nodeerr.StorageError(err)
}

// BlockingStep returns the workflow step that the oldest unfinished run of a
// schedule is waiting for, or nil.
func (r *RunReader) BlockingStep(sc *store.Schedule) (step *store.Run) {
	if len(sc.Live) > 0 {
		r.replica.View(func(st *store.State) { step = st.BlockingStep(sc.Live[0]) })
	}
	return step
}

// PausedIn returns the workflows that are paused on failure among run id and its
// descendants, each before its own descendants.
func (r *RunReader) PausedIn(id store.RunID) (paused []*store.Run) {
	possible := false
	r.replica.View(func(st *store.State) { possible = st.HasFailurePauses() })
	if !possible { // avoid scanning a large workflow
		return nil
	}
	for run := range cluster.Walk(r.replica.raft, func(st *store.State) iter.Seq[*store.Run] { return st.Tree(id) }) {
		if run.FailurePause() != nil {
			paused = append(paused, run)
		}
	}
	return paused
}
