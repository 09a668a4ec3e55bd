package console

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/schedule/reconcile"
)

func (h *scheduleWriteHTTPHandler) setEach(q *apiRequest, in scheduleBatchInput) (scheduleBatchResults, error) {
	warnings := warningCollector{q: q, sched: h.sched}
	edits := make([]reconcile.Edit, len(in.Body.Schedules))
	for i, fields := range in.Body.Schedules {
		e := &edits[i]
		e.ID = fields.text("id")
		e.Fields, e.Invalid = h.encodeBatchItem(q, e.ID, fields)
		warnings.checkQueue(fields.text("queue"))
		if fields["input"] != nil {
			warnings.checkInput(fields.text("task"), fields["input"])
		}
	}

	manager := internals.Reconciler(h.sched).Manager(func(on reconcile.Subject) error {
		if !on.Proposed && !q.scope.contains(on.Tenant, on.Queue) { // do not name another tenant
			return fmt.Errorf("%w: schedule %q already exists", scheduler.ErrConflict, on.Schedule)
		}
		return q.authorizeWithSteps(ChangeSchedule, Target{Schedule: on.Schedule, Task: on.Task, Queue: on.Queue, Tenant: on.Tenant}, nil)
	})
	results, err := manager.Apply(internals.Node(h.sched).Replica.BulkOperation(q.ctx(), nil), reconcile.Set, edits)
	if err != nil {
		return scheduleBatchResults{}, internals.Error(err, "set schedules")
	}

	out := scheduleBatchResults{Results: make([]scheduleBatchResult, len(results)), Warnings: warnings.list}
	for i, r := range results {
		item := &out.Results[i]
		item.ID, item.Outcome = edits[i].ID, string(r.Outcome)
		item.Moved, item.PreviousTenant = r.Moved, r.PreviousTenant
		for _, w := range r.Warnings {
			item.Warnings = append(item.Warnings, Warning(w))
		}
		if r.Err != nil {
			item.Problem = toProblem(locateFieldError(internals.Error(limitError(r.Err), "schedule %q", item.ID), edits[i].Fields))
			out.Failed++
		}
	}
	return out, nil
}

// encodeBatchItem applies the HTTP API's own rules for names and masked values.
func (h *scheduleWriteHTTPHandler) encodeBatchItem(q *apiRequest, id string, fields Fields) ([]byte, error) {
	if id == "" {
		return nil, invalidField("id", "is required")
	}
	prev, err := findSchedule(q.ctx(), h.sched, id)
	if err != nil && !errors.Is(err, scheduler.ErrNotFound) {
		return nil, err
	}
	if !q.scope.contains(prev.Tenant, prev.Queue) {
		prev = scheduler.Schedule{}
	}

	if err := cmp.Or(checkNewNames(scheduleTarget(&prev), fields.targetAfter(&scheduler.Schedule{ID: id})), fields.unmask(&prev)); err != nil {
		return nil, err
	}
	return encodeJSON(fields)
}
