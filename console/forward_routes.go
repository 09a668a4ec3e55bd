package console

import "slices"

// forwardedRoutes lists the routes that a hub forwards and a site serves to it. Add a route
// only if it is safe in the hands of another cluster's users. Backups, exports, deletion and
// changes to the cluster never are.
var forwardedRoutes = []string{
	"GET meta", "GET openapi.json", "GET events", "GET journal", "GET overview", "GET pulse",
	"GET audit", "GET settings", "GET health", "GET status", "GET nodes", "GET demand",

	"GET runs", "GET runs/find", "GET runs/tally", "GET runs/preview", "GET causes", "GET tasks", "GET objectives", "GET tasks/{name}/command",
	"GET runs/{id}", "GET runs/{id}/explain", "GET runs/{id}/comparison", "GET runs/{id}/log", "GET runs/{id}/command", "GET runs/{id}/watch",
	"GET runs/{id}/streams", "GET runs/{id}/streams/{name}", "GET runs/{id}/retry-plan", "GET workflows", "GET workflows/{name}/runs/{id}",
	"POST runs", "POST runs/many", "POST runs/retry", "POST runs/cancel", "POST runs/change", "POST runs/{id}/change", "POST updates/{name}",
	"POST runs/{id}/retry", "POST runs/{id}/retry-steps", "POST runs/{id}/resolve", "POST runs/{id}/reschedule", "POST runs/{id}/again",
	"POST runs/{id}/cancel", "POST runs/{id}/pause", "POST runs/{id}/resume", "POST runs/{id}/signals/{name}", "POST runs/{id}/updates/{name}",
	"GET operations/{id}", "DELETE operations/{id}", // only stops the operation

	"GET schedules", "GET schedules/bulk/preview", "GET forecast", "GET lint", "POST triggers/preview",
	"GET schedules/{id}", "GET schedules/{id}/ticks", "GET schedules/{id}/days", "GET schedules/{id}/explain", "GET schedules/{id}/versions",
	"POST schedules", "POST schedules/batch", "POST schedules/pause", "POST schedules/resume", "POST schedules/undo", "PUT schedules/{id}",
	"POST schedules/{id}/run", "POST schedules/{id}/pause", "POST schedules/{id}/resume", "POST schedules/{id}/backfill",
	"POST schedules/{id}/rollback", "POST schedules/{id}/promote", "POST schedules/{id}/revert", "POST schedules/{id}/bring-back",
	"GET calendars", "GET calendars/{name}", "PUT calendars/{name}",

	"GET queues", "GET queues/{name}", "PATCH queues/{name}", "POST queues/{name}/pause", "POST queues/{name}/resume",
	"GET tenants", "GET tenants/{name}", "GET tenants/{name}/settings",
	"PATCH tenants/{name}", "PUT tenants/{name}", "POST tenants/{name}/pause", "POST tenants/{name}/resume",
}

// forwardedActions lists the permissions that a hub's user can have at a site.
var forwardedActions = []Action{Read, ReadInput, ReadAudit, Enqueue, Retry, Cancel, Bulk, Approve, ChangeSchedule, ChangeQueue, Resolve}

func (r *apiRoute) forwarded() bool { return slices.Contains(forwardedRoutes, r.method+" "+r.path) }
