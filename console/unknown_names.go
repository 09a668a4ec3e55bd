package console

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/node/replica"
)

// maxNameSearch limits the time for which a listing searches the history for its filter's names.
const maxNameSearch = 250 * time.Millisecond

// unknownNames returns a warning for each name in a listing's filter that nothing in the
// caller's scope has, since a misspelled name would read as "no runs". found is the first page.
func unknownNames(q *apiRequest, sched *scheduler.Scheduler, f *runsFilter, found []Run) (warnings []Warning) {
	ctx, cancel := context.WithTimeout(replica.SkipCorrupt(q.ctx(), nil), maxNameSearch)
	defer cancel()

	lists := map[string][]string{"tenant": f.Tenant, "task": f.Task, "queue": f.Queue, "worker": f.Worker, "schedule": {f.Schedule}}
	for _, param := range slices.Concat(listParams, []string{"schedule"}) {
		names := lists[param]
		if len(names) == 1 && len(found) > 0 {
			continue
		}
		for _, name := range names {
			if name == "" || len(warnings) == maxWarnings || q.scope.unrestricted() && isRegistered(sched, param, name) {
				continue
			}
			switch used, err := isUsedInScope(ctx, q, sched, param, name); {
			case err == nil && !used:
				warnings = append(warnings, Warning{"unknown_" + param, fmt.Sprintf(unknownNameTexts[param], name)})
			case err != nil && param == "worker" && q.scope.unrestricted(): // workers have no index, so the search often times out
				warnings = append(warnings, Warning{"unknown_worker", fmt.Sprintf(message.WorkerNotConnected, name)})
			}
		}
	}
	return warnings
}

var unknownNameTexts = map[string]string{
	"tenant": message.FilterUnknownTenant, "task": message.FilterUnknownTask, "queue": message.FilterUnknownQueue,
	"worker": message.FilterUnknownWorker, "schedule": message.FilterUnknownSchedule,
}

// isUsedInScope reports whether a schedule or a retained run that the caller may see has the name.
func isUsedInScope(ctx context.Context, q *apiRequest, sched *scheduler.Scheduler, param, name string) (bool, error) {
	filter := filterByName(param, name)
	m, err := filter.matcher(q)
	if err != nil || m.matchesNothing {
		return false, err
	}
	if param != "worker" {
		schedules := scheduler.ScheduleFilter{Tenants: m.Tenants, Tasks: m.Tasks, Queues: m.Queues, Prefix: m.Schedule, Limit: 1}
		for sc, err := range sched.FindSchedules(ctx, schedules) {
			if err != nil || m.Schedule == "" || sc.ID == m.Schedule {
				return true, err
			}
		}
	}

	m.Limit = 1
	for _, err := range sched.Runs(ctx, m.RunFilter) {
		return true, err
	}
	return false, nil
}

// filterByName returns the filter that has one name in one parameter.
func filterByName(param, name string) (f runsFilter) {
	switch param {
	case "tenant":
		f.Tenant = []string{name}
	case "task":
		f.Task = []string{name}
	case "queue":
		f.Queue = []string{name}
	case "worker":
		f.Worker = []string{name}
	case "schedule":
		f.Schedule = name
	}
	return f
}
