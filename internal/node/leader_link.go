package node

import (
	"context"
	"log/slog"
	"maps"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/session"
	"github.com/escapement-go/scheduler/store"
)

// A leaderConnector keeps the local worker pool attached to the leader's
// dispatcher: directly while this node is the leader, and otherwise through a
// network session. It also serves the leader's end of sessions, which even a single
// node needs for remote workers.
type leaderConnector struct {
	replica *Replica
	worker  *localWorker
	log     *slog.Logger
	server  *session.Server
	client  *session.Client // nil on a single node or one without a worker
	woken   chan struct{}   // signaled when the leader may have changed

	serving     context.Context //nolint:containedctx // canceled when shutdown begins
	stopServing context.CancelFunc

	term atomic.Uint64 // 0 unless this node is the leader

	mu      sync.Mutex
	termCtx context.Context    //nolint:containedctx // canceled when leadership is lost
	endTerm context.CancelFunc // nil unless this node is the leader
}

func newLeaderConnector(r *Replica, h *localWorker, log *slog.Logger) *leaderConnector {
	l := &leaderConnector{replica: r, worker: h, log: log, woken: make(chan struct{}, 1)}
	l.serving, l.stopServing = context.WithCancel(context.Background()) //nolint:forbidigo // canceled by stepDown
	l.server = session.NewServer(session.ServerConfig{
		Dispatcher: h.dispatch, Term: l.term.Load, View: r.View,
		Retire: l.retireSession, Now: r.clock.Now, Logger: log,
	})
	return l
}

// open creates the worker pool's client for the leader. The pool and its session
// must exist.
func (l *leaderConnector) open() *session.Client {
	l.client = session.NewClient(session.ClientConfig{
		Dial:    l.dialLeader,
		Session: func() uint64 { return l.worker.session },
		Pool:    l.worker.pool,
		Tasks:   slices.Sorted(maps.Keys(l.worker.cfg.Handlers)),
		Slots:   l.worker.cfg.Slots,
		Now:     l.replica.clock.Now,
		Logger:  l.log,
	})
	return l.client
}

func (l *leaderConnector) dialLeader(ctx context.Context) (session.Conn, error) {
	conn, err := l.replica.raft.DialLeader(ctx)
	if err != nil {
		return nil, err
	}
	return session.NewConn(conn, 0), nil
}

// lead records a leadership change, under the state lock. term is 0 if this node
// does not lead.
func (l *leaderConnector) lead(term uint64) {
	l.mu.Lock()
	if l.endTerm != nil {
		l.endTerm()
		l.termCtx, l.endTerm = nil, nil
	}
	if term != 0 {
		l.termCtx, l.endTerm = context.WithCancel(context.Background()) //nolint:forbidigo // canceled by the next call, which shutdown guarantees
	}
	l.mu.Unlock()
	l.term.Store(term)
	l.wake()
}

// wake signals the run loop that the leader may have changed.
func (l *leaderConnector) wake() { wake(l.woken) }

// serve handles another node's worker session.
func (l *leaderConnector) serve(ctx context.Context, conn net.Conn, from string) {
	if err := l.serveStream(ctx, session.NewConn(conn, 0)); err != nil {
		l.log.Debug("worker session ended", keyPeer, from, keyError, err)
	}
}

// serveStream handles a worker session until ctx is done, the stream closes or
// leadership is lost.
func (l *leaderConnector) serveStream(ctx context.Context, line session.Conn) error {
	l.mu.Lock()
	termCtx := l.termCtx
	l.mu.Unlock()
	if termCtx == nil {
		return cluster.ErrNotLeader
	}

	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stop := context.AfterFunc(termCtx, cancel) //nolint:contextcheck // merges two contexts
	defer stop()
	return l.server.Serve(ctx, line)
}

// run keeps the worker pool connected to the leader until ctx is done.
func (l *leaderConnector) run(ctx context.Context) {
	for ctx.Err() == nil {
		if l.term.Load() == 0 {
			l.attachRemote(ctx)
			continue
		}
		l.worker.pool.StartUntil(time.Time{})
		l.worker.attach()
		read := time.NewTicker(time.Second) // the heartbeat interval of remote sessions
		for l.term.Load() != 0 && ctx.Err() == nil {
			select {
			case <-l.woken:
			case <-read.C:
				l.worker.dispatch.SetHealth(l.worker.session, l.worker.pool.Health())
			case <-ctx.Done():
			}
		}
		read.Stop()
		l.worker.dispatch.Detach(l.worker.session)
	}
}

// attachRemote keeps the worker pool attached to a remote leader until this node is
// the leader.
func (l *leaderConnector) attachRemote(ctx context.Context) {
	ctx, cancel := context.WithCancel(ctx)
	var kept sync.WaitGroup
	kept.Go(func() { l.client.Run(ctx) })
	for l.term.Load() == 0 && ctx.Err() == nil {
		select {
		case <-l.woken:
			l.client.Redial()
		case <-ctx.Done():
		}
	}
	cancel()
	kept.Wait()
}

// retire asks the leader to stop leasing runs to this node's worker pool. The pool
// releases any leases that still arrive.
//
// The request may continue in the background. The returned function aborts it and
// waits for it to end. cancel must be the cancel function of ctx.
func (l *leaderConnector) retire(ctx context.Context, cancel context.CancelFunc) (await func()) {
	if l.client == nil {
		return func() {}
	}
	retired := make(chan struct{})
	go func() {
		defer close(retired)
		_ = l.client.Retire(ctx)
	}()
	if l.term.Load() == 0 {
		<-retired
	} else {
		_ = l.retireSession(ctx, l.worker.session) // the leadership transfer reports the same error
	}
	return func() { cancel(); <-retired }
}

// retireSession records that a worker is shutting down, so that it gets no new leases.
// Call it before draining, during which the process may be killed.
//
// Once it returns, the session gets no further leases, so the worker can release
// all that it has not started.
func (l *leaderConnector) retireSession(ctx context.Context, session uint64) error {
	_, err := l.replica.raft.Repeat(ctx, store.Command{Kind: store.KindStopSession, End: &store.EndSession{ID: session}})
	if err != nil {
		return err
	}
	return l.worker.dispatch.AwaitDeliveries(ctx)
}
