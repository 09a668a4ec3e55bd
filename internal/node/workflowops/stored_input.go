package workflowops

import (
	"errors"

	"github.com/escapement-go/scheduler/internal/workflow"
	"github.com/escapement-go/scheduler/store"
)

// StoredInput returns the input that the handler of run would get, before the codec, and the
// run that holds it. That is another step if its result is the input. holder is nil if there
// is no such result yet.
func (r *Service) StoredInput(run *store.Run) (holder *store.Run, payload []byte, err error) {
	id, isResult := workflow.InputSource(run)
	if !isResult {
		return run, run.Input, nil
	}
	switch holder, err = r.runs.Find(id); {
	case errors.Is(err, store.ErrNotFound):
		return nil, nil, nil
	case err != nil || holder.State != store.Succeeded:
		return nil, nil, err
	case holder.More == nil:
		return holder, nil, nil
	}
	return holder, holder.More.Result, nil
}
