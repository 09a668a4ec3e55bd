//go:build linux || darwin

package clock

import (
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

var bootID = sync.OnceValue(readBootID)

// Uptime implements [UptimeReporter]. The boot is unknown under testing/synctest.
func (systemClock) Uptime() (boot string, uptime time.Duration) {
	if Virtual() {
		return "", 0
	}
	var now unix.Timespec
	if err := unix.ClockGettime(bootClock, &now); err != nil {
		return "", 0
	}
	return bootID(), time.Duration(now.Nano())
}
