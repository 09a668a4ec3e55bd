package node

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"

	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/message"
)

// Readiness returns the main reason why the node is unhealthy, or nil. It adds what the
// node waits for, which names the peers' connection errors.
func (n *Node) Readiness() error {
	h := n.BasicHealth()
	if h.OK {
		return nil
	}
	reasons := []string{h.Problems[0].Reason}
	for _, p := range h.Problems[1:] {
		if p.Is(health.NodeWaiting) {
			reasons = append(reasons, p.Reason)
		}
	}
	return errors.New(strings.Join(reasons, "; "))
}

// Liveness returns an error if the node has stopped permanently.
func (n *Node) Liveness() error {
	phase, _ := n.lifecycle.status()
	if phase == stopped {
		return errors.New(message.NodeShutDown)
	}
	if phase == running {
		if err := n.Replica.Raft().Status().Parked; err != nil {
			return fmt.Errorf(message.ApplyStopped, err.Error())
		}
	}
	return nil
}

// ProbeHandler responds with 200 if check returns nil, and otherwise with 503
// and the error.
func ProbeHandler(check func() error) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Cache-Control", "no-store")
		if err := check(); err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
		_, _ = io.WriteString(w, "ok\n") // fails only if the client has disconnected
	})
}
