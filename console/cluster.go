package console

import (
	"fmt"
	"net/http"
	"time"

	"github.com/escapement-go/scheduler"
)

type clusterHTTPHandler struct {
	sched *scheduler.Scheduler
}

var errClusterScope = fmt.Errorf("%w: cluster status requires access to all tenants and queues", errForbidden)

func (h *clusterHTTPHandler) health(q *apiRequest, _ noContent) (scheduler.Health, error) {
	if !q.scope.unrestricted() {
		return scheduler.Health{}, errClusterScope
	}
	health := h.sched.Health(q.ctx())
	if !health.OK {
		q.status = http.StatusServiceUnavailable
	}
	return health, nil
}

func (h *clusterHTTPHandler) get(q *apiRequest, _ noContent) (out Cluster, err error) {
	if !q.scope.unrestricted() {
		return out, errClusterScope
	}
	out.Health = h.sched.Health(q.ctx())
	if out.Nodes, err = clusterMembers(q, h.sched, &out.Health); err != nil {
		return out, err
	}
	if out.Workers, err = h.sched.Workers(q.ctx()); err != nil {
		return out, err
	}
	if out.Health.OK { // a hung disk must not block this page
		out.DiskUsed, out.DiskFree = internals.Node(h.sched).Disk()
	}
	out.Stats, err = h.sched.Stats(q.ctx())
	return out, err
}

func clusterMembers(q *apiRequest, sched *scheduler.Scheduler, health *scheduler.Health) ([]Node, error) {
	rows := []Node{}
	nodes, err := sched.Nodes(q.ctx())
	applied, sinceContact := make(map[string]uint64), make(map[string]time.Duration)
	for _, m := range internals.Node(sched).Replica.Members() {
		applied[m.ID], sinceContact[m.ID] = m.Applied, m.Silent
	}
	for _, n := range nodes {
		row := Node{ID: n.ID, Address: n.Address, Voter: n.Voter, Leader: n.Leader, Observer: n.Observer, Self: n.ID == health.Node}
		if health.Role == "leader" && !row.Self {
			if n.Contact >= 0 {
				row.Contact = n.Contact.Round(time.Millisecond).String()
				row.Behind = health.Applied - min(applied[n.ID], health.Applied)
			} else if sinceContact[n.ID] > 0 { // no contact in this term; it may be the previous leader
				row.Contact = sinceContact[n.ID].Round(time.Millisecond).String()
			}
			if n.ClockError > 0 {
				row.ClockOffset, row.ClockError, row.ClockDrift = n.ClockOffset.String(), n.ClockError.String(), n.ClockDrift
			}
		}
		rows = append(rows, row)
	}
	return rows, err
}

func (h *clusterHTTPHandler) removeNode(q *apiRequest, in nodePathParams) (noContent, error) {
	if !q.scope.unrestricted() {
		return noContent{}, fmt.Errorf("%w: removing a node requires access to all tenants and queues", errForbidden)
	}
	return noContent{}, h.sched.RemoveNode(q.ctx(), in.ID)
}
