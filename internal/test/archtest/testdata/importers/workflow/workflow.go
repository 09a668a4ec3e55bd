// Package workflow uses the generic functions of workflows.
package workflow

import (
	"context"

	"github.com/escapement-go/scheduler"
)

var (
	ship   = scheduler.NewTask[string, string]("ship")
	paid   = scheduler.NewSignal[string]("paid")
	rename = scheduler.NewUpdate[string, string]("rename")
	lines  = scheduler.NewStream[string]("lines")
)

var Graph = scheduler.WithGraph(ship, func(ctx context.Context, in string) (scheduler.Future[string], error) {
	rename.Receive(ctx, "rename")
	_, err := scheduler.Step(ctx, "log", func(ctx context.Context) (string, error) { return in, lines.Append(ctx, in) })
	if err == nil {
		_, err = scheduler.WaitAll(ctx, []scheduler.Future[string]{paid.Receive(ctx, "paid")})
	}
	return ship.Step(ctx, "ship", in), err
})
