package scheduler

import "errors"

// ErrInterrupted means that an [AtMostOnce] run has an unknown outcome: its side
// effects may or may not have happened.
var ErrInterrupted = errors.New("outcome unknown: the run was interrupted")

// AtMostOnce prevents automatic retries of a run whose side effects cannot be made
// idempotent. Any error fails the run. If the handler gives no answer, because of a
// crash, shutdown, timeout, cancellation or panic, [Run].OutcomeUnknown is set, and the
// run's error matches [ErrInterrupted] as well as its cause, such as [ErrCanceled].
//
// The handler is called again only after a [Snooze], a manual retry of the run or its
// workflow, or a restore of a backup taken before the run started. To retry a workflow
// step that succeeded or whose outcome is unknown, pass its ID to [Scheduler.RetrySteps].
// If the side effects did happen, record the result with [Scheduler.Resolve] instead.
//
// AtMostOnce overrides a task's default [Retry]. It requires format level 2; see
// [ErrFormatLevel]. Combining it with [Preemptible], [Broadcast] or a Retry of several
// attempts is an [*OptionConflictError]. Calling a workflow function in the handler
// gives the same error, because workflows are replayed. Set the option on a step instead.
func AtMostOnce() RunOption {
	return runOption(func(s *runSettings) { s.spec.AtMostOnce = true })
}

// An unknownOutcomeError is the cause of an [AtMostOnce] run's end that also matches
// [ErrInterrupted].
type unknownOutcomeError struct{ error }

func (e unknownOutcomeError) Unwrap() error      { return e.error }
func (unknownOutcomeError) Is(target error) bool { return target == ErrInterrupted }
