package console

import (
	"strings"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/store"
)

// listParams are the filter parameters that take comma-separated names. Each has an exact
// form, such as tenant_exact, that takes one name.
var listParams = []string{"tenant", "task", "queue", "worker"}

// checkUnambiguous rejects a bulk change, or its preview, if one of its lists may have been
// meant as a single name. runs is the request's filter, if it selects runs.
func checkUnambiguous(q *apiRequest, sched *scheduler.Scheduler, runs runsFilter) error {
	query, names := q.http.URL.Query(), nameFinder{q, sched, runs}
	for _, param := range listParams {
		for _, text := range query[param] {
			ambiguous, err := names.mayBeOneName(param, text)
			if err != nil {
				return err
			}
			if ambiguous {
				return invalid("parameter %[1]s=%.80[2]q is ambiguous, since it may be a list or one name: "+
					"pass each name as %[1]s_exact (on the command line, --%[1]s-exact)", param, text)
			}
		}
	}
	return nil
}

// A nameFinder looks up the names that the caller of a request can see.
type nameFinder struct {
	q     *apiRequest
	sched *scheduler.Scheduler
	runs  runsFilter // narrows the search for a worker, which has no index
}

// mayBeOneName reports whether a list is itself a name in use, or has a space after a comma
// that no name explains. The second test protects Acme once "Acme, Inc." has been erased.
func (n *nameFinder) mayBeOneName(param, list string) (bool, error) {
	items := strings.Split(list, ",")
	if len(items) == 1 {
		return false, nil
	}
	if used, err := n.inUse(param, list); used || err != nil {
		return used, err
	}
	for _, item := range items[1:] {
		if !strings.HasPrefix(item, " ") {
			continue
		}
		if used, err := n.inUse(param, item); !used || err != nil {
			return true, err
		}
	}
	return false, nil
}

// inUse reports whether a tenant, task, queue or worker has the name.
func (n *nameFinder) inUse(param, name string) (bool, error) {
	if n.q.scope.unrestricted() && isRegistered(n.sched, param, name) {
		return true, nil
	}

	f := filterByName(param, name)
	if param == "worker" {
		f = n.runs
		f.Worker, f.Text = []string{name}, ""
	}
	m, err := f.matcher(n.q)
	if err != nil || m.matchesNothing {
		return false, err
	}

	for _, err := range n.sched.Runs(replica.SkipCorrupt(n.q.ctx(), nil), m.RunFilter) {
		return true, err
	}
	if param == "worker" {
		return false, nil
	}
	for _, err := range n.sched.FindSchedules(n.q.ctx(), scheduler.ScheduleFilter{Tenants: m.Tenants, Tasks: m.Tasks, Queues: m.Queues}) {
		return true, err
	}
	return false, nil
}

// isRegistered reports whether a name is known even without a run or schedule.
func isRegistered(sched *scheduler.Scheduler, param, name string) (found bool) {
	n := internals.Node(sched)
	if param == "worker" {
		for s := range node.Walk(n, (*store.State).Sessions) {
			if s.Node == name {
				return true
			}
		}
		return false
	}

	n.Replica.View(func(st *store.State) {
		switch param {
		case "tenant":
			found = st.Queue(store.TenantQueue(name)).Known
		case "queue":
			found = st.Queue(name).Known
		case "task":
			found = st.KnownTask(name)
		case "schedule":
			found = st.Schedule(name) != nil
		}
	})
	return found
}
