package node

import (
	"iter"
	"maps"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/node/failing"
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/store"
)

// manyQueues is the number of queues that suggests one per customer.
const manyQueues = 10_000

// describeQueues describes the problems of queues in the replicated state. It visits each once.
func (d *diagnosticsCollector) describeQueues() []health.Problem {
	var starved, tripped, many []health.Problem
	queues := 0
	for q := range cluster.Walk(d.replica.Raft(), (*store.State).AllQueues) {
		if replica.QueueExists(&q) {
			queues++
		}
		stopped, keys := failing.Breakers(d.replica, &q)
		if keys > 0 {
			tripped = append(tripped, health.KeyBreakersTripped.New(q.Name, q.Name, keys).With(message.BreakerRemedy))
			starved = append(starved, d.describeStarvedQueue(q)...)
		}
		switch {
		case stopped && q.Breaker.OnRetryAfter:
			tripped = append(tripped, health.HoldOverdue.New(q.Name, q.Name, q.Shut.Failed).With(message.BreakerRemedy))
		case stopped:
			tripped = append(tripped, health.BreakerProbing.New(q.Name,
				q.Name, q.Shut.Failed, q.Shut.Of, time.Duration(q.Shut.Pause)).With(message.BreakerRemedy))
		}
	}
	if queues >= manyQueues { // the text omits the exact count, on which the nodes could disagree
		many = append(many, health.ManyQueues.New("", manyQueues))
	}
	return slices.Concat(health.Summarize(starved, health.MoreStarvedQueues), health.Summarize(tripped, health.MoreBreakers), many)
}

// describePostponedTicks reports the tasks whose ticks wait for memory. There are few, since
// each has a large backlog.
func (d *diagnosticsCollector) describePostponedTicks() (problems []health.Problem) {
	byTask := d.dispatch.PostponedTicks()
	for _, task := range slices.Sorted(maps.Keys(byTask)) {
		problems = append(problems, health.TicksPostponed.New(task, task, byTask[task]))
	}
	return problems
}

// describeStarvedQueue reports a queue in which MaxActive defeats KeyBreaker. A run
// stays active while it waits to retry, so suspended keys can use up the permits that
// healthy keys need.
func (d *diagnosticsCollector) describeStarvedQueue(q store.QueueStats) []health.Problem {
	if q.MaxActive == 0 || q.Active < int(q.MaxActive) {
		return nil
	}
	held := 0
	for key := range cluster.Walk(d.replica.Raft(), func(st *store.State) iter.Seq[store.KeyID] { return st.TrippedKeys(q.Name) }) {
		d.replica.View(func(st *store.State) { held += st.KeyActive(key) })
	}
	if 2*held <= q.Active {
		return nil
	}
	return []health.Problem{health.SuspendedKeysHoldPermits.New(q.Name, q.Name, held, q.Active)}
}
