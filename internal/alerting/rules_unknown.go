package alerting

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler"
)

const (
	unknownOutcomeKind = "unknown_outcome"

	// MaxNamedRuns limits the runs with an unknown outcome that an alert names.
	MaxNamedRuns = 5
)

// unknownOutcomeAlerts raises one alert for each task with runs whose outcome is unknown.
func unknownOutcomeAlerts(in *Input) (alerts []Alert) {
	for _, task := range slices.Sorted(maps.Keys(in.Unknown)) {
		g := in.Unknown[task]
		var ids []string
		for _, o := range g.Oldest {
			ids = append(ids, scheduler.RunID(o.Run).String())
		}
		list := strings.Join(ids, ", ")
		if g.Count > len(ids) {
			list += fmt.Sprintf(" and %d more", g.Count-len(ids))
		}

		alerts = append(alerts, Alert{
			Kind: unknownOutcomeKind, Level: "failed", Since: time.Unix(0, g.Oldest[0].Finished).UTC(),
			Title:  fmt.Sprintf("%s has %s with an unknown outcome", task, plural(g.Count, "run")),
			Text:   "Check whether each took effect, then resolve, retry or delete it: " + list + ".",
			Values: About{Task: task, Run: g.Oldest[0].Run, Count: g.Count},
		})
	}
	return alerts
}

// repeatsUnknownOutcome is like [repeatsJobAlert] for an alert about unknown outcomes. It may
// stay open for days, so further runs must be announced.
func (in *Input) repeatsUnknownOutcome(sent, current Alert, ago time.Duration) bool {
	latest := time.Unix(0, in.Unknown[current.Values.Task].Latest)
	return ago >= jobQuietPeriod && (current.Values.Count > sent.Values.Count || in.Now.Sub(latest) < ago)
}
