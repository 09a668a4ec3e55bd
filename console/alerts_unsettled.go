package console

import (
	"bytes"
	"cmp"
	"maps"
	"slices"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/alerting"
	"github.com/escapement-go/scheduler/internal/storebridge"
	"github.com/escapement-go/scheduler/internal/storebridge/storeops"
	"github.com/escapement-go/scheduler/store"
)

// loadUnsettled sets the fields of in that describe the finished runs that need an operator.
func (h *overviewHTTPHandler) loadUnsettled(q *apiRequest, in *alertRuleInput) {
	in.Unknown = unsettledByTask(h.sched, storebridge.UnknownOutcome, q.scope)
	in.FailedCleanup = unsettledByTask(h.sched, storebridge.FailedCleanup, q.scope)

	const maxLookups = 100 // each may read the disk
	in.CleanupErrors = make(map[string]string)
	tasks := slices.Sorted(maps.Keys(in.FailedCleanup))
	for _, task := range tasks[:min(len(tasks), maxLookups)] {
		if r, err := h.sched.Get(q.ctx(), in.FailedCleanup[task].Oldest[0].Run); err == nil { // the alert does not depend on it
			in.CleanupErrors[task] = errorLine(&r)
		}
	}
}

// unsettledByTask summarizes the unsettled runs of a kind that are in scope. It reads no history.
func unsettledByTask(s *scheduler.Scheduler, kind storebridge.Unsettled, scope Scope) map[string]storebridge.UnsettledGroup {
	var groups []storebridge.UnsettledGroup
	internals.Node(s).Replica.View(func(st *store.State) { groups = storeops.Table.UnsettledRuns(st, kind, alerting.MaxNamedRuns) })

	byTask := make(map[string]storebridge.UnsettledGroup)
	for _, g := range groups {
		if !scope.contains(g.Tenant, g.Queue) {
			continue
		}
		sum := byTask[g.Task]
		sum.Count, sum.Latest, sum.Oldest = sum.Count+g.Count, max(sum.Latest, g.Latest), append(sum.Oldest, g.Oldest...)
		slices.SortFunc(sum.Oldest, func(a, b storebridge.UnsettledRun) int {
			return cmp.Or(cmp.Compare(a.Finished, b.Finished), bytes.Compare(a.Run[:], b.Run[:]))
		})
		sum.Oldest = sum.Oldest[:min(len(sum.Oldest), alerting.MaxNamedRuns)]
		byTask[g.Task] = sum
	}
	return byTask
}
