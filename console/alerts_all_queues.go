package console

import (
	"cmp"
	"slices"

	"github.com/escapement-go/scheduler/internal/alerting"
)

// The alert rules get the maxListedQueues queues with the longest waits, and those with a tripped
// breaker. Any other queue can only raise a backlog alert, which covers no other alert. So a
// complete response adds those queues one at a time.

// forEachWaitingQueue visits the queues in in.allWaiting that have a ready run. alert is nil
// unless the queue raises one that the rules have not. visit must retain neither pointer.
func (h *overviewHTTPHandler) forEachWaitingQueue(q *apiRequest, in *alertRuleInput, visit func(row *Queue, alert *alerting.Alert)) error {
	evaluated := make(map[string]bool, len(in.queues))
	for i := range in.queues {
		evaluated[in.queues[i].Name] = true
	}

	var alert alerting.Alert
	return in.reader.forEach(in.allWaiting, func(row *Queue) error {
		queue := row.finding()
		if in.alertReader != in.reader && !evaluated[row.Name] {
			err := in.alertReader.forEach([]string{row.Name}, func(own *Queue) error {
				queue = own.finding()
				return nil
			})
			if err != nil {
				return err
			}
		}

		switch {
		case row.Oldest == nil:
		case evaluated[row.Name] || !in.RaisesQueueAlert(&queue):
			visit(row, nil)
		default:
			blocker, err := h.loadBlocker(q, in, &queue)
			if err != nil {
				return err
			}
			alert = in.NewQueueAlert(&queue, blocker)
			visit(row, &alert)
		}
		return nil
	})
}

// spoolAllQueues writes evaluated and the alerts of the remaining queues to alerts, most severe
// first. It writes the row of every waiting queue to rows, unless that is nil.
func (h *overviewHTTPHandler) spoolAllQueues(q *apiRequest, in *alertRuleInput, evaluated []alerting.Alert, alerts, rows *spooledList) error {
	all := evaluated
	for len(evaluated) > 0 && alerting.CompareLevels(evaluated[0], alerting.Alert{Level: alerting.QueueLevel}) <= 0 {
		alerts.add(new(newNeed(&evaluated[0])))
		evaluated = evaluated[1:]
	}
	err := h.forEachWaitingQueue(q, in, func(row *Queue, alert *alerting.Alert) {
		if alert != nil && alert.CoveredBy(all) == nil {
			alerts.add(new(newNeed(alert)))
		}
		if rows != nil {
			rows.add(row)
		}
	})
	for i := range evaluated {
		alerts.add(new(newNeed(&evaluated[i])))
	}
	return err
}

// loadRemainingAlerts sets in.RemainingAlerts, for a caller that needs all alerts as values.
func (h *overviewHTTPHandler) loadRemainingAlerts(q *apiRequest, in *alertRuleInput) error {
	return h.forEachWaitingQueue(q, in, func(_ *Queue, alert *alerting.Alert) {
		if alert != nil {
			in.RemainingAlerts = append(in.RemainingAlerts, *alert)
		}
	})
}

// notificationsFit reports whether the node has the memory to track an alert for each waiting queue.
func (h *overviewHTTPHandler) notificationsFit(q *apiRequest) (bool, error) {
	const bytesPerAlert, maxUsage = 5000, 0.85
	reader, err := h.queues.newReader(q)
	if err != nil {
		return false, err
	}
	omitted := uint64(reader.waiting.backlog.Omitted)
	return omitted == 0 || internals.Node(h.sched).MemoryUsage(omitted*bytesPerAlert) < maxUsage, nil
}

// namesByWait returns the names of the waiting queues, longest wait first.
func (w *waitingRuns) namesByWait() []string {
	type queueWait struct {
		name string
		wait int64
	}
	waits := make([]queueWait, 0, len(w.backlog.Queues))
	for name, queue := range w.backlog.Queues {
		waits = append(waits, queueWait{name, int64(queue.First.Wait)})
	}
	slices.SortFunc(waits, func(a, b queueWait) int { return cmp.Or(cmp.Compare(b.wait, a.wait), cmp.Compare(a.name, b.name)) })

	names := make([]string, len(waits))
	for i := range waits {
		names[i] = waits[i].name
	}
	return names
}
