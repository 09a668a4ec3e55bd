package message

// Notices about a run that fails or waits because of options that its task no longer has. The last
// argument holds the arguments of the command.
const (
	RunOptionsOutdated  = "the run has %s, but its task now has %s: to update it, run `escapement runs change %s`"
	StepOptionsOutdated = "step %q has %s, but its task now has %s: to update it, run `escapement runs change %s`"
	TaskOptionsOutdated = "runs of task %q have %s, but the task now has %s: to update them, run `escapement runs change %s`"
)

// RunNotChanged is the error for a single run that keeps its options.
const RunNotChanged = "the run keeps its options (%s)"
