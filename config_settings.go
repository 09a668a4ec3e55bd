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
	formatIf := func(set bool, format string, args ...any) string {
		if !set {
			return ""
		}
		return fmt.Sprintf(format, args...)
	}

	nodes := ""
	if m := c.Cluster; m != nil {
		nodes = fmt.Sprintf("at %s, %d peers", cmp.Or(m.Advertise, m.Bind), len(m.Peers)) + formatIf(m.TLS != nil, ", TLS")
	}
	var labels, resources []string
	for _, l := range c.Labels {
		labels = append(labels, l.Key+" = "+l.Value)
	}
	for _, r := range c.Resources {
		resources = append(resources, fmt.Sprintf("%d %s", r.N, r.Name))
	}
	retention := c.Retention
	return []bridge.Setting{
		{Name: "WithApp", Value: formatIf(c.App != "", "%s, generation %d", c.App, c.Generation)},
		{Name: "WithDataDir", Value: c.Dir},
		{Name: "WithNodeID", Value: c.ID},
		{Name: "WithCluster", Value: nodes},
		{Name: "WithConcurrency", Value: fmt.Sprint(c.Slots)},
		{Name: "WithLabel", Value: strings.Join(labels, ", ")},
		{Name: "WithResource", Value: strings.Join(resources, ", ")},
		{Name: "WithHandler", Value: formatIf(len(c.Handlers) > 0, "%d tasks", len(c.Handlers))},
		{Name: "WithTasks", Value: strings.Join(c.Tasks, ", ")},
		{Name: "WithQueue", Value: strings.Join(slices.Sorted(maps.Keys(c.Queues)), ", ")},
		{Name: "WithTenant", Value: formatIf(len(c.Tenants) > 0, "%d tenants", len(c.Tenants))},
		{Name: "WithoutOvertaking", Value: formatIf(c.NoOvertaking, "on")},
		{Name: "WithSchedule", Value: formatIf(len(c.schedules) > 0, "%d schedules", len(c.schedules))},
		{Name: "WithScheduleFile", Value: c.scheduleFile},
		{Name: "WithScheduleSource", Value: formatIf(len(c.sources) > 0, "%d functions", len(c.sources))},
		{Name: "WithCalendar", Value: strings.Join(slices.Sorted(maps.Keys(c.calendars)), ", ")},
		{Name: "WithTrigger", Value: strings.Join(slices.Sorted(maps.Keys(c.Triggers)), ", ")},
		{Name: "WithPrune", Value: formatIf(c.prune, "on")},
		{Name: "WithZone", Value: cmp.Or(c.zone, "UTC")},
		{Name: "WithMaxPayload", Value: fmt.Sprintf("%d KiB", c.MaxPayload>>10)},
		{Name: "WithRunCache", Value: fmt.Sprintf("%d KiB", cmp.Or(c.RunCache, store.DefaultCacheBytes)>>10)},
		{Name: "WithRetention", Value: fmt.Sprintf("%v h, %d runs, %d ticks, %d MiB", retention.MaxAge.Hours(), retention.MaxRuns, retention.MaxTicks, retention.MaxBytes>>20) +
			formatIf(retention.FailedMaxAge > 0, ", %v h if unsuccessful", retention.FailedMaxAge.Hours())},
		{Name: "WithBackups", Value: formatIf(c.Backups.Dir != "", "every %v to %s, retaining %d", c.Backups.Every, c.Backups.Dir, c.Backups.Keep)},
		{Name: "WithSelfContainedBackups", Value: formatIf(c.Backups.SelfContained, "on")},
		{Name: "offsite.WithBackups", Value: formatIf(c.Offsite != nil, "%v", c.Offsite)},
		{Name: "encryption.WithBackupKeys", Value: formatIf(c.BackupKeys.ID() != "", "key %s", c.BackupKeys.ID())},
		{Name: "WithAutoRestore", Value: formatIf(c.AutoRestore, "on")},
		{Name: "WithCodec", Value: formatIf(c.codec != nil, "on")},
		{Name: "WithDrainTimeout", Value: c.drainTimeout.String()},
		{Name: "WithMiddleware", Value: formatIf(len(c.Middleware) > 0, "%d functions", len(c.Middleware))},
		{Name: "WithBackground", Value: formatIf(len(c.background) > 0, "%d functions", len(c.background))},
		{Name: "WithOnFailed", Value: formatIf(c.Failed != nil, "on")},
		{Name: "WithOnRecovered", Value: formatIf(c.Recovered != nil, "on")},
		{Name: "WithOnMissed", Value: formatIf(c.Missed != nil, "on")},
		{Name: "WithMeterProvider", Value: formatIf(c.Meters != nil || c.ScrapedMeters != nil, "on")},
		{Name: "WithTracerProvider", Value: formatIf(c.Tracers != nil, "on")},
	}
}
