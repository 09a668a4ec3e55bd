package console

import (
	"errors"
	"slices"
	"time"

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
	in.reader, in.Objectives = reader, internals.Node(h.sched).Objectives.Active()
	if in.alertReader, err = readerForAlerts(in); err != nil {
		return err
	}
	in.Backlog, in.StartedQueues = in.alertReader.waiting.backlog, in.alertReader.started
	for _, r := range in.alertReader.waiting.unschedulable {
		in.Unschedulable = append(in.Unschedulable, *r)
	}
	in.AllBacklog = reader.waiting.backlog
	for _, r := range reader.waiting.unschedulable {
		in.AllUnschedulable = append(in.AllUnschedulable, *r)
	}

	var tripped []listingRank
	for queue := range queuesInScope(q, h.sched) {
		if stopped, keys := failing.Breakers(internals.Node(h.sched).Replica, &queue); stopped || keys > 0 {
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
	names = slices.Compact(names)
	in.queues, err = reader.collect(names)
	rows := in.queues
	if err == nil && in.alertReader != reader {
		rows, err = in.alertReader.collect(names)
	}
	in.Queues = make([]alerting.Queue, len(rows))
	for i := range rows {
		in.Queues[i] = rows[i].finding()
	}
	return err
}

// readerForAlerts returns a reader that omits the runs whose delays an objective judges, so that
// they neither raise a queue's alert nor hide the backlog of other tasks. That is in.reader if no
// run has waited long enough to matter.
func readerForAlerts(in *alertRuleInput) (*queueReader, error) {
	except, longest := in.Objectives.WithDeadline(), time.Duration(0)
	for _, queue := range in.reader.waiting.backlog.Queues {
		longest = max(longest, queue.First.Wait)
	}
	if len(except) == 0 || longest < alerting.BacklogAge/2 { // the backlog may be cached
		return in.reader, nil
	}

	reader, err := in.reader.without(except)
	if err == nil && !in.brief {
		err = reader.loadAllWaiting()
	}
	return reader, err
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
