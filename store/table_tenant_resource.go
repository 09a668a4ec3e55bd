package store

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/escapement-go/scheduler/internal/quota"
)

// tenantResourceUsage tracks the resources held by leased runs, by tenant and resource.
type tenantResourceUsage map[string]map[string]int

// count adds (n = 1) or removes (n = -1) the resources of a leased run.
func (u tenantResourceUsage) count(spec *Spec, n int) {
	used := u[spec.Tenant]
	if used == nil {
		used = make(map[string]int)
		u[spec.Tenant] = used
	}
	for _, use := range spec.Uses {
		used[use.Name] += n * int(use.N)
		if used[use.Name] == 0 {
			delete(used, use.Name)
		}
	}
	if len(used) == 0 {
		delete(u, spec.Tenant)
	}
}

// TenantUses returns a copy of the amounts that a tenant's leased runs hold, by resource.
func (t *queueTable) TenantUses(tenant string) map[string]int {
	return maps.Clone(t.tenantResources[tenant])
}

// withinResourceQuota reports whether a run's tenant may lease it now.
func (t *queueTable) withinResourceQuota(spec *Spec) bool {
	limits, used := t.limits(t.queuesFor(spec)[1]), t.tenantResources[spec.Tenant]
	if _, _, oversized := limits.Oversized(spec.Uses); oversized {
		return false
	}
	return !slices.ContainsFunc(spec.Uses, func(use Use) bool {
		return int(use.N) > quota.Limit(limits.MaxUses, use.Name)-used[use.Name]
	})
}

// oversizedReason explains why a run can never fit its tenant's quota, or returns "".
func (t *queueTable) oversizedReason(spec *Spec) string {
	if len(spec.Uses) == 0 || !t.hasQuotas {
		return ""
	}
	use, limit, oversized := t.limits(t.peek(TenantQueue(spec.Tenant))).Oversized(spec.Uses)
	if !oversized {
		return ""
	}
	return fmt.Sprintf("the run uses %d %s, but the quota of tenant %q allows a run at most %d", use.N, use.Name, spec.Tenant, limit)
}

// Oversized returns the first of a run's resources that alone exceeds a quota of the
// tenant whose effective limits are q, and that quota.
func (q *Queue) Oversized(uses []Use) (use Use, limit int, found bool) {
	for _, use := range uses {
		limit := min(quota.Limit(q.MaxUses, use.Name), quota.Limit(q.MaxUsesPerRun, use.Name))
		if int(use.N) > limit {
			return use, limit, true
		}
	}
	return Use{}, 0, false
}

func (q *Queue) limitsResources() bool { return q.MaxUses != "" || q.MaxUsesPerRun != "" }

// describeQuota formats resource limits for the audit log.
func describeQuota(limits string) string {
	var parts []string
	for resource, n := range quota.All(limits) {
		amount := "0"
		if n != 0 {
			amount = formatLimit(uint32(n))
		}
		parts = append(parts, resource+"="+amount)
	}
	return cmp.Or(strings.Join(parts, ", "), "none")
}
