package scheduler

import "errors"

// ErrInterrupted means that a crash or shutdown interrupted an [AtMostOnce] run, so
// its side effects may or may not have happened.
var ErrInterrupted = errors.New("outcome unknown: the run was interrupted")

// AtMostOnce never repeats the run automatically, for side effects that cannot be
// made idempotent. Any error or timeout fails it. If a crash or shutdown interrupts
// it, it fails with [ErrInterrupted], and [Run].OutcomeUnknown is set.
//
// The handler is called again only if it returns [Snooze], if the run or its
// workflow is retried manually, or after restoring a backup from before its start.
// A step with an unknown outcome must be named; see [Scheduler.RetrySteps].
//
// AtMostOnce overrides a task's default [Retry] and requires format level 2. It
// returns an [*OptionConflictError] with [Preemptible], [Broadcast] or a Retry of
// several attempts. So do workflow functions in its handler, because workflow
// handlers are replayed: set the option on a step instead.
func AtMostOnce() RunOption {
	return runOption(func(s *runSettings) { s.spec.AtMostOnce = true })
}
