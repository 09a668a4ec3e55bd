//go:build !unix

package conditions

import "time"

// CPU is unsupported on this platform and returns 0.
func CPU() time.Duration { return 0 }
