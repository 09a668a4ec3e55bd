package reconcile

// This file holds the rules that [Config].Authoritative adds.

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/store"
)

// errAwaitsTask defers a schedule until a node or worker registers its task.
var errAwaitsTask = errors.New("add its command, start its worker or correct the name")

// Reload makes a running reconciler apply the schedule files again, even if they seem
// unchanged. It does not wait for that.
func (r *Reconciler) Reload() { r.reload.Store(true) }

// checkTasksKnown returns an [errAwaitsTask] if d has to wait for one of its tasks.
func (r *Reconciler) checkTasksKnown(d *ScheduleDefinition) (err error) {
	if !r.cfg.Authoritative {
		return nil
	}
	r.node.Replica.View(func(st *store.State) { err = d.checkTasks(st.KnownTask) })
	if err != nil {
		r.awaiting[d.Schedule.ID] = d
		return fmt.Errorf("%w; %w", err, errAwaitsTask)
	}
	return nil
}

// taskArrived reports whether a schedule that waited for its tasks can be stored now.
// It must be built again first, with their defaults.
func (r *Reconciler) taskArrived() (arrived bool) {
	for _, d := range r.awaiting {
		r.node.Replica.View(func(st *store.State) { arrived = arrived || d.checkTasks(st.KnownTask) == nil })
	}
	return arrived
}

func (s *DeclaredSchedules) trackedFile() node.TrackedFile {
	return node.TrackedFile{Name: "schedules/" + s.Owner, Shared: true}
}

// recordVersion tells the cluster which version of the files this node has, and decides
// which schedules they delete without "prune: true".
//
// A schedule that was removed from this node's copy is always deleted. Any other may come
// from another node's copy, or from a worker of the application that the files name as
// their owner, so it is deleted only if neither is possible.
func (r *Reconciler) recordVersion(ctx context.Context, set *DeclaredSchedules) error {
	if !r.cfg.Authoritative {
		return nil
	}
	everywhere, err := r.node.Files.Record(ctx, set.trackedFile(), set.digest)
	if err != nil {
		return fmt.Errorf("compare them with the copies of other nodes: %w", err)
	}
	r.loaded.Store(set)

	if !set.keepsRemoved {
		set.prunesAll = everywhere && set.Owner == r.cfg.App
		set.previous = r.fileIDs
	}
	return nil
}

// newerFilesOn returns the node that has loaded a newer version of the schedule files, if any.
func (r *Reconciler) newerFilesOn() string {
	set := r.loaded.Load()
	if set == nil {
		return ""
	}
	return r.node.Files.NewerOn(set.trackedFile(), set.digest)
}

// deletes reports whether the files s delete an orphan, explicitly or by default.
func (s *DeclaredSchedules) deletes(o orphanedSchedule) bool {
	return o.owner.Prune || o.sc.App == s.Owner && (s.prunesAll || s.previous[o.sc.ID])
}

func (s *DeclaredSchedules) ids() map[string]bool {
	ids := make(map[string]bool, len(s.Definitions))
	for _, d := range s.Definitions {
		ids[d.Schedule.ID] = true
	}
	return ids
}

// prunedWhilePaused returns the record of a missing schedule that was paused when the files
// dropped it. It must return paused, or a half-written or misplaced file would resume it.
func (r *Reconciler) prunedWhilePaused(id string) (_ prunedSchedule, ok bool) {
	if !r.cfg.Authoritative || r.stored(id) != nil {
		return prunedSchedule{}, false
	}
	list, _ := r.loadPruned()
	if i := slices.IndexFunc(list, func(p prunedSchedule) bool { return p.ID == id && p.Paused }); i >= 0 {
		return list[i], true
	}
	return prunedSchedule{}, false
}

// cancelStranded cancels the waiting runs of deleted schedules once their task is deleted
// too. They would stay pending, and execute whenever a task of that name is added.
func (r *Reconciler) cancelStranded(ctx context.Context) {
	for id, value := range r.deleted.Range {
		sc := value.(*store.Schedule)
		var live []*store.Run
		r.node.Replica.View(func(st *store.State) {
			for _, id := range sc.Live {
				if run := st.LiveRun(id); run != nil {
					live = append(live, run)
				}
			}
		})
		if len(live) == 0 || r.stored(sc.ID) != nil {
			r.deleted.Delete(id)
			continue
		}
		for _, run := range live {
			if run.State != store.Running && !r.hasHandler(run.Spec.Task) {
				_ = r.node.Runs.Cancel(ctx, run.ID) // retried at the next poll
			}
		}
	}
}

// hasHandler reports whether any session, even a disconnected one, handles task.
func (r *Reconciler) hasHandler(task string) bool {
	for ses := range node.Walk(r.node, (*store.State).Sessions) {
		if !ses.Ended && slices.Contains(ses.Tasks, task) {
			return true
		}
	}
	return false
}

// describeDifferences reports the ways in which the cluster does not follow this node's files.
func (r *Reconciler) describeDifferences() (problems []health.Problem) {
	if newer := r.newerFilesOn(); newer != "" {
		return []health.Problem{health.SchedulesOutdated.New("schedules", newer)}
	}
	undeclared := r.undeclared.Load()
	if !r.cfg.Authoritative || undeclared == nil || r.cfg.File == "" && !r.node.Replica.SingleNode() {
		return nil
	}
	if set := r.loaded.Load(); set != nil && set.keepsRemoved {
		return nil
	}
	for _, id := range *undeclared {
		if sc := r.stored(id); sc != nil && !sc.Paused && (sc.Next != 0 || len(sc.Live) > 0) {
			problems = append(problems, health.ScheduleUndeclared.New(id, id))
		}
	}
	return health.Summarize(problems, health.MoreUndeclared)
}
