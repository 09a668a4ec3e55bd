package cli

import (
	"context"
	"encoding/json"

	"github.com/spf13/cobra"
)

// reportCommands returns the top-level commands that print one report.
func (a *app) reportCommands() []*cobra.Command {
	return []*cobra.Command{
		a.buildCommand(apiCommand{
			use: "overview", route: "GET overview", short: "Show the alerts, and the throughput and latency of the last 15 minutes",
			hidden: []string{"brief"},
			run: func(ctx context.Context, r *apiRequest, _ []string) error {
				doc, err := a.fetchAlerts(ctx, r)
				if err != nil {
					return err
				}
				return a.print(doc, a.alertTable("needs", a.siteAccess(ctx)), details("needs", "next", "longest", "nodes", "queues"))
			},
		}),
		a.buildCommand(apiCommand{
			use: "tasks", route: "GET tasks", short: "List tasks with their runs of the last day, and their objectives", run: a.printTasks,
		}),
		a.buildCommand(apiCommand{
			use: "workflows", route: "GET workflows", short: "List workflows with the current step of their newest run",
			renderer: table("workflows", "task", "schedule", "live", "took", "step=at.step"),
		}),
		a.buildCommand(apiCommand{use: "audit", route: "GET audit", short: "List who changed what, newest first", run: a.printAudit}),
	}
}

func (a *app) printAudit(ctx context.Context, r *apiRequest, _ []string) error {
	var doc json.RawMessage
	if err := a.client.call(ctx, r, &doc); err != nil {
		return err
	}
	if next := jsonField(doc, "next"); next != nil && !a.json {
		defer a.notef("There are older entries. Continue with --before %s", next)
	}
	return a.print(doc, table("changes", "time", "author", "action", "target", "refused", "count", "filter", "detail", "note", "operation"))
}

func (a *app) calendarsCommand() *cobra.Command {
	return parentCommand("calendars", "List and change exclusion calendars",
		a.buildCommand(apiCommand{use: "list", route: "GET calendars"}),
		a.buildCommand(apiCommand{use: "show CALENDAR", route: "GET calendars/{name}"}),
		a.buildCommand(apiCommand{
			use: "set CALENDAR", route: "PUT calendars/{name}", required: []string{"except"},
			example: `  escapement calendars set holidays --except '{"days": ["2026-12-25"]}'`,
		}),
		a.buildCommand(apiCommand{use: "delete CALENDAR", route: "DELETE calendars/{name}", confirm: "Delete calendar %q?"}),
	)
}
