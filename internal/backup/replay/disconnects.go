package replay

import (
	"cmp"

	"github.com/escapement-go/scheduler/store"
)

// A workerDisconnectDetector infers when workers disconnected. The log records only the
// consequences: expired leases and, later, an ended session.
type workerDisconnectDetector struct {
	trace     *Trace
	lostAfter int64 // ns; default for sessions without their own
	lost      map[uint64]bool
}

// before records the worker disconnections that b implies. Call it before applying b.
func (c *workerDisconnectDetector) before(st *store.State, b *store.Batch, leases map[uint64]*recordedAttempt) {
	for i := range b.Commands {
		switch x := &b.Commands[i]; {
		case x.Kind == store.KindEndLease && x.EndLease.Reason == store.WorkerLost:
			if t := leases[x.EndLease.Fence]; t != nil {
				const margin = 1_000_000 // ns; orders the recorded expiry before the replayed one
				ses, _ := st.Session(t.session)
				c.disconnect(&ses, b.Elapsed-cmp.Or(ses.Patience, c.lostAfter)+margin)
			}
		case x.Kind == store.KindEndSession:
			ses, _ := st.Session(x.End.ID)
			c.disconnect(&ses, 0)
		}
	}
}

// disconnect adds a worker's disconnection to the trace. It uses the given time or
// the time the worker was last seen, whichever is later. It ignores workers that
// stopped or restarted.
func (c *workerDisconnectDetector) disconnect(ses *store.Session, at int64) {
	if ses.ID == 0 || ses.Ended || ses.Stops || c.lost[ses.ID] {
		return
	}
	c.lost[ses.ID] = true
	c.trace.inputs = append(c.trace.inputs, recordedInputEvent{at: max(at, ses.Seen), session: ses.ID})
}

// after records a reconnection when a lost worker gets a new lease.
func (c *workerDisconnectDetector) after(events []store.Event, now int64) {
	for i := range events {
		if e := &events[i]; e.Kind == store.EventLeased && c.lost[e.Session] {
			delete(c.lost, e.Session)
			c.trace.inputs = append(c.trace.inputs, recordedInputEvent{at: now, session: e.Session, reconnected: true})
		}
	}
}
