package console

import (
	"fmt"
	"time"
)

type rescheduleInput struct {
	runPathParams
	Body rescheduleRequest `body:""`
}

// rescheduleRequest lists the changes to a pending run. Omitted fields keep their values.
type rescheduleRequest struct {
	At       time.Time `json:"at,omitzero"`        // new due time
	In       string    `json:"in,omitempty"`       // new delay from now, such as 90s; excludes at
	Priority string    `json:"priority,omitempty"` // low, normal, high, critical
	Queue    string    `json:"queue,omitempty"`    // queue to move the run to
}

// asEnqueue converts r to an enqueue request, to reuse its parsing and validation.
func (r *rescheduleRequest) asEnqueue() *enqueueRequest {
	return &enqueueRequest{At: r.At, In: r.In, typedOptions: typedOptions{Priority: r.Priority, Queue: r.Queue}}
}

func (in *rescheduleInput) validate() error {
	return in.Body.asEnqueue().validate("")
}

func (h *runHTTPHandler) reschedule(q *apiRequest, in rescheduleInput) (Run, error) {
	if in.Body == (rescheduleRequest{}) {
		return Run{}, invalid("set at least one of the fields \"at\", \"in\", \"priority\" and \"queue\"")
	}
	change := in.Body.asEnqueue()
	opts, err := change.options()
	if err != nil {
		return Run{}, err
	}

	// Moving a run needs the same access as enqueueing it in the new queue.
	if target := runTarget(&in.run); change.Queue != "" && change.Queue != target.Queue {
		if target.Queue = change.Queue; !q.scope.contains(target.Tenant, target.Queue) {
			return Run{}, fmt.Errorf("%w: queue %q is outside your scope", errForbidden, target.Queue)
		}
		if err := q.authorize(Enqueue, target); err != nil {
			return Run{}, err
		}
		if err := change.checkNewNames(q.ctx(), h.sched, ""); err != nil {
			return Run{}, err
		}
	}

	warnings := warningCollector{q: q, sched: h.sched}
	warnings.checkQueue(change.Queue)
	run, err := reloadRun(q, h.sched, in.ID, h.sched.Reschedule(q.ctx(), in.ID, opts...))
	run.Warnings = warnings.list
	return run, err
}
