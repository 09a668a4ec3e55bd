package message

// Additions to the explanation of a workflow.
const (
	SignalNeverRead = "signal %q was never read"
	SignalSetAside  = "signal %q could not be decoded and will not be delivered"
	RunContinued    = "continued as run %v"
)
