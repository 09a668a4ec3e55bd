package cli

import (
	"context"
	"fmt"
	"net/http"
	"strings"

	"github.com/spf13/cobra"

	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/cli/exit"
)

// changeCommand returns "runs change", which takes either run IDs or filter flags.
func (a *app) changeCommand() *cobra.Command {
	var dryRun bool
	_, optionFlags := a.spec.operation(http.MethodPost, "runs/{id}/change")
	cmd := a.buildCommand(apiCommand{
		use: "change [RUN...]", route: "POST runs/change", hidden: []string{"options", "count"}, runIDFlag: "parent",
		short: "Change the options of pending and failed runs, by ID or by filter",
		example: `  escapement runs change --task email.send --from-task timeout,requires
  escapement runs change --queue reports --to-queue slow --dry-run
  escapement runs change 178f35 --timeout 10m --attempts 5`,
		run: func(ctx context.Context, r *apiRequest, ids []string) error {
			options := &apiRequest{method: http.MethodPost}
			if err := a.fillFields(options, optionFlags, nil, nil); err != nil {
				return err
			}
			switch {
			case len(options.fields()) == 0:
				return exit.Errorf(exit.Usage, "pass --from-task or a new value, such as --timeout or --to-queue")
			case len(ids) == 0 && len(r.query) == 0:
				return exit.Errorf(exit.Usage, "pass run IDs or at least one filter, such as --task")
			case len(ids) == 0:
				r.fields()["options"] = options.body
				return a.changeMatching(ctx, "Change", "runs", "runs/preview", r, dryRun)
			case len(r.query)+len(r.fields()) > 0 || dryRun:
				return exit.Errorf(exit.Usage, "run IDs cannot be combined with filters or other bulk flags")
			}
			if err := a.resolveRunIDs(ctx, ids); err != nil {
				return err
			}
			return a.postToRuns(ctx, "change", ids, options.body)
		},
	})

	for _, f := range optionFlags {
		if f.field == "queue" {
			f.flag = "to-queue" // --queue is a filter
		}
		f.register(cmd)
	}
	cmd.Flags().BoolVar(&dryRun, "dry-run", false, "only count the runs that the filter would affect, and show their old and new values")
	return cmd
}

// describeOptions returns the sentences about options that precede the question of a bulk change or retry.
func describeOptions(p *console.Preview) string {
	var b strings.Builder
	for _, d := range p.Differences {
		fmt.Fprintf(&b, "%s (%d). ", d.Text, d.N)
	}
	for _, o := range p.Outdated {
		fmt.Fprintf(&b, "Stored %s. ", o.Text)
	}
	return b.String()
}
