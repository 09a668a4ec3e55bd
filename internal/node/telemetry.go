package node

import "github.com/escapement-go/scheduler/internal/telemetry"

// Telemetry returns the node's instruments, for packages such as outbox.
func (n *Node) Telemetry() *telemetry.Telemetry { return n.tel }
