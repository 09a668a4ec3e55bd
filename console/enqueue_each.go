package console

import (
	"net/http"

	"github.com/escapement-go/scheduler"
)

// enqueueEach enqueues a batch of runs and reports an outcome for each. A run whose
// ID or unique key is in use is skipped without failing the rest. key is the ID
// from which the run IDs were derived, and is used to recognize a retried request.
func (h *enqueueHandler) enqueueEach(q *apiRequest, key scheduler.RunID, batch []enqueueRequest, calls []scheduler.Call) (Runs, error) {
	results, err := h.sched.EnqueueEach(q.ctx(), calls)
	if err != nil {
		return Runs{}, err
	}

	out := Runs{Runs: []Run{}, Results: results}
	for i, res := range results {
		var run Run
		switch {
		case res.Outcome != scheduler.EnqueueDuplicate:
			run, err = reloadRun(q, h.sched, res.ID, nil)
		case res.ID == batchRunID(key, i): // the request is a repeat
			if run, err = h.repeated(q, res.ID, batch[i].matches); batch[i].wasMerged(err) {
				results[i] = scheduler.EnqueueResult{Outcome: scheduler.EnqueueMerged} // merged into a run that has finished
				continue
			}
			results[i].Outcome = scheduler.EnqueueCreated
		case batch[i].Debounce != "" && res.ID != batch[i].ID: // the original was merged
			results[i].Outcome = scheduler.EnqueueMerged
			run, err = reloadRun(q, h.sched, res.ID, nil)
		default:
			if !h.mayIdentify(q, res.ID) {
				results[i].ID = scheduler.RunID{}
			}
			continue
		}
		if err != nil {
			return Runs{}, err
		}
		if out.Runs = append(out.Runs, run); res.Outcome == scheduler.EnqueueCreated {
			q.status = http.StatusCreated
		}
	}
	return out, nil
}

// mayIdentify reports whether a run's ID may be revealed to the caller.
func (h *enqueueHandler) mayIdentify(q *apiRequest, id scheduler.RunID) bool {
	if q.scope.unrestricted() {
		return true
	}
	_, err := (&runPathParams{ID: id}).load(q, h.sched)
	return err == nil
}
