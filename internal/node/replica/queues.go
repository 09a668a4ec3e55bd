package replica

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"slices"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/store"
)

// QueueExists reports whether a queue is configured, paused, or used by a handler, a
// schedule or a recent run. The state also keeps rows for others, such as deleted ones.
func QueueExists(q *store.QueueStats) bool {
	return q.Queue != store.NewQueue(q.Name) || q.Waiting+q.Leased > 0 || q.Left > 0 || q.Name == store.Locks
}

// HasQueue reports whether the named queue exists; see [QueueExists].
func (r *Replica) HasQueue(name string) bool {
	var q store.QueueStats
	r.View(func(st *store.State) { q = st.Queue(name) })
	return QueueExists(&q)
}

// QueueNames yields the queues that exist, in no order.
func (r *Replica) QueueNames() iter.Seq[string] {
	return func(yield func(string) bool) {
		for q := range cluster.Walk(r.raft, (*store.State).AllQueues) {
			if QueueExists(&q) && !yield(q.Name) {
				return
			}
		}
	}
}

// DeclareQueues stores the queues and tenants that a release of an application declares.
// It sorts them so that tenants that inherit another's settings (the Like field) are last.
func (r *Replica) DeclareQueues(ctx context.Context, all []store.Queue, app string, generation uint64) error {
	slices.SortFunc(all, func(a, b store.Queue) int {
		return cmp.Or(cmp.Compare(min(len(a.Like), 1), min(len(b.Like), 1)), cmp.Compare(a.Name, b.Name))
	})
	for _, q := range all {
		q.App, q.Gen = app, generation
		err := r.PutQueue(ctx, q, store.QueueDeclare)
		if tenant, ok := q.OfTenant(); err != nil && ok {
			return fmt.Errorf("tenant %q: %w", tenant, err)
		} else if err != nil {
			return fmt.Errorf("queue %q: %w", q.Name, err)
		}
	}
	return nil
}
