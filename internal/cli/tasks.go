package cli

import (
	"context"
	"encoding/json"

	"github.com/escapement-go/scheduler/internal/cli/exit"
)

// printTasks prints the tasks, and then their objectives if any has one.
func (a *app) printTasks(ctx context.Context, r *apiRequest, _ []string) error {
	var doc json.RawMessage
	if err := a.client.call(ctx, r, &doc); err != nil {
		return err
	}
	tasks := table("tasks", "task", "runs=n", "failed", "p50=took_p50", "p99=took_p99", "queues", "workers")

	var objectives json.RawMessage
	if !r.query.Has("as_of") { // only their present state is known
		objectives = a.fetchObjectives(ctx)
	}
	if len(jsonElements(objectives)) == 0 {
		return a.print(doc, tasks)
	}

	var fields map[string]json.RawMessage
	if err := json.Unmarshal(doc, &fields); err != nil {
		return err
	}
	fields["objectives"] = objectives
	return a.print(fields, tasks, table("objectives", "objective=task", "state", "within", "tolerate", "every", "runs", "missed", "overdue", "tenant", "last success=last_success"))
}

// fetchObjectives returns the array of objectives, or nil if the node cannot list them.
func (a *app) fetchObjectives(ctx context.Context) json.RawMessage {
	var doc json.RawMessage
	err := a.client.call(ctx, newGetRequest("objectives", nil), &doc)
	if err != nil && exit.Code(err) != exit.NotFound { // a node before 0.11.0 lacks the route
		a.notef("Objectives are not shown: %v", err)
	}
	return jsonField(doc, "objectives")
}
