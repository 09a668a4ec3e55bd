package node

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/format"
	nodeerr "github.com/escapement-go/scheduler/internal/node/nodeerr"
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/internal/threshold"
	"github.com/escapement-go/scheduler/store"
)

// deleteCommandRows is the number of runs and steps after which a deletion continues in
// another command. A workflow is never split.
var deleteCommandRows = threshold.New(16_384, 2)

// maxDeleteAttempts limits how often runs that change while they are read are read again.
const maxDeleteAttempts = 20

// Delete deletes a finished run with its steps. Errors: [store.ErrNotFound];
// [store.ErrConflict] if it or one of its steps is unfinished, or if it is a step of a
// workflow that still exists; [store.ErrFormatLevel].
func (r *RunService) Delete(ctx context.Context, id store.RunID) error {
	var skipped error
	_, err := r.deleteAll(ctx, []store.RunID{id}, func(reason error) { skipped = reason })
	if err != nil {
		return err
	}
	return skipped
}

// DeleteBatch is like [RunService.Delete] for distinct runs, and returns how many it
// deleted. It skips runs that conflict or no longer exist. It also skips those that are
// partly unreadable, and passes their errors to unreadable unless that is nil.
func (r *RunService) DeleteBatch(ctx context.Context, ids []store.RunID, unreadable func(error)) (int, error) {
	return r.deleteAll(ctx, ids, func(reason error) {
		if unreadable != nil && errors.Is(reason, store.ErrCorrupt) {
			unreadable(reason)
		}
	})
}

// IncompleteDeletion returns the error of a bulk deletion that skipped unreadable runs
// because of cause, or nil if cause is nil.
func IncompleteDeletion(cause error) error {
	if cause == nil {
		return nil
	}
	return fmt.Errorf("the readable runs were deleted, but others may match; repeat the deletion after the repair: %w", cause)
}

func (r *RunService) deleteAll(ctx context.Context, ids []store.RunID, skip func(reason error)) (done int, err error) {
	if err := r.replica.RequireLevel(ctx, format.Erasure.Level(), "deleting runs"); err != nil {
		return 0, err
	}
	if ctx, err = r.replica.CatchUp(ctx); err != nil {
		return 0, err
	}

	for attempts := 0; len(ids) > 0; {
		p, err := r.planDeletion(ctx, ids)
		if err == nil && len(p.Runs) > 0 {
			p.AtSites = groupCopies(p.copies)
			err = r.replica.Call(ctx, store.Command{Kind: store.KindDeleteRuns, DeleteRuns: &p.DeleteRuns})
		}
		switch {
		case err == nil:
			for _, reason := range p.skipped {
				skip(reason)
			}
			done, ids, attempts = done+p.deleted, ids[p.deleted+len(p.skipped):], 0
			continue
		case !errors.Is(err, nodeerr.ErrOutdated):
			return done, err
		case attempts == maxDeleteAttempts:
			return done, fmt.Errorf("the runs kept changing while they were being deleted: %w", store.ErrConflict)
		}

		attempts++
		if err := r.replica.AwaitAllWrites(ctx); err != nil {
			return done, err
		}
		if err := r.replica.Raft().Flush(ctx); err != nil {
			return done, nodeerr.CallError(err)
		}
	}
	return done, nil
}

// A deletionPlan is a command for some leading elements of a list of runs.
type deletionPlan struct {
	store.DeleteRuns
	deleted int     // runs of the list that it deletes
	skipped []error // why it leaves the others
	copies  []siteCopy
}

// planDeletion reads runs from storage. It returns ErrOutdated if one is not stored yet.
func (r *RunService) planDeletion(ctx context.Context, ids []store.RunID) (*deletionPlan, error) {
	p := &deletionPlan{DeleteRuns: store.DeleteRuns{AsOf: r.replica.Raft().Status().Flushed}}
	for _, id := range ids {
		rows, copies, err := r.rowsToDelete(ctx, id)
		switch {
		case errors.Is(err, nodeerr.ErrOutdated):
			return nil, err
		case errors.Is(err, store.ErrNotFound), errors.Is(err, store.ErrConflict), errors.Is(err, store.ErrCorrupt):
			p.skipped = append(p.skipped, err)
			continue
		case err != nil:
			return nil, err
		case p.deleted > 0 && len(p.Runs)+len(rows) > deleteCommandRows.Get():
			return p, nil
		}
		p.Runs = append(p.Runs, rows...)
		p.copies = append(p.copies, copies...)
		p.deleted++
	}
	return p, nil
}

// rowsToDelete returns a finished run followed by its stream pages and its steps, at any depth,
// and the copies that sites may have of them.
func (r *RunService) rowsToDelete(ctx context.Context, id store.RunID) (rows []store.DeletedRun, copies []siteCopy, _ error) {
	run, err := r.Find(id)
	switch {
	case err != nil:
		return nil, nil, err
	case !run.State.Final():
		return nil, nil, fmt.Errorf("run has not finished; cancel it first: %w", store.ErrConflict)
	case r.belongsToWorkflow(run):
		return nil, nil, fmt.Errorf("run is a step; delete its workflow %v instead: %w", run.Step.Parent, store.ErrConflict)
	}

	for pending := []store.RunID{id}; len(pending) > 0; pending = pending[1:] {
		stored, at, err := r.replica.Storage().FinalRun(pending[0])
		if err != nil {
			return nil, nil, nodeerr.StorageError(err)
		}
		if stored == nil {
			return nil, nil, nodeerr.ErrOutdated
		}
		rows = append(rows, stored.AsDeleted(at))
		copies = append(copies, r.siteCopies(stored)...)
		for _, page := range stored.StreamPages() {
			if r.mayExist(page) { // retention may have pruned it
				pending = append(pending, page)
			}
		}
		if stored.Steps() == nil {
			continue
		}

		for step, err := range r.AllSteps(ctx, stored.ID) {
			if err != nil {
				return nil, nil, err
			}
			if !step.State.Final() {
				return nil, nil, fmt.Errorf("its step %q has not finished: %w", step.Step.Name, store.ErrConflict)
			}
			pending = append(pending, step.ID)
		}
	}
	return rows, copies, nil
}

// deleteOrphanedPages deletes the stream pages of expired runs. Like steps, pages can
// outlast an unsuccessful run with a short retention, but no caller can list them.
func (r *RunService) deleteOrphanedPages(ctx context.Context) error {
	var orphans []store.RunID
	for page, err := range r.List(replica.SkipCorrupt(ctx, nil), &store.Query{States: store.Final, Tasks: []string{store.StreamPageTask}, StreamPages: true}) {
		switch {
		case err != nil:
			return err
		case !r.belongsToWorkflow(page):
			orphans = append(orphans, page.ID)
		}
	}
	if len(orphans) == 0 {
		return nil
	}
	_, err := r.DeleteBatch(ctx, orphans, nil)
	return err
}

// deleteOrphanedSteps deletes the steps that have outlasted the expired run id. A new run
// with that ID would replay them as its own.
func (r *RunService) deleteOrphanedSteps(ctx context.Context, id store.RunID) error {
	created, mayHaveExpired := id.Time(), false
	r.replica.View(func(st *store.State) {
		const shortestRetain = int64(time.Hour)
		mayHaveExpired = format.Erasure.Open(st) && !st.RemembersRuns(&store.Spec{Retain: shortestRetain}, created.UnixNano())
	})
	if !mayHaveExpired {
		return nil
	}

	var orphans []store.RunID
	q := &store.Query{Parent: id, States: store.Final, From: created.UnixMilli(), To: created.UnixMilli() + 1, StreamPages: true}
	for step, err := range r.replica.Storage().Runs(ctx, q) {
		if err != nil {
			return nodeerr.StorageError(err)
		}
		orphans = append(orphans, step.ID)
	}
	if len(orphans) == 0 {
		return nil
	}
	_, err := r.DeleteBatch(ctx, orphans, nil)
	return err
}

// DeletedWithWorkflow reports whether a bulk deletion must skip a step, because it belongs
// to a workflow or has just been deleted with one.
func (r *RunService) DeletedWithWorkflow(step store.RunID) bool {
	run, err := r.Find(step)
	return errors.Is(err, store.ErrNotFound) || err == nil && r.belongsToWorkflow(run)
}

// belongsToWorkflow reports whether run is a step that can only be deleted with its
// workflow. Retention may leave steps without one.
func (r *RunService) belongsToWorkflow(run *store.Run) bool {
	return run.Step != nil && slices.ContainsFunc([]store.RunID{run.Step.Parent, run.Step.Root}, r.mayExist)
}

// mayExist reports whether a run exists or cannot be looked up.
func (r *RunService) mayExist(id store.RunID) bool {
	if id.IsZero() {
		return false
	}
	_, err := r.Find(id)
	return !errors.Is(err, store.ErrNotFound)
}

// DeleteBatches yields the selected runs in batches.
func (r *RunService) DeleteBatches(_ context.Context, selected iter.Seq2[BulkRun, error], size BulkSize) iter.Seq2[[]store.RunID, error] {
	return func(yield func([]store.RunID, error) bool) {
		out, count := batcher[store.RunID]{yield: yield, size: size}, 0
		for c, err := range selected {
			if err != nil {
				yield(nil, err)
				return
			}
			if count++; !out.add(c.ID) || count == size.Total {
				break
			}
		}
		out.flush()
	}
}

// Purge makes every node remove deleted data from its files, and waits for them. Errors:
// those of [storageops.Service.Purge]; [store.ErrFormatLevel].
func (n *Node) Purge(ctx context.Context, request store.Purge) error {
	command := store.Command{Kind: store.KindPurge, Purge: &request}
	level, feature := command.RequiredLevel()
	if err := n.Replica.RequireLevel(ctx, level, feature); err != nil {
		return err
	}
	if err := n.Runs.deleteOrphanedPages(ctx); err != nil {
		return err
	}
	return n.Storage.Purge(ctx, request)
}
