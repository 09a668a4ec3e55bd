package cli

import "github.com/spf13/cobra"

func (a *app) queuesCommand() *cobra.Command {
	columns := []string{"name", "paused", "limit", "leased", "waiting", "ready", "retrying", "longest_wait=longest", "held_until"}
	settings := details("oldest", "ended", "warnings")
	return parentCommand("queues", "List, configure and pause queues",
		a.buildCommand(apiCommand{use: "list", route: "GET queues", short: "List queues with their backlog", hidden: []string{"omit_tenants"}, renderer: table("queues", columns...)}),
		a.buildCommand(apiCommand{use: "show QUEUE", route: "GET queues/{name}", short: "Show a queue's settings and backlog", renderer: settings}),
		a.buildCommand(apiCommand{
			use: "set QUEUE", route: "PATCH queues/{name}", short: "Update the given settings; 0 or {} removes a limit", renderer: settings,
			example: "  escapement queues set mail --limit 5 --rate n=100,per=1m\n  escapement queues set partner --breaker on_retry_after=true",
		}),
		a.buildCommand(apiCommand{use: "delete QUEUE", route: "DELETE queues/{name}", confirm: "Delete the settings of queue %q, which removes all its limits?"}),
		a.buildCommand(apiCommand{use: "pause QUEUE", route: "POST queues/{name}/pause", renderer: table("", columns...)}),
		a.buildCommand(apiCommand{use: "resume QUEUE", route: "POST queues/{name}/resume", renderer: table("", columns...)}),
	)
}
