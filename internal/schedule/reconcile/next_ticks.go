package reconcile

import (
	"context"
	"time"

	"github.com/escapement-go/scheduler/internal/schedule/forecast"
	"github.com/escapement-go/scheduler/internal/schedule/trigger"
	"github.com/escapement-go/scheduler/internal/schedule/triggereval"
	"github.com/escapement-go/scheduler/store"
)

// NextTicks returns [forecast.Schedule.NextTicks] of a stored schedule, or nil if the schedule does
// not exist. It calls no custom trigger.
func (r *Reconciler) NextTicks(id string, n int) []time.Time {
	stored := r.stored(id)
	if stored == nil {
		return nil
	}
	var env trigger.CompileDependencies
	r.node.Replica.View(func(st *store.State) { env = r.node.Triggers.Env(st.Calendar, stored, nil) })

	wall, elapsed := r.node.Replica.Now()
	sc := forecast.Schedule{Schedule: stored, Shift: wall - selectClock(stored.Trigger.TickClock(), wall, elapsed)}
	sc.Rule, sc.RuleErr = triggereval.Compile(&stored.Trigger, env)
	return sc.NextTicks(wall, n)
}

// TicksAfterChange returns [forecast.Schedule.NextTicks] of the schedule id as it would be after
// [Reconciler.Change] with the given fields.
func (r *Reconciler) TicksAfterChange(ctx context.Context, id string, fields []byte, n int) ([]time.Time, error) {
	d, _, err := r.Draft(id, 0, fields)
	if err != nil {
		return nil, err
	}
	wall, elapsed := r.node.Replica.Now()
	sc := r.checkDefinitions(ctx, r.cfg, []*ScheduleDefinition{d}, true)[0].toForecast(wall, elapsed)
	return sc.NextTicks(wall, n), sc.RuleErr
}
