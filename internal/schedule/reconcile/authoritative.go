package reconcile

// This file holds the rules that [Config].Authoritative adds.

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/escapement-go/scheduler/internal/format"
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

// recordVersion tells the cluster which version of the files and of each schedule this
// node has, and decides which schedules the files may delete.
func (r *Reconciler) recordVersion(ctx context.Context, set *DeclaredSchedules) error {
	if !r.cfg.Authoritative {
		return nil
	}
	files, err := r.node.Files.Record(ctx, node.TrackedFile{Name: "schedules/" + set.Owner, Shared: true}, set.digest)
	if err == nil {
		err = r.recordEntries(ctx, set, files)
	}
	if err != nil {
		return fmt.Errorf("record their version: %w", err)
	}
	set.status, set.previous = &files, r.fileIDs
	r.loaded.Store(set)
	return nil
}

// applyPaused pauses or resumes a schedule after an edit of its paused field.
func (r *Reconciler) applyPaused(ctx context.Context, d *ScheduleDefinition) error {
	sc := &d.Schedule
	stored := r.stored(sc.ID)
	if stored == nil {
		r.recordPauseEdit(ctx, sc)
		return nil
	}
	if stored.App == sc.App && stored.Gen > sc.Gen {
		return nil
	}
	return r.node.Replica.Call(ctx, store.Command{Kind: store.KindPauseSchedule, Pause: &store.PauseSchedule{ID: sc.ID, Paused: sc.Paused}})
}

// newerOn returns the node that has changed or removed the schedule d since this version
// of it, if any.
func (r *Reconciler) newerOn(d *ScheduleDefinition) string {
	if !r.cfg.Authoritative {
		return ""
	}
	if newest := r.entry(d.Schedule.App, d.Schedule.ID).newest(); newest.Digest != d.fileEntry().Digest {
		return newest.Node
	}
	return ""
}

// withoutOutdated returns defs without those that another node has a newer version of.
func (r *Reconciler) withoutOutdated(defs []*ScheduleDefinition) []*ScheduleDefinition {
	return slices.DeleteFunc(slices.Clone(defs), func(d *ScheduleDefinition) bool {
		newer := r.newerOn(d)
		if newer != "" {
			r.log.Warn("schedule ignored because another node has loaded a newer version", keyScheduleID, d.Schedule.ID, keyPeer, newer)
			delete(r.awaiting, d.Schedule.ID)
		}
		return newer != ""
	})
}

// declaredOnMember reports whether the files of any member have a schedule that has not
// been removed since.
func (r *Reconciler) declaredOnMember(sc *store.Schedule) bool {
	_, members := r.members()
	h := r.entry(sc.App, sc.ID)
	return !h.removed() && slices.ContainsFunc(members, h.declaredOn)
}

// deletes reports whether the files s delete an orphan, explicitly or by default.
//
// By default, authoritative files delete a schedule that was removed from them. Any other
// may come from a node that has not recorded its files yet, or from a worker of the
// application that the files name as their owner, so it is deleted only if neither is possible.
// A schedule that a person defined last is never deleted by default.
func (r *Reconciler) deletes(s *DeclaredSchedules, o orphanedSchedule) bool {
	if s.status == nil || o.sc.App != s.Owner {
		return o.owner.Prune
	}
	if r.declaredOnMember(o.sc) {
		return false
	}

	removed := r.entry(s.Owner, o.sc.ID).removed()
	switch {
	case o.owner.Prune:
		return removed || s.status.Newest
	case s.keepsRemoved, r.definedManually(o.sc, removed):
		return false
	case s.Owner != r.cfg.App:
		return s.previous[o.sc.ID]
	}
	return removed || s.status.Newest && s.status.Everywhere
}

// takenOver reports whether a person manages a schedule that had left the files before any
// node recorded them. It then counts as created manually.
func (r *Reconciler) takenOver(sc *store.Schedule) bool {
	return r.cfg.Authoritative && len(r.entry(sc.App, sc.ID).Versions) == 0 && r.definedManually(sc, false)
}

// definedManually reports whether the last definition of a once declared schedule came
// from the console or the API, or may have. removed means that a node has recorded its
// removal from the files.
func (r *Reconciler) definedManually(sc *store.Schedule, removed bool) bool {
	asDeclared := sc.Declared == declarationSum(sc, sc, nil)
	if asDeclared && removed {
		return false
	}
	versions, err := r.Versions(sc.ID)
	if err != nil || len(versions) == 0 {
		return true
	}

	// The hash misses a person's copy of the declaration, and never matches after a canary.
	last := versions[len(versions)-1]
	byOwner := strings.HasPrefix(last.Author, sc.App+"/") // see [node.AppAuthor]
	canary := sc.Canary != nil || last.Trial != ""
	return !byOwner || !asDeclared && !canary
}

func (s *DeclaredSchedules) ids() map[string]bool {
	ids := make(map[string]bool, len(s.Definitions))
	for _, d := range s.Definitions {
		ids[d.Schedule.ID] = true
	}
	return ids
}

// trackPruned makes [Reconciler.cancelStranded] cover the schedules of owner that were
// pruned before a restart, or by another node.
func (r *Reconciler) trackPruned(owner string) {
	if !r.cfg.Authoritative {
		return
	}
	for _, p := range r.loadPruned() {
		sc := r.tombstone(p.ID)
		if sc != nil && sc.Pruned != nil && sc.App == owner {
			r.deleted.Store(sc.ID, sc)
		}
	}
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

// describeOutdated reports the first schedule in this node's files that is ignored,
// once the newer version has had time to arrive.
func (r *Reconciler) describeOutdated() []health.Problem {
	if set := r.loaded.Load(); set != nil {
		for _, d := range set.Definitions {
			newer := r.newerOn(d)
			if newer != "" && !r.node.Files.RollingOut(r.entry(set.Owner, d.Schedule.ID).changed) {
				return []health.Problem{health.SchedulesOutdated.New("schedules", d.Schedule.ID, newer)}
			}
		}
	}
	return nil
}

// describeUndeclared reports the active schedules that no node's files declare.
func (r *Reconciler) describeUndeclared() (problems []health.Problem) {
	undeclared := r.undeclared.Load()
	if !r.cfg.Authoritative || undeclared == nil || r.cfg.File == "" && !r.node.Replica.SingleNode() {
		return nil
	}
	if set := r.loaded.Load(); set != nil && set.keepsRemoved {
		return nil
	}
	if !r.node.Replica.SingleNode() && !format.SessionUpdates.Open(r.node.Replica) {
		return nil // nodes of releases without reloading do not record their files
	}
	for _, id := range *undeclared {
		if sc := r.stored(id); sc != nil && !sc.Paused && (sc.Next != 0 || len(sc.Live) > 0) && !r.declaredOnMember(sc) {
			problems = append(problems, health.ScheduleUndeclared.New(id, id))
		}
	}
	return health.Summarize(problems, health.MoreUndeclared)
}
