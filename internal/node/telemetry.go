package node

import "github.com/escapement-go/scheduler/internal/telemetry"

// Telemetry returns the node's metrics and tracer, for packages such as outbox.
func (n *Node) Telemetry() *telemetry.Telemetry { return n.tel }
