package clock

import "syscall"

// timeError is adjtimex's TIME_ERROR: the clock is not synchronized.
const timeError = 5

// Synchronised reports the kernel's NTP status, or true under testing/synctest.
func (systemClock) Synchronised() bool {
	if Virtual() {
		return true
	}
	state, err := syscall.Adjtimex(new(syscall.Timex)) // without a mode it only reads
	return err == nil && state != timeError
}
