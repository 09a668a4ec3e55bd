package releasedata_test

// This file is also compiled into the fixture generators from ccd718cc on.

import (
	"context"
	"time"

	"github.com/escapement-go/scheduler"
)

var (
	closeBooks = scheduler.NewJob[string]("books.close")
	postBooks  = scheduler.NewJob[string]("books.post")
)

// levyIn returns a task whose tenant varies by process.
func levyIn(region string) scheduler.Task[string, scheduler.None] {
	return scheduler.NewJob[string]("levy", scheduler.ForTenant(region))
}

// regionOptions returns the handlers of a process in the fixture "regions".
func regionOptions(region string, record func(string)) []scheduler.Option {
	return []scheduler.Option{
		scheduler.WithFunc(levyIn(region), func(ctx context.Context, in string) error {
			record("levy of " + in + " for " + scheduler.Current(ctx).Run().Tenant)
			return nil
		}),
		scheduler.WithFunc(closeBooks, func(ctx context.Context, in string) error {
			_, err := postBooks.Step(ctx, "post", in, scheduler.In(time.Hour)).Wait(ctx)
			return err
		}),
		scheduler.WithFunc(postBooks, func(ctx context.Context, _ string) error {
			tick, _ := scheduler.Current(ctx).TickTime()
			record("books of " + tick.Format(time.RFC3339))
			return nil
		}),
	}
}
