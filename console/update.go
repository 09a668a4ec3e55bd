package console

import (
	"encoding/json"
	"fmt"

	"github.com/escapement-go/scheduler"
)

type updateInput struct {
	runPathParams
	Name  string          `path:"name"`
	Value json.RawMessage `body:""` // the update's input
}

func (in *updateInput) validate() error { return checkUnmasked("value", in.Value) }

// An UpdateReply is a workflow's reply to an update.
type UpdateReply struct {
	Run   scheduler.RunID `json:"run"`             // the run that replied
	Step  scheduler.RunID `json:"step"`            // the step that holds the reply
	Value json.RawMessage `json:"value,omitempty"` // masked like a result; requires read_input
}

func (h *runHTTPHandler) update(q *apiRequest, in updateInput) (UpdateReply, error) {
	req := scheduler.SignalRequest{Run: in.ID, Name: in.Name, Value: withApprover(in.Value, q.user), Key: q.signalKey()}
	_, step, err := internals.SendUpdate(q.ctx(), h.sched, req)
	if err != nil {
		return UpdateReply{}, err
	}
	return q.updateReply(in.run, step)
}

// updateReply returns the response for the step that holds a workflow's reply.
func (q *apiRequest) updateReply(workflow, step scheduler.Run) (UpdateReply, error) {
	// The caller must be allowed to read the results of both the step and its workflow.
	workflow.Input = nil
	_, workflow.Result = q.payloads(&step)
	_, value := q.payloads(&workflow)
	if step.Rejected {
		return UpdateReply{}, rejectionProblem(step.Update, value)
	}
	return UpdateReply{Run: step.Parent, Step: step.ID, Value: value}, nil
}

// rejectionProblem describes a rejected update. result is the reply step's. It has
// no details if the caller may not read it, or if a codec has encoded it.
func rejectionProblem(update string, result json.RawMessage) *Problem {
	var stored struct {
		Message  string          `json:"message"`
		Payloads json.RawMessage `json:"error_payloads"`
	}
	err := fmt.Errorf("update %q was %w", update, scheduler.ErrRejected)
	if json.Unmarshal(result, &stored) == nil && stored.Message != "" {
		err = fmt.Errorf("%w: %s", err, maskText(stored.Message))
	}
	problem := toProblem(err)
	problem.ErrorPayloads = stored.Payloads
	return problem
}
