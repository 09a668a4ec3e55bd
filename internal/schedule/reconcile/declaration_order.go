package reconcile

import (
	"cmp"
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
