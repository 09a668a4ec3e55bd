package reconcile

import (
	"context"
	"fmt"

	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/schedule/schedfile"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// A schedule that a tenant's handler creates belongs to that tenant, unless the call names
// another. One that exists keeps its tenant, even if it has none: it may be shared, and moving
// it would subject it to the quotas and the erasure of whichever tenant set it last.

const optionTenant = "tenant"

// HandlerTenant returns the tenant of the run whose handler has ctx, or "".
func HandlerTenant(ctx context.Context) string {
	if x := worker.Current(ctx); x != nil {
		return x.Run().Spec.Tenant
	}
	return ""
}

// defaultTenant returns the tenant of a definition that names none, if a handler of the given
// tenant replaces old with it. old may be nil. An empty result leaves the choice to the task.
func (r *Reconciler) defaultTenant(handler string, old *store.Schedule) string {
	if handler == "" || old == nil {
		return handler
	}
	own := templateOf(r.settled(old))
	if own.Follows() && !own.Sets(optionTenant) {
		return ""
	}
	return own.Tenant
}

// withTenant returns a copy of d, which comes from Go, with c.tenant unless it names one.
func (c *Config) withTenant(d *ScheduleDefinition) *ScheduleDefinition {
	out := *d
	out.namesTenant = d.Schedule.Spec.Tenant != ""
	if out.namesTenant || c.tenant == "" {
		return &out
	}

	out.Schedule.Spec = d.Schedule.Spec.Copy()
	out.Schedule.Spec.Tenant = c.tenant
	if o := d.Origin; o != nil {
		out.Origin = &runspec.Origin{Flags: o.Flags, Explicit: append([]string{optionTenant}, o.Explicit...)}
	}
	return &out
}

// fillTenantField gives entry c.tenant unless it names one, and reports whether it does.
func (c *Config) fillTenantField(entry *schedfile.Schedule) (named bool) {
	name, _ := entry.Options[optionTenant].(string)
	if name != "" || c.tenant == "" {
		return name != ""
	}
	if entry.Options == nil {
		entry.Options = make(runspec.OptionValues)
	}
	entry.Options[optionTenant] = c.tenant
	return false
}

// tenantWarnings returns a warning if a handler of the given tenant has replaced old, which may
// be nil, with a definition d that does not belong to that tenant although it names no other.
func (r *Reconciler) tenantWarnings(handler string, old *store.Schedule, d *ScheduleDefinition) []Warning {
	if handler == "" || old == nil || d.namesTenant || r.TenantOf(d.Schedule.Spec) == handler {
		return nil
	}
	return []Warning{{warnTenantKept, fmt.Sprintf(message.ScheduleKeptTenant, handler)}}
}

// logTenantKept logs the [Reconciler.tenantWarnings] of a write that changed something.
func (r *Reconciler) logTenantKept(handler string, old *store.Schedule, d *ScheduleDefinition) {
	if warnings := r.tenantWarnings(handler, old, d); warnings != nil && !store.SameDefinition(old, &d.Schedule) {
		r.logWarnings(old.ID, warnings)
	}
}

// ReportIgnoredTenant returns the warning that a node set schedule id without regard to the
// [HandlerTenant] of ctx. It also writes it to that handler's log, as not every call returns it.
func ReportIgnoredTenant(ctx context.Context, id string) Warning {
	const text = "the node's release ignores the handler's tenant %q: name the tenant, or upgrade the node"
	w := Warning{warnTenantIgnored, fmt.Sprintf(text, HandlerTenant(ctx))}
	if x := worker.Current(ctx); x != nil {
		logWarnings(x.Logger(), id, w)
	}
	return w
}
