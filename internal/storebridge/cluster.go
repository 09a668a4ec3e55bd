package storebridge

import "time"

// PeerFaults is what a node has observed of another member.
type PeerFaults struct {
	DialError  string        // with the member's ID and address, or "" if the last dial succeeded
	FailingFor time.Duration // from the first failed dial in a row to the last
	Duplicate  string        // host of a recently refused process with a copy of its data, or ""
	Diverged   bool          // it applied a different entry than this node did
	Lagging    bool          // it is behind and not advancing; only the leader measures this
}

var peerFaults func(node any, id string) PeerFaults

// RegisterCluster is like [Register] for [FaultsOfPeer]. Package cluster calls it.
func RegisterCluster(faults func(node any, id string) PeerFaults) struct{} {
	peerFaults = faults
	return struct{}{}
}

// FaultsOfPeer returns what node, a *cluster.Node, has observed of a member.
func FaultsOfPeer(node any, id string) PeerFaults { return peerFaults(node, id) }
