package console

import (
	"context"
	"fmt"
	"time"

	"github.com/escapement-go/scheduler"
)

// An Erasure reports what the erasure of a tenant deleted, or in a preview what it would delete.
type Erasure struct {
	Schedules int  `json:"schedules"`
	Versions  int  `json:"versions"` // of schedules; they hold the inputs
	Canceled  int  `json:"canceled"` // runs
	Runs      int  `json:"runs"`     // not counting their steps
	Settings  bool `json:"settings"` // the tenant's own settings

	Remaining     []leftover `json:"remaining,omitempty"`
	UnpurgedSites []string   `json:"unpurged_sites,omitempty"` // sites whose files may hold the deleted runs until they purge
	Refused       string     `json:"refused,omitempty"`        // of a preview: why permission would be denied
}

// A leftover is a group of a tenant's items that remain for one reason.
type leftover struct {
	Kind     string   `json:"kind"` // listed in docs/reference/retention.md
	Reason   string   `json:"reason"`
	Count    int      `json:"count"`
	Examples []string `json:"examples,omitempty"` // up to five IDs or names
	Pending  bool     `json:"pending,omitempty"`  // repeating the request later may be enough
}

func erasureOf(e scheduler.Erasure) Erasure {
	out := Erasure{Schedules: e.Schedules, Versions: e.Versions, Canceled: e.Canceled, Runs: e.Runs, Settings: e.Settings, UnpurgedSites: e.UnpurgedSites}
	for _, l := range e.Remaining {
		out.Remaining = append(out.Remaining, leftover(l))
	}
	return out
}

type eraseTenantInput struct {
	tenantPathParams
	Body eraseOptions `body:""`
}

type eraseOptions struct {
	Note string `json:"note,omitempty"`
}

// maxErasureWait leaves a client time to receive the result within the request's timeout.
const maxErasureWait = 25 * time.Second

// errErasureScope rejects restricted users, who could lift their quota and would learn of
// other tenants' workflows.
var errErasureScope = fmt.Errorf("%w: erasing a tenant requires access to all tenants and queues", errForbidden)

func (h *bulkActionHTTPHandler) previewErasure(q *apiRequest, in tenantPathParams) (Erasure, error) {
	if !q.scope.unrestricted() {
		return Erasure{}, errErasureScope
	}
	preview, err := h.sched.PreviewErasure(q.ctx(), in.Name)
	if err != nil {
		return Erasure{}, err
	}

	out := erasureOf(preview)
	refusal := q.authorize(Delete, Target{Tenant: in.Name})
	if refusal == nil {
		refusal, err = h.deniedDeletion(q, in.Name)
	}
	if refusal != nil {
		out.Refused = refusal.Error()
	}
	return out, err
}

func (h *bulkActionHTTPHandler) eraseTenant(q *apiRequest, in eraseTenantInput) (Erasure, error) {
	if !q.scope.unrestricted() {
		return Erasure{}, errErasureScope
	}
	switch refusal, err := h.deniedDeletion(q, in.Name); {
	case err != nil:
		return Erasure{}, err
	case refusal != nil:
		return Erasure{}, refusal
	}

	ctx, cancel := context.WithTimeout(q.withAuthor(q.ctx(), in.Body.Note), min(q.maxWait(), maxErasureWait))
	defer cancel()
	result, err := h.sched.EraseTenant(ctx, in.Name)
	out := erasureOf(result)
	if len(out.Remaining) == 0 {
		return out, err
	}
	problem := toProblem(err)
	problem.Erasure = &out
	return out, problem
}

// deniedDeletion returns a refusal if Authorize protects one of the tenant's runs or
// schedules from deletion, for example by its task.
func (h *bulkActionHTTPHandler) deniedDeletion(q *apiRequest, tenant string) (refusal, _ error) {
	if h.config.Authorize == nil {
		return nil, nil
	}
	allowed := h.config.runAuthorizer(q.http, Delete)
	readable := selectionContext(q.ctx(), "delete", nil)
	for r, err := range h.sched.Runs(readable, scheduler.RunFilter{Tenants: []string{tenant}}) {
		if err != nil {
			return nil, err
		}
		if !allowed(&r) {
			return fmt.Errorf("%w: you may not delete the tenant's runs of task %q", errForbidden, r.Task), nil
		}
	}
	for s, err := range internals.OutlineSchedules(q.ctx(), h.sched, scheduler.ScheduleFilter{Tenants: []string{tenant}}) {
		if err != nil {
			return nil, err
		}
		if !allowed(&scheduler.Run{Schedule: s.Schedule, Task: s.Task, Queue: s.Queue, Tenant: s.Tenant}) {
			return fmt.Errorf("%w: you may not delete the tenant's schedule %q", errForbidden, s.Schedule), nil
		}
	}
	return nil, nil
}
