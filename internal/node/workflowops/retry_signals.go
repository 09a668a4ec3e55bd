package workflowops

import (
	"context"
	"errors"
	"time"

	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/workflow/retryplan"
	"github.com/escapement-go/scheduler/store"
)

// A retried workflow declares its interrupted steps again when its handler is replayed.
// A signal for such a step waits up to continuationTimeout for that.
const (
	continuationTimeout = 5 * time.Second
	continuationPoll    = 20 * time.Millisecond
)

// continuationOf returns the record that continues step, if that is a strict step which
// did not succeed and its workflow was retried. Otherwise it returns nil.
func (r *Service) continuationOf(ctx context.Context, step *store.Run) (*store.Run, error) {
	if step.Step == nil || !step.Spec.StrictRetry || !step.State.Final() || step.State == store.Succeeded {
		return nil, nil
	}
	for waited := time.Duration(0); ; waited += continuationPoll {
		parent, err := r.runs.Get(ctx, step.Step.Parent)
		var records []*store.Run
		if err == nil {
			records, err = retryplan.AppendRecords(nil, r.runs.Find, parent, step.Step.Name)
		}
		if len(records) == 0 {
			if errors.Is(err, store.ErrNotFound) {
				err = nil
			}
			return nil, err
		}

		latest := records[len(records)-1]
		if latest.ID != step.ID || !latest.State.Final() {
			return latest, nil
		}
		if latest.More == nil || !latest.More.EndedWithParent || !r.isBeingRetried(parent) || waited >= continuationTimeout {
			return nil, nil
		}
		if !clock.Sleep(ctx, continuationPoll) {
			return nil, context.Cause(ctx)
		}
	}
}

// isBeingRetried reports whether the innermost unfinished workflow, among run and its
// ancestors, has been retried and has not ended again.
func (r *Service) isBeingRetried(run *store.Run) bool {
	for run.State.Final() && run.Step != nil {
		var err error
		if run, err = r.runs.Find(run.Step.Parent); err != nil {
			return false
		}
	}
	return !run.Becomes().Final() && retryplan.Generation(run) > 0
}
