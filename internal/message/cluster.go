package message

// AwaitingPromotion is why a node that has joined a cluster is not ready yet.
const AwaitingPromotion = "catching up with the leader before becoming a voting member"

// Faults of the network between nodes.
const (
	AwaitingEntries    = "behind the leader after replication stalled; check the link to the leader and this node's disk"
	LeaderNotConnected = "the leader, %q, has not connected to this node, which listens on %s and advertises %s"
	QuorumElsewhere    = "the other nodes may still have a quorum: check the network, start any that are stopped (after a scale-down, restore the replica count), and see the runbook if they are permanently lost"
	LastDialError      = "last connection error: %s"
	ConnectionFailing  = "this node cannot connect to node %s"
	NodeDiverged       = "the data of node %q differs from this node's, because a node was cloned or rolled back; back up both, and replace the one that differs from the majority"
	NodeLagging        = "node %q is behind the leader and not advancing; restart no other node until it has caught up"
	NodeDuplicated     = "a second process, on %s, has a copy of the data of node %q and was refused; find out which of the two is the original, and stop the other"
)

// Certificates that a node presents.
const (
	CertificateExpiring = "the %s certificate expires at %s; renew it"
	CertificateExpired  = "the %s certificate expired at %s, so new connections fail; renew it"
	CertificateRejected = "the files of the %s certificate cannot be loaded, so the previous one stays in use: %s"
)
