package alerting

import (
	"fmt"
	"maps"
	"slices"
)

// A ScheduleGroup summarizes the schedules of a task when too many of them need attention to be
// reported individually.
type ScheduleGroup struct {
	Count int

	// ManyFailed is false if the failed schedules are still reported one by one. After an
	// outage, missed ticks may keep the group's alert open for a month.
	ManyFailed bool
}

// groupAlerts raises one alert for each task that has too many schedules to report one by
// one. It takes the details from the most severe of their alerts in single.
func groupAlerts(in *Input, single []Alert) (alerts []Alert) {
	for _, task := range slices.Sorted(maps.Keys(in.Groups)) {
		group, n := in.Groups[task], Alert{Kind: "ticks", Level: "warn"}
		separate := func(a Alert) bool { return a.Values.Task != task || a.Proof != "" && !group.ManyFailed }
		if sample := slices.DeleteFunc(slices.Clone(single), separate); len(sample) > 0 {
			n = slices.MinFunc(sample, CompareLevels)
		}
		n.Values = About{Task: task, Run: n.Values.Run, Outcome: n.Values.Outcome, Schedules: group.Count}
		n.Title = fmt.Sprintf("%d schedules of %s need attention", group.Count, task)
		n.Text = "Their ticks failed or did not run since their last success."
		alerts = append(alerts, n)
	}
	return alerts
}
