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
)

// A contact keeps the pool of one node of several attached to the leader: to the dispatcher itself while this node leads, else
// through a session over the network. It is the other end of such sessions too, also on a node that is alone: workers may be
// processes of their own.
type contact struct {
	replica *Replica
	host    *host
	log     *slog.Logger
	server  *session.Server
	client  *session.Client // nil on a node that executes nothing, or is alone
	woken   chan struct{}   // 1: the leader may have changed

	stays context.Context    //nolint:containedctx // ends when this node is about to stop
	part  context.CancelFunc // ends stays

	term atomic.Uint64 // in which this node leads; 0 if it does not

	mu    sync.Mutex         // guards both below
	reign context.Context    //nolint:containedctx // ends with this node's leadership
	end   context.CancelFunc // of reign; nil while this node does not lead
}

func newContact(r *Replica, h *host, log *slog.Logger) *contact {
	k := &contact{replica: r, host: h, log: log, woken: make(chan struct{}, 1)}
	k.stays, k.part = context.WithCancel(context.Background()) //nolint:forbidigo // a node that closes ends it at first
	k.server = session.NewServer(session.ServerConfig{
		Dispatcher: h.dispatch, Term: k.term.Load, View: r.View,
		Retire: r.retire, Now: r.clock.Now, Logger: log,
	})
	return k
}

// open makes the worker's end, once the pool and its session are there.
func (k *contact) open() *session.Client {
	k.client = session.NewClient(session.ClientConfig{
		Dial:    k.dialLeader,
		Session: func() uint64 { return k.host.session },
		Pool:    k.host.pool,
		Tasks:   slices.Sorted(maps.Keys(k.host.cfg.Handlers)),
		Slots:   k.host.cfg.Slots,
		Now:     k.replica.clock.Now,
		Logger:  k.log,
	})
	return k.client
}

// dialLeader makes a line to another node, which leads.
func (k *contact) dialLeader(ctx context.Context) (session.Line, error) {
	conn, err := k.replica.raft.DialLeader(ctx)
	if err != nil {
		return nil, err
	}
	return session.Stream(conn, 0), nil
}

// lead follows this node's leadership, under the state's lock. term is 0 if it does not lead.
func (k *contact) lead(term uint64) {
	k.mu.Lock()
	if k.end != nil {
		k.end()
		k.reign, k.end = nil, nil
	}
	if term != 0 {
		k.reign, k.end = context.WithCancel(context.Background()) //nolint:forbidigo // ended by the next call at the latest: a node that closes leads no more
	}
	k.mu.Unlock()
	k.term.Store(term)
	k.wake()
}

// wake wakes the goroutine that keeps the pool attached.
func (k *contact) wake() { wake(k.woken) }

// serve is the leader's end of another node's worker session.
func (k *contact) serve(ctx context.Context, conn net.Conn, from string) {
	if err := k.serveLine(ctx, session.Stream(conn, 0)); err != nil {
		k.log.Debug("worker session ends", keyPeer, from, keyError, err)
	}
}

// serveLine is the leader's end of a session until ctx, the line or this node's leadership ends.
func (k *contact) serveLine(ctx context.Context, line session.Line) error {
	k.mu.Lock()
	reign := k.reign
	k.mu.Unlock()
	if reign == nil {
		return cluster.ErrNotLeader
	}

	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stop := context.AfterFunc(reign, cancel) //nolint:contextcheck // it ends with either
	defer stop()
	return k.server.Serve(ctx, line)
}

// attend keeps the pool attached until ctx ends.
func (k *contact) attend(ctx context.Context) {
	for ctx.Err() == nil {
		if k.term.Load() == 0 {
			k.away(ctx)
			continue
		}
		k.host.pool.StartUntil(time.Time{})
		k.host.attach()
		look := time.NewTicker(time.Second) // as often as others send pings
		for k.term.Load() != 0 && ctx.Err() == nil {
			select {
			case <-k.woken:
			case <-look.C:
				k.host.dispatch.SetHealth(k.host.session, k.host.pool.Health())
			case <-ctx.Done():
			}
		}
		look.Stop()
		k.host.dispatch.Detach(k.host.session)
	}
}

// away keeps the pool attached to another node for as long as this one does not lead.
func (k *contact) away(ctx context.Context) {
	ctx, cancel := context.WithCancel(ctx)
	var kept sync.WaitGroup
	kept.Go(func() { k.client.Keep(ctx) }) // ends with ctx, awaited below
	for k.term.Load() == 0 && ctx.Err() == nil {
		select {
		case <-k.woken:
			k.client.Redial()
		case <-ctx.Done():
		}
	}
	cancel()
	kept.Wait()
}

// retire ends the granting of runs to this node's pool. What it is still granted, the pool hands back. The function that
// it returns awaits what is left of that, after it has called cancel, which ends ctx.
func (k *contact) retire(ctx context.Context, cancel context.CancelFunc) (await func()) {
	if k.client == nil {
		return func() {}
	}
	retired := make(chan struct{})
	go func() { // ends with ctx, awaited by the caller
		defer close(retired)
		_ = k.client.Retire(ctx)
	}()
	if k.term.Load() == 0 {
		<-retired
	} else {
		_ = k.replica.retire(ctx, k.host.session) // its error says what the hand-over will say too
	}
	return func() { cancel(); <-retired }
}
