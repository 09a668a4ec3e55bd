package workflow

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/internal/workerbridge"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// maxResends limits how often a command is resent after its response was lost.
const maxResends = 3

// Flush commits the steps that the handler has declared but not yet stored. It also
// records which step failures the handler has recovered from. If the write is rejected
// as invalid (an oversized payload, for example), Flush returns the error. Any other
// error aborts the attempt; see [StepTracker.Check].
func (t *StepTracker) Flush(ctx context.Context) error { return t.withLock(ctx, t.flushLocked) }

// flushLocked writes all buffered workflow changes to the log.
//
// If the outcome of a write is unknown, exactly the same steps are resent, and newer
// steps go in a separate command. The state machine detects duplicates by their first
// step number, so it would ignore any steps added to a resent command.
func (t *StepTracker) flushLocked(ctx context.Context) error {
	if t.writesBarredLocked() {
		return errAbandoned
	}
	if err := t.guardWorkLocked(ctx); err != nil {
		return err
	}
	if err := t.flushPublishedLocked(ctx); err != nil {
		return err
	}
	t.recordOmittedLocked(ctx)
	t.listUnreceivedLocked()
	for t.hasBufferedLocked() || t.outcomes.dirty || t.orderUnsavedLocked() {
		if err := ctx.Err(); err != nil {
			return err // unsent steps can still be discarded
		}
		resend := t.batch.sent > 0
		add, err := t.buildCommandLocked(ctx)
		if err != nil {
			return err
		}

		order, commitOrder := t.orderUpdateLocked()
		if order != nil {
			if add.Waits == nil {
				add.Waits = &store.WaitUpdate{Causes: t.outcomes.causes}
			}
			add.Waits.Order, add.Waits.Branches = order, t.progressUpdateLocked()
		}

		if !resend && !t.withoutLease && add.Waits != nil {
			outdated, err := t.sendLargeWithdrawalsLocked(ctx, add.Waits)
			if err != nil {
				return err
			}
			if outdated {
				continue
			}
		}

		outdated, err := t.sendLocked(ctx, add)
		if err != nil {
			if !isRejection(err) && !errors.Is(err, worker.ErrLeaseLost) {
				t.batch.sent = len(add.Steps)
			}
			return err
		}
		if outdated {
			continue
		}

		t.batch.commit(len(add.Steps))
		if !resend { // the update of a duplicate is ignored
			t.batch.clearChanges()
			t.batch.next = nil
			t.outcomes.commit(add.Waits)
			t.signals.commit(add.Waits)
			commitOrder()
		}
	}
	return nil
}

// sendLargeWithdrawalsLocked commits withdrawals separately and removes them from u,
// until the rest fit in one command. It starts with the last, because each withdrawal
// returns its signal to the front of the inbox. See sendLocked for outdated.
func (t *StepTracker) sendLargeWithdrawalsLocked(ctx context.Context, u *store.WaitUpdate) (outdated bool, err error) {
	for i, size := len(u.Withdraw)-1, 0; i > 0; i-- {
		if size += u.Withdraw[i].Msgsize(); size < maxBatchBytes.Get() {
			continue
		}
		part := &store.WaitUpdate{Withdraw: u.Withdraw[i:], Causes: t.outcomes.savedCauses}
		outdated, err = t.sendLocked(ctx, &store.AddSteps{Run: t.run.ID, Fence: t.attempt.Fence(), Before: t.batch.written, Waits: part})
		if outdated || err != nil {
			return outdated, err
		}
		t.signals.markStored(part.Withdraw)
		u.Withdraw, size = u.Withdraw[:i], 0
	}
	return false, nil
}

// resendLocked resends the last write of steps if its outcome is unknown.
func (t *StepTracker) resendLocked(ctx context.Context) error {
	if t.batch.sent == 0 {
		return nil
	}
	return t.flushLocked(ctx)
}

// updateWaitsLocked stores the bookkeeping update u right away, such as a note that
// a signal could not be decoded. Steps not yet sent stay in t.batch.
func (t *StepTracker) updateWaitsLocked(ctx context.Context, u store.WaitUpdate) error {
	if err := t.resendLocked(ctx); err != nil {
		return err
	}
	u.Causes = t.outcomes.savedCauses
	// Send u alone, because storing the buffered steps would start them early.
	_, err := t.sendLocked(ctx, &store.AddSteps{Run: t.run.ID, Fence: t.attempt.Fence(), Before: t.batch.written, Waits: &u})
	return err
}

func (t *StepTracker) hasBufferedLocked() bool {
	return t.hasBufferedStepsLocked() || t.batch.branches.pending() || t.batch.next != nil
}

// hasBufferedStepsLocked reports whether a step has yet to be added, started, resumed or withdrawn.
func (t *StepTracker) hasBufferedStepsLocked() bool {
	return len(t.batch.steps)+len(t.batch.resume)+len(t.batch.startEarly) > 0 || t.signals.needsFlush()
}

// buildCommandLocked builds an AddSteps command from the buffered changes. The data it
// references must not be modified while its log entry is in flight.
func (t *StepTracker) buildCommandLocked(ctx context.Context) (*store.AddSteps, error) {
	b := &t.batch
	if b.sent > 0 {
		return t.buildCommandOfLocked(ctx, b, slices.Clone(b.steps[:b.sent]))
	}
	return t.buildCommandOfLocked(ctx, b, slices.Clip(b.steps))
}

// buildCommandOfLocked is buildCommandLocked for the given steps and the other changes in b.
func (t *StepTracker) buildCommandOfLocked(ctx context.Context, b *uncommittedStepBuffer, steps []store.NewStep) (*store.AddSteps, error) {
	add := &store.AddSteps{Run: t.run.ID, Fence: t.attempt.Fence(), Before: b.written, Specs: b.specs, Steps: steps}
	add.LiftAttempts = len(add.Steps) > 0 && t.liftsLimitsLocked()
	all, count := add.Steps, len(add.Steps)
	if len(b.resumeAfter) > 0 { // resumed children may need the new steps
		all = slices.Concat(all, b.resumeAfter)
		add.Steps = all[:count]
	}
	upgraded, err := t.atLevel2Locked(ctx)
	if err != nil {
		return nil, err
	}
	if err := t.resolveNeedsLocked(ctx, all); err != nil {
		return nil, err
	}

	if !format.StepRetryFacts.Open(&t.level) {
		dropRetryFacts(add.Steps)
	}
	if !format.StepNesting.Open(&t.level) {
		dropNesting(add.Steps)
	}
	if !upgraded {
		for i := range add.Steps {
			step := &add.Steps[i].Step
			step.More, step.Marker, step.Nested = nil, false, false
		}
		return add, nil
	}

	if t.withoutLease {
		add.Late = &store.RunCommand{ID: t.run.ID}
	}
	update := store.WaitUpdate{Handled: t.outcomes.newlyHandled(add), Causes: t.outcomes.causes, Next: b.next, ResumeAfter: all[count:]}
	update.RenewDeadline, update.KeepDeadline = b.renewDeadline, b.keepDeadline
	update.Early, update.StartEarly = b.early, b.startEarly
	update.Cancel, update.Hold, update.Release = b.branches.cancel, b.branches.hold, b.branches.release
	for _, id := range b.resume {
		update.Resume = append(update.Resume, store.RunCommand{ID: id})
	}
	update.Withdraw, err = t.signals.withdrawals(ctx, t.log, t.outcomes.handled)
	first := b.written == 0 && len(add.Steps) > 0 // a non-nil Waits shows that the run records its handled failures
	if first && err == nil {
		update.InheritUnread, err = t.inheritance.hasUnreadSignals(ctx)
	}
	if first || len(update.Handled)+len(update.Withdraw)+len(update.Resume)+len(update.Early)+len(update.StartEarly) > 0 || update.Next != nil || b.branches.pending() ||
		!slices.Equal(update.Causes, t.outcomes.savedCauses) {
		add.Waits = new(update)
	}
	return add, err
}

// sendLocked commits the command add, unless it is empty, and resends it if the leader's
// response is lost. outdated is true if the command had no effect because it was built
// from stale data. For example, a new step's dependency may have finished meanwhile.
func (t *StepTracker) sendLocked(ctx context.Context, add *store.AddSteps) (outdated bool, err error) {
	if len(add.Steps) == 0 && add.Waits == nil && add.Publish == nil {
		return false, nil
	}
	if err := workerbridge.FlushStreams(ctx, t.attempt); err != nil { // a replay does not repeat a stored step's items
		return false, err
	}
	for resends := 0; ; resends++ {
		outdated, err = t.log.Add(ctx, add)
		if !errors.Is(err, cluster.ErrOutcomeUnknown) || resends == maxResends || ctx.Err() != nil {
			if resends > 0 && (outdated || err != nil) { // an earlier entry may still be read
				t.batch.steps = slices.Clone(t.batch.steps)
			}
			return outdated, err
		}
	}
}

// resolveNeedsLocked keeps new steps from waiting for dependencies that have already
// finished. For each step, it moves those dependencies to the front of Step.Needs and
// puts their count in [store.NewStep].Met. If a dependency finished without succeeding,
// the step that needs it can never start and is marked as skipped.
func (t *StepTracker) resolveNeedsLocked(ctx context.Context, steps []store.NewStep) error {
	if !slices.ContainsFunc(steps, func(n store.NewStep) bool { return len(n.Step.Needs) > 0 }) {
		return nil
	}

	adding := make(map[store.RunID]*store.NewStep, len(steps))
	for _, id := range t.batch.resume {
		adding[id] = new(store.NewStep)
	}
	for i := range steps {
		n := &steps[i]
		adding[n.Run.ID] = n
		if len(n.Step.Needs) == 0 {
			continue
		}

		n.Skipped, n.Typed = "", nil
		met, unmet := make([]store.RunID, 0, len(n.Step.Needs)), []store.RunID(nil)
		for _, id := range n.Step.Needs {
			if other := adding[id]; other != nil {
				if other.Skipped != "" {
					n.Skipped = t.faultLocked(&store.Run{State: store.Skipped, Step: &other.Step, More: &store.RunMore{Error: other.Skipped}})
					n.Typed = other.Typed
				}
				unmet = append(unmet, id)
				continue
			}

			if t.hasCopyLocked(id) {
				met = append(met, id)
				continue
			}
			r, err := t.log.Dependency(ctx, id)
			switch {
			case err != nil:
				return fmt.Errorf("step %q needs run %v: %w", n.Step.Name, id, err)
			case (r.Step == nil || r.Step.Parent != t.run.ID) && r.State != store.Succeeded:
				return fmt.Errorf("step %q depends on run %v, which is not a step of this workflow and has not succeeded; add the step only after that run succeeds: %w",
					n.Step.Name, id, store.ErrInvalid)
			case !r.State.Final():
				unmet = append(unmet, id)
				continue
			case r.State != store.Succeeded:
				n.Skipped, n.Typed = t.faultLocked(r), r.TypedErrors()
			}
			met = append(met, id)
		}

		n.Met = uint32(len(met))
		if n.Step.Needs = append(met, unmet...); n.Skipped != "" {
			n.Met = uint32(len(n.Step.Needs))
		}
	}
	return nil
}

// faultLocked returns the reason to store for a step that is skipped because of r.
func (t *StepTracker) faultLocked(r *store.Run) string {
	if format.SkipReasonKeepsCause.Open(&t.level) {
		return r.FaultWithCause()
	}
	return r.Fault()
}
