package cluster

import (
	"time"

	"github.com/escapement-go/scheduler/internal/storebridge"
)

var _ = storebridge.RegisterCluster(func(node any, id string) storebridge.PeerFaults { return node.(*Node).peerFaults(id) })

func (n *Node) peerFaults(id string) (f storebridge.PeerFaults) {
	if n.conns == nil || id == n.cfg.ID {
		return f
	}

	if err, ok := n.conns.dialErrors.Load(id); ok {
		f.DialError = describeUnreachable(id, err.(error)).English
	}
	rec, _ := n.replica.meta().Node(id)
	f.Duplicate = n.conns.registry.duplicateOf(dataDirectory{id, rec.Incarnation})
	if last, ok := n.peerStatuses.last(id); ok && n.Leading() {
		f.Lagging = last.lag.expired() && !last.status.DiskFails && time.Since(last.at) < contactTimeout
	}
	return f
}
