package remote

import (
	"net/http"

	"github.com/escapement-go/scheduler/internal/node"
)

// ReadinessHandler returns a handler for readiness probes. It responds with 200
// if [Worker.Health] returns nil, and otherwise with 503 and the error.
func (w *Worker) ReadinessHandler() http.Handler { return node.ProbeHandler(w.Health) }
