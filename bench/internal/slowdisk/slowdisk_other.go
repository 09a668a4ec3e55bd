//go:build !linux

package slowdisk

import (
	"errors"
	"time"
)

// Enable fails, because it needs Linux.
func Enable(time.Duration) error { return errors.New("delaying syncs needs Linux") }

// Supervise does nothing.
func Supervise() {}
