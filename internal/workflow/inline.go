package workflow

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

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
// attempt recorded the step's outcome, it returns that instead.
//
// A successful result is stored before Inline returns. An error from fn is stored
// only if the handler continues past it. Otherwise a retry calls fn again.
func (f *StepTracker) Inline(ctx context.Context, name string, fn InlineStepFunc) (out InlineStepResult, err error) {
	var in *inlineStepScope
	n := store.NewStep{Step: store.Step{Name: name, Kind: store.StepValue}}
	err = f.locked(ctx, func(op context.Context) error {
		found, err := f.claimLocked(op, name, sequential)
		if err != nil {
			return err
		}
		f.outcomes.act()
		if found.record != nil {
			out, err = f.replayInlineLocked(op, f.scopes.of(ctx), found.record)
			return err
		}
		if err := f.prepareInlineLocked(op); err != nil {
			return err
		}
		if err := f.announceInlineLocked(op); err != nil {
			return err
		}
		n.Run.ID, in = found.id, f.scopes.enter(ctx)
		f.executing++
		return nil
	})
	if err != nil || out.Replayed {
		return out, err
	}

	if out, err = f.executeInline(ctx, in, n, fn); err == nil && out.Err == nil {
		f.forceReplay(ctx, n.Run.ID)
	}
	return out, err
}

// executeInline runs a step's function in the handler and records its outcome.
func (f *StepTracker) executeInline(ctx context.Context, in *inlineStepScope, n store.NewStep, fn InlineStepFunc) (out InlineStepResult, err error) {
	defer f.inlineDone()
	name := n.Step.Name
	value, failed := callInScope(ctx, in, fn)
	if failed == nil {
		if n.Result, err = f.host.EncodeResult(ctx, value); err != nil {
			return out, f.abort(ctx, fmt.Errorf("scheduler: step %q: encode result: %w", name, err))
		}
		if size, limit := len(n.Result), f.host.MaxPayload(); size > limit {
			value, failed = nil, worker.Permanent(fmt.Errorf("scheduler: step %q: %w", name, &worker.SizeError{What: "result", Size: size, Limit: limit}))
		}
	}
	if failed != nil {
		return f.failInline(ctx, in, n, value, failed)
	}

	// The work is done, so its result is buffered even if the attempt was aborted.
	f.mu.Lock()
	f.outcomes.act()
	f.addInlineLocked(in, n)
	f.mu.Unlock()
	return out, f.locked(ctx, f.flushResultLocked)
}

// prepareInlineLocked flushes buffered changes before a step runs inside the
// handler. Cleanup steps and the outcomes that the handler has seen must be durable
// by then. The failure of a concurrent inline step does not force a flush, because
// storing it would prevent that step's retry.
func (f *StepTracker) prepareInlineLocked(ctx context.Context) error {
	if f.interruption != nil {
		return f.interruption
	}
	if err := f.flushPublishedLocked(ctx); err != nil {
		return err
	}
	b := &f.batch
	required := f.outcomes.dirty || b.hasCleanup() ||
		slices.ContainsFunc(b.steps, func(n store.NewStep) bool { return n.Step.Marker }) ||
		len(b.failedOn) > 0 && (b.failedOn[goroutineName()] || b.failedOnHandler || f.x.OnOwnGoroutine())
	if !required && !b.hasDeclared() {
		return nil
	}
	if err := f.flushLocked(ctx); required || !isRejection(err) {
		return err
	}
	return nil // the next flush reports the invalid step
}

func (f *StepTracker) addInlineLocked(in *inlineStepScope, n store.NewStep) {
	f.scopes.exit(in)
	if len(in.positions) > 0 {
		n.Step.More = &store.StepMore{Positions: slices.Clone(in.positions)}
	}
	f.signals.withdrawAbandoned(func(w *signalWaiter) bool { return w.scope == in }) // a replay would not find them
	f.addLocked(n, f.host.ValueSpec())
}

// failInline buffers the error of a step that ran inside the handler.
func (f *StepTracker) failInline(ctx context.Context, in *inlineStepScope, n store.NewStep, value []byte, failed error) (InlineStepResult, error) {
	if f.x.Ended() || errors.Is(failed, worker.ErrLeaseLost) { // a shutdown is not the step's failure
		return InlineStepResult{Err: f.abort(ctx, failed)}, nil
	}

	rec := stepFailureRecord{Error: recordError(failed), Value: value}
	n.Error = cmp.Or(rec.Error.Text, "error without a text")

	err := f.locked(ctx, func(op context.Context) (err error) {
		steps := []stepRef{{id: n.Run.ID}}
		for _, i := range f.outcomes.wrappedBy(failed) {
			if inner := f.outcomes.failures[i]; !inner.original || inner.scope == in {
				steps = append(steps, inner.steps...)
			}
		}
		for _, s := range steps[1:] {
			rec.Steps = append(rec.Steps, s.id)
		}
		if n.Result, err = f.sealFailure(op, rec); err != nil {
			return err
		}

		f.addInlineLocked(in, n)
		f.batch.failedOn.add(goroutineName())
		f.batch.failedOnHandler = f.batch.failedOnHandler || f.x.OnOwnGoroutine()
		f.outcomes.observe(returnedStepError{err: failed, steps: steps, original: true, scope: in.parent})
		return nil
	})
	return InlineStepResult{Err: failed}, err
}

func (f *StepTracker) replayInlineLocked(ctx context.Context, in *inlineStepScope, r *store.Run) (InlineStepResult, error) {
	if r.Step.Kind != store.StepValue {
		return InlineStepResult{}, misfitf("step %q was a run of task %q, but this release executes it inline", r.Step.Name, r.Spec.Task)
	}
	if more := r.Step.More; more != nil {
		for _, p := range more.Positions {
			f.scopes.advance(in, p.Sequence, p.Count)
		}
	}
	if r.State == store.Succeeded {
		value, err := f.host.Result(ctx, r)
		return InlineStepResult{Replayed: true, Value: value}, err
	}

	rec, err := f.openFailure(ctx, r)
	if err != nil {
		return InlineStepResult{}, err
	}
	steps := []stepRef{{r.ID, r.Step.Number}}
	for _, id := range rec.Steps {
		steps = append(steps, stepRef{id: id})
	}
	var failed error = rec.Error
	if len(r.More.Result) == 0 {
		// Earlier releases stored only the message and replayed it as a failed
		// run. Do the same, since the handler may have acted on that error.
		failed = f.host.FailureWithCause(r, rec.Error)
	}
	f.outcomes.observe(returnedStepError{err: failed, text: fmt.Sprintf("step %q: %v", r.Step.Name, rec.Error), steps: steps})
	return InlineStepResult{Replayed: true, Value: rec.Value, Err: failed}, nil
}
