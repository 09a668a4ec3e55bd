package scheduler

import (
	"context"

	"github.com/escapement-go/scheduler/internal/taskinfo"
	"github.com/escapement-go/scheduler/worker"
)

// withCommands makes the commands of "escapement serve" known to the console, and
// records each in the log of its attempts.
func withCommands(commands *taskinfo.Catalog) Option {
	record := WithMiddleware(func(ctx context.Context, next func(context.Context) error) error {
		x := worker.Current(ctx)
		if c, ok := commands.All()[x.Run().Spec.Task]; ok {
			x.Say(taskinfo.SourceCommand, c.CommandLine)
			if c.Description != "" {
				x.Say(taskinfo.SourceDescription, c.Description)
			}
		}
		return next(ctx)
	})
	return optionFunc(func(c *schedulerConfig) {
		c.Commands = commands
		record.applyScheduler(c)
	})
}
