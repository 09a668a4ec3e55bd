package message

// Additions to the explanation of a workflow.
const (
	SignalNeverRead = "signal %q was never read"
	SignalSetAside  = "signal %q could not be decoded and was set aside"
	RunContinued    = "continued as run %v"
)
