package standby

import (
	"context"
	"errors"

	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/internal/schedule/reconcile"
	"github.com/escapement-go/scheduler/store"
)

// The owner executes a relayed request without the standby's declarations. These methods tell the
// relays which edits the takeover would undo.

// RevertsSchedules reports whether the takeover would undo any of the edits.
func (f *Forwarder) RevertsSchedules(ctx context.Context, edits ...reconcile.PlannedEdit) (bool, error) {
	for _, e := range edits {
		managed := e.Kind == reconcile.EditManaged || e.Kind == reconcile.EditManagedDelete // never of a pruned schedule
		if e.ID == "" || !f.takeover.Concerns(e.ID) || managed && f.takeover.Schedules[e.ID] == nil {
			continue
		}
		stored, err := f.storedSchedule(ctx, e.ID)
		if err != nil {
			return false, err
		}
		if f.takeover.Reverts(e, stored) {
			return true, nil
		}
	}
	return false, nil
}

// storedSchedule returns nil if the schedule does not exist.
func (f *Forwarder) storedSchedule(ctx context.Context, id string) (*store.Schedule, error) {
	page, _, err := f.Read(ctx, reconcile.Selection{ID: id, Limit: 1})
	switch {
	case errors.Is(err, store.ErrNotFound):
		return nil, nil
	case err != nil || len(page) == 0:
		return nil, err
	}
	return page[0].Record, nil
}

// RevertsQueue reports whether the takeover would undo an edit of a queue or [store.TenantQueue].
// changes reports whether that edit would change the given settings.
func (f *Forwarder) RevertsQueue(ctx context.Context, name string, changes func(store.Queue) bool) (bool, error) {
	stored, err := f.storedQueue(ctx, Always, name)
	if err != nil {
		return false, err
	}
	if q, declared := f.limits[name]; declared {
		return replica.DeclarationApplies(stored, &q) && changes(q), nil
	}

	// Settings that differ from their last declaration are never pruned.
	prunes := f.reconciler.MayPruneQueue(stored) || f.node.FilePrunes(stored)
	return prunes && !changes(*stored) && changes(store.NewQueue(name)), nil
}
