package remote

import (
	"time"

	"github.com/escapement-go/scheduler/internal/session"
)

// streamTimeout limits each send and receive on a Work stream.
const streamTimeout = 3 * time.Second

// idlePingInterval is the time between heartbeats from a worker that holds no leases.
// It is longer than a busy worker's interval, so that idle workers cause little load.
const idlePingInterval = 3 * time.Second

// A grpcStreamConn adapts a gRPC stream that receives In and sends Out to
// [session.Conn]. gRPC has no per-message deadlines, so a timer cancels the whole
// stream when Send or Recv blocks too long.
type grpcStreamConn[In, Out any] struct {
	stream interface {
		Send(m *Out) error
		Recv() (*In, error)
	}
	pack   func(f session.Frame) *Out
	unpack func(m *In) (session.Frame, error) // returns nil for an unknown or incomplete message
	cancel func()                             // unblocks Send and Recv

	sendGrace func() time.Duration // extends the timeout of Send; may be nil

	sendTimer, recvTimer *time.Timer // nil before the first frame
	grace                session.IdleTimeoutExtension
}

func (l *grpcStreamConn[In, Out]) armTimer(timer **time.Timer, d time.Duration) {
	if *timer == nil {
		*timer = time.AfterFunc(d, l.cancel)
		return
	}
	(*timer).Reset(d)
}

func (l *grpcStreamConn[In, Out]) Send(f session.Frame) error {
	l.grace.Observe(f)
	timeout := streamTimeout
	if l.sendGrace != nil {
		timeout += l.sendGrace()
	}
	l.armTimer(&l.sendTimer, timeout)
	defer l.sendTimer.Stop()
	return l.stream.Send(l.pack(f))
}

func (l *grpcStreamConn[In, Out]) Receive() (session.Frame, error) {
	for {
		l.armTimer(&l.recvTimer, l.grace.Extend(streamTimeout))
		m, err := l.stream.Recv()
		l.recvTimer.Stop()
		if err != nil {
			return nil, err
		}
		if f, err := l.unpack(m); f != nil || err != nil {
			l.grace.Observe(f)
			return f, err
		}
	}
}

func (l *grpcStreamConn[In, Out]) Close() error {
	l.cancel()
	return nil
}
