package reconcile

import (
	"context"
	"errors"
	"time"

	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/format"
	nodeerr "github.com/escapement-go/scheduler/internal/node/nodeerr"
	"github.com/escapement-go/scheduler/store"
)

// StopTicks commits a command that pauses or deletes a schedule. Ticks are dispatched
// slightly early, so one may already be in flight. StopTicks then sleeps until that
// tick is due, so that the schedule never fires after StopTicks returns.
func (r *Reconciler) StopTicks(ctx context.Context, c store.Command) error {
	res, err := r.node.Replica.Propose(ctx, c)
	if err != nil {
		return err
	}
	if err := nodeerr.ResultError(res); err != nil || res.N == 0 {
		return err
	}

	clock.Sleep(ctx, time.Duration(res.N)) // the command is committed even if ctx is done
	return nil
}

// stopCommand returns the command for [Pause], [Resume] or [Delete]. guard may be nil.
func stopCommand(action Action, id string, guard *store.ScheduleGuard) store.Command {
	if action == Delete {
		return store.Command{Kind: store.KindDeleteSchedule, Delete: &store.DeleteSchedule{ID: id}, Guard: guard}
	}
	return store.Command{Kind: store.KindPauseSchedule, Pause: &store.PauseSchedule{ID: id, Paused: action == Pause}, Guard: guard}
}

// ChangeSelected pauses, resumes or deletes a schedule that a filter selected. It returns
// [store.ErrConflict] if the schedule has since been declared, or has moved to another task,
// queue or tenant, where the filter or the caller's rights may not reach. Unless operation is
// zero, an [Undo] can revert a pause or deletion; see [Reconciler.RecordsOperations].
func (r *Reconciler) ChangeSelected(ctx context.Context, action Action, selected Subject, operation store.RunID) error {
	for {
		var sc *store.Schedule
		var spec *store.Spec
		var guardable bool
		r.node.Replica.View(func(st *store.State) {
			sc, guardable = st.Schedule(selected.Schedule), format.ManagedSchedules.Open(st)
			if sc != nil {
				spec = st.RunOptions(sc.Spec, 0)
			}
		})
		if sc == nil {
			return store.ErrNotFound
		}
		current := Subject{Schedule: sc.ID, Task: spec.Task, Queue: spec.Queue, Tenant: spec.Tenant}
		if sc.Declared != 0 || current != selected {
			return store.ErrConflict
		}

		var guard *store.ScheduleGuard
		if guardable {
			guard = &store.ScheduleGuard{ID: sc.ID, Version: sc.Version}
		}
		c := stopCommand(action, sc.ID, guard)
		c.Operation = operation
		if err := r.StopTicks(ctx, c); !r.raced(ctx, err, sc.ID, sc) {
			return err
		}
	}
}

// raced reports whether a guarded write failed with err because the schedule was no longer old.
func (r *Reconciler) raced(ctx context.Context, err error, id string, old *store.Schedule) bool {
	return errors.Is(err, store.ErrConflict) && r.node.Replica.AwaitOwnWrites(ctx) == nil && r.changedSince(id, old)
}
