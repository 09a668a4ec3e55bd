package console

import (
	"cmp"
	"fmt"
	"maps"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/internal/queuespec"
	"github.com/escapement-go/scheduler/store"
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
	if err := awaitReadable(q.ctx(), h.sched); err != nil {
		return scheduler.TenantStats{}, err
	}
	if !replica.TenantExists(internals.Node(h.sched).Replica.Queue(store.TenantQueue(in.Name))) {
		return scheduler.TenantStats{}, scheduler.ErrNotFound
	}
	return statsOf(h.sched, nil, []string{in.Name}).Tenants[0], nil
}

func (h *tenantHTTPHandler) settings(q *apiRequest, in tenantPathParams) (tenantLimits, error) {
	t, err := h.sched.Tenant(q.ctx(), in.Name)
	if err != nil {
		return tenantLimits{}, err
	}
	q.version = settingsVersion(t)

	for _, limit := range []*int{&t.Limit, &t.MaxWaiting, &t.MaxSchedules} {
		*limit = limitInJSON(*limit)
	}
	for _, quota := range []*scheduler.Resources{&t.MaxUses, &t.MaxUsesPerRun} {
		amounts := quota.Map()
		for resource, n := range amounts {
			amounts[resource] = limitInJSON(n)
		}
		*quota = scheduler.NewResources(amounts)
	}
	return tenantLimits(t), nil
}

func limitInJSON(n int) int {
	if n == scheduler.Unlimited {
		return queuespec.UnlimitedJSON
	}
	return n
}

func (p *tenantPathParams) checkVersion(v *apiHandlers, q *apiRequest) error {
	t, err := v.tenants.sched.Tenant(q.ctx(), p.Name)
	return cmp.Or(err, checkTenantVersion(q, t))
}

func checkTenantVersion(q *apiRequest, t scheduler.Tenant) error {
	if !q.matchesVersion(settingsVersion(t)) {
		return fmt.Errorf("%w: the tenant's settings have changed", errVersionMismatch)
	}
	return nil
}

// errTenantScope rejects limit changes by restricted users, who could raise their quota.
var errTenantScope = fmt.Errorf("%w: changing tenant limits requires access to all tenants and queues", errForbidden)

func (h *tenantHTTPHandler) set(q *apiRequest, in tenantInput) (scheduler.TenantStats, error) {
	return h.change(q, in.tenantPathParams, in.Body.applyTo)
}

func (l tenantLimits) applyTo(t *scheduler.Tenant) error {
	*t = scheduler.Tenant{}
	return mergeSettings(queuespec.Tenant, t, l)
}

func (h *tenantHTTPHandler) update(q *apiRequest, in updateTenantInput) (scheduler.TenantStats, error) {
	return h.change(q, in.tenantPathParams, in.Body.applyTo)
}

func (p tenantLimitsPatch) applyTo(t *scheduler.Tenant) error {
	p.MaxUses = completeQuota(p.MaxUses, t.MaxUses)
	p.MaxUsesPerRun = completeQuota(p.MaxUsesPerRun, t.MaxUsesPerRun)
	return mergeSettings(queuespec.Tenant, t, p)
}

// completeQuota adds the resources that a patch does not mention, and drops those that it
// sets to null. An omitted or empty patch stays so.
func completeQuota(patch map[string]*int, old scheduler.Resources) map[string]*int {
	if len(patch) == 0 {
		return patch
	}
	all := make(map[string]*int)
	for resource, n := range old.Map() {
		all[resource] = &n
	}
	maps.Copy(all, patch)
	maps.DeleteFunc(all, func(_ string, n *int) bool { return n == nil })
	return all
}

// change edits a tenant's settings, provided they match If-Match.
func (h *tenantHTTPHandler) change(q *apiRequest, in tenantPathParams, edit func(*scheduler.Tenant) error) (scheduler.TenantStats, error) {
	if !q.scope.unrestricted() {
		return scheduler.TenantStats{}, errTenantScope
	}
	err := h.sched.UpdateTenant(q.ctx(), in.Name, func(t *scheduler.Tenant) error {
		if err := checkTenantVersion(q, *t); err != nil {
			return err
		}
		return edit(t)
	})
	if err != nil {
		return scheduler.TenantStats{}, err
	}
	return h.get(q, in)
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
