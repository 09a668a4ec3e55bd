package message

// AwaitingPromotion is why a node that has joined a cluster is not ready yet.
const AwaitingPromotion = "catching up with the leader before becoming a voting member"
