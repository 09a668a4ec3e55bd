package console

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/dispatch"
)

// backlogAlertAge is the time that a run may be ready before its queue raises an alert.
const backlogAlertAge = time.Minute

const queueAlertLevel = "warn"

// A backlogBlocker is the gate that causes a queue's backlog, with the tenant and key of the
// oldest run that it blocks. Each is empty if it is unknown or outside the caller's scope.
type backlogBlocker struct {
	gate, tenant, key string
	holder            string // see [dispatch.GateBacklog]
}

// subject returns the tenant or key to which b's gate applies, if any.
func (b backlogBlocker) subject() string {
	switch {
	case strings.HasPrefix(b.gate, "tenant_"):
		return b.tenant
	case strings.HasPrefix(b.gate, "key_"):
		return maskText(b.key)
	}
	return ""
}

func (in *alertRuleInput) isBacklogged(q *Queue) bool {
	return q.Oldest != nil && in.now.Sub(q.Oldest.Due) >= backlogAlertAge
}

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
	in.reader, in.backlog = reader, reader.waiting.backlog
	for _, r := range reader.waiting.unschedulable {
		in.unschedulable = append(in.unschedulable, q.runSummary(*r))
	}

	var tripped []listingRank
	for queue := range queuesInScope(q, h.sched) {
		if queue.Shut.Pause > 0 || queue.TrippedKeys > 0 {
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
	return err
}

// loadBlockers sets in.blockers. It reads at most one run for each queue that raises an alert.
func (h *overviewHTTPHandler) loadBlockers(q *apiRequest, in *alertRuleInput) error {
	in.blockers = make(map[string]backlogBlocker)
	for i := range in.queues {
		queue := &in.queues[i]
		if !in.isBacklogged(queue) {
			continue
		}
		b, err := h.loadBlocker(q, in, queue)
		if err != nil {
			return err
		}
		in.blockers[queue.Name] = b
	}
	return nil
}

// loadBlocker returns the zero value if the blocked run is gone.
func (h *overviewHTTPHandler) loadBlocker(q *apiRequest, in *alertRuleInput, queue *Queue) (backlogBlocker, error) {
	b, err := h.findBlocker(q, queue, in.backlog.Queues[queue.Name].Gates)
	if errors.Is(err, scheduler.ErrNotFound) {
		return b, nil
	}
	return b, q.allowPartial(err)
}

func (h *overviewHTTPHandler) findBlocker(q *apiRequest, queue *Queue, gates []dispatch.GateBacklog) (backlogBlocker, error) {
	blocksOldest := func(g dispatch.GateBacklog) bool { return scheduler.RunID(g.First.ID) == queue.Oldest.ID }
	i := slices.IndexFunc(gates, blocksOldest)
	if len(q.scope.Tenants) == 0 { // otherwise the row has no gates
		main := mainGate(queue)
		i = slices.IndexFunc(gates, func(g dispatch.GateBacklog) bool { return g.Gate == main && !g.First.ID.IsZero() })
	}
	if i < 0 {
		return backlogBlocker{}, nil
	}

	b := backlogBlocker{gate: gates[i].Gate, tenant: queue.Oldest.Tenant, key: queue.Oldest.Key}
	if q.scope.unrestricted() {
		b.holder = maskText(gates[i].Holder)
	}
	if !blocksOldest(gates[i]) {
		r, err := h.sched.Get(q.ctx(), scheduler.RunID(gates[i].First.ID))
		if err != nil || !q.scope.contains(r.Tenant, r.Queue) {
			return backlogBlocker{}, err
		}
		b.tenant, b.key = r.Tenant, r.Key
	}
	return b, nil
}

func queueAlerts(in *alertRuleInput) (alerts []Need) {
	for i := range in.queues {
		if q := &in.queues[i]; in.raisesQueueAlert(q) {
			alerts = append(alerts, newQueueAlert(q, in.blockers[q.Name]))
		}
	}
	return append(alerts, in.remainingAlerts...)
}

// raisesQueueAlert reports whether q has a backlog, other than of a task that has its own alert.
func (in *alertRuleInput) raisesQueueAlert(q *Queue) bool {
	held := q.Gates["crash_hold"] > 0 && len(q.Gates) == 1
	return in.isBacklogged(q) && !held && !slices.ContainsFunc(in.unschedulable, func(r Run) bool { return r.ID == q.Oldest.ID })
}

func newQueueAlert(q *Queue, b backlogBlocker) Need {
	if b.gate == "" {
		b.gate = mainGate(q)
	}
	n := Need{
		Kind: "queue", Level: queueAlertLevel, Since: q.Oldest.Due, Title: "Backlog in " + q.Name,
		Text:   fmt.Sprintf("%s Waiting runs: %d.", describeGate(q, b), q.Waiting),
		Values: NeedAbout{Queue: q.Name, Run: q.Oldest.ID, Count: q.Waiting, Limit: q.Limit, Wait: q.Longest, Gate: b.gate, Subject: b.subject()},
	}
	if b.holder != "" {
		n.Text += " " + strings.ToUpper(b.holder[:1]) + b.holder[1:] + "."
		n.Message = &NeedMessage{Text: b.holder}
	}
	return n
}

// omittedQueueAlerts raises one alert for the queues that in.backlog omits.
func omittedQueueAlerts(in *alertRuleInput) []Need {
	n, wait := in.backlog.Omitted, in.backlog.OmittedWait.Round(time.Second)
	if in.backlog.OmittedWait < backlogAlertAge {
		return nil
	}
	return []Need{{
		Kind: "more_queues", Level: "warn", Since: in.now.Add(-wait), Title: "Backlog in more queues",
		Text:   fmt.Sprintf("Other queues with waiting runs: %d. The longest wait is %v.", n, wait),
		Values: NeedAbout{Count: n, Wait: wait.String()},
	}}
}

// mayOmitBacklog reports whether a queue could lack its alert only because others have waited
// longer, or because its oldest run started before it could be read.
func (in *alertRuleInput) mayOmitBacklog(sched *scheduler.Scheduler, queue string) bool {
	if backlog, listed := in.backlog.Queues[queue]; listed {
		return backlog.First.Wait >= backlogAlertAge && in.reader.started[queue]
	}
	return in.backlog.OmittedWait >= backlogAlertAge && internals.Node(sched).Replica.Queue(queue).Waiting > 0
}

// mainGate returns the gate that blocks most of q's due runs, or "" if the user may not see it.
func mainGate(q *Queue) string {
	switch {
	case q.Paused:
		return "paused"
	case len(q.Gates) > 0:
		return slices.MaxFunc(slices.Sorted(maps.Keys(q.Gates)), func(a, b string) int { return cmp.Compare(q.Gates[a], q.Gates[b]) })
	case q.Limit > 0 && q.Leased >= q.Limit:
		return "queue_limit"
	}
	return ""
}

func describeGate(q *Queue, b backlogBlocker) string {
	tenant, key := "A tenant", "A key"
	if b.key != "" {
		key = fmt.Sprintf("Key %q", maskText(b.key))
	}
	if b.tenant != "" {
		tenant = fmt.Sprintf("Tenant %q", b.tenant)
		key += fmt.Sprintf(" of tenant %q", b.tenant)
	}

	switch b.gate {
	case "worker":
		return "All workers are busy."
	case "isolation":
		return "Runs that may crash their process are being kept apart."
	case "paused":
		return "The queue is paused."
	case "breaker":
		return "The queue's circuit breaker has tripped."
	case "queue_limit":
		return fmt.Sprintf("The queue is at its concurrency limit of %d.", q.Limit)
	case "queue_rate":
		return fmt.Sprintf("The queue is at its rate limit of %d per %v.", q.Rate.N, q.Rate.Per)
	case "queue_active":
		return fmt.Sprintf("The queue is at its limit of %s.", plural(q.MaxActive, "active run"))
	case "key_limit":
		return key + fmt.Sprintf(" is at its concurrency limit of %d.", q.KeyLimit)
	case "key_rate":
		return key + fmt.Sprintf(" is at its rate limit of %d per %v.", q.KeyRate.N, q.KeyRate.Per)
	case "key_active":
		return key + fmt.Sprintf(" is at its limit of %s.", plural(q.KeyMaxActive, "active run"))
	case "key_breaker":
		return key + " has tripped its circuit breaker."
	case "order":
		return "Runs are waiting for earlier runs of their key."
	case "tenant_paused":
		return tenant + " is paused."
	case "tenant_limit":
		return tenant + " is at its concurrency limit."
	case "tenant_rate":
		return tenant + " is at its rate limit."
	case "tenant_resources":
		return tenant + " is at its resource quota."
	}
	return "Open the oldest run to see why it waits."
}
