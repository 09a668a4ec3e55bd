package scheduler

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/escapement-go/scheduler/internal/bridge"
	"github.com/escapement-go/scheduler/store"
)

// settings describes the options for display in the console, omitting secrets.
func (c *schedulerConfig) settings() []bridge.Setting {
	defaults, _ := newSchedulerConfig(nil) // the defaults are valid
	all := c.describe()
	for i, s := range defaults.describe() {
		all[i].Usual = all[i].Value == s.Value
	}
	return all
}

func (c *schedulerConfig) describe() []bridge.Setting {
	given := func(yes bool, format string, args ...any) string {
		if !yes {
			return ""
		}
		return fmt.Sprintf(format, args...)
	}

	nodes := ""
	if m := c.Cluster; m != nil {
		nodes = fmt.Sprintf("at %s, %d peers", cmp.Or(m.Advertise, m.Bind), len(m.Peers)) + given(m.TLS != nil, ", TLS")
	}
	var labels, resources []string
	for _, l := range c.Labels {
		labels = append(labels, l.Key+" = "+l.Value)
	}
	for _, r := range c.Resources {
		resources = append(resources, fmt.Sprintf("%d %s", r.N, r.Name))
	}
	keep := c.Retention
	return []bridge.Setting{
		{Name: "WithApp", Value: given(c.App != "", "%s, generation %d", c.App, c.Generation)},
		{Name: "WithDataDir", Value: c.Dir},
		{Name: "WithNodeID", Value: c.ID},
		{Name: "WithCluster", Value: nodes},
		{Name: "WithConcurrency", Value: fmt.Sprint(c.Slots)},
		{Name: "WithLabel", Value: strings.Join(labels, ", ")},
		{Name: "WithResource", Value: strings.Join(resources, ", ")},
		{Name: "WithHandler", Value: given(len(c.Handlers) > 0, "%d tasks", len(c.Handlers))},
		{Name: "WithTasks", Value: strings.Join(c.Tasks, ", ")},
		{Name: "WithQueue", Value: strings.Join(slices.Sorted(maps.Keys(c.Queues)), ", ")},
		{Name: "WithTenant", Value: given(len(c.Tenants) > 0, "%d tenants", len(c.Tenants))},
		{Name: "WithSchedule", Value: given(len(c.schedules) > 0, "%d schedules", len(c.schedules))},
		{Name: "WithScheduleFile", Value: c.scheduleFile},
		{Name: "WithScheduleSource", Value: given(len(c.sources) > 0, "%d functions", len(c.sources))},
		{Name: "WithCalendar", Value: strings.Join(slices.Sorted(maps.Keys(c.calendars)), ", ")},
		{Name: "WithTrigger", Value: strings.Join(slices.Sorted(maps.Keys(c.Triggers)), ", ")},
		{Name: "WithPrune", Value: given(c.prune, "on")},
		{Name: "WithZone", Value: cmp.Or(c.zone, "UTC")},
		{Name: "WithMaxPayload", Value: fmt.Sprintf("%d KiB", c.MaxPayload>>10)},
		{Name: "WithRunCache", Value: fmt.Sprintf("%d KiB", cmp.Or(c.RunCache, store.DefaultCacheBytes)>>10)},
		{Name: "WithRetention", Value: fmt.Sprintf("%v h, %d runs, %d ticks, %d MiB", keep.MaxAge.Hours(), keep.MaxRuns, keep.MaxTicks, keep.MaxBytes>>20)},
		{Name: "WithBackups", Value: given(c.Backups.Dir != "", "every %v to %s, retaining %d", c.Backups.Every, c.Backups.Dir, c.Backups.Keep)},
		{Name: "offsite.WithBackups", Value: given(c.Offsite != nil, "%v", c.Offsite)},
		{Name: "WithAutoRestore", Value: given(c.AutoRestore, "on")},
		{Name: "WithCodec", Value: given(c.codec != nil, "on")},
		{Name: "WithDrainTimeout", Value: c.drainTimeout.String()},
		{Name: "WithMiddleware", Value: given(len(c.Middleware) > 0, "%d functions", len(c.Middleware))},
		{Name: "WithBackground", Value: given(len(c.background) > 0, "%d functions", len(c.background))},
		{Name: "WithOnFailed", Value: given(c.Failed != nil, "on")},
		{Name: "WithOnRecovered", Value: given(c.Recovered != nil, "on")},
		{Name: "WithOnMissed", Value: given(c.Missed != nil, "on")},
		{Name: "WithMeterProvider", Value: given(c.Meters != nil, "on")},
		{Name: "WithTracerProvider", Value: given(c.Tracers != nil, "on")},
	}
}
