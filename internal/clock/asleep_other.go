//go:build !linux

package clock

import "time"

// Asleep returns 0, since suspend time is only available on Linux.
func Asleep() time.Duration { return 0 }
