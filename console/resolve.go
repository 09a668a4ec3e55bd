package console

import (
	"encoding/json"
	"fmt"

	"github.com/escapement-go/scheduler"
)

var errResolveDisabled = fmt.Errorf("%w: resolving runs requires --console-allow-resolve (in Go, Config.AllowResolve)", errForbidden)

type resolveInput struct {
	runPathParams
	Body resolveRequest `body:""`
}

// resolveRequest holds the outcome to record for a run.
type resolveRequest struct {
	Result json.RawMessage `json:"result,omitempty"` // as JSON; omit it for a task without a result
}

// A resolvedRun is the response to resolving a run.
type resolvedRun struct {
	Run       Run  `json:"run"`
	Continued bool `json:"continued"` // the run is a step, and its workflow was retried; if not, see that workflow's retry-plan

	Warnings []Warning `json:"warnings,omitempty"`
}

func (h *runHTTPHandler) resolve(q *apiRequest, in resolveInput) (resolvedRun, error) {
	if err := h.authorizeEnclosing(q, in.run); err != nil {
		return resolvedRun{}, err
	}
	warnings := warningCollector{q: q, sched: h.sched}
	continued, err := h.sched.Resolve(warnings.checkPeriod(), in.ID, in.Body.Result)
	run, err := reloadRun(q, h.sched, in.ID, err)
	return resolvedRun{run, continued, warnings.list}, err
}

// authorizeEnclosing checks the caller's access to the workflows that resolving a step
// may continue, which can be in other queues than the step.
func (h *runHTTPHandler) authorizeEnclosing(q *apiRequest, run scheduler.Run) (err error) {
	for run.Step != "" {
		if run, err = h.sched.Get(q.ctx(), run.Parent); err != nil {
			return err
		}
		if !q.scope.contains(run.Tenant, run.Queue) {
			return fmt.Errorf("%w: the step's workflow is outside your scope", errForbidden)
		}
		if err := q.authorize(Resolve, runTarget(&run)); err != nil {
			return err
		}
	}
	return nil
}
