package reconcile

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/store"
)

// errNewerRelease defers the creation of a schedule that a newer release has dropped or
// may have renamed.
var errNewerRelease = errors.New("not created, because a newer release")

// findNewer returns the schedules in stored that a newer release of their application
// declared and that sets do not, sorted by ID.
func findNewer(stored []*store.Schedule, sets ...*DeclaredSchedules) (list []*store.Schedule) {
	declared, generations := make(map[string]bool), make(map[string]uint64)
	for _, set := range sets {
		generations[set.Owner] = max(generations[set.Owner], set.Generation)
		for _, d := range set.Definitions {
			declared[d.Schedule.ID] = true
		}
	}
	for _, sc := range stored {
		if own, ok := generations[sc.App]; ok && sc.Gen > own && !declared[sc.ID] {
			list = append(list, sc)
		}
	}
	slices.SortFunc(list, func(a, b *store.Schedule) int { return cmp.Compare(a.ID, b.ID) })
	return list
}

// warnOfNewer logs the active ones among the results of [findNewer]. After a rollback,
// they keep firing.
func (r *Reconciler) warnOfNewer(newer []*store.Schedule) {
	warnings := 0
	for _, sc := range newer {
		if sc.Next != 0 && !sc.Paused && warnings < maxUndeclaredWarnings {
			warnings++
			r.log.Warn("schedule of a newer generation stays active; to roll back, raise the generation number", keyScheduleID, sc.ID)
		}
	}
}

// findWithheld returns an [errNewerRelease], by ID, for each of defs that must not be created.
//
// While a newer release is running, an older one creates nothing: the newer one has
// already pruned, and would not do so again. Once it is gone, this is a rollback.
//
// An older release cannot delete a newer one's schedules, so recreating one that was renamed
// would run it under both names. A rename is not recorded. Any schedule that only the newer
// release declares may be the successor if it runs the same task. A paused successor counts:
// pausing it must not start its predecessor.
func (r *Reconciler) findWithheld(ctx context.Context, defs []*ScheduleDefinition) (map[string]error, error) {
	if len(defs) == 0 || defs[0].Schedule.App == "" {
		return nil, nil
	}
	if !r.node.Replica.SingleNode() {
		if err := r.node.Replica.AwaitAllWrites(ctx); err != nil { // the local state may predate the rename
			return nil, err
		}
	}
	missing := slices.DeleteFunc(slices.Clone(defs), func(d *ScheduleDefinition) bool { return r.stored(d.Schedule.ID) != nil })
	if len(missing) == 0 {
		return nil, nil
	}

	declaring := &DeclaredSchedules{Owner: defs[0].Schedule.App, Generation: defs[0].Schedule.Gen, Definitions: defs}
	withheld := make(map[string]error)
	if declaring.Owner == r.cfg.App && r.newerNodeRunning() {
		for _, d := range missing {
			withheld[d.Schedule.ID] = fmt.Errorf("%w that is running has dropped or renamed it; to roll back, raise the generation", errNewerRelease)
		}
		return withheld, nil
	}

	newer := findNewer(slices.Collect(r.declaredSchedules()), declaring)
	if len(newer) == 0 {
		return nil, nil
	}

	// Code and files can have different generations. An unreadable file only defers more.
	newer = findNewer(newer, declaring, r.cfg.InCode(), r.readableFiles(ctx))

	for _, d := range missing {
		i := slices.IndexFunc(newer, func(sc *store.Schedule) bool { return sc.Spec.Task == d.Schedule.Spec.Task })
		if i >= 0 {
			withheld[d.Schedule.ID] = fmt.Errorf("%w may have renamed it to %q; to roll back, raise the generation above %d, or delete that schedule", errNewerRelease, newer[i].ID, newer[i].Gen)
		}
	}
	return withheld, nil
}

// readableFiles returns the schedules of the files and sources that can be read now.
func (r *Reconciler) readableFiles(ctx context.Context) *DeclaredSchedules {
	sources := newCachedSources(r.cfg.Sources)
	_ = refreshSources(ctx, sources)
	files, _ := r.cfg.ReadFiles(r.cfg.File, sources...)
	return files
}

// newerNodeRunning reports whether any node or worker runs a newer release of this application.
func (r *Reconciler) newerNodeRunning() bool {
	for session := range node.Walk(r.node, (*store.State).Sessions) {
		if !session.Ended && session.App == r.cfg.App && session.Gen > r.cfg.Generation {
			return true
		}
	}
	return false
}
