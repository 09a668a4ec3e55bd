package replay

import (
	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/store"
)

// A workerDisconnectDetector infers when workers disconnected. The log records only the
// consequences: expired leases and, later, an ended session.
type workerDisconnectDetector struct {
	trace     *Trace
	lostAfter int64 // ns; default for sessions without their own
	lost      map[uint64]bool
}

// beforeApply records a worker disconnection for each command in b that ends a
// worker's session or reports a lost worker. Call it before applying b.
func (d *workerDisconnectDetector) beforeApply(st *store.State, b *store.Batch, leases map[uint64]*recordedAttempt) {
	for i := range b.Commands {
		switch cmd := &b.Commands[i]; {
		case cmd.Kind == store.KindEndLease && cmd.EndLease.Reason == store.WorkerLost:
			if attempt := leases[cmd.EndLease.Fence]; attempt != nil {
				const margin = 1_000_000 // ns; orders the recorded expiry before the replayed one
				ses, _ := st.Session(attempt.session)
				timeout := dispatch.LeaseTimeout(st, &ses, st.LiveRun(cmd.EndLease.Run), d.lostAfter)
				d.disconnect(&ses, b.Elapsed-timeout+margin)
			}
		case cmd.Kind == store.KindEndSession:
			ses, _ := st.Session(cmd.End.ID)
			d.disconnect(&ses, 0)
		}
	}
}

// disconnect records in the [Trace] that a worker lost its connection. The parameter
// at estimates when. If the worker sent a command after that time, the time of its last
// command is used instead. A worker that stopped or restarted does not count.
func (d *workerDisconnectDetector) disconnect(ses *store.Session, at int64) {
	if ses.ID == 0 || ses.Ended || ses.Stops || d.lost[ses.ID] {
		return
	}
	d.lost[ses.ID] = true
	d.trace.inputs = append(d.trace.inputs, recordedInputEvent{at: max(at, ses.Seen), session: ses.ID})
}

// afterApply records a reconnection when a lost worker gets a new lease.
func (d *workerDisconnectDetector) afterApply(events []store.Event, now int64) {
	for i := range events {
		if e := &events[i]; e.Kind == store.EventLeased && d.lost[e.Session] {
			delete(d.lost, e.Session)
			d.trace.inputs = append(d.trace.inputs, recordedInputEvent{at: now, session: e.Session, reconnected: true})
		}
	}
}
