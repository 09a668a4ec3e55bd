package cli

import (
	"context"
	"encoding/json"

	"github.com/spf13/cobra"

	"github.com/escapement-go/scheduler/internal/cli/exit"
)

func (a *app) resolveCommand() *cobra.Command {
	return a.buildCommand(apiCommand{
		use: "resolve RUN [RESULT]", route: "POST runs/{id}/resolve", hidden: []string{"result"}, run: a.resolveRun,
		confirm: "Permanently record that run %s succeeded?",
		example: `  escapement runs resolve 178f35 '{"reference": "TX-4711"}'`,
	})
}

func (a *app) resolveRun(ctx context.Context, r *apiRequest, args []string) (err error) {
	if fields := r.fields(); len(args) > 0 {
		if fields["result"], err = parseJSON(args[0], a.Stdin); err != nil {
			return exit.Errorf(exit.Usage, "invalid result: %w", err)
		}
	}
	var response json.RawMessage
	if err := a.client.call(ctx, r, &response); err != nil {
		return err
	}

	run := jsonField(response, "run")
	switch parent := jsonField(run, "parent"); {
	case jsonField(run, "step") == nil || a.json:
	case string(jsonField(response, "continued")) == "true":
		defer a.notef("The workflow continues.")
	default:
		defer a.notef("The workflow was not retried. See: %s runs retry %s --dry-run\n"+
			"If it was compensated, that did not cover this step: revert the step's work yourself.", a.client.invocation(), a.outermostRun(ctx, formatCell(parent)))
	}
	return a.print(response, func(json.RawMessage) [][]string { return table("", "id", "task", "state")(run) })
}

// outermostRun returns the workflow that encloses run id and is not itself a step, since
// a failed step cannot be retried. It stops at a run that it cannot read.
func (a *app) outermostRun(ctx context.Context, id string) string {
	for {
		var run struct {
			Parent string `json:"parent"`
			Step   string `json:"step"`
		}
		if err := a.client.call(ctx, newGetRequest("runs/"+id, nil), &run); err != nil || run.Step == "" {
			return id
		}
		id = run.Parent
	}
}
