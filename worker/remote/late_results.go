package remote

import (
	"context"
	"errors"
	"slices"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/store"
)

// recordLateResults handles the reports whose leases were revoked, as marked in late, and
// returns the indexes of those that it discards. sender is the worker's name, or empty if
// the cluster has forgotten its session. If ctx is done first, a repeated call does the rest.
func (w workersServer) recordLateResults(ctx context.Context, sender string, reports []store.Report, late []bool) (discarded []uint32, _ error) {
	if len(late) == 0 {
		return nil, nil
	}
	if err := w.node.Replica.AwaitAllWrites(ctx); err != nil {
		return nil, err
	}

	for i := range late {
		if !late[i] {
			continue
		}
		recorded, err := w.recordLateResult(ctx, sender, &reports[i])
		if err != nil {
			return nil, err
		}
		if !recorded {
			discarded = append(discarded, uint32(i))
		}
	}
	return discarded, nil
}

func (w workersServer) recordLateResult(ctx context.Context, sender string, rep *store.Report) (recorded bool, _ error) {
	run, err := w.node.Runs.Find(rep.Run)
	switch {
	case errors.Is(err, scheduler.ErrNotFound), errors.Is(err, scheduler.ErrCorrupt): // repeating it would block the other results
		return false, nil
	case err != nil:
		return false, err
	case !run.AcceptsLateResult(rep):
		return hasRecorded(run, rep), nil
	case !w.heldLease(ctx, sender, run):
		return false, nil
	}
	return w.node.Workflows.RecordLateResult(ctx, rep)
}

// heldLease reports whether the caller is the worker that last held run. Without a
// session, it must be authorized to open one under that worker's name.
func (w workersServer) heldLease(ctx context.Context, sender string, run *store.Run) bool {
	if sender != "" {
		return sender == run.Worker
	}
	return w.admit(ctx, run.Worker, run.Spec.Task) == nil
}

// hasRecorded reports whether rep duplicates a result that run has stored.
func hasRecorded(run *store.Run, rep *store.Report) bool {
	if rep.Started == 0 {
		return false
	}
	if run.Fence == rep.Fence {
		return run.Started == rep.Started
	}
	return run.More != nil && slices.ContainsFunc(run.More.Attempts, func(a store.Attempt) bool {
		return a.Fence == rep.Fence && a.Started == rep.Started
	})
}
