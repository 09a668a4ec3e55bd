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

// An undeclaredSchedule is stored, but no longer declared by its owner.
type forgottenSchedule struct {
	sc *store.Schedule
	by *Set
}

// findUndeclared returns the schedules that a set's owner declared in the same or
// an earlier generation and that are now in no set, sorted by ID.
func forgotten(all iter.Seq[*store.Schedule], now ...*Set) (list []forgottenSchedule) {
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

		var by *Set
		for _, set := range now {
			if sc.App == set.Owner && sc.Gen <= set.Generation && (by == nil || set.Prune) {
				by = set
			}
		}
		if by != nil {
			list = append(list, forgottenSchedule{sc, by})
		}
	}

	slices.SortFunc(list, func(a, b forgottenSchedule) int { return cmp.Compare(a.sc.ID, b.sc.ID) })
	return list
}

const tidyEvery = 10 * time.Second

// prune deletes or logs schedules that are no longer declared. While nodes of an
// older generation are running, deletion is deferred and retried in the background.
func (k *Keeper) tidy(ctx context.Context, files *Set) error {
	if k.untidy != nil {
		k.untidy() // superseded by the new files
	}
	sources := voices(k.cfg.Sources)
	later, err := k.tidyNow(ctx, files, sources, true)
	if err != nil || !later {
		return err
	}

	waiting, stop := context.WithCancel(context.WithoutCancel(ctx))
	k.untidy = stop
	k.node.Go(func(works context.Context) {
		defer context.AfterFunc(works, stop)()
		pause := time.NewTicker(tidyEvery)
		defer pause.Stop()
		for later || err != nil {
			select {
			case <-waiting.Done():
				return
			case <-pause.C:
			}
			later, err = k.tidyNow(waiting, files, sources, false)
		}
	})
	return nil
}

const maxForgotten = 20

// pruneOnce makes one pass and reports whether another is needed.
func (k *Keeper) tidyNow(ctx context.Context, files *Set, sources []*voice, tell bool) (later bool, err error) {
	old := false // a node of an older generation is running
	for ses := range node.Walk(k.node, (*store.State).Sessions) {
		old = old || !ses.Ended && ses.App == k.cfg.App && ses.Gen < k.cfg.Generation
	}

	list := forgotten(k.declaredBefore(), k.cfg.InCode(), files)
	if (len(sources) > 0 || k.cfg.File != "") && slices.ContainsFunc(list, func(f forgottenSchedule) bool { return f.by.Prune }) {
		if list, err = k.stillForgotten(ctx, list, sources); err != nil {
			return true, nil //nolint:nilerr // delete nothing on incomplete input; watchFiles reports the error
		}
	}

	var ids []string
	for _, f := range list {
		if !f.by.Prune {
			ids = append(ids, f.sc.ID)
			if tell && f.sc.Next != 0 && !f.sc.Paused && len(ids) <= maxForgotten {
				k.log.Warn("schedule is no longer declared and still runs: DeleteSchedule, or scheduler.WithPrune()", keyScheduleID, f.sc.ID)
			}
			continue
		}
		if old && f.by.Owner == k.cfg.App {
			later = true
			continue
		}

		remove := &store.DeleteSchedule{ID: f.sc.ID, App: f.by.Owner, Gen: f.by.Generation}
		err := k.node.Replica.Call(ctx, store.Command{Kind: store.KindDeleteSchedule, Delete: remove})
		switch {
		case err == nil:
			k.log.Info("schedule is no longer declared, and deleted", keyScheduleID, f.sc.ID)
		case !errors.Is(err, store.ErrNotFound) && !errors.Is(err, store.ErrConflict): // ignore concurrent deletions and declarations
			return later, fmt.Errorf("delete schedule %q: %w", f.sc.ID, err)
		}
	}
	k.forgotten.Store(&ids)
	return later, nil
}

// confirmUndeclared rereads the files and sources and filters list again. Another
// node may have created a schedule from a newer version than this node had read.
func (k *Keeper) stillForgotten(ctx context.Context, list []forgottenSchedule, sources []*voice) ([]forgottenSchedule, error) {
	if err := askAll(ctx, sources); err != nil {
		return nil, err
	}
	now, err := k.cfg.ReadFiles(k.cfg.File, sources...)
	if err != nil {
		return nil, err
	}
	return forgotten(func(yield func(*store.Schedule) bool) {
		for _, f := range list {
			if !yield(f.sc) {
				return
			}
		}
	}, k.cfg.InCode(), now), nil
}

// declaredSchedules yields the stored schedules that came from declarations, in
// unspecified order. It avoids materializing the rest, which may be millions.
func (k *Keeper) declaredBefore() iter.Seq[*store.Schedule] {
	return func(yield func(*store.Schedule) bool) {
		for p := range node.Walk(k.node, (*store.State).Schedules) {
			if p.Declared() && !yield(p.Schedule()) {
				return
			}
		}
	}
}
