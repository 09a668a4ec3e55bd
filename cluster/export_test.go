package cluster

import (
	"context"
	"errors"
	"io"
	"log/slog"

	"github.com/hashicorp/raft"

	"github.com/escapement-go/scheduler/store"
)

// WrapLog wraps every log that the node opens.
func WrapLog(c *Setup, wrap func(LogStore) LogStore) { c.wrapLog = wrap }

// NewMemLog returns an in-memory log.
func NewMemLog() LogStore { return newMemoryLogStore() }

// OpenLog opens the default log in dir.
func OpenLog(dir string) (LogStore, error) { return openLog(dir, nil) }

// Raft returns the running Raft instance.
func (n *Node) Raft() *raft.Raft { return n.inst.Load().raft }

// Snapshots returns the node's snapshot store, whose snapshots can be read without the transport.
func (n *Node) Snapshots() raft.SnapshotStore { return preparedSnapshots{n.snapshots} }

type preparedSnapshots struct{ *snapshotStore }

func (s preparedSnapshots) Open(id string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	meta, body, err := s.snapshotStore.Open(id)
	if outgoing, ok := body.(*outgoingSnapshot); ok {
		if err = outgoing.prepare("", new(raft.InstallSnapshotRequest)); err != nil {
			_ = body.Close()
		}
	}
	return meta, body, err
}

// CanSkipDecode reports whether a leader would apply b without decoding it.
func CanSkipDecode(b *store.Batch) bool { return canSkipDecode(b) }

// Install restores a snapshot through the FSM.
func (n *Node) Install(body io.ReadCloser) error {
	return (&raftFSM{n, n.inst.Load().guard}).Restore(body)
}

// Entry reads a log entry as Raft would.
func (n *Node) Entry(index uint64) error { return n.inst.Load().guard.GetLog(index, new(raft.Log)) }

// Deliver injects an RPC into a single node and returns the response.
func (n *Node) Deliver(command any, body io.Reader) (any, error) {
	response := make(chan raft.RPCResponse, 1)
	n.inst.Load().transport.Transport.(*loopbackTransport).rpcs <- raft.RPC{Command: command, Reader: body, RespChan: response}
	a := <-response
	return a.Response, a.Error
}

// SaveInitialMembers marks a log as bootstrapping.
func SaveInitialMembers(log LogStore, initial ...store.NodeRecord) error {
	return (&bootstrapper{initialMembers: initial}).saveInitialMembers(log)
}

// RawTransport returns the unguarded transport, for sending invalid RPCs.
func (n *Node) RawTransport() raft.Transport { return n.inst.Load().transport.Transport }

// An Intruder dials nodes with arbitrary credentials and identity.
type Intruder struct{ *Node }

// NewIntruder creates an Intruder that dials cfg.Peers as cfg.ID.
func NewIntruder(ctx context.Context, cfg *Config, cluster, incarnation string) Intruder {
	n := newNode(ctx, Setup{ID: cfg.ID, Cluster: cfg, Heartbeat: DefaultHeartbeat, Logger: slog.New(slog.DiscardHandler)})
	n.incarnation = incarnation
	n.replica.state = store.NewState()
	n.replica.state.Apply(1, 1, &store.Batch{Level: 1, Commands: []store.Command{{Kind: store.KindSetCluster, Cluster: &store.SetCluster{ID: cluster}}}})
	n.conns = &connManager{node: n, cfg: cfg, network: cfg.Network, processID: "intruder", address: cfg.Advertise, advertised: make(map[string]string), failed: make(map[string]string)}
	n.conns.ctx, n.conns.stop = context.WithCancel(ctx)
	return Intruder{n}
}

// Dial opens a stream and returns the identifying fields of the handshake response.
func (i Intruder) Dial(ctx context.Context, address string, kind byte) (revealed string, err error) {
	conn, w, err := i.conns.dialAddress(ctx, address, "", streamKind(kind))
	if err == nil {
		_ = conn.Close()
	}
	return w.Cluster + w.From + w.Incarnation + w.Process + w.Leader + w.LeaderAddress, err
}

// RequestRemoval requests the removal of node id.
func (i Intruder) RequestRemoval(ctx context.Context, address, id string) error {
	conn, _, err := i.conns.dialAddress(ctx, address, "", streamJoin)
	if err != nil {
		return err
	}
	defer conn.Close()
	reply, err := requestMembership(ctx, conn, &joinRequest{Remove: id})
	if err == nil && !reply.Done {
		err = errors.New(reply.Text)
	}
	return err
}

// Transport returns a Raft transport that uses the intruder's identity.
func (i Intruder) Transport() raft.Transport { return i.conns.raftTransport() }

// RecordStarvation makes the node act as if it had measured a long scheduling delay.
func (n *Node) RecordStarvation() { n.starvation.record(thisNode, maxSlackSteps) }

// AwaitStarvation measures the scheduling delay until it adds slack or ctx is done.
func AwaitStarvation(ctx context.Context) bool {
	var t starvationTracker
	ctx, stop := context.WithCancel(ctx)
	changed, done := t.changes.Next(), make(chan struct{})
	go func() { defer close(done); t.measure(ctx) }()
	defer func() { stop(); <-done }()

	select {
	case <-changed:
		return true
	case <-ctx.Done():
		return false
	}
}
