package workflow

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"

	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// undeclaredSteps lists the steps that an attempt failed to declare through a
// programming error. It is safe for concurrent use.
type undeclaredSteps struct {
	latest   atomic.Pointer[undeclaredError]
	recorded atomic.Bool
}

// An undeclaredError is the error in the future of a step that was not declared.
type undeclaredError struct {
	error
	previous *undeclaredError
	read     atomic.Bool
}

// needsReport is false if the handler has read an error that it can deal with, such as a
// duplicate name. An invalid option is a mistake that it may take for the step's failure.
func (e *undeclaredError) needsReport() bool {
	return !e.read.Load() || errors.Is(e.error, store.ErrInvalid) && !errors.Is(e.error, errTooManySteps)
}

// NoteUndeclared is [StepTracker.NoteMisuse] for an error that is returned in a future,
// which must pass the result through [ReadError] before it hands it to the handler.
//
// The handler may never read the error, and cannot wait for a cleanup step. So the first
// such error of an attempt is logged, and the attempt's next write records one that
// needs a report. It does not fail the attempt, which would compensate workflows that have
// always succeeded without the step.
func (t *StepTracker) NoteUndeclared(ctx context.Context, err error) error {
	if !isMisuse(t.NoteMisuse(err)) {
		return err
	}
	e := &undeclaredError{error: err, previous: t.undeclared.latest.Load()}
	for !t.undeclared.latest.CompareAndSwap(e.previous, e) {
		e.previous = t.undeclared.latest.Load()
	}

	if e.previous == nil {
		t.attempt.Logger().ErrorContext(ctx, "workflow step is invalid and will not run", keyError, err)
		if c := t.inputs.checker; c != nil {
			c.Report(fmt.Errorf("run %v of task %q declared a step that will not run: %w", t.run.ID, t.run.Spec.Task, err))
		}
	}
	return e
}

// maxExcessSteps is how many steps beyond [store.MaxSteps] an attempt may declare. It
// lets a handler react to the first errors, as by continuing as a new run.
const maxExcessSteps = 1000

var errTooManySteps = fmt.Errorf("a run has at most %d steps: use child workflows or ContinueAsNew: %w", store.MaxSteps, store.ErrInvalid)

// rejectExcessStepLocked returns the error for a step beyond [store.MaxSteps]. Once the
// handler is evidently ignoring those errors, it returns one that [StepTracker.Check]
// turns into a permanent failure, since a retry would replay the same loop.
func (t *StepTracker) rejectExcessStepLocked() error {
	if t.excessSteps++; t.excessSteps > maxExcessSteps {
		return worker.Permanent(fmt.Errorf("the workflow kept declaring steps after it reached the limit of %d: end its loop, or use child workflows or ContinueAsNew", store.MaxSteps))
	}
	return errTooManySteps
}

// ReadError returns the error of a future, and notes that the handler has received it.
func ReadError(err error) error {
	e, ok := err.(*undeclaredError) //nolint:errorlint // it is never wrapped
	if !ok {
		return err
	}
	e.read.Store(true)
	return e.error
}

// recordOmittedLocked stores the first error that needs a report, once per
// attempt, so that every node can report it.
func (t *StepTracker) recordOmittedLocked(ctx context.Context) {
	latest := t.undeclared.latest.Load()
	if latest == nil || t.undeclared.recorded.Load() || t.batch.sent > 0 || t.attempt.Ended() {
		return
	}
	var first error
	for e := latest; e != nil; e = e.previous {
		if e.needsReport() {
			first = e.error
		}
	}
	if first == nil {
		return
	}
	if ok, _ := t.level.reaches(ctx, format.WorkflowMisuse.Level()); ok {
		// After a failure, the next write tries again.
		t.undeclared.recorded.Store(t.updateWaitsLocked(ctx, store.WaitUpdate{Omitted: worker.CutError(first.Error())}) == nil)
	}
}
