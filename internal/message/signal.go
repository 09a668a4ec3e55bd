package message

// Messages that are appended to the explanation of a workflow run's state.
const (
	SignalNeverRead = "signal %q was never read"
	SignalSetAside  = "signal %q could not be decoded and will not be delivered"
	RunContinued    = "workflow continued as a new run, %v"

	FailureUnreceived = "the workflow has not waited for a failure: %s"
)
