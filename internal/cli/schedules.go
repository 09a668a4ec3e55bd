package cli

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
)

var scheduleColumns = []string{"id", "task", "version", "paused", "next", "trigger=says.en"}

func (a *app) schedulesCommand() *cobra.Command {
	row := table("", scheduleColumns...)
	return parentCommand("schedules", "List, inspect and change schedules",
		a.buildCommand(apiCommand{use: "list", route: "GET schedules", short: "List schedules", renderer: table("schedules", scheduleColumns...)}),
		a.buildCommand(apiCommand{
			use: "show SCHEDULE", route: "GET schedules/{id}", short: "Show a schedule with its definition", renderer: details("says", "last", "definition.id"),
		}),
		a.setScheduleCommand(),
		a.buildCommand(apiCommand{use: "delete SCHEDULE", route: "DELETE schedules/{id}", confirm: "Delete schedule %q?"}),
		a.buildCommand(apiCommand{use: "pause SCHEDULE", route: "POST schedules/{id}/pause", renderer: row}),
		a.buildCommand(apiCommand{use: "resume SCHEDULE", route: "POST schedules/{id}/resume", renderer: row}),
		a.buildEnqueue(apiCommand{use: "run SCHEDULE", route: "POST schedules/{id}/run"}),
		a.buildCommand(apiCommand{
			use: "backfill SCHEDULE", route: "POST schedules/{id}/backfill", confirm: "Run all ticks of schedule %q in this range that have not run?",
			example: "  escapement schedules backfill digest --from -48h --to now", required: []string{"from", "to"},
		}),
		a.buildCommand(apiCommand{use: "ticks SCHEDULE", route: "GET schedules/{id}/ticks", renderer: table("ticks", "at", "until", "outcome", "run", "state", "reason")}),
		a.buildCommand(apiCommand{
			use: "explain SCHEDULE", route: "GET schedules/{id}/explain", renderer: details("run"),
			example: "  escapement schedules explain digest --at 2026-01-05T09:00:00Z", required: []string{"at"},
		}),
		a.buildCommand(apiCommand{
			use: "versions SCHEDULE", route: "GET schedules/{id}/versions", renderer: table("versions", "version", "current", "at", "author", "trigger=says.en", "note"),
		}),
		a.buildCommand(apiCommand{use: "rollback SCHEDULE VERSION", route: "POST schedules/{id}/rollback", argFields: []string{"version"}, renderer: row}),
		a.buildCommand(apiCommand{use: "promote SCHEDULE", route: "POST schedules/{id}/promote", renderer: row}),
		a.buildCommand(apiCommand{use: "revert SCHEDULE", route: "POST schedules/{id}/revert", renderer: row}),
	)
}

func (a *app) setScheduleCommand() *cobra.Command {
	var unset []string
	var version uint
	cmd := a.buildCommand(apiCommand{
		use: "set SCHEDULE", route: "POST schedules", short: "Create a schedule, or update the given fields", argFields: []string{"id"},
		example: "  escapement schedules set digest --task email.send --cron '0 9 * * MON-FRI' --zone Europe/Berlin",
		run: func(ctx context.Context, r *apiRequest, _ []string) error {
			for _, name := range unset {
				field := strings.ReplaceAll(name, "-", "_")
				if r.fields()[field] != nil {
					return exitErrorf(exitUsage, "%s cannot be both set and unset", name)
				}
				r.fields()[field] = nil
			}
			if version > 0 {
				r.header.Set("If-Match", fmt.Sprintf(`"%d"`, version))
			}
			return a.callAndPrint(ctx, r, table("", scheduleColumns...))
		},
	})
	cmd.Flags().StringSliceVar(&unset, "unset", nil, "`fields` to reset to their defaults")
	cmd.Flags().UintVar(&version, "if-version", 0, "fail unless this is the schedule's current `version`")
	return cmd
}
