package releasedata_test

// This file is also compiled into the fixture generators from d1b01c80 on.

import (
	"context"
	"time"

	"github.com/escapement-go/scheduler"
)

var (
	dispatchOrder = scheduler.NewJob[string]("order.dispatch")
	orderStage    = scheduler.NewJob[string]("order.stage")
	orderReport   = scheduler.NewJob[string]("order.report", scheduler.Timeout(time.Second))
)

// branchOptions returns the handlers of the fixture "branches".
func branchOptions(record func(string)) []scheduler.Option {
	return []scheduler.Option{
		scheduler.WithFunc(dispatchOrder, func(ctx context.Context, _ string) error {
			order := "" // in which the branches resumed; a replay must repeat it
			branch := func(name string, before, after time.Duration) scheduler.Future[scheduler.None] {
				return scheduler.Go(ctx, name, func(ctx context.Context) (scheduler.None, error) {
					if _, err := orderStage.Step(ctx, "begin "+name, "begin "+name, scheduler.In(before)).Wait(ctx); err != nil {
						return scheduler.None{}, err
					}
					order += name
					return orderStage.Step(ctx, "end "+name, "end "+name+" after "+order, scheduler.In(after)).Wait(ctx)
				})
			}
			_, err := scheduler.WaitAll(ctx, []scheduler.Future[scheduler.None]{branch("a", 2*time.Second, time.Hour), branch("b", 0, 2*time.Hour)})
			if err == nil {
				record("dispatched after " + order)
			}
			return err
		}),
		scheduler.WithFunc(orderStage, func(_ context.Context, stage string) error {
			record(stage)
			return nil
		}),
		scheduler.WithFunc(orderReport, func(ctx context.Context, _ string) error {
			deadline, _ := ctx.Deadline()
			record("report within " + time.Until(deadline).Round(time.Minute).String())
			return nil
		}),
	}
}
