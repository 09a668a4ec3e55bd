package clock

import "golang.org/x/sys/unix"

// On macOS, this clock continues while the machine is asleep.
const bootClock = unix.CLOCK_MONOTONIC_RAW

func readBootID() string {
	id, _ := unix.Sysctl("kern.bootsessionuuid") // "" on failure
	return id
}
