package replica

import "github.com/escapement-go/scheduler/store"

// SessionsWhere returns the matching sessions, in no order, and allocates nothing for the
// others. It calls matches with the state locked.
func (r *Replica) SessionsWhere(matches func(store.Session) bool) (found []store.Session) {
	r.View(func(st *store.State) {
		for ses := range st.Sessions() {
			if matches(ses) {
				found = append(found, ses)
			}
		}
	})
	return found
}
