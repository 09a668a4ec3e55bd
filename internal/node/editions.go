package node

import "github.com/escapement-go/scheduler/store"

// MemberEditions returns the year of each member's edition, by node ID. It omits the
// members without one.
func (n *Node) MemberEditions() map[string]int {
	years := make(map[string]int)
	for ses := range Walk(n, (*store.State).Sessions) {
		if !ses.Worker && !ses.Ended && ses.Edition != 0 {
			years[ses.Node] = int(ses.Edition)
		}
	}
	return years
}
