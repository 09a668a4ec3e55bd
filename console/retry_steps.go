package console

import "github.com/escapement-go/scheduler"

type retryStepsInput struct {
	runPathParams
	Body retryStepsRequest `body:""`
}

// retryStepsRequest selects the failed steps that a workflow's retry repeats.
type retryStepsRequest struct {
	Steps []scheduler.RunID `json:"steps"` // IDs of unsuccessful steps of the run or its child workflows
}

func (h *runHTTPHandler) retrySteps(q *apiRequest, in retryStepsInput) (Run, error) {
	if err := h.checkStepsInScope(q, in.Body.Steps); err != nil {
		return Run{}, err
	}
	warnings := warningCollector{q: q, sched: h.sched}
	run, err := reloadRun(q, h.sched, in.ID, h.sched.RetrySteps(warnings.checkPeriod(), in.ID, in.Body.Steps...))
	run.Warnings = warnings.list
	return run, err
}

// checkStepsInScope returns an error unless the caller may see all the steps, which can
// be in other queues than their workflow.
func (h *runHTTPHandler) checkStepsInScope(q *apiRequest, steps []scheduler.RunID) error {
	for _, id := range steps {
		if _, err := (&runPathParams{ID: id}).load(q, h.sched); err != nil {
			return err
		}
	}
	return nil
}
