package node

import (
	"time"

	"github.com/escapement-go/scheduler/internal/timeskip"
	"github.com/escapement-go/scheduler/internal/workerbridge"
)

// Activity returns the work in progress on a node with a timeskip.Clock, and the
// time until the dispatcher has more. Work can pass between components during the
// call, so the result is valid only if the clock counted no event meanwhile.
func (n *Node) Activity() (a workerbridge.Activity, idleFor time.Duration) {
	if n.Check() != nil { // the test has shut it down
		return a, timeskip.Never
	}

	// The dispatcher goes first, because its loader passes runs on without an event.
	idleFor = n.dispatch.IdleFor()
	if n.worker.pool != nil {
		a = workerbridge.PoolActivity(n.worker.pool)
	}
	remote, changing := n.dispatch.RemoteActivity()
	for _, r := range remote {
		a.Attempts = append(a.Attempts, workerbridge.Attempt{Run: r.Run, Task: r.Task, Worker: r.Worker})
	}
	a.Busy = a.Busy || changing || idleFor <= 0
	return a, idleFor
}

// A silentAlarm is the dispatcher's timer where [Node.Activity] wakes it instead.
type silentAlarm struct{}

func (silentAlarm) Reset(time.Duration) {}
func (silentAlarm) C() <-chan time.Time { return nil }
