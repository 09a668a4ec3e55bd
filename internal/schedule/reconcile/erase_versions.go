package reconcile

import (
	"context"
	"slices"

	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/threshold"
	"github.com/escapement-go/scheduler/store"
)

// eraseCommandSchedules limits the schedules whose versions one command erases.
var eraseCommandSchedules = threshold.New(1024, 1)

// TenantVersions finds the versions that a tenant has under any schedule ID, even as a step, except
// those of its declared schedules. It reads the versions of every deleted or edited schedule.
func (r *Reconciler) TenantVersions(ctx context.Context, tenant string) ([]store.ErasedVersions, error) {
	hasStep := r.StepMatcher(tenant)
	matches := func(spec *store.Spec, input []byte) bool {
		// The two tenants differ if the schedule follows a task whose tenant has changed since.
		return spec.Tenant == tenant || r.TenantOf(spec) == tenant || hasStep(spec, input)
	}
	return r.findVersions(ctx, func(sc *store.Schedule, rows []*store.ScheduleVersion) (found []uint64) {
		own := sc.Deleted == 0 && r.TenantOf(sc.Spec) == tenant
		if own && sc.Declared != 0 {
			return nil
		}
		for _, row := range rows {
			usedByOther := sc.Deleted == 0 && !own && row.Version == sc.Version
			if !usedByOther && matches(row.Schedule.Spec, row.Schedule.Input) {
				found = append(found, row.Version)
			}
		}

		saved := sc.Pruned
		if sc.DeletedBy != nil {
			saved = &sc.DeletedBy.Saved
		}
		if saved != nil && matches(saved.Spec, saved.Input) && !slices.Contains(found, sc.Version) { // a purge has erased that row
			found = append(found, sc.Version)
		}
		return found
	}, func(sc *store.Schedule) bool { return sc.Deleted != 0 || sc.Last > 1 || r.TenantOf(sc.Spec) == tenant })
}

// TenantOf returns the current tenant of a schedule, canary or version with the options own.
// If it comes from the task, own.Tenant may be outdated. The state must not be locked.
func (r *Reconciler) TenantOf(own *store.Spec) string {
	return r.Resolved(&store.Schedule{Spec: own}).Spec.Tenant
}

// ErasePredecessors erases the versions that undeclared schedules have inherited from
// deleted ones with the same ID. If there are any, it requires [format.VersionErasure].
func (r *Reconciler) ErasePredecessors(ctx context.Context) error {
	if err := r.node.Replica.AwaitAllWrites(ctx); err != nil {
		return err
	}
	list, err := r.findVersions(ctx, func(sc *store.Schedule, rows []*store.ScheduleVersion) (found []uint64) {
		// A schedule's first version has the time of its creation. If that version is gone,
		// so are the earlier ones.
		first := slices.IndexFunc(rows, func(row *store.ScheduleVersion) bool { return row.At == sc.CreatedAt })
		for _, row := range rows[:max(first, 0)] {
			found = append(found, row.Version)
		}
		return found
	}, func(sc *store.Schedule) bool { return sc.Deleted == 0 && sc.Last > 1 && sc.Declared == 0 })
	if err != nil {
		return err
	}
	return r.EraseVersions(ctx, list)
}

// findVersions returns the versions that choose selects from the rows, oldest first, of each
// live or deleted schedule that is a candidate.
func (r *Reconciler) findVersions(
	ctx context.Context, choose func(*store.Schedule, []*store.ScheduleVersion) []uint64, candidate func(*store.Schedule) bool,
) (list []store.ErasedVersions, _ error) {
	if err := r.node.Replica.Raft().Flush(ctx); err != nil { // otherwise each lookup scans all unflushed versions
		return nil, err
	}

	seen := make(map[uint64]bool) // a schedule that is deleted during the scan is visited twice
	visit := func(sc *store.Schedule) error {
		if !candidate(sc) || seen[sc.Number] {
			return ctx.Err()
		}
		rows, err := r.versionsOf(sc)
		if found := choose(sc, rows); len(found) > 0 {
			seen[sc.Number] = true
			list = append(list, store.ErasedVersions{Schedule: sc.ID, Number: sc.Number, Versions: found})
		}
		return err
	}
	for ref := range node.Walk(r.node, (*store.State).Schedules) {
		if err := visit(ref.Schedule()); err != nil {
			return nil, err
		}
	}
	for sc := range node.Walk(r.node, (*store.State).ScheduleTombstones) {
		if err := visit(sc); err != nil {
			return nil, err
		}
	}
	return list, ctx.Err()
}

// EraseVersions deletes the listed versions, except those in force. Errors include
// [store.ErrFormatLevel].
func (r *Reconciler) EraseVersions(ctx context.Context, list []store.ErasedVersions) error {
	for batch := range slices.Chunk(list, eraseCommandSchedules.Get()) {
		if err := r.node.Replica.RequireLevel(ctx, format.VersionErasure.Level(), "erasing the inputs under a reused schedule ID"); err != nil {
			return err
		}
		if err := r.node.Replica.Call(ctx, store.Command{Kind: store.KindPrune, Prune: &store.Prune{Versions: batch}}); err != nil {
			return err
		}
	}
	return nil
}
