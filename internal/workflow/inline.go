package workflow

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/escapement-go/scheduler/internal/spawn"
	"github.com/escapement-go/scheduler/internal/telemetry"
	"github.com/escapement-go/scheduler/internal/timeskip"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// An InlineStepFunc executes a step inside the workflow's handler and returns its
// result as JSON. It may return a result along with an error.
type InlineStepFunc func(ctx context.Context) ([]byte, error)

// An InlineStepResult holds the return values of an [InlineStepFunc].
type InlineStepResult struct {
	Replayed bool   // the function was not called
	Value    []byte // if Replayed
	Err      error
}

// Inline runs fn as a workflow step inside the calling handler. If an earlier
// attempt recorded the step's outcome, Inline returns that outcome instead.
//
// A successful result is stored before Inline returns. An error from fn is only
// buffered, and is stored with the workflow's next write. If the handler fails before
// that write, the error is discarded and a retry calls fn again.
func (t *StepTracker) Inline(ctx context.Context, name string, fn InlineStepFunc) (out InlineStepResult, err error) {
	if err := t.dropIfDeferred(); err != nil {
		return out, err
	}
	switch s, err := t.route(ctx); {
	case err != nil:
		return out, err
	case s != nil:
		return s.inline(ctx, name, fn)
	}

	var scope *inlineStepScope
	var record *store.Run
	var unexecuted bool // a [Probe] never calls fn
	n := store.NewStep{Step: store.Step{Name: name, Kind: store.StepValue}}
	err = t.locked(ctx, func(logCtx context.Context) error {
		found, err := t.reserveNameLocked(logCtx, name, sequential)
		if err != nil {
			return err
		}
		t.outcomes.markProgress()
		if record, err = t.valueRecordLocked(logCtx, name, found, store.Failed); err != nil {
			return err
		}
		if record == nil {
			setNesting(&n.Step, t.scopes.current(ctx))
			t.noteStepLocked(logCtx, found, &n.Step, "", nil)
		}
		if record == nil && t.probe != nil {
			unexecuted = true
			return nil
		}
		t.noteInlineLocked(record)
		if record != nil {
			out, err = t.replayInlineLocked(logCtx, t.scopes.current(ctx), record)
			return err
		}
		if err := t.prepareInlineLocked(logCtx); err != nil {
			return err
		}
		if err := t.markUsesInlineLocked(logCtx); err != nil {
			return err
		}
		if err := t.markConcurrentLocked(logCtx); err != nil {
			return err
		}
		n.Run.ID, scope = found.id, t.scopes.enter(ctx, name)
		t.outcomes.listReceived(&n.Step)
		t.executing++
		return nil
	})
	if unexecuted {
		return out, t.endProbe(ctx)
	}
	if err != nil {
		return out, err
	}
	if out.Replayed {
		return out, t.awaitTurn(ctx, record)
	}

	out, err = t.executeInline(ctx, scope, n, fn)
	if err != nil {
		return out, err
	}
	// The step is recorded, so its outcome is returned even if the handler is suspended.
	if t.awaitTurn(ctx, newOutcome(n.Run.ID)) == nil && out.Err == nil {
		t.forceReplay(ctx, n.Run.ID)
	}
	return out, err
}

func (t *StepTracker) executeInline(ctx context.Context, scope *inlineStepScope, n store.NewStep, fn InlineStepFunc) (out InlineStepResult, err error) {
	defer t.inlineDone()
	name := n.Step.Name
	value, stepErr := t.callInline(ctx, name, scope, fn)
	if stepErr == nil {
		if stepErr, err = t.encodeInline(ctx, &n, value); err != nil {
			return out, t.abort(ctx, fmt.Errorf("scheduler: step %q: %w", name, err))
		}
		value = nil
	}
	if stepErr != nil {
		return t.failInline(ctx, scope, n, value, stepErr)
	}

	// The work is done, so its result is buffered even if the attempt was aborted.
	t.mu.Lock()
	t.outcomes.markProgress()
	t.addInlineLocked(scope, n)
	t.notePassedLocked(t.batch.written + uint32(len(t.batch.steps)))
	t.mu.Unlock()
	return out, t.withLock(ctx, t.flushResultLocked)
}

// encodeInline sets the result of n. One that is too large fails the step.
func (t *StepTracker) encodeInline(ctx context.Context, n *store.NewStep, value []byte) (stepErr, err error) {
	if n.Result, err = t.host.EncodeResult(ctx, value); err != nil {
		return nil, fmt.Errorf("encode result: %w", err)
	}
	if size, limit := len(n.Result), t.host.MaxPayload(); size > limit {
		return worker.Permanent(fmt.Errorf("scheduler: step %q: %w", n.Step.Name, &worker.SizeError{What: "result", Size: size, Limit: limit})), nil
	}
	return nil, nil
}

// callInline calls the function of an inline step. Goroutines that it leaves behind do
// not keep the handler in memory, since a replay would not start them either.
func (t *StepTracker) callInline(ctx context.Context, name string, scope *inlineStepScope, fn InlineStepFunc) (_ []byte, err error) {
	if t.run.Spec.SharedTrace {
		var span telemetry.Span
		ctx, span = telemetry.StartInlineStep(ctx, name)
		defer func() { span.End(err) }() // also if the handler is suspended inside fn
	}
	ctx, endWork := timeskip.From(ctx).Work(ctx, "an inline step")
	defer endWork()
	t.order.leave()
	defer t.order.rejoin()
	defer t.goroutines.show(ctx)
	return callInScope(t.goroutines.group().Nest(ctx), scope, fn)
}

// prepareInlineLocked commits buffered changes before [StepTracker.Inline] calls its
// function. A crash then loses no cleanup steps, and no results that the handler has
// acted on.
func (t *StepTracker) prepareInlineLocked(ctx context.Context) error {
	if t.interruption != nil {
		return t.interruption
	}
	if err := t.guardWorkLocked(ctx); err != nil {
		return err
	}
	if err := t.flushPublishedLocked(ctx); err != nil {
		return err
	}
	b := &t.batch
	required := t.outcomes.dirty || b.hasCleanup() ||
		slices.ContainsFunc(b.steps, func(n store.NewStep) bool { return n.Step.Marker }) ||
		// A stored failure counts as handled and is not retried. Do not commit
		// just for a concurrent step's failure, which may yet fail the handler.
		len(b.failedOn) > 0 && (b.failedOn[spawn.Name()] || b.failedOnHandler || t.attempt.OnOwnGoroutine())
	if !required && !b.hasRunnable() {
		return t.saveOrderLocked(ctx)
	}
	if err := t.flushLocked(ctx); required || !isRejection(err) {
		return err
	}
	return nil // the next flush reports the invalid step
}

func (t *StepTracker) addInlineLocked(scope *inlineStepScope, n store.NewStep) {
	t.scopes.exit(scope)
	setNesting(&n.Step, scope.parent)
	if len(scope.positions) > 0 {
		n.Step.More = n.Step.More.Clone()
		n.Step.More.Positions = slices.Clone(scope.positions)
	}
	t.signals.withdrawScope(scope)
	if n.Error != "" && t.holdFailureLocked(scope, n) {
		return
	}
	t.releaseFailuresLocked(scope)
	t.addLocked(n, t.host.ValueSpec())
}

// failInline records, at the next flush, that a step run inside the handler failed.
func (t *StepTracker) failInline(ctx context.Context, scope *inlineStepScope, n store.NewStep, value []byte, stepErr error) (InlineStepResult, error) {
	if t.attempt.Ended() || errors.Is(stepErr, worker.ErrLeaseLost) { // a shutdown is not the step's failure
		return InlineStepResult{Err: t.abort(ctx, stepErr)}, nil
	}

	if t.isAbandoned() { // the call below must not wait for this step
		t.mu.Lock()
		t.scopes.exit(scope)
		t.mu.Unlock()
	}

	rec := stepFailureRecord{Value: value}
	err := t.withLock(ctx, func(logCtx context.Context) (err error) {
		steps := []stepRef{{id: n.Run.ID}}
		for _, i := range t.outcomes.wrappedBy(stepErr) {
			if inner := t.outcomes.failures[i]; !inner.original || inner.scope == scope {
				steps = append(steps, inner.steps...)
			}
		}
		for _, s := range steps[1:] {
			rec.Steps = append(rec.Steps, s.id)
		}
		if n.Result, stepErr, err = t.recordFailure(logCtx, rec, stepErr); err != nil {
			return err
		}
		n.Error = cmp.Or(errorKey(stepErr).Text, "error without a text")
		if t.branches.Load() != nil {
			stepErr = &inlineStepError{stepErr}
		}

		t.addInlineLocked(scope, n)
		if t.callerBranches() == nil { // a branch stores its failure at the end of its turn
			t.batch.failedOn.add(spawn.Name())
			t.batch.failedOnHandler = t.batch.failedOnHandler || t.attempt.OnOwnGoroutine()
		}
		t.outcomes.observe(returnedStepError{err: stepErr, steps: steps, original: true, scope: scope.parent})
		return nil
	})
	return InlineStepResult{Err: stepErr}, err
}

func (t *StepTracker) replayInlineLocked(ctx context.Context, scope *inlineStepScope, r *store.Run) (InlineStepResult, error) {
	if r.Step.Kind != store.StepValue {
		return InlineStepResult{}, mismatchErrorf("step %q was a run of task %q, but the current code executes it inline", r.Step.Name, r.Spec.Task)
	}
	if more := r.Step.More; more != nil {
		for _, p := range more.Positions {
			t.scopes.advance(scope, p.Sequence, p.Count)
		}
	}
	if r.State == store.Succeeded {
		t.notePassedLocked(r.Step.Number)
		value, err := t.host.Result(ctx, r)
		return InlineStepResult{Replayed: true, Value: value}, err
	}

	if scope == nil {
		t.work.inlineError = r.Step
	}
	rec, err := t.decodeFailure(ctx, r)
	if err != nil {
		return InlineStepResult{}, err
	}
	steps := []stepRef{{r.ID, r.Step.Number}}
	for _, id := range rec.Steps {
		steps = append(steps, stepRef{id: id})
	}
	stepErr := t.ProbeError(rec.Error)
	if len(r.More.Result) == 0 {
		// Earlier releases stored only the message and replayed it as a failed
		// run. Do the same, since the handler may have acted on that error.
		stepErr = t.host.FailureWithCause(r, rec.Error)
	}
	t.outcomes.observe(returnedStepError{err: stepErr, text: fmt.Sprintf("step %q: %v", r.Step.Name, rec.Error), steps: steps})
	return InlineStepResult{Replayed: true, Value: rec.Value, Err: stepErr}, nil
}
