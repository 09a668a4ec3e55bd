package reconcile

import (
	"context"
	"slices"

	"github.com/escapement-go/scheduler/store"
)

// The state machine restores a pruned schedule that is declared again. This file decides
// whether it returns paused.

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
