package schedulertest

import "time"

// Kick requests a log entry, as the dispatcher does.
func Kick(s *Scheduler) { internals.Node(s.Scheduler).Replica.Raft().Kick() }

// ShortenLimits makes blocked tests fail sooner. Call it only in a process of its own.
func ShortenLimits() {
	blockedTimeout, maxWaitSkip, watchInterval = time.Second, 48*time.Hour, 20*time.Millisecond
}
