package message

// Messages that name the step or handler that a workflow is waiting for.
const (
	CleanupWaitsForHandler = "waiting for the canceled handler of run %v to return"
	SkippedForStep         = "schedule %q has skipped %d ticks in a row: run %v is waiting for step %q (set a total timeout on the step or on the scheduled run)"
	SkippedForCleanup      = "schedule %q has skipped %d ticks in a row: run %v is waiting for cleanup step %q (set a total timeout on the step)"
)
