package console

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/queuespec"
)

type queueHTTPHandler struct {
	sched *scheduler.Scheduler
	now   func() time.Time
	stats *statsCache

	longestWaits cachedValue[waitingRuns]
	stateCounts  cachedValue[countsByQueue]
}

var errQueueScope = fmt.Errorf("%w: the queue is shared with tenants outside your scope", errForbidden)

// target returns the queue as the resource to authorize. It returns ErrNotFound if
// the user may not see the queue. It rejects writes by users who are restricted to
// certain tenants, because all tenants share the queue.
func (p *queuePathParams) target(_ *apiHandlers, q *apiRequest) (Target, error) {
	target := Target{Queue: p.Name}
	switch {
	case !matchesAny(q.scope.Queues, p.Name):
		return target, scheduler.ErrNotFound
	case q.route.action.isWrite() && len(q.scope.Tenants) > 0:
		return target, errQueueScope
	}
	return target, nil
}

func (h *queueHTTPHandler) get(q *apiRequest, in queuePathParams) (Queue, error) {
	reader, err := h.newReader(q)
	if err != nil {
		return Queue{}, err
	}
	rows, err := reader.collect([]string{in.Name})
	if err != nil || len(rows) == 0 {
		return Queue{}, cmp.Or(err, scheduler.ErrNotFound)
	}
	q.version = settingsVersion(rows[0].Queue())
	return rows[0], nil
}

var errDemandScope = fmt.Errorf("%w: viewing the demand for workers requires access to all tenants", errForbidden)

func (h *queueHTTPHandler) demand(q *apiRequest, in workerDemandQuery) (Demands, error) {
	if len(q.scope.Tenants) > 0 {
		return Demands{}, errDemandScope
	}
	within, err := parseDuration("parameter within", cmp.Or(in.Within, "1m"))
	if err != nil {
		return Demands{}, err
	}
	if within <= 0 {
		return Demands{}, invalid("parameter \"within\" must be a positive duration such as 1m, got %.40q", in.Within)
	}
	lead, err := parseDuration("parameter lead", cmp.Or(in.Lead, "0s"))
	if err != nil {
		return Demands{}, err
	}
	all, err := h.sched.DemandAhead(q.ctx(), lead)
	if err != nil {
		return Demands{}, err
	}

	out := Demands{Queues: []Demand{}}
	for _, d := range all {
		if !matchesAny(q.scope.Queues, d.Queue) || !matchesAny(in.Queue, d.Queue) {
			continue
		}
		row := Demand{
			Queue: d.Queue, Slots: d.Slots(within), Running: d.Running, Ready: d.Ready, Held: d.Held,
			Oldest: d.Oldest.Round(time.Millisecond).String(), Work: d.Work.Round(time.Millisecond).String(),
			Upcoming: d.Upcoming, UpcomingPeak: d.UpcomingPeak,
		}
		if d.Upcoming > 0 {
			row.UpcomingWork = d.UpcomingWork.Round(time.Millisecond).String()
		}
		out.Slots += row.Slots
		out.Queues = append(out.Queues, row)
	}
	return out, nil
}

// settingsVersion hashes a queue's or tenant's settings, but not its backlog, for If-Match.
func settingsVersion(settings any) string {
	sum := sha256.Sum256(fmt.Append(nil, settings))
	return hex.EncodeToString(sum[:6])
}

func (p *queuePathParams) checkVersion(v *apiHandlers, q *apiRequest) error {
	_, err := v.queues.queueForUpdate(q, *p)
	return err
}

// queueForUpdate returns a queue's latest settings, provided they match If-Match.
func (h *queueHTTPHandler) queueForUpdate(q *apiRequest, in queuePathParams) (scheduler.Queue, error) {
	current, err := h.get(q, in)
	if err != nil && !errors.Is(err, scheduler.ErrNotFound) {
		return scheduler.Queue{}, err
	}
	if !q.matchesVersion(settingsVersion(current.Queue())) {
		return scheduler.Queue{}, fmt.Errorf("%w: the queue's limits have changed", errVersionMismatch)
	}
	return current.Queue(), nil
}

func (h *queueHTTPHandler) update(q *apiRequest, in updateQueueLimitsInput) (Queue, error) {
	next, err := h.queueForUpdate(q, in.queuePathParams)
	if err != nil {
		return Queue{}, err
	}

	if err := cmp.Or(in.Body.Breaker.checkKeepsNewFields("breaker", next.Breaker), in.Body.KeyBreaker.checkKeepsNewFields("key_breaker", next.KeyBreaker)); err != nil {
		return Queue{}, err
	}
	if err := mergeSettings(queuespec.Queue, &next, in.Body); err != nil {
		return Queue{}, err
	}

	warnings := warningCollector{q: q, sched: h.sched}
	warnings.checkQueue(in.Name)
	if err := h.sched.SetQueue(q.ctx(), in.Name, next); err != nil {
		return Queue{}, err
	}
	out, err := h.get(q, in.queuePathParams)
	out.Warnings = warnings.list
	return out, err
}

func (h *queueHTTPHandler) delete(q *apiRequest, in queuePathParams) (noContent, error) {
	return noContent{}, internals.Error(internals.Node(h.sched).DeleteQueue(q.ctx(), in.Name), "delete queue %q", in.Name)
}

// mergeSettings changes the settings in dst that a request body has.
func mergeSettings(table queuespec.Table, dst, body any) error {
	data, err := json.Marshal(body)
	if err != nil {
		return err
	}
	if err := table.Merge(dst, data); err != nil {
		return invalid("%w", err)
	}
	return nil
}

func (h *queueHTTPHandler) pause(q *apiRequest, in queuePathParams) (Queue, error) {
	if err := h.sched.PauseQueue(q.ctx(), in.Name); err != nil {
		return Queue{}, err
	}
	return h.get(q, in)
}

func (h *queueHTTPHandler) resume(q *apiRequest, in queuePathParams) (Queue, error) {
	if err := h.sched.ResumeQueue(q.ctx(), in.Name); err != nil {
		return Queue{}, err
	}
	return h.get(q, in)
}
