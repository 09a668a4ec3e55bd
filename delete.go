package scheduler

import (
	"cmp"
	"context"
	"fmt"

	"github.com/escapement-go/scheduler/internal/auditfilter"
	"github.com/escapement-go/scheduler/internal/erasure"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/store"
)

// DeleteRun permanently deletes a finished run with its steps, its logs and the values of
// the signals that it received. Its ID can then be used again, unless it belongs to an
// unfinished [Task.ContinueAsNew] chain. The audit log records the deletion.
// A site deletes its copy of the run when it next contacts this hub.
// The data leaves every node's files within a day, or with [Scheduler.Purge].
//
// Errors: [ErrNotFound]; [ErrConflict] if the run or one of its steps is unfinished, or
// if it is a step of a workflow that still exists; [ErrFormatLevel].
func (s *Scheduler) DeleteRun(ctx context.Context, id RunID) (err error) {
	defer annotate(&err, "delete run %v", id)
	if err := s.checkAndSyncRun(ctx, id); err != nil {
		return err
	}
	return componentsOf(s).node.Runs.Delete(ctx, store.RunID(id))
}

// DeleteMany calls [Scheduler.DeleteRun] for the newest f.Limit matching finished runs,
// and returns the number deleted. It is safe to repeat after an error.
//
// A step is deleted only with its workflow, and is not counted. If the filter matches a
// step but not its workflow, both remain. The audit log records the filter without
// the values of f.Text, Meta, Key and UniqueKey.
//
// Errors: [ErrInvalid] if f has no condition besides Limit; [ErrFormatLevel]; [ErrCorrupt],
// after deleting the others, if a corrupt history file may hold matching runs; those of
// [Scheduler.Runs].
func (s *Scheduler) DeleteMany(ctx context.Context, f RunFilter) (deleted int, err error) {
	defer annotate(&err, "delete runs")
	if !f.hasCondition() {
		return 0, fmt.Errorf("filter must have at least one condition: %w", ErrInvalid)
	}
	if err := cmp.Or(s.checkAsOwner(ctx), f.check()); err != nil {
		return 0, err
	}
	if ctx, err = s.catchUp(ctx); err != nil || f.hasEmptyList() {
		return 0, err
	}
	n := componentsOf(s).node
	ctx = n.Replica.BulkOperation(ctx, auditfilter.RedactParams(f.auditParams()))

	var corruption error
	unreadable := func(err error) { corruption = cmp.Or(corruption, err) }
	selected := func(yield func(node.BulkRun, error) bool) {
		for run, err := range n.Runs.List(replica.SkipCorrupt(ctx, unreadable), f.query(n.Replica.Now())) {
			if err != nil {
				yield(node.BulkRun{}, err)
				return
			}
			if run.State.Final() && (run.Step == nil || !n.Runs.DeletedWithWorkflow(run.ID)) && !yield(node.BulkRun{ID: run.ID}, nil) {
				return
			}
		}
	}
	for batch, err := range n.Runs.DeleteBatches(ctx, selected, node.BulkSize{Total: f.Limit}) {
		if err != nil {
			return deleted, err
		}
		done, err := n.Runs.DeleteBatch(ctx, batch, unreadable)
		if deleted += done; err != nil {
			return deleted, err
		}
	}
	return deleted, node.IncompleteDeletion(corruption)
}

// Purge removes the data of deleted and expired runs from the files of every node, and
// waits for the nodes to finish. Without it, they do so within a day. Existing backups
// and the log archive are not changed. Deleted schedules keep their versions; see
// [Scheduler.PurgeSchedules].
//
// Each node rewrites its database and discards its Raft log, so call Purge once after a
// series of deletions. A node that is down meanwhile later needs a full copy of the data.
//
// Errors: [ErrOutcomeUnknown], naming the nodes, if some failed, did not respond or had
// not finished when ctx was done; they purge as soon as they can. [ErrFormatLevel].
func (s *Scheduler) Purge(ctx context.Context) (err error) {
	defer annotate(&err, "purge deleted data")
	if err := s.checkAsOwner(ctx); err != nil {
		return err
	}
	return componentsOf(s).node.Purge(ctx, store.Purge{})
}

// PurgeSchedules is like [Scheduler.Purge], but also erases the versions of all deleted
// schedules, which hold their inputs. Otherwise those last until retention removes them.
// A schedule that was declared keeps its versions, so that a rollback can restore it. Earlier
// deletions can no longer be undone with [Scheduler.UndoSchedules].
//
// It also erases the versions that a schedule inherited from a deleted one with its ID. That
// requires format level 7; below it, the error is [ErrFormatLevel] once the rest is purged.
func (s *Scheduler) PurgeSchedules(ctx context.Context) (err error) {
	defer annotate(&err, "purge deleted data and schedules")
	if err := s.checkAsOwner(ctx); err != nil {
		return err
	}

	// A failure with the reused IDs must not keep everything else in the files.
	reused := componentsOf(s).reconciler.ErasePredecessors(ctx)
	return cmp.Or(componentsOf(s).node.Purge(ctx, store.Purge{Schedules: true}), reused)
}

// An Erasure reports what [Scheduler.EraseTenant] did, or in a preview what it would do.
type Erasure struct {
	Schedules int  // deleted
	Versions  int  // of schedules, deleted; they hold the inputs
	Canceled  int  // runs
	Runs      int  // deleted, not counting the steps that went with them
	Settings  bool // the tenant's settings were deleted

	// Remaining groups what is left by its cause. It is empty if the erasure is complete.
	// The kinds are listed in https://github.com/escapement-go/scheduler/blob/main/docs/reference/retention.md.
	Remaining []struct {
		Kind     string   // such as "site_offline"
		Reason   string   // for people
		Count    int      // of schedules, runs or sites
		Examples []string // up to five of their IDs or names
		Pending  bool     // waiting may be enough
	}

	// UnpurgedSites names the sites whose files may still hold the tenant's deleted runs. Each
	// purges within a day of deleting them, or when [Scheduler.Purge] is called there.
	UnpurgedSites []string
}

// EraseTenant permanently deletes a tenant's undeclared schedules and their versions, cancels
// its runs, waits for their cleanup steps, and deletes the runs with their logs and their
// copies at sites. Last, it deletes the tenant's settings. A paused tenant is resumed so that
// its cleanup can run. The data leaves the nodes' files within a day, or with [Scheduler.Purge].
//
// It returns nil only if nothing is left, which includes an unknown tenant. It waits for
// unfinished runs until ctx is done, and for connected sites up to two minutes, but not for
// offline sites. It is safe to repeat. Stop enqueueing for the tenant first. Each call scans
// the history and the schedules.
//
// Errors: [ErrConflict] if something remains, which the result lists; [ErrInvalid] if name is
// "" or [AnyTenant]; [ErrFormatLevel]; the common write errors listed in the package
// documentation. After any error, the counts cover the work done.
func (s *Scheduler) EraseTenant(ctx context.Context, name string) (_ Erasure, err error) {
	defer annotate(&err, "erase tenant %q", name)
	if err := s.checkAsOwner(ctx); err != nil {
		return Erasure{}, err
	}
	result, err := newEraser(s, name).Erase(ctx)
	return Erasure(result), err
}

// PreviewErasure counts the data that [Scheduler.EraseTenant] would delete, and the data that would remain
// although it waits. It changes nothing. Its errors are the same, except for [ErrConflict].
func (s *Scheduler) PreviewErasure(ctx context.Context, name string) (_ Erasure, err error) {
	defer annotate(&err, "preview the erasure of tenant %q", name)
	if err := s.checkAsOwner(ctx); err != nil {
		return Erasure{}, err
	}
	result, err := newEraser(s, name).Preview(ctx)
	return Erasure(result), err
}

func newEraser(s *Scheduler, tenant string) *erasure.Eraser {
	return &erasure.Eraser{Node: componentsOf(s).node, Schedules: componentsOf(s).reconciler, Tenant: tenant}
}
