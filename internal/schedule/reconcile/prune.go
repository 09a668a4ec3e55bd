package reconcile

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/attention"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/store"
)

// An orphanedSchedule is stored, but no longer declared by its owner.
type orphanedSchedule struct {
	sc    *store.Schedule
	owner *DeclaredSchedules
}

// findUndeclared returns the stored schedules that their application no longer
// declares, sorted by ID. sets holds the current declarations. It ignores schedules
// created manually, by another application, or by a newer application version.
func findUndeclared(all iter.Seq[*store.Schedule], sets ...*DeclaredSchedules) (list []orphanedSchedule) {
	declared := make(map[string]bool)
	for _, set := range sets {
		for _, d := range set.Definitions {
			declared[d.Schedule.ID] = true
		}
	}

	for sc := range all {
		if sc.Declared == 0 || declared[sc.ID] { // created manually, or still declared
			continue
		}

		var owner *DeclaredSchedules
		for _, set := range sets {
			if sc.App == set.Owner && sc.Gen <= set.Generation && (owner == nil || set.Prune) {
				owner = set
			}
		}
		if owner != nil {
			list = append(list, orphanedSchedule{sc, owner})
		}
	}

	slices.SortFunc(list, func(a, b orphanedSchedule) int { return cmp.Compare(a.sc.ID, b.sc.ID) })
	return list
}

const pruneRetryInterval = 10 * time.Second

// prune handles schedules that were removed from the code or the schedule files. It
// deletes them if the declaring application enabled pruning, and otherwise logs them.
// While any node runs an older application version, deletion waits in the background.
func (r *Reconciler) prune(ctx context.Context, files *DeclaredSchedules) error {
	if r.cancelPrune != nil {
		r.cancelPrune() // superseded by the new files
	}
	r.trackPruned(files.Owner)

	sources := newCachedSources(r.cfg.Sources)
	deferred, err := r.pruneOnce(ctx, files, sources, true)
	if err != nil || !deferred {
		return err
	}

	retryCtx, stop := context.WithCancel(context.WithoutCancel(ctx))
	r.cancelPrune = stop
	r.node.Go(func(nodeCtx context.Context) {
		defer context.AfterFunc(nodeCtx, stop)()
		for (deferred || err != nil) && clock.Sleep(retryCtx, pruneRetryInterval) {
			deferred, err = r.pruneOnce(retryCtx, files, sources, false)
		}
	})
	return nil
}

const maxUndeclaredWarnings = 20

// pruneOnce deletes or logs undeclared schedules, and reports whether a deletion
// was deferred and must be retried.
func (r *Reconciler) pruneOnce(ctx context.Context, files *DeclaredSchedules, sources []*cachedScheduleFile, warn bool) (deferred bool, err error) {
	olderNodeRunning := r.olderNodeRunning()

	stored := slices.Collect(r.declaredSchedules())
	if warn {
		r.warnOfNewer(findNewer(stored, r.cfg.InCode(), files))
	}

	deletes := func(o orphanedSchedule) bool { return !r.cfg.unprunable[o.sc.ID] && r.deletes(files, o) }
	list := findUndeclared(slices.Values(stored), r.cfg.InCode(), files)
	if (len(sources) > 0 || r.cfg.File != "") && slices.ContainsFunc(list, deletes) {
		if list, err = r.confirmUndeclared(ctx, list, sources); err != nil {
			return true, nil // delete nothing on incomplete input; watchFiles reports the error
		}
	}

	var ids []string
	var pruned []prunedSchedule
	defer func() { r.recordPruned(ctx, pruned) }()
	for _, orphan := range list {
		if !deletes(orphan) {
			if r.takenOver(orphan.sc) {
				continue
			}
			ids = append(ids, orphan.sc.ID)
			if warn && !r.cfg.Authoritative && orphan.sc.Next != 0 && !orphan.sc.Paused && len(ids) <= maxUndeclaredWarnings {
				r.log.Warn("schedule is no longer declared but is still active; delete it, or set prune: true in a schedule file (in Go, WithPrune)", keyScheduleID, orphan.sc.ID)
			}
			continue
		}
		if olderNodeRunning && orphan.owner.Owner == r.cfg.App {
			deferred = true
			continue
		}

		remove := &store.DeleteSchedule{ID: orphan.sc.ID, App: orphan.owner.Owner, Gen: orphan.owner.Generation}
		err := r.node.Replica.Call(ctx, store.Command{Kind: store.KindDeleteSchedule, Delete: remove})
		switch {
		case err == nil:
			pruned = append(pruned, prunedSchedule{ID: remove.ID, App: remove.App, Generation: remove.Gen, Paused: orphan.sc.Paused})
			r.log.Info("schedule deleted because it is no longer declared", keyScheduleID, orphan.sc.ID)
			if r.cfg.Authoritative {
				r.deleted.Store(orphan.sc.ID, orphan.sc)
			}
		case !errors.Is(err, store.ErrNotFound) && !errors.Is(err, store.ErrConflict): // ignore concurrent deletions and declarations
			return deferred, fmt.Errorf("delete schedule %q: %w", orphan.sc.ID, err)
		}
	}
	r.undeclared.Store(&ids)
	return deferred, nil
}

// olderNodeRunning reports whether any node runs an older version of this application.
func (r *Reconciler) olderNodeRunning() bool {
	for session := range node.Walk(r.node, (*store.State).Sessions) {
		if !session.Ended && session.App == r.cfg.App && session.Gen < r.cfg.Generation {
			return true
		}
	}
	return false
}

// confirmUndeclared rereads the schedule files and returns the schedules in list
// that are still undeclared. This avoids deleting a schedule that another node has
// just added from a newer version of a file.
func (r *Reconciler) confirmUndeclared(ctx context.Context, list []orphanedSchedule, sources []*cachedScheduleFile) ([]orphanedSchedule, error) {
	if err := refreshSources(ctx, sources); err != nil {
		return nil, err
	}
	files, err := r.cfg.ReadFiles(r.cfg.File, sources...)
	if err != nil {
		return nil, err
	}
	return findUndeclared(func(yield func(*store.Schedule) bool) {
		for _, orphan := range list {
			if !yield(orphan.sc) {
				return
			}
		}
	}, r.cfg.InCode(), files), nil
}

// declaredSchedules yields the stored schedules that were defined in code or schedule
// files, in any order. There may be millions of others, so it does not decode those.
func (r *Reconciler) declaredSchedules() iter.Seq[*store.Schedule] {
	return r.node.Replica.SchedulesOf(r.node.Replica.Attention().With(attention.Declared))
}
