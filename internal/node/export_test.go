package node

import "github.com/escapement-go/scheduler/internal/dispatch"

// PanicInDispatcher makes a dispatcher query panic.
func (n *Node) PanicInDispatcher() { n.dispatch.Explain(nil) }

// StallQueues makes the dispatcher appear to report stalls, which only a bug can cause.
func (n *Node) StallQueues(stalled ...dispatch.StalledQueue) {
	n.diagnostics.dispatch = stalledDispatcher{n.dispatch, stalled}
}

type stalledDispatcher struct {
	*dispatch.Dispatcher
	stalled []dispatch.StalledQueue
}

func (d stalledDispatcher) StalledQueues() []dispatch.StalledQueue { return d.stalled }
