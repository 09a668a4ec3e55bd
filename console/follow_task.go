package console

import "fmt"

func (h *clusterHTTPHandler) followTask(q *apiRequest, in followTaskInput) (followTaskResult, error) {
	if !q.scope.unrestricted() {
		return followTaskResult{}, fmt.Errorf("%w: changing all schedules of a task requires access to all tenants and queues", errForbidden)
	}
	plan, err := internals.Reconciler(h.sched).FollowTask(q.ctx(), in.Name, in.Body.DryRun)
	if err != nil {
		return followTaskResult{}, err
	}

	out := followTaskResult{DryRun: in.Body.DryRun, Options: plan.Options, Disputed: plan.Disputed, Schedules: plan.Schedules}
	for _, c := range plan.Changes {
		out.Changes = append(out.Changes, placementChange(c))
	}
	return out, nil
}
