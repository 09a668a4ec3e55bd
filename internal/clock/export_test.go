package clock

// Plain returns a stopped Timer that is a time.Timer underneath, outside a bubble too.
func Plain() *Timer { return &Timer{newPlain()} }

// Exact reports whether the Timer is better than a time.Timer.
func (t *Timer) Exact() bool {
	_, isPlain := t.source.(*runtimeTimer)
	return !isPlain
}
