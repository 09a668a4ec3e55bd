package session

import (
	"cmp"
	"context"
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/escapement-go/scheduler/internal/chansync"
	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/internal/threshold"
	"github.com/escapement-go/scheduler/store"
)

// A serverConn is the leader side of one connection and a [dispatch.Worker].
type serverConn struct {
	conn  Conn
	clock monotonicClock
	// fail closes the connection; the first cause wins. It does not block and may
	// be called under any lock.
	fail context.CancelCauseFunc

	session uint64             // session, term and held are set once, before Dispatcher.Attach
	term    uint64             // this node's leader term
	held    map[Lease]struct{} // leases held at attach, which are not resent

	contested bool // of a site, as of the last checkSession; owned by readLoop

	wake     chan struct{} // capacity 1; signals a non-empty queue
	progress atomic.Pointer[[]HandlerProgress]

	mu    sync.Mutex // leaf lock
	queue []queuedMessage
}

type queuedMessage struct {
	run   *store.Run   // an assignment
	due   int64        // ns on the leader's monotonic clock
	ended RevokedLease // a cancellation, if Reason is set
	frame Frame        // anything else
}

const (
	// maxQueue limits the send queue as a safeguard. A correct dispatcher stays
	// below it, even when it resends every lease.
	maxQueue = 1 << 17
	maxSpare = 1 << 13 // largest queue capacity to reuse
)

// maxPacked is the target bytes of runs per frame, so that the worker can start early.
var maxPacked = threshold.New(32<<10, 128)

func newServerConn(conn Conn, clock monotonicClock, fail context.CancelCauseFunc) *serverConn {
	return &serverConn{conn: conn, clock: clock, fail: fail, wake: make(chan struct{}, 1)}
}

// Assign implements [dispatch.Worker].
func (l *serverConn) Assign(grants []dispatch.LeaseGrant) {
	now := l.clock.now()
	l.mu.Lock()
	defer l.mu.Unlock()
	for i := range grants {
		g := &grants[i]
		canceled := g.Run.AtSite() && g.Run.More.Site.Cancel != ""
		if _, ok := l.held[Lease{g.Run.ID, g.Run.Fence}]; !ok || canceled {
			l.pushLocked(queuedMessage{run: g.Run, due: after(now, g.In)})
		}
	}
}

// Cancel implements [dispatch.Worker].
func (l *serverConn) Cancel(run *store.Run, fence uint64) {
	reason := CauseLost
	switch {
	case run.More != nil && run.More.TimedOut:
		reason = CauseTimedOut
	case run.Becomes() == store.Canceled:
		reason = CauseCanceled
	}
	l.push(queuedMessage{ended: RevokedLease{run.ID, fence, reason}})
}

// Preempt implements [dispatch.Worker].
func (l *serverConn) Preempt(run *store.Run, fence uint64) {
	l.push(queuedMessage{ended: RevokedLease{run.ID, fence, CausePreempted}})
}

func (l *serverConn) push(m queuedMessage) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.pushLocked(m)
}

func (l *serverConn) pushLocked(m queuedMessage) {
	if len(l.queue) >= maxQueue {
		l.fail(ErrSlow)
		return
	}

	l.queue = append(l.queue, m)
	if len(l.queue) == 1 {
		chansync.Notify(l.wake)
	}
}

// take empties the send queue and returns its messages. The previous batch, done,
// is reused as the queue's buffer.
func (l *serverConn) take(done []queuedMessage) []queuedMessage {
	clear(done)
	if cap(done) > maxSpare {
		done = nil
	}

	l.mu.Lock()
	defer l.mu.Unlock()
	queue := l.queue
	l.queue = done[:0]
	return queue
}

func (l *serverConn) write(ctx context.Context, greeting Frame) error {
	if err := l.conn.Send(greeting); err != nil {
		return err
	}

	var queue []queuedMessage
	for {
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-l.wake:
		}

		queue = l.take(queue)
		for rest := queue; len(rest) > 0; {
			f, n := l.pack(rest)
			if r, ok := f.(*ConnectionRejectedFrame); ok {
				return l.refuse(r.Reason)
			}
			if err := l.conn.Send(f); err != nil {
				return err
			}
			rest = rest[n:]
		}
	}
}

func (l *serverConn) refuse(reason ConnectionRejectionReason) error {
	return cmp.Or(l.conn.Send(&ConnectionRejectedFrame{reason}), fmt.Errorf("%w: %v", ErrRefused, reason))
}

// pack combines messages from the front of queue into one frame. It returns the
// frame and the number of messages in it.
func (l *serverConn) pack(queue []queuedMessage) (Frame, int) {
	switch m := &queue[0]; {
	case m.run != nil:
		return l.packAssign(queue)
	case m.ended.Reason != 0:
		c := new(LeaseRevocationFrame)
		for i := range queue {
			if queue[i].ended.Reason == 0 || i == maxListed {
				break
			}
			c.Ended = append(c.Ended, queue[i].ended)
		}
		return c, len(c.Ended)
	default:
		if p, ok := m.frame.(*Pong); ok {
			p.At = l.clock.now()
		}
		return m.frame, 1
	}
}

func (l *serverConn) packAssign(queue []queuedMessage) (*RunAssignmentFrame, int) {
	a := &RunAssignmentFrame{At: l.clock.now()}
	for i, size := 0, 0; i < len(queue) && queue[i].run != nil && size < maxPacked.Get(); i++ {
		size += queue[i].run.Msgsize()
		a.Grants = append(a.Grants, LeaseGrant{queue[i].due, queue[i].run})
	}
	return a, len(a.Grants)
}
