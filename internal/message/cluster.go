package message

// AwaitingPromotion is why a node that has joined a cluster is not ready yet.
const AwaitingPromotion = "catching up and not a voter yet"
