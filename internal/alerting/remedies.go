package alerting

import (
	"context"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/redact"
	"github.com/escapement-go/scheduler/store"
)

// WithRemedies adds the notice about outdated options to each alert whose run has one. Health
// problems have it already, and the runs of a site are not stored here.
func WithRemedies(ctx context.Context, sched *scheduler.Scheduler, inScope func(tenant, queue string) bool, alerts []Alert) []Alert {
	const maxLookups = 100 // each may read the disk
	for i, lookups := 0, 0; i < len(alerts) && lookups < maxLookups; i++ {
		n := &alerts[i]
		if n.Values.Run.IsZero() || n.Kind == "health" || n.Values.Site != "" {
			continue
		}
		lookups++
		o := internals.Node(sched).Runs.OutdatedOptionsOf(ctx, store.RunID(n.Values.Run), n.Values.Gate)
		if o != nil && inScope(o.Run.Spec.Tenant, o.Run.Spec.Queue) {
			n.Values.Remedy = redact.Text(o.ForTask().English)
			n.Text += " Stored " + n.Values.Remedy + "."
		}
	}
	return alerts
}
