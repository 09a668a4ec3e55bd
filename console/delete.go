package console

import (
	"fmt"
	"net/url"

	"github.com/escapement-go/scheduler/internal/auditfilter"
)

var errDeleteDisabled = fmt.Errorf("%w: deleting runs requires --console-allow-delete (in Go, Config.AllowDelete)", errForbidden)

func (h *runHTTPHandler) delete(q *apiRequest, in runPathParams) (noContent, error) {
	return noContent{}, h.sched.DeleteRun(q.ctx(), in.ID)
}

type purgeInput struct {
	Schedules *bool `query:"schedules"` // also erase the versions of deleted schedules that were not declared
}

func (h *runHTTPHandler) purge(q *apiRequest, in purgeInput) (noContent, error) {
	if !q.scope.unrestricted() {
		return noContent{}, fmt.Errorf("%w: purging requires access to all tenants and queues", errForbidden)
	}
	if in.Schedules != nil && *in.Schedules {
		return noContent{}, h.sched.PurgeSchedules(q.ctx())
	}
	return noContent{}, h.sched.Purge(q.ctx())
}

func (h *bulkActionHTTPHandler) delete(q *apiRequest, in bulkActionInput) (Operation, error) {
	return h.start(q, "delete", in)
}

// recordedFilter returns the query string of a bulk request as its operation reports it.
func recordedFilter(q *apiRequest, action string) string {
	if action != "delete" {
		return q.http.URL.RawQuery
	}
	return redactQuery(q.http.URL.RawQuery)
}

// redactQuery returns a filter's query string without users' values, as it may be stored.
func redactQuery(query string) string {
	params, _ := url.ParseQuery(query) // like URL.Query, skips malformed pairs
	return url.Values(auditfilter.RedactParams(params)).Encode()
}
