//go:build !unix

package engine_test

import "time"

var started = time.Now()

// cpuTime falls back to elapsed time.
func cpuTime() time.Duration { return time.Since(started) }
