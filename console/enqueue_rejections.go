package console

import (
	"net/http"

	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/telemetry"
)

// dispatchEnqueue is [router.dispatch] for a route that enqueues. It counts a rejection at any stage.
func (rt *router) dispatchEnqueue(q *apiRequest, i int) (any, error) {
	ctx, request := internals.Node(rt.live.sched).Runs.BeginEnqueue(q.ctx())
	q.http = q.http.WithContext(ctx)
	out, err := rt.dispatch(q, i)
	request.End(q.target.Task, rejectionOf(err))
	return out, err
}

// rejectionOf extends [node.RejectionOf] to the errors of the HTTP API.
func rejectionOf(err error) telemetry.Rejection {
	reason := node.RejectionOf(err)
	if reason != telemetry.RejectedOther {
		return reason
	}
	switch status := toProblem(err).Status; {
	case status == http.StatusForbidden:
		return telemetry.RejectedDenied
	case status == http.StatusTooManyRequests:
		return telemetry.RejectedOverloaded
	case status == http.StatusRequestEntityTooLarge:
		return telemetry.RejectedTooLarge
	case status < http.StatusInternalServerError && status != http.StatusNotFound:
		return telemetry.RejectedInvalid
	}
	return reason
}
