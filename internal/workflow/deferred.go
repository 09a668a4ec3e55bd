package workflow

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"

	"github.com/escapement-go/scheduler/internal/edition"
	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/workerbridge"
	"github.com/escapement-go/scheduler/store"
)

// This file implements [edition.DeferredSteps]. A handler's deferred calls run at the end of
// every attempt, and not only of the last.

// errStepDropped fails an ordinary step that a deferred call declares before a replay.
var errStepDropped = fmt.Errorf("the step was dropped, because the handler is exiting to be replayed: %w", context.Canceled)

// isUnwinding reports whether the caller is a deferred call of a handler or branch that has
// exited from a wait.
func (t *StepTracker) isUnwinding() bool {
	if s := t.callerBranches(); s != nil && s.current != s.handler {
		return s.current.unwinding
	}
	return t.attempt.Left() && t.attempt.OnOwnGoroutine()
}

// dropIfDeferred returns an error if the caller must not declare an ordinary step.
func (t *StepTracker) dropIfDeferred() error {
	if !t.isUnwinding() || !workerbridge.Follows(t.attempt, edition.DeferredSteps) {
		return nil
	}
	s := t.callerBranches()
	if !workerbridge.AwaitsReplay(t.attempt) && (s == nil || !s.mismatched) { // a branch exits before the handler reports it
		return nil
	}
	t.warn(message.UsageStepDeferred)
	return errStepDropped
}

// deferredInputs gives the cleanup steps of deferred calls their latest inputs. Other steps keep
// their first input, so that a deploy cannot change the amount of a refund.
//
// A step counts as deferred if the handler was unwinding when it declared the step, either in this
// attempt or the first time. After a normal return, a deferred call looks like any other call. Its
// step is then recognized by its position: it is now declared after steps that were recorded after
// it.
//
// An attempt that ends before its replay has caught up has an older input than the stored one.
type deferredInputs struct {
	pending  []deferredInput // until the attempt has caught up
	declared int             // size of the tracker's declared after the latest cleanup step
	blocked  bool            // the attempt has waited for an unfinished step
}

type deferredInput struct {
	store.CleanupInput
	marked bool // known to be deferred
}

func isDeferred(step *store.Step) bool { return step.More != nil && step.More.Deferred }

// markDeferredLocked precedes the declaration of the cleanup step n.
func (t *StepTracker) markDeferredLocked(ctx context.Context, n *store.NewStep) error {
	if d := &t.deferred; d.declared != len(t.declared) { // ordinary steps follow them, so they were not deferred
		d.pending = slices.DeleteFunc(d.pending, func(p deferredInput) bool { return !p.marked })
	}
	if !t.isUnwinding() || !workerbridge.Follows(t.attempt, edition.DeferredSteps) {
		return nil
	}
	ok, err := t.level.reaches(ctx, format.DeferredCleanup.Level())
	if ok {
		n.Step.More = n.Step.More.Clone()
		n.Step.More.Deferred = true
	}
	return err
}

// redeclareDeferredLocked reports whether r, which may be nil, is a deferred cleanup step. If so,
// it notes the input of n, which was plain before the codec.
func (t *StepTracker) redeclareDeferredLocked(ctx context.Context, r *store.Run, n *store.NewStep, plain []byte) bool {
	if r == nil || r.Step.When == store.StepNow || r.State.Final() || !workerbridge.Follows(t.attempt, edition.DeferredSteps) {
		return false
	}
	marked := isDeferred(r.Step) || t.isUnwinding()
	ordered := !t.goroutines.concurrent.Load() || t.callerBranches() != nil
	returnedBefore := t.run.FailedAttempts() > 0 || t.run.Interrupts > 0 || t.run.Snoozes > 0 // otherwise only a deploy moves it
	moved := ordered && returnedBefore && (t.wentFurtherLocked() || t.history.position > r.Step.Number)
	if !marked && !moved {
		return false
	}

	delete(t.inputs.replayed, r.ID) // a change is expected
	outdated := !t.wentFurtherLocked() && t.isUnwinding()
	if !outdated && !t.hadInputLocked(ctx, r, sha256.Sum256(plain)) {
		t.deferred.pending = append(t.deferred.pending, deferredInput{store.CleanupInput{Step: r.ID, Input: n.Run.Input}, marked})
	}
	return true
}

// wentFurtherLocked reports whether the attempt has come at least as far as the earlier ones.
func (t *StepTracker) wentFurtherLocked() bool { return t.addedWork || t.deferred.blocked }

// storeDeferredLocked follows the declaration of a cleanup step, and stores the inputs that are
// known to be the latest.
func (t *StepTracker) storeDeferredLocked(ctx context.Context) error {
	t.deferred.declared = len(t.declared)
	err := t.storeInputsLocked(ctx, func(p deferredInput) bool { return !t.history.replaying() || p.marked && t.wentFurtherLocked() })
	if t.checkInterruptedLocked(err) { // the handler may have more cleanup to declare
		return nil
	}
	return err
}

// storeFinalInputsLocked is storeDeferredLocked for a handler that has succeeded.
func (t *StepTracker) storeFinalInputsLocked(ctx context.Context) error {
	return t.storeInputsLocked(ctx, func(p deferredInput) bool { return p.marked || t.deferred.declared == len(t.declared) })
}

func (t *StepTracker) storeInputsLocked(ctx context.Context, isLatest func(deferredInput) bool) error {
	d := &t.deferred
	if len(d.pending) == 0 {
		return nil
	}
	if ok, err := t.level.reaches(ctx, format.Branches.Level()); !ok {
		return err
	}
	for _, p := range d.pending {
		if !isLatest(p) {
			continue
		}
		if err := t.updateWaitsLocked(ctx, store.WaitUpdate{Cleanup: &p.CleanupInput}); err != nil {
			return err
		}
	}
	d.pending = slices.DeleteFunc(d.pending, isLatest)
	return nil
}
