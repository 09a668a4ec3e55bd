package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"math"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/cli/exit"
)

var (
	runColumns = []string{"id", "task", "state", "queue", "attempt", "created", "error"}
	runDetails = details("gist")
)

// A runPage is a page of runs. Each run is kept as raw JSON, to preserve fields that
// only a newer server has.
type runPage struct {
	Runs  []json.RawMessage `json:"runs"`
	Next  string            `json:"next,omitempty"`
	Total *int              `json:"total,omitempty"`

	Warnings []json.RawMessage `json:"warnings,omitempty"`
}

// columns returns the page's table columns. A list of steps includes their names.
func (p runPage) columns() []string {
	isTopLevel := func(run json.RawMessage) bool { return jsonField(run, "step") == nil }
	if len(p.Runs) == 0 || slices.ContainsFunc(p.Runs, isTopLevel) {
		return runColumns
	}
	return slices.Insert(slices.Clone(runColumns), 1, "step")
}

func (a *app) runsCommand() *cobra.Command {
	return parentCommand("runs", "List, inspect and control runs", append(a.inspectCommands(),
		a.listRunsCommand(),
		a.findRunCommand(),
		a.watchRunCommand(),
		a.logsCommand(),
		a.streamsCommand(),
		a.streamCommand(),
		a.buildEnqueue(apiCommand{
			use: "enqueue TASK [INPUT]", route: enqueueRoute, argFields: []string{"task", "input"}, hidden: []string{"name", "payload"},
			example: `  escapement runs enqueue email.send '{"to": "a@example.com"}' --in 10m` + "\n  escapement runs enqueue report @input.json --requires site=berlin --wait",
		}),
		a.buildCommand(apiCommand{
			use: "enqueue-many RUNS", route: "POST runs/many", hidden: []string{"runs"}, idempotent: true, run: a.enqueueMany,
			example: `  escapement runs enqueue-many '[{"task": "invoice.send", "input": 7, "unique": "7"}]' --skip-duplicates` + "\n  escapement runs enqueue-many @runs.json",
		}),
		a.buildCommand(apiCommand{
			use: "reschedule RUN", route: "POST runs/{id}/reschedule", renderer: table("", "id", "task", "state", "queue", "priority", "due"),
			example: "  escapement runs reschedule 178f35 --in 2h --priority high",
		}),
		a.buildCommand(apiCommand{
			use: "wait RUN", route: "GET runs/{id}", short: "Wait for a run to finish, and fail unless it succeeds", hidden: []string{"as_of"}, blocks: true,
			run: func(ctx context.Context, r *apiRequest, _ []string) error { return a.waitForRun(ctx, r) },
		}),
		a.changeCommand(),
		a.bulkCommand("Retry"),
		a.retryStepsCommand(),
		a.resolveCommand(),
		a.bulkCommand("Cancel", "first"),
		a.bulkCommand("Delete", "first"),
		a.purgeCommand(),
		a.buildCommand(apiCommand{use: "pause RUN", route: "POST runs/{id}/pause", renderer: table("", "id", "task", "state", "paused")}),
		a.buildCommand(apiCommand{use: "resume RUN", route: "POST runs/{id}/resume", renderer: table("", "id", "task", "state", "paused")}),
		a.buildCommand(apiCommand{
			use: "signal RUN NAME [VALUE]", route: "POST runs/{id}/signals/{name}", idempotent: true, run: a.sendSignal,
			example: `  escapement runs signal 178f35 go-live '{"approved": true}'   # only if its signal_kind is approval
  escapement runs signal 178f35 paid '{"amount": 1999}'`,
		}),
		a.buildCommand(apiCommand{
			use: "update RUN NAME [VALUE]", route: "POST runs/{id}/updates/{name}", idempotent: true, run: a.callUpdate,
			example: `  escapement runs update 178f35 add '{"sku": "tea", "quantity": 2}'`,
		}),
		a.buildCommand(apiCommand{
			use: "update-or-start TASK NAME [VALUE]", route: enqueueRoute, idempotent: true, run: a.callUpdateOrStart,
			short:     "Send an update to the run with a unique key or ID, enqueueing it if there is none",
			argFields: []string{"task"}, hidden: []string{"name", "payload", "debounce", "debounce_delay", "debounce_max_delay"},
			example: `  escapement runs update-or-start cart add '{"sku": "tea"}' --unique customer-7 --input '{}'`,
		}),
		a.buildEnqueue(apiCommand{use: "again RUN", route: "POST runs/{id}/again"}),
	)...)
}

// resolveRunID returns the full run ID for text. The console shows only the last
// characters of an ID, so text may be such a suffix, which is looked up on the server.
//
// Set forWrite if the ID goes into a write. The suffix must then be unique in the whole
// history, whatever a node's lag. For a query only the first page counts, since reading a
// long history is slow.
func (a *app) resolveRunID(ctx context.Context, text string, forWrite bool) (string, error) {
	if id, err := scheduler.ParseRunID(text); err == nil {
		return id.String(), nil
	}
	if strings.Contains(text, ",") { // the server would read a list
		return "", exit.Errorf(exit.Usage, "%q is not a run ID", text)
	}
	req := newGetRequest("runs", url.Values{"id": {text}})
	var page runPage
	var err error
	if forWrite {
		req.header = http.Header{"Escapement-Consistency": {"linearizable"}}
		page, err = a.listRuns(ctx, req, 2) // a second match ends the search
	} else {
		err = a.client.call(ctx, req, &page)
	}
	if err != nil {
		return "", err
	}
	switch len(page.Runs) {
	case 0:
		if page.Next == "" {
			return "", exit.Errorf(exit.NotFound, "no run has an ID that ends in %q", text)
		}
		return "", exit.Errorf(exit.NotFound, "no recent run has an ID that ends in %q; search older runs with: %s runs list --id %[1]s", text, a.client.invocation())
	case 1:
		return formatCell(jsonField(page.Runs[0], "id")), nil
	}
	return "", exit.Errorf(exit.Usage, "%q is ambiguous; list the matches with: %s runs list --id %[1]s", text, a.client.invocation())
}

func (a *app) listRunsCommand() *cobra.Command {
	var limit uint32
	cmd := a.buildCommand(apiCommand{
		use: "list", route: "GET runs", hidden: []string{"limit"}, runIDFlag: "parent",
		example: "  escapement runs list --state failed,retrying --from -2h\n  escapement runs list --meta order=4711",
		run: func(ctx context.Context, r *apiRequest, _ []string) error {
			page, err := a.listRuns(ctx, r, int(min(cmp.Or(limit, math.MaxInt32), math.MaxInt32)))
			if err != nil {
				return err
			}
			for _, warning := range page.Warnings {
				a.client.warn(formatCell(jsonField(warning, "text")))
			}
			if page.Next != "" && !a.json {
				defer a.notef("More runs may match. Raise --limit to list them.")
			}
			if r.query.Has("parent") && !a.json {
				page.sortSteps()
			}
			return a.print(page, table("runs", page.columns()...))
		},
	})
	cmd.Flags().Uint32Var(&limit, "limit", 50, "maximum `number` of runs; 0 lists all")
	return cmd
}

func (a *app) listRuns(ctx context.Context, r *apiRequest, limit int) (runPage, error) {
	stop := a.showProgress(func() string { return "Listing runs" })
	defer stop()

	all := runPage{Runs: []json.RawMessage{}}
	for {
		var page runPage
		r.query.Set("limit", strconv.Itoa(limit-len(all.Runs)))
		if err := a.client.call(ctx, r, &page); err != nil {
			return all, err
		}
		all = runPage{append(all.Runs, page.Runs...), page.Next, cmp.Or(all.Total, page.Total), append(all.Warnings, page.Warnings...)}
		if page.Next == "" || len(all.Runs) >= limit {
			return all, nil
		}
		r.query.Set("after", page.Next)
	}
}

// buildEnqueue builds a command that creates a run. The command prints only the run's
// ID, for use in scripts. With --wait, it prints the finished run instead.
func (a *app) buildEnqueue(c apiCommand) *cobra.Command {
	var wait bool
	c.idempotent = true
	c.run = func(ctx context.Context, r *apiRequest, _ []string) error {
		var run json.RawMessage
		if err := a.client.call(ctx, r, &run); err != nil {
			return err
		}
		id := formatCell(jsonField(run, "id"))
		if !wait {
			return a.print(run, func(json.RawMessage) [][]string { return [][]string{{id}} })
		}

		a.notef("Enqueued run %s.", id)
		err := a.waitForRun(ctx, newGetRequest("runs/"+id, nil))
		if exit.Code(err) == exit.Unavailable { // that code would invite a second enqueue
			return exit.Errorf(exit.OutcomeUnknown, "%w; continue with: %s runs wait %s", err, a.client.invocation(), id)
		}
		return err
	}
	cmd := a.buildCommand(c)
	cmd.Flags().BoolVar(&wait, "wait", false, "wait for the run to finish, and fail unless it succeeds")
	return cmd
}

const enqueueRoute = "POST runs"

// warnOfFalseSwitches warns of each flag that sets a switch of a new run to false. The API
// ignores that value, because generated clients send it for a field that is not set.
func (a *app) warnOfFalseSwitches(r *apiRequest, flags []*apiFlag) {
	for _, f := range flags {
		if f.schema.kind() == "boolean" && r.fields()[f.field] == false {
			a.client.warn(fmt.Sprintf("--%s=false has no effect, so the run keeps its task's setting. To choose for each run, "+
				"remove the option from the task's definition, and pass --%[1]s for the runs that need it.", f.name()))
		}
	}
}

func (a *app) enqueueMany(ctx context.Context, r *apiRequest, args []string) (err error) {
	if r.fields()["runs"], err = parseJSON(args[0], a.Stdin); err != nil {
		return exit.Errorf(exit.Usage, "invalid runs: %w", err)
	}
	if r.fields()["skip_duplicates"] == true {
		return a.callAndPrint(ctx, r, table("results", "id", "outcome"))
	}
	return a.callAndPrint(ctx, r, table("runs", runColumns...))
}

func (a *app) waitForRun(ctx context.Context, r *apiRequest) error {
	var run json.RawMessage
	var state scheduler.RunState
	stop := a.showProgress(func() string { return "Waiting for the run to finish" })
	err := a.client.poll(ctx, func() (bool, error) {
		if err := a.client.call(ctx, r, &run); err != nil {
			return false, err
		}
		if next := jsonField(run, "continued_as"); next != nil {
			r = newGetRequest("runs/"+formatCell(next), nil)
			return false, nil
		}
		err := json.Unmarshal(jsonField(run, "state"), &state)
		return state.Final(), err
	})
	stop()
	if err != nil {
		return err
	}

	if err := a.print(run, runDetails); err != nil || state == scheduler.Succeeded {
		return err
	}
	return fmt.Errorf("run %v", state)
}

func (a *app) sendSignal(ctx context.Context, r *apiRequest, args []string) error {
	if err := a.fillValue(r, args); err != nil {
		return err
	}
	return a.callAndPrint(ctx, r, table("", runColumns...))
}

// fillValue makes the optional JSON argument of a signal or update the body of r.
func (a *app) fillValue(r *apiRequest, args []string) (err error) {
	r.body = json.RawMessage("null")
	if len(args) > 0 {
		if r.body, err = parseJSON(args[0], a.Stdin); err != nil {
			return exit.Errorf(exit.Usage, "invalid value: %w", err)
		}
	}
	return nil
}
