package scheduler

import (
	"cmp"
	"context"

	"github.com/escapement-go/scheduler/internal/taskinfo"
	"github.com/escapement-go/scheduler/store"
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

// describeCommand returns an option that applies handler, and then lets describe complete
// the description of its task.
func describeCommand(handler Option, task string, describe func(*store.CommandInfo)) Option {
	return declaration(func(c *schedulerConfig) {
		handler.applyScheduler(c)
		in := c.inputs[task]
		in.command = new(*cmp.Or(in.command, new(store.CommandInfo)))
		describe(in.command)
		c.inputs[task] = in
	})
}
