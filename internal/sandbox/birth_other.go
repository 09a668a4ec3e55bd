//go:build !linux

package sandbox

import "time"

// createdBefore returns false, which leaves the decision to modification times.
func createdBefore(string, time.Time) bool { return false }
