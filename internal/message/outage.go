package message

// Silent workers and their late results, in Health.
const (
	WorkerSilent = "worker %q has been silent for %v, and its runs that cannot be repeated fail unless it reconnects within %v (runs: %d)"

	LateSuccess = "run %v of task %q did its work, but the result arrived too late to take effect: see the run's late result, then resolve the run or undo the work, and do not retry it"
	LateStep    = "step %v of task %q succeeded after its workflow %v had stopped: retry the workflow, or undo the step yourself, since no compensation covered it"
	LateFailure = "run %v of task %q reported a failure too late to take effect: see the run's late result before you retry or resolve it"
	LateReturn  = "run %v of task %q returned a result after its lease had ended: check that its work is complete, then resolve the run with its late result or undo the work"

	MoreSilentWorkers = "additional silent workers: %d"
	MoreLateResults   = "additional runs with a late result: %d"
)

// The same, in Explain.
const (
	RunOnSilentWorker = "worker %q has been silent for %v, and loses the run unless it reconnects within %v"
	RunHasLateResult  = "worker %q delivered a late result, which is kept with the run"
)
