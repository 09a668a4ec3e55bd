package message

// Notes about a workflow's unused signals and its continue-as-new run.
const (
	SignalNeverRead = "signal %q was never read"
	SignalSetAside  = "signal %q could not be decoded and will not be delivered"
	RunContinued    = "continued as run %v"
)
