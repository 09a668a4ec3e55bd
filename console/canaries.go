package console

import (
	"fmt"

	"github.com/escapement-go/scheduler"
)

// errCanaryScope rejects restricted users, since a canary affects all runs of its task.
var errCanaryScope = fmt.Errorf("%w: changing a canary requires access to all tenants and queues", errForbidden)

func (h *clusterHTTPHandler) setCanary(q *apiRequest, in workerCanaryInput) (_ noContent, err error) {
	if !q.scope.unrestricted() {
		return noContent{}, errCanaryScope
	}
	c := scheduler.Canary{Share: in.Body.Share, Tenants: in.Body.Tenants, Failures: in.Body.Failures}
	if in.Body.MaxLatency != "" {
		if c.MaxLatency, err = parseDuration("max_latency", in.Body.MaxLatency); err != nil {
			return noContent{}, err
		}
	}
	if c.Share < 0 || c.Share > 1 || c.Share == 0 && len(c.Tenants) == 0 {
		return noContent{}, invalid("share must be between 0 and 1, and positive unless tenants is set, got %v", c.Share)
	}
	return noContent{}, h.sched.SetCanary(q.ctx(), in.Name, in.Body.Version, c)
}

func (h *clusterHTTPHandler) endCanary(q *apiRequest, in taskPathParams) (noContent, error) {
	if !q.scope.unrestricted() {
		return noContent{}, errCanaryScope
	}
	return noContent{}, h.sched.EndCanary(q.ctx(), in.Name)
}
