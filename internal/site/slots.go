package site

import (
	"cmp"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/store"
)

// slots returns how many of the hub's runs keep the site's workers busy. Beyond that number,
// the hub sends only runs that no other site can take. Call it once per pingInterval.
func (c *connection) slots() int {
	n := 0
	for ses := range node.Walk(c.Node, (*store.State).Sessions) {
		if !ses.Ended && slices.ContainsFunc(ses.Tasks, isApplicationTask) {
			n += int(ses.Slots)
		}
	}
	for q := range node.Walk(c.Node, (*store.State).AllQueues) {
		if q.Name != store.Locks {
			n -= q.Leased - q.Yielded
		}
	}

	// n is now the number of free slots. Only the copies that are queued will take those.
	_, now := c.Node.Replica.Now()
	for key := range c.watched.Range {
		lease := key.(store.HubLease)
		c.Node.Replica.View(func(st *store.State) {
			r := cmp.Or(st.LiveRun(lease.Copy), st.LiveSuccessor(lease.Copy))
			if r != nil && (r.State == store.Running || r.Due > now) {
				n++
			}
		})
	}

	// Short runs need a supply that lasts until the hub has replaced them.
	lead := max(time.Second, 2*time.Duration(c.roundTrip.Load()))
	prefetch := c.completed.Swap(0) * int64(lead) / int64(pingInterval)
	return max(n, 1) + int(prefetch)
}

func isApplicationTask(task string) bool { return task != format.StepsTask && task != store.Locks }
