//go:build !linux

package clock

// newExact returns nil because this platform has no high-resolution timer.
func newExact() timerBackend { return nil }
