//go:build !linux

package clock

// newExact returns nil: there is nothing better than a time.Timer here.
func newExact() timerBackend { return nil }
