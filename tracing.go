package scheduler

// SharedTrace puts a run's attempts, and those of its steps and child workflows, in the
// OpenTelemetry trace of the caller that enqueues it. By default, each attempt starts a
// trace of its own; see [WithTracerProvider]. An inline [Step] gets a span when its
// function is called, and none when it is replayed.
//
// The caller's baggage reaches the handlers too. It is stored with the run and each step,
// is not encoded by [WithCodec], and is limited to 1 KiB: the longest members are dropped.
//
// A run without a calling span, such as a schedule's, has one trace of its own. So does
// each run after [Task.ContinueAsNew], which keeps the baggage and links to the caller.
//
// Every node must support format level 3; see [ErrFormatLevel].
func SharedTrace() RunOption {
	return runOption(func(s *runSettings) { s.spec.SharedTrace = true })
}
