//go:build !linux

package clock

// Synchronised is true only under testing/synctest; NTP status requires Linux.
func (systemClock) Synchronised() bool { return Virtual() }
