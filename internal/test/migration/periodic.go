package migration

import (
	"context"

	"github.com/escapement-go/scheduler"
)

// Periodic enqueues an independent run at each tick, unless it is a duplicate.
// name must differ from the name of the call's task.
func Periodic(name, expr string, call scheduler.Call) scheduler.Option {
	return scheduler.WithCron(name, expr, func(ctx context.Context) error {
		_, err := scheduler.EnqueueEach(ctx, scheduler.Current(ctx).Client(), []scheduler.Call{call})
		return err
	}, scheduler.AtMostOnce(), scheduler.Overlap(scheduler.OverlapAllow), scheduler.CatchUp{Policy: scheduler.CatchUpNone})
}
