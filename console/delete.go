package console

import (
	"fmt"
	"net/url"

	"github.com/escapement-go/scheduler/internal/node"
)

var errDeleteDisabled = fmt.Errorf("%w: deleting runs requires AllowDelete in console.Config", errForbidden)

func (h *runHTTPHandler) delete(q *apiRequest, in runPathParams) (noContent, error) {
	return noContent{}, h.sched.DeleteRun(q.ctx(), in.ID)
}

func (h *runHTTPHandler) purge(q *apiRequest, _ noContent) (noContent, error) {
	if !q.scope.unrestricted() {
		return noContent{}, fmt.Errorf("%w: purging requires access to all tenants and queues", errForbidden)
	}
	return noContent{}, h.sched.Purge(q.ctx())
}

func (h *bulkActionHTTPHandler) delete(q *apiRequest, in bulkActionInput) (Operation, error) {
	return h.start(q, "delete", in)
}

// recordedFilter returns the query string of a bulk request as it may be stored.
func recordedFilter(q *apiRequest, action string) string {
	if action != "delete" {
		return q.http.URL.RawQuery
	}
	return url.Values(node.WithoutSearchText(q.http.URL.Query())).Encode()
}
