package session

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler/internal/chansync"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// A clientConn is a worker's end of its connection to the leader.
type clientConn struct {
	*Client
	conn       Conn
	session    uint64
	sentCredit WorkerCapacityUpdate  // last credit sent; owned by write after attach
	offset     clockOffset           // owned by read
	renewed    int64                 // send time of the last acknowledged request; owned by read
	deferred   []*RunAssignmentFrame // see DeferLateRuns; owned by read, and resent by the leader after a reconnect
	ended      []RevokedLease        // as of the handshake

	roundTrip atomic.Int64  // ns, of the last answered ping
	idle      atomic.Bool   // pinging at the idle interval
	pingNow   chan struct{} // capacity 1; requests an immediate ping
}

// attach performs the handshake. It sends the worker's leases to the leader, and
// cancels those that the leader reports as ended.
func (k *clientConn) attach() error {
	hello := &WorkerHandshakeRequest{Session: k.session, Term: k.seenTerm(), Tasks: k.cfg.Tasks, Slots: k.cfg.Slots}

	// Truncation is safe, because the leader resends omitted leases.
	held := k.cfg.Pool.Held()
	for _, h := range held[:min(len(held), maxListed)] {
		hello.Held = append(hello.Held, Lease(h))
	}

	if k.cfg.ReportFirst && len(held) > 0 && k.clock.now() >= k.expiresAt {
		k.setReporting(true)
	}
	k.sentCredit, _ = k.credit()
	hello.Capacity, hello.Reserved = k.sentCredit.Capacity, k.sentCredit.Reserved
	if k.sentCredit.Slots > 0 {
		k.sentCredit.Slots = hello.Slots // write reports any difference
	}

	sent := k.clock.now()
	if err := k.conn.Send(hello); err != nil {
		return err
	}
	f, err := k.conn.Receive()
	if err != nil {
		return err
	}

	switch f := f.(type) {
	case *WorkerHandshakeResponse:
		if !k.acceptTerm(f.Term) {
			return fmt.Errorf("%w: stale leader term %d", ErrProtocol, f.Term)
		}
		k.cancelLeases(f.Ended) // before starts are allowed again
		k.ended = f.Ended
		k.extendDeadlines(sent)
		k.cfg.Logger.Info("worker connected to the leader", keySession, k.session, keyTerm, f.Term,
			keyHeld, len(held), keyEnded, len(f.Ended))
		return nil
	case *ConnectionRejectedFrame:
		return k.refused(f)
	default:
		return fmt.Errorf("%w: unexpected frame type %d during handshake", ErrProtocol, f.kind())
	}
}

// lateResultPoll is how often a reconnected worker checks for undelivered results.
const lateResultPoll = 20 * time.Millisecond

// awaitLateResults restores the worker's capacity once the results of the leases that had
// ended at the handshake are acknowledged; see [ClientConfig].ReportFirst.
func (k *clientConn) awaitLateResults(ctx context.Context) {
	if !k.cfg.ReportFirst {
		return
	}
	ended := make(map[uint64]bool, len(k.ended))
	for _, l := range k.ended {
		ended[l.Fence] = true
	}

	for pending := len(ended) > 0; pending; {
		if !clock.Sleep(ctx, lateResultPoll) {
			return
		}
		pending = slices.ContainsFunc(k.cfg.Pool.Unreported(), func(r store.Report) bool { return ended[r.Fence] })
	}
	k.setReporting(false)
}

// write sends pings and capacity updates until ctx is done.
func (k *clientConn) write(ctx context.Context) error {
	next := time.NewTimer(0)
	defer next.Stop()
	ping := func() error {
		p := k.ping()
		next.Reset(k.cfg.PingInterval + time.Duration(p.Pause))
		return k.conn.Send(p)
	}
	if err := ping(); err != nil {
		return err
	}

	for requested := false; ; {
		var err error
		if want, retiring := k.credit(); retiring && !requested {
			requested = true
			err = k.conn.Send(new(DrainRequest))
		} else if want != k.sentCredit && !retiring {
			k.sentCredit = want
			err = k.conn.Send(&want)
		}
		if err != nil {
			return err
		}

		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-k.wake:
			continue
		case <-k.pingNow:
		case <-next.C:
		}
		if err := ping(); err != nil {
			return err
		}
	}
}

// maxProgress limits the progress entries in one ping.
const maxProgress = 256

func (k *clientConn) ping() *Ping {
	health := k.cfg.Load()
	p := &Ping{
		Health: health.Score, HealthCause: health.Cause, RoundTrip: k.roundTrip.Load(),
		MemoryUsed: health.MemoryUsed, MemoryAvailable: health.MemoryAvailable,
	}
	if k.cfg.IdlePingInterval > k.cfg.PingInterval {
		k.idle.Store(true) // set first, so that a concurrent assignment triggers a ping
		if len(k.cfg.Pool.Held()) == 0 {
			p.Pause = int64(k.cfg.IdlePingInterval - k.cfg.PingInterval)
		} else {
			k.idle.Store(false)
		}
	}
	p.Sent, p.Wall = k.clock.now(), k.cfg.Now().UnixNano()
	if !k.cfg.ReportProgress {
		return p
	}
	for _, r := range k.cfg.Pool.Snapshot().Running {
		if (r.Progress != 0 || r.Note != "") && len(p.Progress) < maxProgress {
			p.Progress = append(p.Progress, HandlerProgress{r.Fence, r.Progress, r.Note})
		}
	}
	return p
}

func (k *clientConn) read() error {
	for {
		f, err := k.conn.Receive()
		if err != nil {
			return err
		}

		switch f := f.(type) {
		case *RunAssignmentFrame:
			k.deferred = append(k.deferred, f)
			if !k.shouldDefer() {
				k.assignDeferred()
			}
		case *LeaseRevocationFrame:
			k.assignDeferred() // the pool can cancel only runs that it holds
			k.cancelLeases(f.Ended)
		case *Pong:
			if err = k.pong(f); err == nil && !k.shouldDefer() {
				k.assignDeferred()
			}
		case *DrainResponse:
			k.assignDeferred()
			k.markRetired()
		case *ConnectionRejectedFrame:
			err = k.refused(f)
		default:
			err = fmt.Errorf("%w: unexpected frame type %d from leader", ErrProtocol, f.kind())
		}

		if err != nil {
			return err
		}
	}
}

// shouldDefer reports whether the session is too near expiry to start a new run.
func (k *clientConn) shouldDefer() bool {
	return k.cfg.DeferLateRuns && time.Duration(k.clock.now()-k.renewed) > k.cfg.TTL*9/10
}

func (k *clientConn) assignDeferred() {
	for _, f := range k.deferred {
		k.assign(f)
	}
	clear(k.deferred)
	k.deferred = k.deferred[:0]
}

func (k *clientConn) assign(f *RunAssignmentFrame) {
	now := k.clock.now()
	k.offset.observe(f.At, now)

	list := make([]worker.Assignment, len(f.Grants))
	for i, g := range f.Grants {
		list[i] = worker.Assignment{Run: g.Run, Fence: g.Run.Fence, In: k.offset.until(g.Due, now)}
	}
	k.cfg.Pool.Assign(list)
	if k.idle.Swap(false) { // the worker now holds leases, so failures must be detected quickly
		chansync.Notify(k.pingNow)
	}
}

func (k *clientConn) cancelLeases(list []RevokedLease) {
	for i := range list {
		cause := worker.ErrLeaseLost
		switch list[i].Reason {
		case CauseCanceled:
			cause = worker.ErrCanceled
		case CauseTimedOut:
			cause = worker.ErrTimeout
		case CausePreempted:
			cause = worker.ErrPreempted
		case CauseLost: // the default
		}
		k.cfg.Pool.Cancel(list[i].Run, list[i].Fence, cause)
	}
}

func (k *clientConn) pong(f *Pong) error {
	now := k.clock.now()
	if f.Sent < 0 || f.Sent > now || f.At < f.Got {
		return fmt.Errorf("%w: pong has inconsistent timestamps", ErrProtocol)
	}

	k.offset.observe(f.At, now)
	k.extendDeadlines(f.Sent)
	roundTrip := now - f.Sent - (f.At - f.Got)
	k.roundTrip.Store(roundTrip)

	if k.cfg.OnClockSample != nil {
		outbound := f.GotWall - f.SentWall
		back := f.GotWall + (f.At - f.Got) - k.cfg.Now().UnixNano()
		k.cfg.OnClockSample(time.Duration((outbound+back)/2), time.Duration(roundTrip))
	}
	return nil
}

// extendDeadlines lets the worker keep working after the leader acknowledges a request.
// sent is the time when the worker sent that request, on k.clock.
// A worker that loses contact with the leader winds down at two deadlines:
//   - One TTL after sent, it stops starting attempts.
//   - [cutoffDelay] after sent, it cancels runs whose attempts must never overlap.
func (k *clientConn) extendDeadlines(sent int64) {
	k.renewed = sent
	k.expiresAt = sent + int64(k.cfg.TTL)
	ago := time.Duration(k.clock.now() - sent)
	k.cfg.Pool.StartUntil(time.Now().Add(k.cfg.TTL - ago))
	k.cutoff.Reset(cutoffDelay(k.cfg.TTL) - ago)
	k.cutoffAt = sent + int64(cutoffDelay(k.cfg.TTL))
}

func (k *clientConn) refused(f *ConnectionRejectedFrame) error {
	if f.Reason == RefusedEnded {
		// The session cannot resume, and its leases are being reassigned.
		for _, h := range k.cfg.Pool.Held() {
			k.cfg.Pool.Cancel(h.Run, h.Fence, worker.ErrLeaseLost)
		}
	}

	if f.Reason != RefusedNotLeading && k.cfg.OnSessionLost != nil {
		k.cfg.OnSessionLost(k.session)
	}
	return fmt.Errorf("%w: %v", ErrRefused, f.Reason)
}
