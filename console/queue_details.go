package console

import (
	"cmp"
	"errors"
	"iter"
	"slices"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/storebridge"
	"github.com/escapement-go/scheduler/internal/storebridge/storeops"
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
	if queue.Blocked, queue.BlockedKeys, err = h.blockedKeys(q, in.Name); err != nil {
		return queue, err
	}
	if queue.Ready > 0 {
		queue.Drain, err = h.estimateDrain(q, &queue)
	}
	return queue, err
}

// findBlockedKeys returns up to limit of a queue's blocked keys in scope, and the number of all.
func findBlockedKeys(sched *scheduler.Scheduler, scope Scope, queue string, limit int) (oldest []storebridge.BlockedKey, total int) {
	internals.Node(sched).Replica.View(func(st *store.State) {
		oldest, total = storeops.Table.EndlessRetries(st).BlockedKeys(queue, scope.Tenants, limit)
	})
	return oldest, total
}

// blockedKeys describes a queue's first blocked keys in scope, and returns the number of all.
func (h *queueHTTPHandler) blockedKeys(q *apiRequest, queue string) (list []blockedKey, total int, _ error) {
	const maxBlockedKeys = 100
	runs := internals.Node(h.sched).Runs
	oldest, total := findBlockedKeys(h.sched, q.scope, queue, maxBlockedKeys)
	for _, k := range oldest {
		holder := runs.InMemory(k.Holder)
		failing, err := runs.Find(k.Failing)
		if holder == nil || errors.Is(err, store.ErrNotFound) { // it has ended since
			total--
			continue
		}
		if err != nil {
			return nil, 0, internals.Error(err, "read the blocked keys of queue %q", queue)
		}

		row := blockedKey{Key: k.Key, Tenant: k.Tenant, Run: k.Holder, Task: holder.Spec.Task, Waiting: k.Waiting}
		if q.scope.contains(failing.Spec.Tenant, failing.Spec.Queue) { // a step may have others
			r := q.runSummary(internals.Run(h.sched, failing))
			row.Failures, row.Error = r.Failures, r.Error
			if k.Failing != k.Holder {
				row.Step = r.Step
			}
			if r.Retrying && !r.Paused && r.PausedUntil.IsZero() {
				row.RetryAt = r.Due
			}
		}
		list = append(list, row)
	}
	return list, total, nil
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
