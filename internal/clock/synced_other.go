//go:build !linux

package clock

// Synchronised is true only in a bubble, since NTP status is only available on Linux.
func (systemClock) Synchronised() bool { return Virtual() }
