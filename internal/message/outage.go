package message

// Silent workers and their late results, in Health.
const (
	WorkerSilent = "worker %q has been silent for %v, and its runs that cannot be repeated fail unless it reconnects within %v (runs: %d)"

	LateSuccess = "run %v of task %q did its work, but the result arrived too late to take effect: see the run's late result, then resolve the run or undo the work, and do not retry it (resolving needs AllowResolve, or CONSOLE_ALLOW_RESOLVE)"
	LateStep    = "step %v of task %q succeeded after its workflow %v had stopped: retry the workflow, or undo the step yourself, since no compensation covered it"
	LateFailure = "run %v of task %q reported a failure too late to take effect: see the run's late result before you retry or resolve it (resolving needs AllowResolve, or CONSOLE_ALLOW_RESOLVE)"
	LateReturn  = "run %v of task %q returned a result after its lease had ended: check that its work is complete, then resolve the run with its late result or undo the work (resolving needs AllowResolve, or CONSOLE_ALLOW_RESOLVE)"

	LateAfterResolve = "run %v of task %q was resolved, but its worker then reported no success: see the run's late result, and complete any missing work. This alert ends after a day, or if you delete the run (which needs AllowDelete, or CONSOLE_ALLOW_DELETE)"
	LateAfterRetry   = "run %v of task %q succeeded in a retry, but an earlier attempt may have done the work too: see the run's late result, and undo any duplicate. This alert ends after a day, or if you delete the run (which needs AllowDelete, or CONSOLE_ALLOW_DELETE)"
	LateDuringRetry  = "run %v of task %q is being retried, but an earlier attempt may have done the work: see the run's late result, then cancel the run and resolve it (resolving needs AllowResolve, or CONSOLE_ALLOW_RESOLVE)"

	SkippedForWorker = "schedule %q has skipped %d ticks in a row: disconnected worker %q keeps run %v until its lease ends (restart that worker under the same name, or give it a lower --patience; in Go, Config.Patience)"

	MoreSilentWorkers = "additional silent workers: %d"
	MoreLateResults   = "additional runs with a late result: %d"
)

// The same, in Explain.
const (
	RunOnSilentWorker = "worker %q has been silent for %v, and loses the run unless it reconnects within %v"
	RunHasLateResult  = "worker %q delivered a late result, which is kept with the run"
)
