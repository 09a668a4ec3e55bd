package cli

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
)

func (a *app) followTaskCommand() *cobra.Command {
	return a.buildCommand(apiCommand{
		use: "follow TASK", route: "POST tasks/{name}/follow", short: "Make a task's schedules inherit its tenant and labels again",
		example: "  escapement schedules follow export --dry-run",
		run: func(ctx context.Context, r *apiRequest, _ []string) error {
			if r.fields()["dry_run"] != true {
				if err := a.confirmFollow(ctx, *r); err != nil {
					return err
				}
			}
			return a.callAndPrint(ctx, r, sections(details("changes"), table("changes", "option", "from", "to", "schedules", "example")))
		},
	})
}

// confirmFollow previews r, and asks for confirmation unless it has no effect.
func (a *app) confirmFollow(ctx context.Context, r apiRequest) error {
	var plan struct {
		Options   []string
		Schedules int
	}
	r.body = map[string]any{"dry_run": true}
	if err := a.client.call(ctx, &r, &plan); err != nil || len(plan.Options) == 0 {
		return err
	}
	return a.confirm(ctx, fmt.Sprintf("Give the task's %s to the schedules that have kept another value (%d), even if their workers are only stopped?",
		strings.Join(plan.Options, ", "), plan.Schedules))
}
