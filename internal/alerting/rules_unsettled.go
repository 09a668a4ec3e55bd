package alerting

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/storebridge"
)

// The alerts about finished runs that need an operator. They last until each run is
// retried, resolved or deleted, whatever the task's other runs do.
const (
	unknownOutcomeKind = "unknown_outcome"
	failedCleanupKind  = "failed_cleanup"
)

// MaxNamedRuns limits the runs that such an alert names.
const MaxNamedRuns = 5

func (n *Alert) reportsUnsettled() bool {
	return n.Kind == unknownOutcomeKind || n.Kind == failedCleanupKind
}

// unknownOutcomeAlerts raises one alert for each task with runs whose outcome is unknown.
func unknownOutcomeAlerts(in *Input) (alerts []Alert) {
	for _, task := range slices.Sorted(maps.Keys(in.Unknown)) {
		n := newUnsettledAlert(unknownOutcomeKind, task, in.Unknown[task], "Check whether each took effect, then resolve, retry or delete it")
		n.Title = fmt.Sprintf("%s has %s with an unknown outcome", task, plural(n.Values.Count, "run"))
		alerts = append(alerts, n)
	}
	return alerts
}

// failedCleanupAlerts raises one alert for each task with failed Undo or Finally steps.
func failedCleanupAlerts(in *Input) (alerts []Alert) {
	for _, task := range slices.Sorted(maps.Keys(in.FailedCleanup)) {
		n := newUnsettledAlert(failedCleanupKind, task, in.FailedCleanup[task], "Retry each Undo or Finally step, or do its work and resolve it")
		n.Title, n.Proof = fmt.Sprintf("%s has %s", task, plural(n.Values.Count, "failed cleanup step")), in.CleanupErrors[task]
		alerts = append(alerts, n)
	}
	return alerts
}

func newUnsettledAlert(kind, task string, g storebridge.UnsettledGroup, advice string) Alert {
	var ids []string
	for _, o := range g.Oldest {
		ids = append(ids, scheduler.RunID(o.Run).String())
	}
	list := strings.Join(ids, ", ")
	if g.Count > len(ids) {
		list += fmt.Sprintf(" and %d more", g.Count-len(ids))
	}

	return Alert{
		Kind: kind, Level: "failed", Since: time.Unix(0, g.Oldest[0].Finished).UTC(), Text: advice + ": " + list + ".",
		Values: About{Task: task, Run: g.Oldest[0].Run, Count: g.Count},
	}
}

// repeatsUnsettled is like [repeatsJobAlert] for an alert about unsettled runs. Such an alert may
// stay open for days, so it is sent again when more runs are affected. A broken cleanup step
// predictably fails in every workflow that needs it, so that alert repeats at most once a day.
func (in *Input) repeatsUnsettled(sent, current Alert, ago time.Duration) bool {
	groups, quietPeriod := in.Unknown, jobQuietPeriod
	if current.Kind == failedCleanupKind {
		groups, quietPeriod = in.FailedCleanup, 24*time.Hour
	}
	latest := time.Unix(0, groups[current.Values.Task].Latest)
	return ago >= quietPeriod && (current.Values.Count > sent.Values.Count || in.Now.Sub(latest) < ago)
}
