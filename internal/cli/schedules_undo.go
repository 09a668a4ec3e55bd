package cli

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/escapement-go/scheduler/console"
)

func (a *app) undoSchedulesCommand() *cobra.Command {
	var dryRun bool
	cmd := a.buildCommand(apiCommand{
		use: "undo OPERATION", route: "POST schedules/undo", short: "Undo a pause or deletion by filter", argFields: []string{"operation"}, hidden: []string{"count"},
		example: "  escapement schedules undo 019b76da-a800-7c31-9e52-6f1d0c178f35 --dry-run",
		run: func(ctx context.Context, r *apiRequest, _ []string) error {
			return a.changeMatching(ctx, "Undo", "schedules", "schedules/bulk/preview", r, dryRun)
		},
	})
	cmd.Flags().BoolVar(&dryRun, "dry-run", false, "only count the schedules that it would resume or restore")
	return cmd
}

// describePauses lists the authors that paused the schedules of a bulk resume. It is empty for other actions.
func describePauses(p *console.Preview) string {
	var groups []string
	rest := p.Will
	for _, g := range p.PausedBy {
		text := fmt.Sprintf("%d by %q", g.N, cmp.Or(g.Author, "unknown"))
		if !g.Operation.IsZero() {
			text += " in operation " + g.Operation.String()
		}
		groups = append(groups, text)
		rest -= g.N
	}
	if len(groups) == 0 {
		return ""
	}
	if rest > 0 {
		groups = append(groups, fmt.Sprintf("%d by others", rest))
	}
	return "Paused: " + strings.Join(groups, ", ") + ". "
}

// noteUndo prints the undo command of an operation on schedules, or the count that an undo skipped.
func (a *app) noteUndo(op *console.Operation) {
	switch {
	case a.json:
	case op.Undoable && op.Done > 0:
		a.notef("To undo: %s schedules undo %v", a.client.invocation(), op.ID)
	case op.Skipped > 0:
		a.notef("Schedules skipped: %d. They were edited since, were deleted too long ago or are not allowed.", op.Skipped)
	}
}
