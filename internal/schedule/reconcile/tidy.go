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

// A forgottenSchedule was declared by an owner, who does not do so any more.
type forgottenSchedule struct {
	sc *store.Schedule
	by *Set
}

// forgotten returns, by ID, the schedules that the owner of some sets has declared before, in no later generation, and
// that none of the sets has now.
func forgotten(all iter.Seq[*store.Schedule], now ...*Set) (list []forgottenSchedule) {
	declared := make(map[string]bool)
	for _, set := range now {
		for _, d := range set.Definitions {
			declared[d.Schedule.ID] = true
		}
	}

	for sc := range all {
		if sc.Declared == 0 || declared[sc.ID] { // it was made by hand, or stands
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

// tidyEvery is how often a node looks if the nodes of an earlier release are gone.
const tidyEvery = 10 * time.Second

// tidy deletes, or logs, the schedules that are no longer declared, in code or in the files. While nodes of an earlier
// release still run, which declare these schedules, it goes on until they are gone or the files change.
func (k *Keeper) tidy(ctx context.Context, files *Set) error {
	if k.untidy != nil {
		k.untidy() // the files have changed meanwhile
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

// maxForgotten is how many lines the log gets about schedules that are no longer declared.
const maxForgotten = 20

// tidyNow is one try of tidy. It reports whether another one has to come later.
func (k *Keeper) tidyNow(ctx context.Context, files *Set, sources []*voice, tell bool) (later bool, err error) {
	old := false // there are nodes of an earlier release
	for ses := range node.Walk(k.node, (*store.State).Sessions) {
		old = old || !ses.Ended && ses.App == k.cfg.App && ses.Gen < k.cfg.Generation
	}

	list := forgotten(k.declaredBefore(), k.cfg.InCode(), files)
	if (len(sources) > 0 || k.cfg.File != "") && slices.ContainsFunc(list, func(f forgottenSchedule) bool { return f.by.Prune }) {
		if list, err = k.stillForgotten(ctx, list, sources); err != nil {
			return true, nil //nolint:nilerr // nothing is deleted unless all of them answer; who follows the files says what is wrong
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
		case !errors.Is(err, store.ErrNotFound) && !errors.Is(err, store.ErrConflict): // otherwise it was deleted, or declared, meanwhile
			return later, fmt.Errorf("delete schedule %q: %w", f.sc.ID, err)
		}
	}
	k.forgotten.Store(&ids)
	return later, nil
}

// stillForgotten asks the sources and reads the files once more for schedules that they have not declared. Another node may have heard of one
// after this node has looked, and have made it since.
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

// declaredBefore yields the schedules that were declared at some time, in no order. There may be a million others, of which no
// record is made.
func (k *Keeper) declaredBefore() iter.Seq[*store.Schedule] {
	return func(yield func(*store.Schedule) bool) {
		for p := range node.Walk(k.node, (*store.State).Schedules) {
			if p.Declared() && !yield(p.Schedule()) {
				return
			}
		}
	}
}
