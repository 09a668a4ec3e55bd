package cli

import "github.com/spf13/cobra"

func (a *app) canaryCommand() *cobra.Command {
	return parentCommand("canary", "Try a new version of the workers on a share of a task's runs",
		a.buildCommand(apiCommand{
			use: "start TASK VERSION", route: "PUT tasks/{name}/canary", argFields: []string{"version"},
			example: "  escapement canary start report 2.4 --share 0.05 --failures 3",
		}),
		a.buildCommand(apiCommand{use: "end TASK", route: "DELETE tasks/{name}/canary"}),
	)
}
