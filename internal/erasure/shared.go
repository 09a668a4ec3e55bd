package erasure

import (
	"context"

	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/internal/schedule/reconcile"
	"github.com/escapement-go/scheduler/store"
)

// findShared returns the IDs of the schedules that have a step of the tenant, but belong to
// another or to none. An erasure never edits them, since other steps may need that one.
func (e *Eraser) findShared(ctx context.Context) (ids []string, _ error) {
	hasStep := e.Schedules.StepMatcher(e.Tenant)
	for o, err := range e.Schedules.Outlines(ctx, store.ScheduleQuery{Tasks: []string{reconcile.StepsTask}}, false) {
		if err != nil {
			return nil, err
		}
		if sc := o.Ref.Schedule(); o.Tenant != e.Tenant && hasStep(sc.Spec, sc.Input) {
			ids = append(ids, sc.ID)
		}
	}
	return ids, nil
}

// surveySharedRuns lists the runs of such schedules. Their input holds that of the tenant's
// step, even if it never started.
func (e *Eraser) surveySharedRuns(ctx context.Context, s *survey) error {
	hasStep := e.Schedules.StepMatcher(e.Tenant)
	wall, elapsed := e.Node.Replica.Now()
	query := &store.Query{Wall: wall, Elapsed: elapsed, Tasks: []string{reconcile.StepsTask}}
	for r, err := range e.Node.Runs.List(replica.SkipCorrupt(ctx, s.addCorruption), query) {
		if err != nil {
			return err
		}
		if r.Spec.Tenant != e.Tenant && !s.foreign[r.ID] && hasStep(r.Spec, r.Input) {
			s.addForeignStep(r.ID)
		}
	}
	return nil
}
