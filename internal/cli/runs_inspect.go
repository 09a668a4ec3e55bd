package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"math"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
)

// inspectCommands returns the subcommands of runs that say what a run does, or why it fails.
func (a *app) inspectCommands() []*cobra.Command {
	return []*cobra.Command{
		a.buildCommand(apiCommand{use: "show RUN", route: "GET runs/{id}", short: "Show a run with its input, result, attempts and steps", run: a.showRun}),
		a.buildCommand(apiCommand{use: "steps RUN", route: "GET runs/{id}", short: "List a workflow's steps in order", run: a.listSteps}),
		a.buildCommand(apiCommand{use: "explain RUN", route: "GET runs/{id}/explain", renderer: sections(details("run", "gates"), gateTable)}),
		a.buildCommand(apiCommand{use: "compare RUN", route: "GET runs/{id}/comparison", renderer: details()}),
		a.buildCommand(apiCommand{
			use: "causes", route: "GET causes", short: "Group failed and retrying runs by their error", runIDFlag: "parent",
			example:  "  escapement runs causes --from -1h",
			renderer: table("causes", "cause", "task", "failed", "retrying", "first", "last", "error"),
		}),
		a.buildCommand(apiCommand{
			use: "count", route: "GET runs/tally", runIDFlag: "parent", example: "  escapement runs count --by task,state --from -1h",
		}),
	}
}

// maxShownSteps limits the steps that runs show lists.
const maxShownSteps = 50

func (a *app) showRun(ctx context.Context, r *apiRequest, _ []string) error {
	var run json.RawMessage
	if err := a.client.call(ctx, r, &run); err != nil {
		return err
	}
	if a.json || jsonField(run, "steps") == nil {
		return a.print(run, runDetails)
	}

	page, err := a.fetchSteps(ctx, r, run, maxShownSteps)
	if err != nil {
		return err
	}
	if page.Next != "" {
		defer a.notef("Only the latest steps are shown. List all with: %s runs steps %s", a.client.invocation(), formatCell(jsonField(run, "id")))
	}
	steps, err := json.Marshal(page)
	if err != nil {
		return err
	}
	return a.print(run, runDetails, func(json.RawMessage) [][]string { return append([][]string{{"steps:"}}, stepTable(steps)...) })
}

func (a *app) listSteps(ctx context.Context, r *apiRequest, _ []string) error {
	var run json.RawMessage
	if err := a.client.call(ctx, r, &run); err != nil {
		return err
	}
	page, err := a.fetchSteps(ctx, r, run, math.MaxInt32)
	if err != nil {
		return err
	}
	return a.print(page, stepTable)
}

var stepTable = table("runs", "step", "id", "task", "state", "signal", "attempt", "error")

// fetchSteps returns up to limit steps of the run that r fetched, in order.
func (a *app) fetchSteps(ctx context.Context, r *apiRequest, run json.RawMessage, limit int) (runPage, error) {
	query := url.Values{"parent": {formatCell(jsonField(run, "id"))}}
	if r.query.Has("as_of") {
		query["as_of"] = r.query["as_of"]
	}
	page, err := a.listRuns(ctx, newGetRequest("runs", query), limit)
	page.sortSteps()
	return page, err
}

// sortSteps orders the steps of one workflow as it declared them.
func (p runPage) sortSteps() {
	type numbered struct {
		number int
		run    json.RawMessage
	}
	steps := make([]numbered, len(p.Runs))
	for i, run := range p.Runs {
		number, _ := strconv.Atoi(string(jsonField(run, "step_number")))
		steps[i] = numbered{number, run}
	}
	slices.SortStableFunc(steps, func(a, b numbered) int { return cmp.Compare(a.number, b.number) })
	for i, step := range steps {
		p.Runs[i] = step.run
	}
}

// gateTable renders the start conditions of a run. "true" in the row "paused" would
// read as the opposite of what it means, so it spells out the result.
func gateTable(doc json.RawMessage) [][]string {
	rows := table("gates", "condition=name", "result=open", "until", "reason")(doc)
	for i := 1; i < len(rows); i++ {
		rows[i][1] = strings.NewReplacer("true", "ok", "false", "blocks").Replace(rows[i][1])
		if name, ok := strings.CutSuffix(rows[i][0], "paused"); ok {
			rows[i][0] = name + "not_paused"
		}
	}
	return rows
}
