package storebridge

// Presence is the state of a session's process, as far as the leader can tell.
type Presence uint8

// The values of [Presence], in ascending order.
const (
	Gone      Presence = iota
	Expected           // it may still connect
	Connected          // it is attached to the leader
)

// A PlacementVerdict has the leader's fields of a store.SettleVarying command.
type PlacementVerdict struct {
	Task                 string
	Confirmed, Withdrawn []string
}
