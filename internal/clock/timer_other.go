//go:build !linux

package clock

func newPreciseTimer() timerBackend { return nil }
