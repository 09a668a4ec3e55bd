package clock

// Plain returns a stopped Timer that is always backed by a time.Timer.
func Plain() *Timer { return &Timer{newRuntimeTimer()} }

// Exact reports whether the Timer uses a timerfd.
func (t *Timer) Exact() bool {
	_, isPlain := t.backend.(*runtimeTimer)
	return !isPlain
}
