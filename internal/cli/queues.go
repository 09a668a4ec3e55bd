package cli

import "github.com/spf13/cobra"

func (a *app) queuesCommand() *cobra.Command {
	columns := []string{"name", "paused", "limit", "leased", "waiting", "ready", "retrying", "longest_wait=longest"}
	settings := details("oldest", "ended")
	return parentCommand("queues", "List, configure and pause queues",
		a.build(apiCommand{use: "list", route: "GET queues", short: "List queues with their backlog", view: table("queues", columns...)}),
		a.build(apiCommand{use: "show QUEUE", route: "GET queues/{name}", short: "Show a queue's settings and backlog", view: settings}),
		a.build(apiCommand{
			use: "set QUEUE", route: "PATCH queues/{name}", short: "Update the given settings; 0 or {} removes a limit", view: settings,
			example: "  escapement queues set mail --limit 5 --rate n=100,per=1m",
		}),
		a.build(apiCommand{use: "pause QUEUE", route: "POST queues/{name}/pause", view: table("", columns...)}),
		a.build(apiCommand{use: "resume QUEUE", route: "POST queues/{name}/resume", view: table("", columns...)}),
	)
}
