package reconcile

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/store"
)

// An orphanedSchedule is stored, but no longer declared by its owner.
type orphanedSchedule struct {
	sc    *store.Schedule
	owner *DeclaredSchedules
}

// findUndeclared returns the stored schedules that their application no longer
// declares, sorted by ID. now holds the current declarations. It ignores schedules
// created manually, by another application, or by a newer application version.
func findUndeclared(all iter.Seq[*store.Schedule], now ...*DeclaredSchedules) (list []orphanedSchedule) {
	declared := make(map[string]bool)
	for _, set := range now {
		for _, d := range set.Definitions {
			declared[d.Schedule.ID] = true
		}
	}

	for sc := range all {
		if sc.Declared == 0 || declared[sc.ID] { // created manually, or still declared
			continue
		}

		var by *DeclaredSchedules
		for _, set := range now {
			if sc.App == set.Owner && sc.Gen <= set.Generation && (by == nil || set.Prune) {
				by = set
			}
		}
		if by != nil {
			list = append(list, orphanedSchedule{sc, by})
		}
	}

	slices.SortFunc(list, func(a, b orphanedSchedule) int { return cmp.Compare(a.sc.ID, b.sc.ID) })
	return list
}

const pruneRetryInterval = 10 * time.Second

// prune deletes or logs schedules that are no longer declared. While nodes run an
// older application version, deletion is deferred and retried in the background.
func (r *Reconciler) prune(ctx context.Context, files *DeclaredSchedules) error {
	if r.cancelPrune != nil {
		r.cancelPrune() // superseded by the new files
	}
	sources := newCachedSources(r.cfg.Sources)
	deferred, err := r.pruneOnce(ctx, files, sources, true)
	if err != nil || !deferred {
		return err
	}

	waiting, stop := context.WithCancel(context.WithoutCancel(ctx))
	r.cancelPrune = stop
	r.node.Go(func(nodeCtx context.Context) {
		defer context.AfterFunc(nodeCtx, stop)()
		pause := time.NewTicker(pruneRetryInterval)
		defer pause.Stop()
		for deferred || err != nil {
			select {
			case <-waiting.Done():
				return
			case <-pause.C:
			}
			deferred, err = r.pruneOnce(waiting, files, sources, false)
		}
	})
	return nil
}

const maxUndeclaredWarnings = 20

// pruneOnce deletes or logs undeclared schedules, and reports whether a deletion
// was deferred and must be retried.
func (r *Reconciler) pruneOnce(ctx context.Context, files *DeclaredSchedules, sources []*cachedScheduleFile, warn bool) (deferred bool, err error) {
	old := false // a node of an older generation is running
	for ses := range node.Walk(r.node, (*store.State).Sessions) {
		old = old || !ses.Ended && ses.App == r.cfg.App && ses.Gen < r.cfg.Generation
	}

	list := findUndeclared(r.declaredSchedules(), r.cfg.InCode(), files)
	if (len(sources) > 0 || r.cfg.File != "") && slices.ContainsFunc(list, func(f orphanedSchedule) bool { return f.owner.Prune }) {
		if list, err = r.confirmUndeclared(ctx, list, sources); err != nil {
			return true, nil //nolint:nilerr // delete nothing on incomplete input; watchFiles reports the error
		}
	}

	var ids []string
	for _, f := range list {
		if !f.owner.Prune {
			ids = append(ids, f.sc.ID)
			if warn && f.sc.Next != 0 && !f.sc.Paused && len(ids) <= maxUndeclaredWarnings {
				r.log.Warn("schedule is no longer declared but is still active; remove it with DeleteSchedule or WithPrune", keyScheduleID, f.sc.ID)
			}
			continue
		}
		if old && f.owner.Owner == r.cfg.App {
			deferred = true
			continue
		}

		remove := &store.DeleteSchedule{ID: f.sc.ID, App: f.owner.Owner, Gen: f.owner.Generation}
		err := r.node.Replica.Call(ctx, store.Command{Kind: store.KindDeleteSchedule, Delete: remove})
		switch {
		case err == nil:
			r.log.Info("schedule deleted because it is no longer declared", keyScheduleID, f.sc.ID)
		case !errors.Is(err, store.ErrNotFound) && !errors.Is(err, store.ErrConflict): // ignore concurrent deletions and declarations
			return deferred, fmt.Errorf("delete schedule %q: %w", f.sc.ID, err)
		}
	}
	r.undeclared.Store(&ids)
	return deferred, nil
}

// confirmUndeclared rereads the schedule files and returns the schedules in list
// that are still undeclared. This avoids deleting a schedule that another node has
// just added from a newer version of a file.
func (r *Reconciler) confirmUndeclared(ctx context.Context, list []orphanedSchedule, sources []*cachedScheduleFile) ([]orphanedSchedule, error) {
	if err := refreshSources(ctx, sources); err != nil {
		return nil, err
	}
	now, err := r.cfg.ReadFiles(r.cfg.File, sources...)
	if err != nil {
		return nil, err
	}
	return findUndeclared(func(yield func(*store.Schedule) bool) {
		for _, f := range list {
			if !yield(f.sc) {
				return
			}
		}
	}, r.cfg.InCode(), now), nil
}

// declaredSchedules yields the stored schedules that came from declarations, in
// unspecified order. It avoids materializing the rest, which may be millions.
func (r *Reconciler) declaredSchedules() iter.Seq[*store.Schedule] {
	return func(yield func(*store.Schedule) bool) {
		for p := range node.Walk(r.node, (*store.State).Schedules) {
			if p.Declared() && !yield(p.Schedule()) {
				return
			}
		}
	}
}
