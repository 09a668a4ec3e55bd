package combinations_test

// checkResourceQuotas checks that no handler starts beyond its tenant's quotas.
func (w *world) checkResourceQuotas() {
	for _, x := range w.executions {
		if len(x.units) == 0 || w.ownedUntil(x)-x.from <= slack {
			continue
		}
		tenant, pending := x.view.Tenant, span{instantOf(x.view.Created) - grace, x.from}
		perRun := steady(&w.trace, pending, func(s *settings) int { return s.tenants[tenant].MaxUsesPerRun.Map()[gpuResource] })
		total := steady(&w.trace, pending, func(s *settings) int { return s.tenants[tenant].MaxUses.Map()[gpuResource] })

		used := len(x.units)
		for _, o := range w.executions {
			if o.run != x.run && o.view.Tenant == tenant && o.from <= x.from && x.from+slack < w.ownedUntil(o) {
				used += len(o.units)
			}
		}
		if perRun > 0 && len(x.units) > perRun || total > 0 && used > total {
			w.violateLocked("limits", "%v raised its tenant's units to %d, with quotas of %d and of %d per run", x, used, total, perRun)
		}
	}
}
