package reconcile

import (
	"context"
	"slices"

	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/storebridge/storeops"
	"github.com/escapement-go/scheduler/store"
)

// AlreadyDeleted returns the schedules that a deletion by filter must keep deleted if an earlier
// bulk deletion is undone, as when a customer leaves during an incident.
//
// Only a query for tenants or IDs has any. It omits a deletion that the query matches entirely,
// so that repeating one does not prevent its undo. The only error is that of ctx.
func (r *Reconciler) AlreadyDeleted(ctx context.Context, query store.ScheduleQuery, onlyFailing bool) ([]Subject, error) {
	namesSchedules := len(query.Tenants) > 0 || query.Prefix != "" || query.Text != ""
	if !namesSchedules || onlyFailing || query.After != "" || !r.node.Replica.AtLevel(format.NestedDeletions.Level()) {
		return nil, nil
	}

	q := prepareQuery(query, false)
	_, elapsed := r.node.Replica.LeaderNow()
	latest := make(map[store.RunID][]Subject)
	matched := make(map[store.RunID]int)
	for more := !matchesNothing(&q); more; more = q.After != "" {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		var page []store.ScheduleRef
		r.node.Replica.View(func(st *store.State) { page, q.After = storeops.Table.RestorablePage(st, &q) })

		for _, ref := range page {
			sc := ref.Schedule()
			by := sc.DeletedBy
			for _, operation := range append(slices.Clip(by.Earlier), by.Operation) {
				matched[operation]++
			}
			if sc.Undoable(elapsed) {
				var s Subject
				s.Schedule, s.Task, s.Queue, s.Tenant = ref.Names()
				latest[by.Operation] = append(latest[by.Operation], s)
			}
		}
	}

	var found []Subject
	r.node.Replica.View(func(st *store.State) {
		for operation, subjects := range latest {
			if matched[operation] < storeops.Table.DeletionSize(st, operation) {
				found = append(found, subjects...)
			}
		}
	})
	return found, nil
}

// DeleteAgain records that operation also deleted the schedules from [Reconciler.AlreadyDeleted],
// so that undoing their earlier deletion does not restore them.
// It skips schedules that were recreated, so call it before deleting the others.
func (r *Reconciler) DeleteAgain(ctx context.Context, deleted []Subject, operation store.RunID) error {
	if operation.IsZero() || len(deleted) == 0 {
		return nil
	}
	selected := func(yield func(Subject, error) bool) {
		for _, s := range deleted {
			if !yield(s, nil) {
				return
			}
		}
	}
	_, err := node.ChangeMany(ctx, node.Batches(selected, node.BulkSize{}), func(ctx context.Context, s Subject) error {
		c := stopCommand(Delete, s.Schedule, &store.ScheduleGuard{ID: s.Schedule})
		c.Operation = operation
		return r.StopTicks(ctx, c)
	})
	return err
}
