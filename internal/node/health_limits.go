package node

import (
	"iter"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/store"
)

// describeStarvedQueues describes the queues in which MaxActive defeats KeyBreaker. A run
// stays active while it waits to retry, so suspended keys can use up the permits that
// healthy keys need.
func (d *diagnosticsCollector) describeStarvedQueues() (problems []health.Problem) {
	for q := range cluster.Walk(d.replica.Raft(), (*store.State).AllQueues) {
		if q.TrippedKeys == 0 || q.MaxActive == 0 || q.Active < int(q.MaxActive) {
			continue
		}
		held := 0
		for key := range cluster.Walk(d.replica.Raft(), func(st *store.State) iter.Seq[store.KeyID] { return st.TrippedKeys(q.Name) }) {
			d.replica.View(func(st *store.State) { held += st.KeyActive(key) })
		}
		if 2*held > q.Active {
			problems = append(problems, health.SuspendedKeysHoldPermits.New(q.Name, q.Name, held, q.Active))
		}
	}
	return health.Summarize(problems, health.MoreStarvedQueues)
}
