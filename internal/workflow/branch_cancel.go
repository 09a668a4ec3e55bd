package workflow

import (
	"context"

	"github.com/escapement-go/scheduler/internal/chansync"
	"github.com/escapement-go/scheduler/internal/edition"
	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/internal/workerbridge"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// This file cancels the task steps that a canceled branch waits for; see
// [edition.BranchCancelsSteps]. The cancellation is stored in one command with the turn that
// caused it, so every replay cancels the branch before it could receive such a step's outcome.
// The state machine spares the steps that cleanup may have to revert.

// An ownedStep is a task step that is canceled with the branch that declared it.
type ownedStep struct {
	branch *branch
	done   <-chan struct{} // of the context with which it was declared
}

// noteOwnerLocked records the calling branch as the owner of the ordinary task step id, which was
// declared with ctx. A held step gets an owner even in a process without the edition, because the
// edition has already affected that step.
func (t *StepTracker) noteOwnerLocked(ctx context.Context, id store.RunID) {
	if t.branches.Load() == nil || !t.held.steps[id] && !workerbridge.Follows(t.attempt, edition.BranchCancelsSteps) {
		return
	}
	if s := t.callerBranches(); s != nil && s.current != s.handler {
		s.owned[id] = ownedStep{s.current, ctx.Done()}
	}
}

// WaitAll calls wait, which waits for one future after another, and stops at the first error.
// If the caller is a branch and is canceled, it counts as waiting for all the steps in ids.
func (t *StepTracker) WaitAll(ctx context.Context, ids func() []store.RunID, wait func() error) error {
	s := t.callerBranches()
	if s == nil || len(s.owned) == 0 {
		return wait()
	}

	b := s.current
	b.awaitsAll = ids()
	err := wait()
	if err != nil && ctx.Err() != nil && !s.stopping() { // it may have been waiting for a branch
		s.mustWrite(func(logCtx context.Context) error { return s.cancelStepsLocked(logCtx, b, nil) })
	}
	b.awaitsAll = nil
	return err
}

// cancelStepsLocked does nothing unless b is canceled. It then buffers the cancellation of each
// step that b owns and that is in ids or in b's current WaitAll. It skips the steps for which
// another branch waits.
func (s *branchSet) cancelStepsLocked(ctx context.Context, b *branch, ids []store.RunID) error {
	t := s.tracker
	if len(s.owned) == 0 || b == s.handler || !b.scope.isCanceled() {
		return nil
	}
	if ok, err := t.level.reaches(ctx, format.BranchCancellation.Level()); !ok {
		return err
	}

	for _, list := range [...][]store.RunID{ids, b.awaitsAll} {
		for _, id := range list {
			if step := s.owned[id]; step.branch != b || !chansync.IsClosed(step.done) || s.steps.byID[id] != nil {
				continue
			}
			delete(s.owned, id)
			delete(t.held.steps, id)
			needed, err := t.needsCancelLocked(ctx, id)
			if err != nil {
				return err
			}
			if needed {
				t.batch.branches.cancel = append(t.batch.branches.cancel, id)
			}
		}
	}
	return nil
}

// cancelUnjoinedSteps is cancelStepsLocked for the canceled branches that get no further turn,
// because the handler has failed. It does not poll contexts, since a deferred call cancels those
// at every failure.
func (s *branchSet) cancelUnjoinedSteps() {
	if len(s.owned) == 0 || s.stopping() {
		return
	}
	waits := s.wakeups.canceled
	s.wakeups.canceled = nil
	s.write(func(ctx context.Context) error {
		_, err := s.releaseCanceledLocked(ctx, waits)
		return err
	})
}

// needsCancelLocked is false if step id has finished, or an earlier attempt has canceled it.
func (t *StepTracker) needsCancelLocked(ctx context.Context, id store.RunID) (bool, error) {
	if t.batch.has(id) {
		return true, nil
	}
	r, err := t.log.Step(ctx, id)
	if err != nil {
		return false, err
	}
	return !r.State.Final() && (r.Step.More == nil || !r.Step.More.BranchCanceled), nil
}

// cancelIfLastAttemptLocked buffers the discarded cancellations again if err may fail the run, so
// that a manual retry holds those steps.
func (t *StepTracker) cancelIfLastAttemptLocked(err error) {
	isLast := worker.IsPermanent(err) || t.run.Failures+1 >= t.run.Spec.Retry.Attempts
	if b := &t.batch; isLast && !t.attempt.Ended() {
		b.branches.cancel, b.droppedCancels = append(b.branches.cancel, b.droppedCancels...), nil
	}
}

// branchStepChanges holds the buffered fields of a [store.WaitUpdate] with the same names.
type branchStepChanges struct{ cancel, hold, release []store.RunID }

func (c *branchStepChanges) pending() bool { return len(c.cancel)+len(c.hold)+len(c.release) > 0 }
