package message

// AwaitingPromotion is why a node that has joined a cluster is not ready yet.
const AwaitingPromotion = "catching up with the leader before becoming a voting member"

// Faults of the network between nodes.
const (
	AwaitingEntries    = "behind the leader, and no log entry has been applied for 5 seconds; check the link to the leader and this node's disk"
	LeaderNotConnected = "the leader, %q, has not connected to this node, which listens on %s and advertises %s"
	QuorumElsewhere    = "the other nodes may still have a quorum: check their health and the network, and see the runbook if they are permanently lost"
	LastDialError      = "last connection error: %s"
	NodeLagging        = "node %q is behind the leader and not advancing; restart no other node until it has caught up"
	NodeDuplicated     = "a second process, on %s, has a copy of the data of node %q and was refused; stop it, and make sure that the node's address leads to the original"
)

// Certificates that a node presents.
const (
	CertificateExpiring = "the %s certificate expires at %s; renew it"
	CertificateExpired  = "the %s certificate expired at %s, so new connections fail; renew it"
	CertificateRejected = "the files of the %s certificate cannot be loaded, so the previous one stays in use: %s"
)
