//go:build !unix

package boltstore_test

import "time"

// cpuTime is not supported on this platform.
func cpuTime() time.Duration { return 0 }
