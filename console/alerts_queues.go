package console

import (
	"errors"
	"slices"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/alerting"
	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/internal/node/failing"
)

// loadQueues loads the queues that may raise an alert, and the runs that lack a worker.
func (h *overviewHTTPHandler) loadQueues(q *apiRequest, in *alertRuleInput) error {
	reader, err := h.queues.newReader(q)
	if err != nil {
		return err
	}
	if !in.brief {
		if err := reader.loadAllWaiting(); err != nil {
			return err
		}
	}
	in.reader, in.Backlog, in.StartedQueues = reader, reader.waiting.backlog, reader.started
	for _, r := range reader.waiting.unschedulable {
		in.Unschedulable = append(in.Unschedulable, *r)
	}

	var tripped []listingRank
	for queue := range queuesInScope(q, h.sched) {
		if stopped, keys := failing.Breakers(&queue); stopped || keys > 0 {
			tripped = append(tripped, listingRank{name: queue.Name, waiting: reader.counts[queue.Name].waiting()})
		}
	}
	if in.brief {
		slices.SortFunc(tripped, listingRank.compare)
		tripped = tripped[:min(len(tripped), maxListedQueues)]
	}
	names := reader.waiting.namesByWait()
	if len(names) > maxListedQueues {
		in.allWaiting, names = names, slices.Clone(names[:maxListedQueues])
	}
	for _, queue := range tripped {
		names = append(names, queue.name)
	}
	slices.Sort(names)
	in.queues, err = reader.collect(slices.Compact(names))
	in.Queues = make([]alerting.Queue, len(in.queues))
	for i := range in.queues {
		in.Queues[i] = in.queues[i].finding()
	}
	return err
}

// loadBlockers sets in.Blockers. It reads at most one run for each queue that raises an alert.
func (h *overviewHTTPHandler) loadBlockers(q *apiRequest, in *alertRuleInput) error {
	in.Blockers = make(map[string]alerting.Blocker)
	for i := range in.Queues {
		queue := &in.Queues[i]
		if !in.IsBacklogged(queue) {
			continue
		}
		b, err := h.loadBlocker(q, in, queue)
		if err != nil {
			return err
		}
		in.Blockers[queue.Name] = b
	}
	return nil
}

// loadBlocker returns the zero value if the blocked run is gone.
func (h *overviewHTTPHandler) loadBlocker(q *apiRequest, in *alertRuleInput, queue *alerting.Queue) (alerting.Blocker, error) {
	b, err := h.findBlocker(q, queue, in.Backlog.Queues[queue.Name].Gates)
	if errors.Is(err, scheduler.ErrNotFound) {
		return b, nil
	}
	return b, q.allowPartial(err)
}

func (h *overviewHTTPHandler) findBlocker(q *apiRequest, queue *alerting.Queue, gates []dispatch.GateBacklog) (alerting.Blocker, error) {
	blocksOldest := func(g dispatch.GateBacklog) bool { return scheduler.RunID(g.First.ID) == queue.Oldest.ID }
	i := slices.IndexFunc(gates, blocksOldest)
	if len(q.scope.Tenants) == 0 { // otherwise the row has no gates
		main := alerting.MainGate(queue)
		i = slices.IndexFunc(gates, func(g dispatch.GateBacklog) bool { return g.Gate == main && !g.First.ID.IsZero() })
	}
	if i < 0 {
		return alerting.Blocker{}, nil
	}

	b := alerting.Blocker{Gate: gates[i].Gate, Tenant: queue.Oldest.Tenant, Key: queue.Oldest.Key}
	if q.scope.unrestricted() {
		b.Holder = maskText(gates[i].Holder)
	}
	if !blocksOldest(gates[i]) {
		r, err := h.sched.Get(q.ctx(), scheduler.RunID(gates[i].First.ID))
		if err != nil || !q.scope.contains(r.Tenant, r.Queue) {
			return alerting.Blocker{}, err
		}
		b.Tenant, b.Key = r.Tenant, r.Key
	}
	return b, nil
}
