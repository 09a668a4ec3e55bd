package scheduler

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/escapement-go/scheduler/internal/trailer"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// A LateResult is what a remote worker reported after the run or its workflow had gone on
// without it. It is kept for a run that is [AtMostOnce] or has one attempt, and raises the
// health problem "late_result". Pass it to [Scheduler.Resolve], or undo the work.
//
// Outcome may also be "succeeded", or "canceled" if the handler returned the result after its
// lease had ended, so that the work may be incomplete. Number is 0 if it is no longer known.
type LateResult struct {
	Attempt

	Result json.RawMessage `json:"result,omitempty"` // read-only; encoded like [Run].Result
}

func lateResultsOf(m *store.RunMore) (list []LateResult) {
	for _, kept := range m.Kept {
		list = append(list, LateResult{publicAttempt(&kept.Attempt), trailer.Strip(kept.Result)})
	}
	return list
}

func (r *Run) plainLateResults(ctx context.Context, c Client) ([]LateResult, error) {
	list := slices.Clone(r.LateResults)
	for i := range list {
		result, err := worker.Open(ctx, c.Codec(), *r, list[i].Result)
		if err != nil {
			return r.LateResults, fmt.Errorf("scheduler: decode late result of run %v: %w", r.ID, err)
		}
		list[i].Result = trailer.Strip(result)
	}
	return list, nil
}
