package remote

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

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

// recordLateResult applies rep if its run still accepts it, and otherwise keeps it if the
// attempt cannot be repeated.
func (w workersServer) recordLateResult(ctx context.Context, sender string, rep *store.Report) (recorded bool, _ error) {
	run, err := w.findReported(rep)
	if run == nil {
		return false, err
	}
	if run.AcceptsLateResult(rep) && w.heldLease(ctx, sender, run.Worker, run) {
		if recorded, err = w.node.Workflows.RecordLateResult(ctx, rep); err != nil {
			return false, err
		}
		if err := w.node.Replica.AwaitAllWrites(ctx); err != nil {
			return false, err
		}
		if run, err = w.findReported(rep); run == nil {
			return recorded, err
		}
	}
	if hasRecorded(run, rep) {
		return true, nil
	}

	// This includes a result that resolved its step, since the workflow has not used it.
	kept, err := w.keepLateResult(ctx, sender, run, rep)
	return recorded || kept, err
}

// findReported returns the run of rep. One that is gone or corrupt is nil without an error,
// because repeating the report would block the worker's other results.
func (w workersServer) findReported(rep *store.Report) (*store.Run, error) {
	run, err := w.node.Runs.Find(rep.Run)
	switch {
	case errors.Is(err, scheduler.ErrNotFound), errors.Is(err, scheduler.ErrCorrupt):
		return nil, nil
	case err != nil:
		return nil, err
	}
	return run, nil
}

func (w workersServer) keepLateResult(ctx context.Context, sender string, run *store.Run, rep *store.Report) (kept bool, _ error) {
	now, _ := w.node.Replica.LeaderNow()
	a, known := attemptOf(run, rep.Fence)
	if !known || !unrepeatable(run) || !isHandlersAnswer(rep, &a, now) || !w.heldLease(ctx, sender, a.Worker, run) {
		return false, nil
	}

	a.Worker = cmp.Or(a.Worker, sender)
	a.Started, a.Finished = rep.Started, rep.Finished
	a.Outcome, a.Error, a.Panicked = rep.Outcome, rep.Error, rep.Panicked
	kept, err := w.node.Workflows.KeepLateResult(ctx, run.ID, &store.KeptResult{Attempt: a, Result: rep.Result})
	if kept {
		w.node.Logger().Error("late result needs an operator; it is kept with its run",
			keyWorker, a.Worker, keyRun, run.ID, keyFence, a.Fence, keyOutcome, a.Outcome.String())
	}
	return kept, err
}

// attemptOf returns what run has recorded of the attempt with the given fencing token, and
// whether it can have had that attempt.
func attemptOf(run *store.Run, fence uint64) (a store.Attempt, ok bool) {
	more := cmp.Or(run.More, new(store.RunMore))
	for _, a := range more.Attempts {
		if a.Fence == fence {
			return a, true
		}
	}
	if run.Fence == fence {
		return store.Attempt{Number: run.Attempt, Fence: fence, Session: run.Session, Worker: run.Worker}, fence != 0
	}

	// A canceled attempt is not listed, so a retry leaves no record of it.
	return store.Attempt{Fence: fence}, more.Revived > 0 && fence < run.Fence
}

// unrepeatable reports whether no automatic retry or replay reproduces a result of run.
func unrepeatable(run *store.Run) bool {
	isWorkflow := run.Steps() != nil && run.Steps().Added > 0
	oneAttempt := run.Spec.AtMostOnce || run.Spec.CrashBudget() == 1
	return oneAttempt && !isWorkflow && run.Spec.Task != store.Locks
}

// isHandlersAnswer reports whether rep, which arrives at now (ns wall), tells more than that
// attempt a was stopped.
func isHandlersAnswer(rep *store.Report, a *store.Attempt, now int64) bool {
	if rep.Started == 0 || rep.Site != nil {
		return false
	}
	switch rep.Outcome {
	case store.OutcomeSucceeded:
		return true
	case store.OutcomeFailed, store.OutcomePermanent, store.OutcomeRetryAfter:
		// On a connected worker, a cancellation or timeout often causes the failure that crosses it.
		lost := a.Outcome != 0
		return lost || time.Duration(now-rep.Finished) > streamTimeout
	default:
		return returnedAfterLoss(rep)
	}
}

// returnedAfterLoss reports whether rep is from a handler that returned a result although
// its lease was lost. It may have stopped early, so the result never counts as a success.
func returnedAfterLoss(rep *store.Report) bool {
	return rep.Outcome == store.OutcomeCanceled && len(rep.Result) > 0
}

// heldLease reports whether the caller is the worker named holder. If either name is
// unknown, the caller must be authorized to execute run under the other.
func (w workersServer) heldLease(ctx context.Context, sender, holder string, run *store.Run) bool {
	if sender != "" && holder != "" {
		return sender == holder
	}
	return w.admit(ctx, cmp.Or(holder, sender), run.Spec.Task) == nil
}

// hasRecorded reports whether rep duplicates a result that has taken effect.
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
