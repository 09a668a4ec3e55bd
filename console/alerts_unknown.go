package console

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/alerting"
	"github.com/escapement-go/scheduler/internal/storebridge"
	"github.com/escapement-go/scheduler/internal/storebridge/storeops"
	"github.com/escapement-go/scheduler/store"
)

// unknownOutcomesByTask summarizes the runs in scope whose outcome is unknown. It reads no history.
func unknownOutcomesByTask(s *scheduler.Scheduler, scope Scope) map[string]storebridge.UnknownOutcomeGroup {
	var groups []storebridge.UnknownOutcomeGroup
	internals.Node(s).Replica.View(func(st *store.State) { groups = storeops.Table.UnknownOutcomes(st, alerting.MaxNamedRuns) })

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
		sum.Oldest = sum.Oldest[:min(len(sum.Oldest), alerting.MaxNamedRuns)]
		byTask[g.Task] = sum
	}
	return byTask
}
