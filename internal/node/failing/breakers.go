package failing

import (
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/internal/storebridge/storeops"
	"github.com/escapement-go/scheduler/store"
)

// Breakers reports whether q's breaker shows an outage, and how many of its keys' breakers do.
// A hold is normal operation until it is overdue, and harmless once its queue is empty.
func Breakers(r *replica.Replica, q *store.QueueStats) (queue bool, keys int) {
	queue, keys = q.Shut.Pause > 0, q.TrippedKeys
	hasRuns := q.Waiting+q.Leased > 0
	if q.Breaker.OnRetryAfter {
		queue = q.Shut.Overdue && hasRuns
	}
	if q.KeyBreaker.OnRetryAfter {
		keys = 0
		if hasRuns && q.TrippedKeys > 0 {
			r.View(func(st *store.State) { keys = storeops.Table.EndlessRetries(st).OverdueKeys(q.Name) })
		}
	}
	return queue, keys
}
