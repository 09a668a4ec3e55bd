package message

// Notes in a workflow run's description: unused signals, or the run that replaced it.
const (
	SignalNeverRead = "signal %q was never read"
	SignalSetAside  = "signal %q could not be decoded and will not be delivered"
	RunContinued    = "workflow continued as a new run, %v"
)
