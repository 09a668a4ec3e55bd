package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"path"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/cli/exit"
)

// A retryPlan is the response of the route retry-plan.
type retryPlan struct {
	Run               string                  `json:"run"`
	Refusal           string                  `json:"refusal"`
	NeedsConfirmation bool                    `json:"needs_confirmation"`
	Steps             []scheduler.PlannedStep `json:"steps"`
	Omitted           int                     `json:"omitted"`
	Outdated          struct{ Text string }   `json:"outdated"`

	raw json.RawMessage // preserves fields that only a newer server has
}

// render is a [tableRenderer] that shows p, whatever the document.
func (p *retryPlan) render(json.RawMessage) [][]string {
	rows := [][]string{{"run:", p.Run}}
	switch {
	case p.Refusal != "":
		rows = append(rows, []string{"retry:", "rejected"})
	case p.NeedsConfirmation:
		rows = append(rows, []string{"retry:", "repeats a step that succeeded, or continues after steps that ran because of the failure"})
	default:
		rows = append(rows, []string{"retry:", "accepted"})
	}
	if p.Outdated.Text != "" {
		rows = append(rows, []string{"warning:", p.Outdated.Text})
	}
	if p.Omitted > 0 {
		rows = append(rows, []string{"omitted steps:", strconv.Itoa(p.Omitted)})
	}
	if len(p.Steps) == 0 {
		return rows
	}

	rows = append(rows, nil, []string{"ID", "STEP", "STATE", "ACTION", "REASON", "NOTE"})
	prefixes := make(map[scheduler.RunID]string) // by child workflow
	for _, s := range p.Steps {
		name := prefixes[s.Parent] + s.Step
		prefixes[s.Run] = name + " / "
		rows = append(rows, []string{s.Run.String(), name, s.State.String(), string(s.Action), s.Reason, plannedStepNote(s)})
	}
	return rows
}

func plannedStepNote(s scheduler.PlannedStep) string {
	switch {
	case s.Blocking:
		return "prevents the retry"
	case s.AfterFailure:
		return "ran because of the failure"
	case s.NewKey:
		return "new idempotency key"
	}
	return "-"
}

// fetchRetryPlan returns the plan for retrying a run, and repeating the given steps.
func (a *app) fetchRetryPlan(ctx context.Context, id string, steps []string) (*retryPlan, error) {
	req := newGetRequest("runs/"+id+"/retry-plan", url.Values{"steps": steps})
	req.header = http.Header{"Escapement-Consistency": {"linearizable"}}
	p := new(retryPlan)
	if err := a.client.call(ctx, req, &p.raw); err != nil {
		return nil, err
	}
	return p, json.Unmarshal(p.raw, p)
}

// printRetryPlans prints the plan of each run, and fails if a retry would be rejected.
func (a *app) printRetryPlans(ctx context.Context, ids, steps []string) error {
	var plans []json.RawMessage
	var renderers []tableRenderer
	var errs []error
	for _, id := range ids {
		p, err := a.fetchRetryPlan(ctx, id, steps)
		if err != nil {
			errs = append(errs, err)
			continue
		}
		plans, renderers = append(plans, p.raw), append(renderers, p.render)
		if p.Refusal != "" {
			errs = append(errs, exit.Errorf(exit.Conflict, "a retry of run %s would be rejected: %s", id, p.Refusal))
		}
	}
	if len(plans) > 0 {
		errs = append(errs, a.print(map[string]any{"plans": plans}, renderers...))
	}
	return errors.Join(errs...)
}

// confirmRetry shows each plan that needs confirmation, and prompts for it. It does
// nothing unless a person is at the terminal, so that scripts are unaffected.
func (a *app) confirmRetry(ctx context.Context, ids, steps []string) error {
	if a.yes || a.json || !a.IsTerminal(a.Stdin) || !a.IsTerminal(a.Stdout) {
		return nil
	}
	var renderers []tableRenderer
	for _, id := range ids {
		p, err := a.fetchRetryPlan(ctx, id, steps)
		switch code := exit.Code(err); {
		case code == exit.NotFound, code == exit.Denied: // an older server, or a token that may only retry
		case err != nil:
			return err
		case p.NeedsConfirmation:
			renderers = append(renderers, p.render)
		}
	}
	if len(renderers) == 0 {
		return nil
	}
	if err := a.print(nil, renderers...); err != nil {
		return err
	}
	return a.confirm(ctx, "Retry anyway?")
}

func (a *app) retryStepsCommand() *cobra.Command {
	var dryRun bool
	cmd := a.buildCommand(apiCommand{
		use: "retry-steps RUN", route: "POST runs/{id}/retry-steps", required: []string{"steps"}, runIDFlag: "steps",
		run: func(ctx context.Context, r *apiRequest, _ []string) error {
			id := path.Base(path.Dir(r.path))
			var steps []string
			if list, err := json.Marshal(r.fields()["steps"]); err != nil || json.Unmarshal(list, &steps) != nil || len(steps) == 0 {
				return exit.Errorf(exit.Usage, "--steps must be a list of run IDs")
			}
			if dryRun {
				return a.printRetryPlans(ctx, []string{id}, steps)
			}
			if err := a.confirmRetry(ctx, []string{id}, steps); err != nil {
				return err
			}
			return a.callAndPrint(ctx, r, table("", runColumns...))
		},
	})
	cmd.Flags().BoolVar(&dryRun, "dry-run", false, "only show what the retry would do with each step")
	return cmd
}

// bulkRetryWarning returns a sentence to put before the prompt of a bulk retry that
// includes the given number of workflows, or "".
func bulkRetryWarning(workflows int) string {
	if workflows == 0 {
		return ""
	}
	return fmt.Sprintf(`The runs include workflows (%d), whose retry may repeat steps that succeeded; see "runs retry RUN --dry-run". `, workflows)
}
