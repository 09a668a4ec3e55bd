package console

import (
	"fmt"
	"net/http"
	"slices"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/alerting"
	"github.com/escapement-go/scheduler/internal/node"
)

type clusterHTTPHandler struct {
	sched    *scheduler.Scheduler
	overview *overviewHTTPHandler
}

var errClusterScope = fmt.Errorf("%w: cluster status requires access to all tenants and queues", errForbidden)

func (h *clusterHTTPHandler) health(q *apiRequest, _ noContent) (scheduler.Health, error) {
	if !q.scope.unrestricted() {
		return scheduler.Health{}, errClusterScope
	}
	health := maskHealth(h.sched.Health(q.ctx()))
	if !health.OK && q.authorizeLive == nil { // a historical view is never OK, which says nothing about this node
		q.status = http.StatusServiceUnavailable
	}
	return health, nil
}

func (h *clusterHTTPHandler) get(q *apiRequest, in clusterQuery) (out Cluster, err error) {
	if !q.scope.unrestricted() {
		return out, errClusterScope
	}
	out.Health = maskHealth(h.sched.Health(q.ctx()))
	reports := internals.Node(h.sched).MemberHealth(q.ctx())
	if out.Nodes, err = clusterMembers(q, h.sched, reports); err != nil {
		return out, err
	}
	addMemberStatus(out.Nodes, reports)
	out.Alerts = newNeeds(alerting.HealthAlerts(&alerting.Input{Health: reports}))
	workers, err := h.findWorkers(q, func(w *node.WorkerInfo) bool { return w.Site == nil || !isTrue(in.OmitSites) })
	if err != nil {
		return out, err
	}
	if out.Workers, err = h.describeWorkers(q, workers); err != nil {
		return out, err
	}
	if out.Health.OK { // a hung disk must not block this page
		out.DiskUsed, out.DiskFree = internals.Node(h.sched).Storage.Disk()
	}

	if err := awaitReadable(q.ctx(), h.sched); err != nil {
		return out, err
	}
	var queues []string
	if !isTrue(in.OmitQueues) {
		queues = slices.Sorted(internals.Node(h.sched).Replica.QueueNames())
	}
	out.Stats = statsOf(h.sched, queues, in.tenantNames(q, h.sched))
	return out, nil
}

func (h *clusterHTTPHandler) status(q *apiRequest, query alertsQuery) (out Status, err error) {
	if !q.scope.unrestricted() {
		return out, errClusterScope
	}
	in := &alertRuleInput{Input: alerting.Input{Now: h.overview.now()}, brief: isTrue(query.Brief)}
	in.LoadHealth(q.ctx(), h.sched)
	if out.Nodes, err = clusterMembers(q, h.sched, in.Health); err != nil {
		return out, err
	}
	addMemberStatus(out.Nodes, in.Health)

	// The state of a node that is not ready may be stale, and reading it may block.
	if q.partial = !internals.Node(h.sched).BasicHealth().OK; !q.partial {
		if err := h.overview.loadAlertInput(q, in); err != nil {
			return out, err
		}
	}
	alerts := in.evaluate(q, h.sched)
	out.Alerts = newNeeds(alerts)
	if in.allWaiting != nil {
		err = h.overview.spoolAllQueues(q, in, alerts, q.spool("alerts"), nil)
		out.Alerts = nil
	}
	out.Partial = q.partial
	return out, err
}

func (h *clusterHTTPHandler) removeNode(q *apiRequest, in nodePathParams) (noContent, error) {
	if !q.scope.unrestricted() {
		return noContent{}, fmt.Errorf("%w: removing a node requires access to all tenants and queues", errForbidden)
	}
	return noContent{}, h.sched.RemoveNode(q.ctx(), in.ID)
}
