package usage

// Warnings about options.
const (
	OptionReplaced   = "%v is passed more than once, so only the last one takes effect"
	AttemptsRaised   = "a Backoff without Attempts raises the attempts of task %q from %d to %d: set Attempts too"
	RunsKeptForever  = "WithRetention replaces all default limits, so successful runs are never deleted: set MaxAge, MaxRuns or MaxBytes"
	TicksKeptForever = "WithRetention replaces all default limits, so the tick history is never deleted: set MaxAge, MaxTicks or MaxBytes"
)

// Warnings about values that change when they are stored. The last argument is a loss.
const (
	InputChanged      = "the input of task %q changes when it is stored: %s"
	ResultChanged     = "the result of task %q changes when it is stored: %s"
	StepChanged       = "a step of task %q returns another value on replay: %s"
	CheckpointChanged = "the checkpoint of task %q changes when it is stored: %s"
	MessageChanged    = "the value of signal or update %q changes when it is stored: %s"
	ReplyChanged      = "the reply to update %q changes when it is stored: %s"
	ItemChanged       = "an item of stream %q changes when it is stored: %s"
)
