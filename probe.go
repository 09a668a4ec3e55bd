package scheduler

import (
	"net/http"

	"github.com/escapement-go/scheduler/internal/node"
)

// ReadinessHandler returns a handler for readiness probes and load balancers. It
// responds with 200 while [Health].OK is true, and otherwise with 503 and the
// main reason in plain text. The response contains no data from runs. The
// handler may be served before [Scheduler.Start].
func (s *Scheduler) ReadinessHandler() http.Handler {
	return node.ProbeHandler(componentsOf(s).node.Readiness)
}

// LivenessHandler returns a handler for liveness probes. It responds with 503
// only if the node has stopped permanently. It responds with 200 during startup,
// without a quorum and with a full disk, because a restart would not help.
func (s *Scheduler) LivenessHandler() http.Handler {
	return node.ProbeHandler(componentsOf(s).node.Liveness)
}
