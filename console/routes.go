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
	scans   bool // it may respond with a [scanProgress]

	enqueues bool // every failure is a rejected enqueue

	in, out reflect.Type
	handle  func(q *apiRequest, in any) (any, error) // in points to a validated, authorized input
}

func newRoute[In, Out any](pattern string, action Action, summary string, handler func(*apiRequest, In) (Out, error)) apiRoute {
	method, path, _ := strings.Cut(pattern, " ")
	return apiRoute{
		method: method, path: path, action: action, summary: summary, in: reflect.TypeFor[In](), out: reflect.TypeFor[Out](),
		handle: func(q *apiRequest, in any) (any, error) {
			out, err := handler(q, *in.(*In))
			fillRequiredLists(&out)
			return out, err
		},
	}
}

func enqueueing(r apiRoute) apiRoute {
	r.enqueues = true
	return r
}

func (r *apiRoute) streams() bool { return r.out == reflect.TypeFor[*streamResponse]() }

func routeTable(h *apiHandlers) []apiRoute {
	return []apiRoute{
		newRoute("GET meta", Read, "Get server information and the caller's permissions.", h.meta.get),
		newRoute("GET openapi.json", Read, "Get this OpenAPI 3.1 document.", h.meta.openapi),
		newRoute("GET events", Read, "Stream change notifications as server-sent events.", h.events.subscribe),
		newRoute("GET journal", Read, "List the events after a log index, as JSON Lines.", h.events.journal),
		newRoute("GET overview", Read, "Get alerts and summary metrics.", h.overview.get),
		newRoute("GET pulse", Read, "Get per-minute run and failure counts, and upcoming ticks.", h.reports.activity),

		newRoute("GET runs", Read, "List matching runs, newest first.", h.runs.list),
		enqueueing(newRoute("POST runs", Enqueue, "Enqueue a run. Supports Idempotency-Key.", h.enqueues.enqueue)),
		enqueueing(newRoute("POST runs/many", Enqueue, "Enqueue several runs atomically. Supports Idempotency-Key.", h.enqueues.enqueueMany)),
		newRoute("GET runs/find", Read, "Get the unfinished run with a unique key, or else the one that finished last.", h.runs.find),
		newRoute("GET runs/tally", Read, "Count matching runs, grouped by field.", h.reports.countRuns),
		newRoute("GET causes", Read, "List failed runs grouped by cause.", h.reports.causes),

		newRoute("GET runs/{id}", Read, "Get a run with its input, result and attempts.", h.runs.get),
		newRoute("GET runs/{id}/explain", Read, "Explain why a run is waiting or how it finished.", h.runs.explain),
		newRoute("GET runs/{id}/comparison", Read, "Show what changed since the last success before a run.", h.runs.compare),
		newRoute("GET runs/{id}/log", ReadInput, "Download or follow a run's log.", h.logs.get),
		newRoute("GET runs/{id}/command", ReadInput, "Get the command that a run executes, if it is from a commands file.", h.runs.command),
		newRoute("GET runs/{id}/watch", ReadInput, "Stream a run's published state as server-sent events, following ContinueAsNew.", h.logs.watch),
		newRoute("GET runs/{id}/streams", Read, "List a run's streams.", h.streams.list),
		newRoute("GET runs/{id}/streams/{name}", ReadInput, "Download or follow the items of a run's stream. Supports Last-Event-ID.", h.streams.read),
		newRoute("GET runs/{id}/retry-plan", Read, "Show what a retry would do with each step of a workflow.", h.runs.planRetry),
		newRoute("POST runs/{id}/retry", Retry, "Retry a run now, resetting its attempts.", h.runs.retry),
		newRoute("POST runs/{id}/retry-steps", Retry, "Retry a workflow, repeating failed steps that it had handled.", h.runs.retrySteps),
		newRoute("POST runs/{id}/resolve", Resolve, "Record the result of a failed run or step, and continue its workflow. Requires --console-allow-resolve (in Go, Config.AllowResolve).", h.runs.resolve),
		newRoute("POST runs/{id}/reschedule", Retry, "Change a pending run's due time, priority or queue.", h.runs.reschedule),
		newRoute("POST runs/{id}/change", Retry, "Change the timeouts, retries, queue, priority, labels or resources of a pending or failed run.", h.runs.change),
		newRoute("POST runs/{id}/cancel", Cancel, "Cancel a run.", h.runs.cancel),
		newRoute("DELETE runs/{id}", Delete, "Delete a finished run with its steps and logs. Requires --console-allow-delete (in Go, Config.AllowDelete).", h.runs.delete),
		newRoute("POST runs/{id}/pause", Cancel, "Pause a run, so that no new attempt or step starts.", h.runs.pause),
		newRoute("POST runs/{id}/resume", Cancel, "Resume a paused run.", h.runs.resume),
		enqueueing(newRoute("POST runs/{id}/again", Enqueue, "Enqueue a new run with the same input and options.", h.enqueues.runAgain)),
		newRoute("POST runs/{id}/signals/{name}", Approve, "Send a signal, such as an approval, to a run.", h.runs.signal),
		newRoute("POST runs/{id}/updates/{name}", Approve, "Send an update to a workflow and wait for its reply. Supports Idempotency-Key.", h.runs.update),
		newRoute("POST updates/{name}", Enqueue, "Send an update to the run with a unique key or ID, enqueueing it if there is none. Also requires approve. Supports Idempotency-Key.", h.enqueues.updateOrStart),

		newRoute("GET runs/preview", Read, "Preview a bulk retry, cancel, delete or change.", h.bulk.preview),
		newRoute("POST runs/retry", Bulk, "Retry all matching runs.", h.bulk.retry),
		newRoute("POST runs/change", Bulk, "Change the options of all matching pending and failed runs.", h.bulk.change),
		newRoute("POST runs/cancel", Bulk, "Cancel all matching runs.", h.bulk.cancel),
		newRoute("POST runs/delete", Bulk, "Delete all matching finished runs. Requires --console-allow-delete (in Go, Config.AllowDelete).", h.bulk.delete),
		newRoute("POST purge", Delete, "Remove the data of deleted and expired runs from every node's files now.", h.runs.purge),
		newRoute("GET operations/{id}", Read, "Get the progress of a bulk operation.", h.runner.status),
		newRoute("DELETE operations/{id}", Bulk, "Stop a bulk operation without reverting its changes.", h.runner.stop),

		newRoute("GET tasks", Read, "List tasks with their recent run counts and durations.", h.reports.tasks),
		newRoute("GET objectives", Read, "List the objectives of tasks, and their states.", h.reports.objectives),
		newRoute("GET tasks/{name}/command", ReadInput, "Get a task's command, if it is from a commands file.", h.runs.taskCommand),
		newRoute("PUT tasks/{name}/canary", ChangeCluster, "Route a share of a task's runs to the workers of a new version.", h.cluster.setCanary),
		newRoute("DELETE tasks/{name}/canary", ChangeCluster, "End a task's canary, so that workers of every version receive its runs.", h.cluster.endCanary),
		newRoute("POST tasks/{name}/follow", ChangeCluster, "Make a task's schedules inherit its tenant and labels again, after its processes have differed in them.", h.cluster.followTask),

		newRoute("GET schedules", Read, "List matching schedules by ID, with their recent ticks.", h.schedules.list),
		newRoute("POST schedules", ChangeSchedule, "Create or update a schedule.", h.editor.upsert),
		newRoute("GET schedules/{id}", Read, "Get a schedule with its definition.", h.schedules.get),
		newRoute("POST schedules/batch", ChangeSchedule, "Create or replace many schedules, with an outcome for each.", h.editor.setEach),
		newRoute("PUT schedules/{id}", ChangeSchedule, "Update fields of a schedule. Supports If-Match.", h.editor.update),
		newRoute("DELETE schedules/{id}", ChangeSchedule, "Delete a schedule. Its existing runs continue.", h.editor.delete),
		enqueueing(newRoute("POST schedules/{id}/run", Enqueue, "Run a schedule now.", h.enqueues.runSchedule)),
		newRoute("POST schedules/{id}/pause", ChangeSchedule, "Pause a schedule.", h.editor.pause),
		newRoute("POST schedules/{id}/resume", ChangeSchedule, "Resume a paused schedule.", h.editor.resume),
		newRoute("POST schedules/{id}/backfill", ChangeSchedule, "Run the ticks in a time range that have not run.", h.editor.backfill),
		newRoute("POST schedules/{id}/rollback", ChangeSchedule, "Roll a schedule back to an earlier version.", h.editor.rollback),
		newRoute("POST schedules/{id}/promote", ChangeSchedule, "Promote the canary version.", h.editor.promote),
		newRoute("POST schedules/{id}/revert", ChangeSchedule, "Discard the canary version.", h.editor.revert),
		newRoute("POST schedules/{id}/bring-back", ChangeSchedule, "Restore a changed or deleted schedule from a point in time.", h.editor.restore),
		newRoute("GET schedules/{id}/ticks", Read, "List a schedule's ticks and their outcomes.", h.ticks.list),
		newRoute("GET schedules/{id}/days", Read, "Count a schedule's tick outcomes by day.", h.ticks.days),
		newRoute("GET schedules/{id}/explain", Read, "Explain why a schedule did or did not run at a given time, or on a date.", h.ticks.explain),
		newRoute("GET schedules/{id}/versions", Read, "List a schedule's versions, newest first.", h.schedules.versions),

		scanning(newRoute("GET schedules/bulk/preview", Read, "Preview a bulk pause, resume, delete or undo of schedules.", h.bulk.previewSchedules)),
		newRoute("POST schedules/pause", Bulk, "Pause all matching schedules, except declared ones.", h.bulk.pauseSchedules),
		newRoute("POST schedules/resume", Bulk, "Resume all matching schedules, except declared ones.", h.bulk.resumeSchedules),
		newRoute("POST schedules/delete", Bulk, "Delete all matching schedules, except declared ones.", h.bulk.deleteSchedules),
		newRoute("POST schedules/undo", Bulk, "Undo a bulk pause or deletion, except for schedules that were changed since.", h.bulk.undoSchedules),

		newRoute("POST triggers/preview", Read, "Validate a trigger and preview its next ticks.", h.ticks.preview),
		scanning(newRoute("GET forecast", Read, "Count upcoming ticks by minute.", h.ticks.forecast)),
		scanning(newRoute("GET lint", Read, "List likely mistakes in all schedules.", h.schedules.lint)),

		newRoute("GET workflows", Read, "List workflows with their recent runs.", h.workflows.list),
		newRoute("GET workflows/{name}/runs/{id}", Read, "Get a workflow run with the layout of its steps.", h.workflows.get),

		newRoute("GET queues", Read, "List queues and tenants with their limits and backlog.", h.queues.list),
		newRoute("GET queues/{name}", Read, "Get a queue, with its tripped and blocked keys and when its backlog will clear.", h.queues.describe),
		newRoute("PATCH queues/{name}", ChangeQueue, "Update a queue's limits. Supports If-Match.", h.queues.update),
		newRoute("DELETE queues/{name}", ChangeQueue, "Delete a queue's settings. Its runs and its pause are kept.", h.queues.delete),
		newRoute("POST queues/{name}/pause", ChangeQueue, "Pause a queue.", h.queues.pause),
		newRoute("POST queues/{name}/resume", ChangeQueue, "Resume a paused queue.", h.queues.resume),

		newRoute("GET demand", Read, "Get the worker concurrency needed, for autoscaling.", h.queues.demand),

		newRoute("GET tenants", Read, "List a page of tenants with their effective limits and usage.", h.tenants.list),
		newRoute("GET tenants/{name}", Read, "Get a tenant's effective limits, including inherited ones, and its usage.", h.tenants.get),
		newRoute("GET tenants/{name}/settings", Read, "Get a tenant's own settings, in the form that PUT takes.", h.tenants.settings),
		newRoute("PATCH tenants/{name}", ChangeQueue, "Update some of a tenant's settings. Supports If-Match.", h.tenants.update),
		newRoute("PUT tenants/{name}", ChangeQueue, "Replace a tenant's limits. Supports If-Match.", h.tenants.set),
		newRoute("POST tenants/{name}/pause", ChangeQueue, "Pause a tenant.", h.tenants.pause),
		newRoute("POST tenants/{name}/resume", ChangeQueue, "Resume a paused tenant.", h.tenants.resume),
		newRoute("GET tenants/{name}/erasure", Read, "Preview the erasure of a tenant.", h.bulk.previewErasure),
		newRoute("POST tenants/{name}/erase", Delete, "Permanently delete a tenant's schedules, runs, logs and settings. The status is 409 if anything remains. Requires --console-allow-delete (in Go, Config.AllowDelete).", h.bulk.eraseTenant),

		newRoute("GET calendars", Read, "List exclusion calendars.", h.calendars.list),
		newRoute("GET calendars/{name}", Read, "Get a calendar.", h.calendars.get),
		newRoute("PUT calendars/{name}", ChangeSchedule, "Create or replace a calendar.", h.calendars.set),
		newRoute("DELETE calendars/{name}", ChangeSchedule, "Delete a calendar that no schedule uses.", h.calendars.delete),

		newRoute("GET audit", ReadAudit, "List audit log entries, newest first.", h.audit.list),

		newRoute("GET export", ReadAudit, "Export a redacted recording for schedulertest.Replay.", h.audit.export),

		newRoute("GET settings", ReadAudit, "List the scheduler's and the console's options.", h.meta.settings),

		newRoute("GET backup", Backup, "Download a backup of this node. Requires --console-allow-backup (in Go, Config.AllowBackup).", h.backups.download),

		newRoute("GET health", Read, "Get this node's health. The status is 503 if it is unhealthy.", h.cluster.health),
		newRoute("GET status", Read, "Get the status of all nodes, and all alerts.", h.cluster.status),
		newRoute("GET nodes", Read, "List nodes and workers, with this node's health.", h.cluster.get),
		newRoute("DELETE nodes/{id}", ChangeCluster, "Remove a node from the cluster permanently.", h.cluster.removeNode),
		newRoute("GET sites", Read, "List this hub's sites, with their latest status.", h.cluster.listSites),
		newRoute("DELETE sites/{name}", ChangeCluster, "Remove a site permanently. Its runs fail with an unknown outcome.", h.cluster.removeSite),
	}
}
