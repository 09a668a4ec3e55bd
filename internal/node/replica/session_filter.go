package replica

import (
	"iter"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/store"
)

// SessionsWhere returns the matching sessions, in no order, and copies no others. It calls
// matches with the state locked.
func (r *Replica) SessionsWhere(matches func(store.Session) bool) (found []store.Session) {
	collect := func(st *store.State) iter.Seq[struct{}] {
		return func(visited func(struct{}) bool) {
			for ses := range st.Sessions() {
				if matches(ses) {
					found = append(found, ses)
				}
				if !visited(struct{}{}) {
					return
				}
			}
		}
	}
	for range cluster.Walk(r.raft, collect) { // which releases the lock after each page
		continue
	}
	return found
}
