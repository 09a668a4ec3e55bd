package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/escapement-go/scheduler/internal/cli/exit"
)

var scheduleColumns = []string{"id", "task", "version", "paused", "next", "trigger=says.en"}

func (a *app) schedulesCommand() *cobra.Command {
	row := table("", scheduleColumns...)
	return parentCommand("schedules", "List, inspect and change schedules",
		a.buildCommand(apiCommand{
			use: "list", route: "GET schedules", short: "List schedules", run: a.listSchedules,
			example: "  escapement schedules list --tenant acme\n  escapement schedules list --failing --limit 100",
		}),
		a.buildCommand(apiCommand{
			use: "show SCHEDULE", route: "GET schedules/{id}", short: "Show a schedule with its definition", renderer: details("says", "says_in_full", "last", "definition.id"),
		}),
		a.setScheduleCommand(),
		a.changeSchedulesCommand("Delete"),
		a.changeSchedulesCommand("Pause"),
		a.changeSchedulesCommand("Resume"),
		a.undoSchedulesCommand(),
		a.followTaskCommand(),
		a.buildEnqueue(apiCommand{use: "run SCHEDULE", route: "POST schedules/{id}/run"}),
		a.buildCommand(apiCommand{
			use: "backfill SCHEDULE", route: "POST schedules/{id}/backfill", confirm: "Run all ticks of schedule %q in this range that have not run?",
			example: "  escapement schedules backfill digest --from -48h --to now", required: []string{"from", "to"},
		}),
		a.scheduleTicksCommand(),
		a.explainScheduleCommand(),
		a.buildCommand(apiCommand{
			use: "versions SCHEDULE", route: "GET schedules/{id}/versions", renderer: table("versions", "version", "current", "at", "author", "trigger=says.en", "note"),
		}),
		a.buildCommand(apiCommand{use: "rollback SCHEDULE VERSION", route: "POST schedules/{id}/rollback", argFields: []string{"version"}, renderer: row}),
		a.buildCommand(apiCommand{use: "promote SCHEDULE", route: "POST schedules/{id}/promote", renderer: row}),
		a.buildCommand(apiCommand{use: "revert SCHEDULE", route: "POST schedules/{id}/revert", renderer: row}),
	)
}

// explainScheduleCommand has one flag, --at, for the route's parameters at and date.
func (a *app) explainScheduleCommand() *cobra.Command {
	var at, date string
	cmd := a.buildCommand(apiCommand{
		use: "explain SCHEDULE", route: "GET schedules/{id}/explain", hidden: []string{"at", "date"},
		example: "  escapement schedules explain digest --at 2026-01-05\n  escapement schedules explain digest --at 2026-01-05T09:00:00Z",
		run: func(ctx context.Context, r *apiRequest, _ []string) error {
			if date == "" {
				t, err := parseValue("time", at, nil) // now, since --watch repeats a relative time
				if err != nil {
					return exit.Errorf(exit.Usage, "invalid at: %w", err)
				}
				r.query.Set("at", fmt.Sprint(t))
				return a.callAndPrint(ctx, r, details("run"))
			}

			r.query.Set("date", date)
			var doc json.RawMessage
			if err := a.client.call(ctx, r, &doc); err != nil {
				return err
			}
			if jsonField(doc, "truncated") != nil {
				defer a.notef("The list is truncated. For a later tick, give --at its time")
			}
			return a.print(doc, table("ticks", "at", "outcome", "state", "reason"))
		},
	})
	cmd.Flags().Func("at", "the `time` to explain, or a date in the schedule's zone", func(text string) error {
		if at != "" {
			return errors.New("must be given only once")
		}
		at = text
		if _, err := time.Parse(time.DateOnly, text); err == nil {
			date = text
		}
		return nil
	})
	_ = cmd.MarkFlagRequired("at") // the flag exists
	return cmd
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
					return exit.Errorf(exit.Usage, "%s cannot be both set and unset", name)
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

// changeSchedulesCommand returns the command for the verb "Pause", "Resume" or "Delete",
// which takes either an ID or filter flags.
func (a *app) changeSchedulesCommand(verb string) *cobra.Command {
	action := strings.ToLower(verb)
	var all, dryRun bool
	cmd := a.buildCommand(apiCommand{
		use: action + " [SCHEDULE]", route: "POST schedules/" + action, short: verb + " a schedule, or all that match a filter", hidden: []string{"count"},
		example: fmt.Sprintf("  escapement schedules %s digest\n  escapement schedules %[1]s --tenant acme", action),
		run: func(ctx context.Context, r *apiRequest, ids []string) error {
			switch {
			case len(ids) == 0 && len(r.query) == 0 && !all:
				return exit.Errorf(exit.Usage, "missing argument SCHEDULE, or a filter such as --tenant")
			case len(ids) == 0:
				return a.changeMatching(ctx, verb, "schedules", "schedules/bulk/preview", r, dryRun)
			case len(r.query)+len(r.fields()) > 0 || all || dryRun:
				return exit.Errorf(exit.Usage, "a schedule ID cannot be combined with filters or other bulk flags")
			case action != "delete":
				r.path = "schedules/" + escapeSegment(ids[0]) + "/" + action
				return a.callAndPrint(ctx, r, table("", scheduleColumns...))
			}

			if err := a.confirm(ctx, fmt.Sprintf("Delete schedule %q?", ids[0])); err != nil {
				return err
			}
			r.method, r.path = http.MethodDelete, "schedules/"+escapeSegment(ids[0])
			return a.callAndPrint(ctx, r, details())
		},
	})
	cmd.Flags().BoolVar(&dryRun, "dry-run", false, "only count the schedules that the filter would affect")
	if action != "delete" {
		cmd.Flags().BoolVar(&all, "all", false, action+" without a filter")
	}
	return cmd
}
