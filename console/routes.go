package console

import (
	"reflect"
	"strings"
)

// An apiRoute is one endpoint of the HTTP API. The route table drives the mux,
// authorization, openapi.json and the UI's generated types.
type apiRoute struct {
	method  string
	path    string // relative to api/v1
	action  Action
	summary string

	in, out reflect.Type
	handle  func(q *apiRequest, in any) (any, error) // in points to a validated, authorized input
}

// on declares a route, taking its input and output types from the handler.
func on[In, Out any](pattern string, action Action, summary string, handler func(*apiRequest, In) (Out, error)) apiRoute {
	method, path, _ := strings.Cut(pattern, " ")
	return apiRoute{
		method: method, path: path, action: action, summary: summary, in: reflect.TypeFor[In](), out: reflect.TypeFor[Out](),
		handle: func(q *apiRequest, in any) (any, error) { return handler(q, *in.(*In)) },
	}
}

func (r *apiRoute) streams() bool { return r.out == reflect.TypeFor[*streamResponse]() }

// routeTable returns every API route, bound to the handlers of v.
func routeTable(v *apiHandlers) []apiRoute {
	return []apiRoute{
		on("GET meta", Read, "Get server information and the caller's permissions.", v.meta.get),
		on("GET openapi.json", Read, "Get this OpenAPI 3.1 document.", v.meta.openapi),
		on("GET events", Read, "Stream change notifications as server-sent events.", v.events.subscribe),
		on("GET journal", Read, "List the events after a log index, as JSON Lines.", v.events.journal),
		on("GET overview", Read, "Get alerts and summary metrics.", v.overview.get),
		on("GET pulse", Read, "Get per-minute run and failure counts, and upcoming ticks.", v.reports.pulse),

		on("GET runs", Read, "List matching runs, newest first.", v.runs.list),
		on("POST runs", Enqueue, "Enqueue a run. Supports Idempotency-Key.", v.enqueues.enqueue),
		on("POST runs/many", Enqueue, "Enqueue several runs atomically. Supports Idempotency-Key.", v.enqueues.enqueueMany),
		on("GET runs/tally", Read, "Count matching runs, grouped by field.", v.reports.tally),
		on("GET causes", Read, "List failed runs grouped by cause.", v.reports.causes),

		on("GET runs/{id}", Read, "Get a run with its input, result and attempts.", v.runs.get),
		on("GET runs/{id}/explain", Read, "Explain why a run is waiting or how it finished.", v.runs.explain),
		on("GET runs/{id}/log", ReadInput, "Download or follow a run's log.", v.logs.get),
		on("POST runs/{id}/retry", Retry, "Retry a run now, resetting its attempts.", v.runs.retry),
		on("POST runs/{id}/retry-steps", Retry, "Retry a workflow, repeating failed steps that it had handled.", v.runs.retrySteps),
		on("POST runs/{id}/reschedule", Retry, "Change a pending run's due time, priority or queue.", v.runs.reschedule),
		on("POST runs/{id}/cancel", Cancel, "Cancel a run.", v.runs.cancel),
		on("POST runs/{id}/pause", Cancel, "Pause a run, so that no new attempt or step starts.", v.runs.pause),
		on("POST runs/{id}/resume", Cancel, "Resume a paused run.", v.runs.resume),
		on("POST runs/{id}/again", Enqueue, "Enqueue a new run with the same input and options.", v.enqueues.again),
		on("POST runs/{id}/signals/{name}", Approve, "Send a signal, such as an approval, to a run.", v.runs.signal),

		on("GET runs/preview", Read, "Preview a bulk retry or cancel.", v.bulk.preview),
		on("POST runs/retry", Bulk, "Retry all matching runs.", v.bulk.retry),
		on("POST runs/cancel", Bulk, "Cancel all matching runs.", v.bulk.cancel),
		on("GET operations/{id}", Read, "Get the progress of a bulk operation.", v.runner.status),
		on("DELETE operations/{id}", Bulk, "Stop a bulk operation without reverting its changes.", v.runner.stop),

		on("GET tasks", Read, "List tasks with their recent run counts and durations.", v.reports.tasks),

		on("GET schedules", Read, "List schedules with their recent ticks.", v.schedules.list),
		on("POST schedules", ChangeSchedule, "Create or update a schedule.", v.editor.upsert),
		on("GET schedules/{id}", Read, "Get a schedule with its definition.", v.schedules.get),
		on("PUT schedules/{id}", ChangeSchedule, "Update fields of a schedule. Supports If-Match.", v.editor.update),
		on("DELETE schedules/{id}", ChangeSchedule, "Delete a schedule. Its existing runs continue.", v.editor.delete),
		on("POST schedules/{id}/run", Enqueue, "Run a schedule now.", v.enqueues.runSchedule),
		on("POST schedules/{id}/pause", ChangeSchedule, "Pause a schedule.", v.editor.pause),
		on("POST schedules/{id}/resume", ChangeSchedule, "Resume a paused schedule.", v.editor.resume),
		on("POST schedules/{id}/backfill", ChangeSchedule, "Run the ticks in a time range that have not run.", v.editor.backfill),
		on("POST schedules/{id}/rollback", ChangeSchedule, "Roll a schedule back to an earlier version.", v.editor.rollback),
		on("POST schedules/{id}/promote", ChangeSchedule, "Promote the canary version.", v.editor.promote),
		on("POST schedules/{id}/revert", ChangeSchedule, "Discard the canary version.", v.editor.revert),
		on("POST schedules/{id}/bring-back", ChangeSchedule, "Restore a changed or deleted schedule from a point in time.", v.editor.restore),
		on("GET schedules/{id}/ticks", Read, "List a schedule's ticks and their outcomes.", v.ticks.list),
		on("GET schedules/{id}/days", Read, "Count a schedule's tick outcomes by day.", v.ticks.days),
		on("GET schedules/{id}/explain", Read, "Explain why a schedule did or did not run at a given time.", v.ticks.explain),
		on("GET schedules/{id}/versions", Read, "List a schedule's versions, newest first.", v.schedules.versions),

		on("POST triggers/preview", Read, "Validate a trigger and preview its next ticks.", v.ticks.preview),
		on("GET forecast", Read, "Count upcoming ticks by minute.", v.ticks.forecast),
		on("GET lint", Read, "List likely mistakes in all schedules.", v.schedules.lint),

		on("GET workflows", Read, "List workflows with their recent runs.", v.workflows.list),
		on("GET workflows/{name}/runs/{id}", Read, "Get a workflow run with the layout of its steps.", v.workflows.get),

		on("GET queues", Read, "List queues and tenants with their limits and backlog.", v.queues.list),
		on("GET queues/{name}", Read, "Get a queue.", v.queues.get),
		on("PATCH queues/{name}", ChangeQueue, "Update a queue's limits. Supports If-Match.", v.queues.update),
		on("POST queues/{name}/pause", ChangeQueue, "Pause a queue.", v.queues.pause),
		on("POST queues/{name}/resume", ChangeQueue, "Resume a paused queue.", v.queues.resume),

		on("GET demand", Read, "Get the worker concurrency needed, for autoscaling.", v.queues.demand),

		on("GET tenants/{name}", Read, "Get a tenant's limits and usage.", v.tenants.get),
		on("PUT tenants/{name}", ChangeQueue, "Replace a tenant's limits.", v.tenants.set),
		on("POST tenants/{name}/pause", ChangeQueue, "Pause a tenant.", v.tenants.pause),
		on("POST tenants/{name}/resume", ChangeQueue, "Resume a paused tenant.", v.tenants.resume),

		on("GET calendars", Read, "List exclusion calendars.", v.calendars.list),
		on("GET calendars/{name}", Read, "Get a calendar.", v.calendars.get),
		on("PUT calendars/{name}", ChangeSchedule, "Create or replace a calendar.", v.calendars.set),
		on("DELETE calendars/{name}", ChangeSchedule, "Delete a calendar that no schedule uses.", v.calendars.delete),

		on("GET audit", ReadAudit, "List audit log entries, newest first.", v.audit.list),

		on("GET export", ReadAudit, "Export a redacted recording for schedulertest.Replay.", v.audit.export),

		on("GET settings", ReadAudit, "List the scheduler's and the console's options.", v.meta.settings),

		on("GET backup", Backup, "Download a backup of this node. Requires Config.AllowBackup.", v.backups.download),

		on("GET health", Read, "Get this node's health. The status is 503 if it is unhealthy.", v.cluster.health),
		on("GET nodes", Read, "List nodes and workers, with this node's health.", v.cluster.get),
		on("DELETE nodes/{id}", ChangeCluster, "Remove a node from the cluster permanently.", v.cluster.removeNode),
	}
}
