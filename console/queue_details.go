package console

import (
	"cmp"
	"iter"
	"slices"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/store"
)

// describe returns a queue with the details that are too costly for a list.
func (h *queueHTTPHandler) describe(q *apiRequest, in queuePathParams) (Queue, error) {
	const maxTrippedKeys = 100
	queue, err := h.get(q, in)
	if err != nil {
		return queue, err
	}

	tripped := h.trippedKeys(q.scope, in.Name)
	queue.Tripped = tripped[:min(len(tripped), maxTrippedKeys)]
	queue.TrippedOmitted = len(tripped) - len(queue.Tripped)
	if queue.Ready > 0 {
		queue.Drain, err = h.estimateDrain(q, &queue)
	}
	return queue, err
}

// trippedKeys returns a queue's suspended keys in scope, by tenant and key.
func (h *queueHTTPHandler) trippedKeys(scope Scope, queue string) (all []TrippedKey) {
	n := internals.Node(h.sched)
	for id := range node.Walk(n, func(st *store.State) iter.Seq[store.KeyID] { return st.TrippedKeys(queue) }) {
		if !scope.contains(id.Tenant, id.Queue) {
			continue
		}
		var breaker store.Shut
		n.Replica.View(func(st *store.State) { breaker = st.KeyBreaker(id) })
		if breaker.Pause > 0 { // it may have been reset since
			all = append(all, TrippedKey{
				Key: id.Key, Tenant: id.Tenant, Failed: int(breaker.Failed), Attempts: int(breaker.Of),
				HeldUntil: holdEnd(h.sched, breaker), overdue: breaker.Overdue,
			})
		}
	}
	slices.SortFunc(all, func(a, b TrippedKey) int { return cmp.Or(cmp.Compare(a.Tenant, b.Tenant), cmp.Compare(a.Key, b.Key)) })
	return all
}

// estimateDrain extrapolates the recent rates of the runs in scope.
func (h *queueHTTPHandler) estimateDrain(q *apiRequest, queue *Queue) (*Drain, error) {
	// During the second half of the longest wait, the queue was never idle, and the
	// burst that caused the backlog does not count as a rate of arrival.
	window := 5 * time.Minute
	if queue.Oldest != nil {
		window = min(window, max(h.now().Sub(queue.Oldest.Due)/2, time.Second).Round(time.Millisecond))
	}
	since, queues := h.now().Add(-window), []string{queue.Name}

	d := &Drain{Window: window.String(), Trend: "not_shrinking"}
	done := []scheduler.RunState{scheduler.Succeeded, scheduler.Failed}
	for total, filter := range map[*int]scheduler.RunFilter{
		&d.Finished: {Queues: queues, Tenants: q.scopeMatcher().Tenants, States: done, FinishedSince: since},
		&d.Enqueued: {Queues: queues, Tenants: q.scopeMatcher().Tenants, From: since},
	} {
		counts, err := h.sched.Count(q.ctx(), filter)
		if err != nil {
			return nil, err
		}
		for _, c := range counts {
			*total += c.N
		}
	}

	switch net := d.Finished - d.Enqueued; {
	case queue.Paused || queue.Closed:
		d.Trend = "stopped"
	case net > 0:
		left := time.Duration(min(float64(window)*float64(queue.Ready)/float64(net), 1<<62))
		d.Trend, d.ClearsIn = "shrinking", left.Round(time.Second).String()
	}
	return d, nil
}
