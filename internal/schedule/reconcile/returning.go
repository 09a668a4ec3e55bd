package reconcile

import (
	"bytes"
	"context"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/store"
)

// The state machine restores a pruned schedule that is declared again. This file decides
// whether it returns paused, and whether it catches up.

func (r *Reconciler) tombstone(id string) (sc *store.Schedule) {
	r.node.Replica.View(func(st *store.State) { sc = st.DeletedSchedule(id) })
	return sc
}

// startsPaused reports whether sc must be paused if declaring it creates or restores it.
// An operator's pause or resume outlasts the gap, unless the paused field was edited.
func (r *Reconciler) startsPaused(sc *store.Schedule) bool {
	recorded := r.recordedPause(sc.ID)
	if recorded.PauseEdited {
		return recorded.Paused
	}

	old := r.tombstone(sc.ID)
	_, elapsed := r.node.Replica.Now()
	if !old.Restorable(elapsed) || old.App != sc.App {
		return sc.Paused || recorded.Paused
	}
	if old.Declaration != nil && r.cfg.ChangesPause(old, sc) {
		return sc.Paused
	}
	resumed := old.Pause.To != 0
	return old.Paused || sc.Paused && !resumed
}

// recordedPause returns the record of a schedule that authoritative files have dropped and
// that is still missing, or the zero value. It keeps a pause beyond the first hour.
func (r *Reconciler) recordedPause(id string) prunedSchedule {
	if !r.cfg.Authoritative || r.stored(id) != nil {
		return prunedSchedule{}
	}
	list := r.loadPruned()
	if i := slices.IndexFunc(list, func(p prunedSchedule) bool { return p.ID == id }); i >= 0 {
		return list[i]
	}
	return prunedSchedule{}
}

// recordPauseEdit notes an edit of the paused field of a schedule that is missing.
func (r *Reconciler) recordPauseEdit(ctx context.Context, sc *store.Schedule) {
	p := r.recordedPause(sc.ID)
	p.ID, p.Paused, p.PauseEdited = sc.ID, sc.Paused, true
	r.recordPruned(ctx, []prunedSchedule{p})
}

// findRenamedBack returns the IDs of the returning schedules in defs that ran under another
// ID while they were pruned. Catching up would repeat those ticks.
func (r *Reconciler) findRenamedBack(ctx context.Context, defs []*ScheduleDefinition) map[string]bool {
	wall, elapsed := r.node.Replica.Now()
	var returning []*store.Schedule
	for _, d := range defs {
		if old := r.tombstone(d.Schedule.ID); old.Restorable(elapsed) {
			returning = append(returning, old)
		}
	}
	if len(returning) == 0 {
		return nil
	}

	renamed := make(map[string]bool)
	dropped := r.droppedSchedules(ctx, defs)
	for _, old := range returning {
		prunedAt := wall - (elapsed - old.Deleted)
		renamed[old.ID] = slices.ContainsFunc(dropped, func(other *store.Schedule) bool {
			since := selectClock(other.Trigger.TickClock(), prunedAt, old.Deleted)
			ticked := slices.ContainsFunc(other.Decided, func(s store.Span) bool { return s.To > max(since, s.From) })
			return ticked && other.Fired > 0 && sameJob(old, other, prunedAt)
		})
	}
	return renamed
}

// droppedSchedules returns the schedules and tombstones that the application of defs once
// declared, but no longer does.
func (r *Reconciler) droppedSchedules(ctx context.Context, defs []*ScheduleDefinition) []*store.Schedule {
	current := DeclaredSchedules{Definitions: slices.Concat(defs, r.cfg.Schedules, r.readableFiles(ctx).Definitions)}
	declared := current.ids()

	var all []*store.Schedule
	for sc := range node.Walk(r.node, (*store.State).ScheduleTombstones) {
		if sc.Declared != 0 { // a bulk deletion may leave millions of others
			all = append(all, sc)
		}
	}
	all = slices.AppendSeq(all, r.declaredSchedules())
	return slices.DeleteFunc(all, func(sc *store.Schedule) bool {
		return sc.Declared == 0 || sc.App != defs[0].Schedule.App || declared[sc.ID] || r.cfg.Authoritative && r.declaredOnMember(sc)
	})
}

// sameJob reports whether other looks like the pruned schedule old under another ID.
func sameJob(old, other *store.Schedule, prunedAt int64) bool {
	spec, input := other.Spec, other.Input
	if other.Pruned != nil {
		spec, input = other.Pruned.Spec, other.Pruned.Input
	}
	switch {
	case spec == nil: // it was deleted manually, which leaves only its trigger
	case !bytes.Equal(input, old.Pruned.Input), spec.Tenant != old.Pruned.Spec.Tenant:
		return false
	case spec.Task == old.Pruned.Spec.Task:
		return true
	}

	// The task may have been renamed too, as with WithCron, unless both IDs are long in use.
	recent := max(old.CreatedAt, other.CreatedAt) > prunedAt-int64(time.Hour)
	return recent && store.SameTrigger(&old.Trigger, &other.Trigger)
}
