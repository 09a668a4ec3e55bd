package reconcile

import (
	"cmp"
	"context"
	"slices"

	"github.com/escapement-go/scheduler/store"
)

// inOrderOfMissedTicks returns defs sorted by the last due tick of their stored schedules. Those
// without one come first, in the given order.
//
// A starting leader holds missed ticks. Before it replaces a trigger, it decides that schedule's
// ticks and all earlier ones, whose schedules must have their new catch-up policies by then.
func (r *Reconciler) inOrderOfMissedTicks(defs []*ScheduleDefinition) []*ScheduleDefinition {
	wall, elapsed := r.node.Replica.Now()
	missed := make(map[string]int64) // ns wall
	for _, d := range defs {
		sc := r.stored(d.Schedule.ID)
		if sc == nil || sc.Paused || sc.Next == 0 {
			continue
		}
		if now := selectClock(sc.Trigger.TickClock(), wall, elapsed); sc.Next <= now {
			missed[sc.ID] = wall - (now - r.lastDueTick(sc, now))
		}
	}

	return slices.SortedStableFunc(slices.Values(defs), func(a, b *ScheduleDefinition) int {
		return cmp.Compare(missed[a.Schedule.ID], missed[b.Schedule.ID])
	})
}

// protectOutdated keeps the puts of defs from releasing the missed ticks of schedules that this
// start will redefine or prune later, which would run them under the previous release's rules.
func (r *Reconciler) protectOutdated(ctx context.Context, defs []*ScheduleDefinition) {
	wall, elapsed := r.node.Replica.Now()
	replacesDueTrigger := func(d *ScheduleDefinition) bool {
		sc := r.stored(d.Schedule.ID)
		due := sc != nil && !sc.Paused && sc.Next != 0 && sc.Next <= selectClock(sc.Trigger.TickClock(), wall, elapsed)
		return due && !store.KeepsTick(sc, &d.Schedule)
	}
	if slices.ContainsFunc(defs, replacesDueTrigger) {
		r.node.KeepTicksHeld(func() map[string]uint64 { return r.outdatedDeclarations(r.readableFiles(ctx)) })
	}
}

// outdatedDeclarations returns the stored sums of the schedules that files change, and of
// those that may be pruned, by ID.
func (r *Reconciler) outdatedDeclarations(files *DeclaredSchedules) map[string]uint64 {
	outdated := make(map[string]uint64)
	for _, d := range files.Definitions {
		sc := r.stored(d.Schedule.ID)
		if sc == nil {
			continue
		}
		if d, err := r.cfg.Complete(d); err == nil && sc.Declared != declarationSum(sc, new(d.scheduleToStore(sc)), d.Canary) {
			outdated[sc.ID] = sc.Declared
		}
	}
	for _, o := range findUndeclared(r.declaredSchedules(), r.cfg.InCode(), files) {
		if o.owner.Prune || r.cfg.Authoritative {
			outdated[o.sc.ID] = o.sc.Declared
		}
	}
	return outdated
}

// lastDueTick returns the latest of sc's due ticks, or the first if only that is known.
func (r *Reconciler) lastDueTick(sc *store.Schedule, now int64) int64 {
	if sc.Trigger.Kind == store.TriggerCustom {
		return sc.Next
	}
	if rule := r.compile(sc); rule != nil {
		return rule.Last(sc.Next, now)
	}
	return sc.Next
}
