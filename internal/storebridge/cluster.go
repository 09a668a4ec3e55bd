package storebridge

import "time"

// ClusterOperations is the table of package cluster. Node is cluster.Node.
type ClusterOperations[Node any] struct {
	FaultsOfPeer func(n *Node, id string) PeerFaults
}

// FaultsOfPeer returns what n, a *cluster.Node, has observed of a member.
func FaultsOfPeer[Node any](n *Node, id string) PeerFaults {
	return Lookup[ClusterOperations[Node]]().FaultsOfPeer(n, id)
}

// PeerFaults is what a node has observed of another member.
type PeerFaults struct {
	DialError  string        // with the member's ID and address, or "" if the last dial succeeded
	FailingFor time.Duration // from the first failed dial in a row to the last
	Duplicate  string        // host of a recently refused process with a copy of its data, or ""
	Diverged   bool          // it applied a different entry than this node did
	Lagging    bool          // it is behind and not advancing; only the leader measures this
}

// LogOperations is the table of package seglog. Option is seglog.Option.
type LogOperations[Option any] struct {
	// Guard returns an option with which the log changes no file unless verify returns nil.
	Guard func(verify func() error) Option
}
