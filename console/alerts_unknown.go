package console

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/storebridge"
	"github.com/escapement-go/scheduler/internal/storebridge/storeops"
	"github.com/escapement-go/scheduler/store"
)

const (
	unknownOutcomeKind = "unknown_outcome"
	maxNamedRuns       = 5
)

// unknownOutcomesByTask summarizes the runs in scope whose outcome is unknown. It reads no history.
func unknownOutcomesByTask(s *scheduler.Scheduler, scope Scope) map[string]storebridge.UnknownOutcomeGroup {
	var groups []storebridge.UnknownOutcomeGroup
	internals.Node(s).Replica.View(func(st *store.State) { groups = storeops.Table.UnknownOutcomes(st, maxNamedRuns) })

	byTask := make(map[string]storebridge.UnknownOutcomeGroup)
	for _, g := range groups {
		if !scope.contains(g.Tenant, g.Queue) {
			continue
		}
		sum := byTask[g.Task]
		sum.Count, sum.Latest, sum.Oldest = sum.Count+g.Count, max(sum.Latest, g.Latest), append(sum.Oldest, g.Oldest...)
		slices.SortFunc(sum.Oldest, func(a, b storebridge.UnknownOutcome) int {
			return cmp.Or(cmp.Compare(a.Finished, b.Finished), bytes.Compare(a.Run[:], b.Run[:]))
		})
		sum.Oldest = sum.Oldest[:min(len(sum.Oldest), maxNamedRuns)]
		byTask[g.Task] = sum
	}
	return byTask
}

// unknownOutcomeAlerts raises one alert for each task with runs whose outcome is unknown.
func unknownOutcomeAlerts(in *alertRuleInput) (alerts []Need) {
	for _, task := range slices.Sorted(maps.Keys(in.unknown)) {
		g := in.unknown[task]
		var ids []string
		for _, o := range g.Oldest {
			ids = append(ids, scheduler.RunID(o.Run).String())
		}
		list := strings.Join(ids, ", ")
		if g.Count > len(ids) {
			list += fmt.Sprintf(" and %d more", g.Count-len(ids))
		}

		alerts = append(alerts, Need{
			Kind: unknownOutcomeKind, Level: "failed", Since: time.Unix(0, g.Oldest[0].Finished).UTC(),
			Title:  fmt.Sprintf("%s has %s with an unknown outcome", task, plural(g.Count, "run")),
			Text:   "Check whether each took effect, then resolve, retry or delete it: " + list + ".",
			Values: NeedAbout{Task: task, Run: g.Oldest[0].Run, Count: g.Count},
		})
	}
	return alerts
}

// repeatsUnknownOutcome is like [repeatsJobAlert] for an alert about unknown outcomes. It may
// stay open for days, so further runs must be announced.
func (in *alertRuleInput) repeatsUnknownOutcome(sent, current Need, ago time.Duration) bool {
	latest := time.Unix(0, in.unknown[current.Values.Task].Latest)
	return ago >= jobQuietPeriod && (current.Values.Count > sent.Values.Count || in.now.Sub(latest) < ago)
}
