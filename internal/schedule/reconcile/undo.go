package reconcile

import (
	"context"
	"fmt"
	"iter"
	"slices"
	"sync"

	"github.com/escapement-go/scheduler/internal/format"
	nodeerr "github.com/escapement-go/scheduler/internal/node/nodeerr"
	"github.com/escapement-go/scheduler/internal/schedule/trigger"
	"github.com/escapement-go/scheduler/internal/schedule/triggereval"
	"github.com/escapement-go/scheduler/internal/storebridge"
	"github.com/escapement-go/scheduler/internal/storebridge/storeops"
	"github.com/escapement-go/scheduler/store"
)

// ErrNothingToUndo means that no schedule is paused or deleted by an operation.
var ErrNothingToUndo = fmt.Errorf("nothing is left to undo; the operation is unknown, changed nothing, was undone or is too old: %w", store.ErrNotFound)

// RecordsOperations reports whether the cluster can record a bulk change for an [Undo].
func (r *Reconciler) RecordsOperations() bool {
	return r.node.Replica.AtLevel(format.ScheduleUndo.Level())
}

// RequireUndo returns a [store.LevelError] unless [Reconciler.RecordsOperations] is true.
func (r *Reconciler) RequireUndo(ctx context.Context) error {
	return r.node.Replica.RequireLevel(ctx, format.ScheduleUndo.Level(), "undoing a bulk change of schedules")
}

// An Undo reverts one bulk pause or deletion. It reads only the replicated state, so
// any node can start or repeat it. It is safe for concurrent use.
type Undo struct {
	r         *Reconciler
	operation store.RunID

	mu      sync.Mutex // guards the fields below
	refused int
	example error
}

// Undo prepares to revert a bulk operation.
func (r *Reconciler) Undo(operation store.RunID) *Undo { return &Undo{r: r, operation: operation} }

// An UndoTarget is a schedule that is still paused or deleted by the operation.
type UndoTarget struct {
	Subject
	Deleted  bool
	Undoable bool // see [store.Schedule.Undoable]

	record *store.Schedule
}

// Targets yields the operation's schedules, in the order of [Reconciler.Outlines]. It fails
// only if ctx is done.
func (u *Undo) Targets(ctx context.Context) iter.Seq2[UndoTarget, error] {
	return func(yield func(UndoTarget, error) bool) {
		var selection storebridge.ScheduleSelection[store.State, store.ScheduleRef]
		u.r.node.Replica.View(func(st *store.State) {
			selection = storeops.Table.SelectSchedules(st, nil, u.operation)
		})
		for o, err := range u.r.outlinesOf(ctx, selection, false) {
			if err != nil {
				yield(UndoTarget{}, err)
				return
			}
			sc := o.Ref.Schedule()
			_, elapsed := u.r.node.Replica.LeaderNow()
			if !yield(UndoTarget{o.Subject, sc.Deleted != 0, sc.Undoable(elapsed), sc}, nil) {
				return
			}
		}
	}
}

// Revert resumes or restores one schedule. It returns [store.ErrNotFound] or
// [store.ErrConflict] if it left the schedule as it is, and the undo should continue. If the
// reason is not that someone has changed the schedule, [Undo.Err] reports it.
func (u *Undo) Revert(ctx context.Context, t UndoTarget) error {
	err := u.propose(ctx, &store.UndoSchedule{ID: t.Schedule, Operation: u.operation, Next: u.nextTick(t)})
	if paused := t.record.PausedBy; err == nil && t.Deleted && paused != nil && paused.Operation == u.operation && paused.Last == t.record.Last {
		err = u.propose(ctx, &store.UndoSchedule{ID: t.Schedule, Operation: u.operation}) // the operation paused it first
	}
	return err
}

func (u *Undo) propose(ctx context.Context, c *store.UndoSchedule) error {
	res, err := u.r.node.Replica.Propose(ctx, store.Command{Kind: store.KindUndoSchedule, Undo: c})
	if err != nil {
		return err
	}
	if res.Code == store.OK && res.N > 0 { // an earlier operation has deleted it too
		return store.ErrConflict
	}
	err = nodeerr.ResultError(res)
	if !slices.Contains([]store.Code{store.CodeQuota, store.CodeInvalid, store.CodeUnknownTask, store.CodeCycle}, res.Code) {
		return err
	}

	u.mu.Lock()
	defer u.mu.Unlock()
	u.refused++
	u.example = fmt.Errorf("%q: %w", c.ID, err)
	return store.ErrConflict
}

// nextTick returns the next tick of a deleted schedule whose calendar may have changed, or 0.
func (u *Undo) nextTick(t UndoTarget) int64 {
	sc := t.record
	if !t.Deleted || len(sc.Trigger.Except) == 0 || sc.Trigger.Kind == store.TriggerCustom {
		return 0
	}
	var env trigger.CompileDependencies
	u.r.node.Replica.View(func(st *store.State) { env = u.r.node.Triggers.Env(st.Calendar, sc, nil) })
	rule, err := triggereval.Compile(&sc.Trigger, env)
	if err != nil {
		return 0 // the command reports a missing calendar
	}
	wall, _ := u.r.node.Replica.Now()
	return rule.Next(wall)
}

// Err reports the schedules that could not be restored, for example because of a quota.
func (u *Undo) Err() error {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.refused == 0 {
		return nil
	}
	return fmt.Errorf("%d of the schedules cannot be restored, including %w", u.refused, u.example)
}

// authorizeFinalDeletion authorizes deleting a schedule that a bulk operation has already
// deleted, so that an undo does not restore it. It returns [store.ErrNotFound] for any other
// tombstone, or nil.
func (m Manager) authorizeFinalDeletion(tombstone *store.Schedule) error {
	if tombstone == nil || tombstone.DeletedBy == nil {
		return store.ErrNotFound
	}
	saved := &tombstone.DeletedBy.Saved
	return m.authorizeSchedule(&store.Schedule{ID: tombstone.ID, Spec: saved.Spec, Input: saved.Input, Canary: saved.Canary}, false)
}
