package cli

import (
	"github.com/spf13/cobra"
)

func (a *app) nodesCommand() *cobra.Command {
	return parentCommand("nodes", "List and remove cluster members",
		a.buildCommand(apiCommand{
			use: "list", route: "GET nodes", hidden: []string{"omit_tenants", "omit_queues"}, short: "List cluster members", renderer: table("nodes", "id", "status", "address", "voter", "leader", "contact", "behind", "clock=clock_offset"),
		}),
		a.buildCommand(apiCommand{
			use: "workers", route: "GET nodes", hidden: []string{"omit_tenants", "omit_queues"}, short: "List local and remote workers",
			renderer: table("workers", "node", "remote", "connected", "runs", "slots", "tasks"),
		}),
		a.buildCommand(apiCommand{
			use: "remove NODE", route: "DELETE nodes/{id}", confirm: "Remove node %q, so that it can rejoin only with an empty data directory?",
		}),
	)
}
