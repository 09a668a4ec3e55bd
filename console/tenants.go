package console

import (
	"cmp"
	"fmt"

	"github.com/escapement-go/scheduler"
)

type tenantHTTPHandler struct {
	sched *scheduler.Scheduler
}

// target returns the [Target] for the permission check: the tenant in the URL path.
func (p *tenantPathParams) target(_ *apiHandlers, q *apiRequest) (Target, error) {
	// A tenant's runs can be in any queue, so a queue restriction hides all tenants.
	if len(q.scope.Queues) > 0 || !matchesAny(q.scope.Tenants, p.Name) {
		return Target{Tenant: p.Name}, scheduler.ErrNotFound
	}
	return Target{Tenant: p.Name}, nil
}

func (h *tenantHTTPHandler) get(q *apiRequest, in tenantPathParams) (scheduler.TenantStats, error) {
	stats, err := h.sched.Stats(q.ctx())
	for _, t := range stats.Tenants {
		if t.Name == in.Name {
			return t, nil
		}
	}
	return scheduler.TenantStats{}, cmp.Or(err, scheduler.ErrNotFound)
}

// errTenantScope rejects limit changes by restricted users, who could raise their quota.
var errTenantScope = fmt.Errorf("%w: changing tenant limits requires access to all tenants and queues", errForbidden)

func (h *tenantHTTPHandler) set(q *apiRequest, in tenantInput) (scheduler.TenantStats, error) {
	if !q.scope.unrestricted() {
		return scheduler.TenantStats{}, errTenantScope
	}
	for _, limit := range []*int{&in.Body.Limit, &in.Body.MaxWaiting, &in.Body.MaxSchedules} {
		if *limit == -1 {
			*limit = scheduler.Unlimited
		}
	}
	for _, quota := range []*scheduler.Resources{&in.Body.MaxUses, &in.Body.MaxUsesPerRun} {
		amounts := quota.Map()
		for resource, n := range amounts {
			if n == -1 {
				amounts[resource] = scheduler.Unlimited
			}
		}
		*quota = scheduler.NewResources(amounts)
	}
	if err := h.sched.SetTenant(q.ctx(), in.Name, scheduler.Tenant(in.Body)); err != nil {
		return scheduler.TenantStats{}, err
	}
	return h.get(q, in.tenantPathParams)
}

func (h *tenantHTTPHandler) pause(q *apiRequest, in tenantPathParams) (scheduler.TenantStats, error) {
	if err := h.sched.PauseTenant(q.ctx(), in.Name); err != nil {
		return scheduler.TenantStats{}, err
	}
	return h.get(q, in)
}

func (h *tenantHTTPHandler) resume(q *apiRequest, in tenantPathParams) (scheduler.TenantStats, error) {
	if err := h.sched.ResumeTenant(q.ctx(), in.Name); err != nil {
		return scheduler.TenantStats{}, err
	}
	return h.get(q, in)
}
