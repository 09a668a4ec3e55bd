package schedulertest

import "time"

// ShortenLimits makes blocked tests fail sooner. Call it only in a process of its own.
func ShortenLimits() {
	blockedTimeout, maxWaitSkip, watchInterval = time.Second, 48*time.Hour, 20*time.Millisecond
}
