package cluster

import (
	"time"

	"github.com/escapement-go/scheduler/internal/storebridge"
)

var _ = storebridge.Register(&storebridge.ClusterOperations[Node]{FaultsOfPeer: (*Node).peerFaults})

func (n *Node) peerFaults(id string) (f storebridge.PeerFaults) {
	if n.conns == nil || id == n.cfg.ID {
		return f
	}

	if last, ok := n.conns.dialErrors.Load(id); ok {
		failure := last.(dialFailure)
		f.DialError, f.FailingFor = describeUnreachable(id, failure.err).English, failure.latest.Sub(failure.first)
	}
	f.Diverged = n.divergedFrom(id)
	f.Duplicate = n.conns.registry.duplicateOf(n.directoryOf(id))
	if last, ok := n.peerStatuses.last(id); ok && n.Leading() {
		f.Lagging = last.lag.expired() && !last.status.DiskFails && time.Since(last.at) < contactTimeout
	}
	return f
}

// A dialFailure describes consecutive failed dials to one node.
type dialFailure struct {
	err           error
	first, latest time.Time
}

func (m *connManager) recordDialError(id string, err error) {
	now := time.Now()
	failure := dialFailure{err, now, now}
	if last, ok := m.dialErrors.Load(id); ok {
		failure.first = last.(dialFailure).first
	}
	m.dialErrors.Store(id, failure)
}
