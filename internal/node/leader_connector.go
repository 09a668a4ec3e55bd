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
	"github.com/escapement-go/scheduler/internal/chansync"
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/internal/session"
	"github.com/escapement-go/scheduler/store"
)

// A dispatcherConnector keeps the local worker pool attached to the leader's
// dispatcher: directly while this node is the leader, and otherwise through a
// network session. It also serves the leader's end of sessions, which even a single
// node needs for remote workers.
type dispatcherConnector struct {
	replica       *replica.Replica
	worker        *localWorker
	log           *slog.Logger
	server        *session.Server
	client        *session.Client // nil on a single node or one without a worker
	leaderChanged chan struct{}   // signaled when the leader may have changed

	serving     context.Context //nolint:containedctx // canceled when shutdown begins
	stopServing context.CancelFunc

	term        atomic.Uint64 // 0 unless this node is the leader
	termChanged chansync.Broadcast

	mu      sync.Mutex
	termCtx context.Context    //nolint:containedctx // canceled when leadership is lost
	endTerm context.CancelFunc // nil unless this node is the leader
}

func newLeaderConnector(r *replica.Replica, h *localWorker, log *slog.Logger) *dispatcherConnector {
	l := &dispatcherConnector{replica: r, worker: h, log: log, leaderChanged: make(chan struct{}, 1)}
	l.serving, l.stopServing = context.WithCancel(context.Background()) //nolint:forbidigo // canceled by stepDown
	l.server = session.NewServer(session.ServerConfig{
		Dispatcher: h.dispatch, Term: l.term.Load, View: r.View,
		Retire: l.retireSession, Now: r.Clock().Now, Logger: log,
	})
	return l
}

// newClient creates the client that connects the worker pool to the leader. Call it
// only after the pool and its session are open.
func (c *dispatcherConnector) newClient() *session.Client {
	c.client = session.NewClient(session.ClientConfig{
		Dial:    c.dialLeader,
		Session: func() uint64 { return c.worker.session },
		Pool:    c.worker.pool,
		Tasks:   slices.Sorted(maps.Keys(c.worker.cfg.Handlers)),
		Slots:   c.worker.cfg.Slots,
		Load:    c.worker.cfg.Load,
		Now:     c.replica.Clock().Now,
		Logger:  c.log,
	})
	return c.client
}

func (c *dispatcherConnector) dialLeader(ctx context.Context) (session.Conn, error) {
	conn, err := c.replica.Raft().DialLeader(ctx)
	if err != nil {
		return nil, err
	}
	return session.NewConn(conn, 0), nil
}

// setLeaderTerm records the Raft term in which this node leads, or 0 if it does not
// lead. It is called with the state lock held.
func (c *dispatcherConnector) setLeaderTerm(term uint64) {
	c.mu.Lock()
	if c.endTerm != nil {
		c.endTerm()
		c.termCtx, c.endTerm = nil, nil
	}
	if term != 0 {
		c.termCtx, c.endTerm = context.WithCancel(context.Background()) //nolint:forbidigo // canceled by the next call, which shutdown guarantees
	}
	c.mu.Unlock()
	c.term.Store(term)
	c.termChanged.Send()
	c.wake()
}

func (c *dispatcherConnector) wake() { chansync.Notify(c.leaderChanged) }

// serve handles another node's worker session.
func (c *dispatcherConnector) serve(ctx context.Context, conn net.Conn, from string) {
	if err := c.serveStream(ctx, session.NewConn(conn, 0)); err != nil {
		c.log.Debug("worker session ended", keyPeer, from, keyError, err)
	}
}

// serveStream handles a worker session until ctx is done, the stream closes or
// leadership is lost.
func (c *dispatcherConnector) serveStream(ctx context.Context, conn session.Conn) error {
	c.mu.Lock()
	termCtx := c.termCtx
	c.mu.Unlock()
	if termCtx == nil {
		return cluster.ErrNotLeader
	}

	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stop := context.AfterFunc(termCtx, cancel) //nolint:contextcheck // merges two contexts
	defer stop()
	return c.server.Serve(ctx, conn)
}

// run keeps the worker pool connected to the leader until ctx is done.
func (c *dispatcherConnector) run(ctx context.Context) {
	for ctx.Err() == nil {
		if c.term.Load() == 0 {
			c.attachRemote(ctx)
			continue
		}
		c.worker.pool.StartUntil(time.Time{})
		c.worker.attach()
		for c.term.Load() != 0 && ctx.Err() == nil {
			select {
			case <-c.leaderChanged:
			case <-ctx.Done():
			}
		}
		c.worker.dispatch.Detach(c.worker.session)
	}
}

// attachRemote keeps the worker pool attached to a remote leader until this node is
// the leader.
func (c *dispatcherConnector) attachRemote(ctx context.Context) {
	ctx, cancel := context.WithCancel(ctx)
	var wg sync.WaitGroup
	wg.Go(func() { c.client.Run(ctx) })
	for c.term.Load() == 0 && ctx.Err() == nil {
		select {
		case <-c.leaderChanged:
			c.client.Redial()
		case <-ctx.Done():
		}
	}
	cancel()
	wg.Wait()
}

// retire asks the leader to stop leasing runs to this node's worker pool. The pool
// releases any leases that still arrive.
//
// The request may continue in the background. The returned function aborts it and
// waits for it to end. cancel must be the cancel function of ctx.
func (c *dispatcherConnector) retire(ctx context.Context, cancel context.CancelFunc) (await func()) {
	if c.client == nil {
		return func() {}
	}
	retired := make(chan struct{})
	go func() {
		defer close(retired)
		_ = c.client.Retire(ctx)
	}()
	if c.term.Load() == 0 {
		<-retired
	} else {
		_ = c.retireSession(ctx, c.worker.session) // the leadership transfer reports the same error
	}
	return func() { cancel(); <-retired }
}

// retireSession records that a worker is shutting down. Once it returns, the session
// gets no new leases, so the worker can release the runs that it has not started.
// Call it before draining, because the process may be killed during the drain.
func (c *dispatcherConnector) retireSession(ctx context.Context, session uint64) error {
	_, err := c.replica.Raft().Repeat(ctx, store.Command{Kind: store.KindStopSession, End: &store.EndSession{ID: session}})
	if err != nil {
		return err
	}
	return c.worker.dispatch.AwaitDeliveries(ctx)
}
