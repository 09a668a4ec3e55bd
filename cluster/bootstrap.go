package cluster

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/google/uuid"

	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/store"
)

// bootstrapper starts a node with an empty data directory, by bootstrapping a
// cluster with its Peers or joining an existing one.
//
// A node that lost its data looks like a new one, so even an empty majority must
// not bootstrap: it would create a second cluster next to the survivors. Only the
// peer with the lowest ID bootstraps, after confirming that all other peers are
// empty. If any has a log, the rest join it.
type bootstrapper struct {
	node           *Node
	initialMembers []store.NodeRecord // only on the bootstrapping node; set before joined
	joined         atomic.Bool        // the node belongs to a cluster
}

// incarnationKey is the stable store key of the data directory's random ID. A node
// that returns with a different one has lost its log, and must not vote until it rejoins.
var incarnationKey = []byte("escapement.incarnation")

// loadState loads the bootstrap state, assigns the data directory an ID if it has none,
// and reports whether the directory is empty.
func (b *bootstrapper) loadState() (empty bool, err error) {
	n := b.node
	log, err := n.supervisor.log.open()
	if err != nil {
		return false, err
	}
	defer func() { err = errors.Join(err, log.Close()) }()

	if empty, err = isEmpty(log); err != nil {
		return false, err
	}
	meta := n.replica.meta()
	empty = empty && meta.Index == 0
	if meta.Cluster == "" {
		if err := b.loadInitialMembers(log); err != nil {
			return false, err
		}
	}
	b.joined.Store(!empty)

	stored, err := log.Get(incarnationKey)
	if err != nil && !isNotFound(err) {
		return false, corruptf("read data directory ID: %v", err)
	}
	if len(stored) > 0 {
		n.incarnation = string(stored)
		return empty, nil
	}
	n.incarnation = uuid.NewString()
	if err := log.Set(incarnationKey, []byte(n.incarnation)); err != nil {
		return false, fmt.Errorf("write data directory ID: %w", err)
	}
	return empty, nil
}

func isEmpty(log LogStore) (bool, error) {
	last, err := log.LastIndex()
	if err != nil {
		return false, corruptf("read last index of the log: %v", err)
	}
	term, err := log.GetUint64(termKey)
	if err != nil && !isNotFound(err) {
		return false, corruptf("read the stored Raft term: %v", err)
	}
	return last == 0 && term == 0, nil // Raft stores a term before anything else
}

// isNotFound reports whether err means that a stable store key is unset. Like Raft,
// it compares the error text.
func isNotFound(err error) bool { return err.Error() == "not found" }

// bootstrapOrJoin waits until a node without data can bootstrap or join a cluster, and starts
// Raft. It returns nil on shutdown, or after halting the node on a permanent error.
func (b *bootstrapper) bootstrapOrJoin() *raftInstance {
	n := b.node
	initial, err := b.discover(n.ctx)
	if len(initial) > 0 {
		var restored bool
		if restored, err = n.beforeBootstrap(n.ctx); restored {
			initial = nil // the peers join the restored cluster
		}
	}
	if err == nil {
		b.initialMembers = initial
		b.joined.Store(true)
		n.availability.clear()
		var inst *raftInstance
		if inst, err = n.supervisor.open(); err == nil {
			return inst
		}
	}
	if !n.stopping() {
		n.stepDown(n.haltState.halt(err))
	}
	return nil
}

const discoveryInterval = 200 * time.Millisecond

// discover polls the peers until this node can create a cluster or has joined one.
// It returns the members of the cluster to create, or nil if the node has joined.
func (b *bootstrapper) discover(ctx context.Context) (initial []store.NodeRecord, err error) {
	n := b.node
	if cfg := n.cfg.Cluster; len(cfg.Peers) == 0 && len(cfg.Join) == 0 {
		return []store.NodeRecord{n.localRecord()}, nil
	}

	for {
		initial, waitReason, err := b.pollPeers(ctx)
		switch {
		case errors.Is(err, ErrDuplicateID), errors.Is(err, ErrOtherCluster):
			return nil, err
		case waitReason.English == "":
			return initial, nil
		case n.availability.set(waitReason, waitWarnDelay):
			n.changes.Send()
		}

		if !clock.Sleep(ctx, discoveryInterval) {
			return nil, ctx.Err()
		}
	}
}

type dialResult struct {
	peer Peer
	conn net.Conn // nil after an error
	resp handshakeResponse
	err  error
}

// dialAll dials the given peers concurrently and delivers one result per peer.
// Calling cleanup cancels pending dials and closes any connections still in the channel.
func (b *bootstrapper) dialAll(ctx context.Context, peers []Peer) (results <-chan dialResult, cleanup func()) {
	ctx, cancel := context.WithCancel(ctx)
	var dialing sync.WaitGroup
	out := make(chan dialResult, len(peers)) // one per peer
	for _, p := range peers {
		dialing.Go(func() {
			conn, resp, err := b.node.conns.dialAddress(ctx, p.Address, p.ID, streamJoin)
			out <- dialResult{p, conn, resp, err}
		})
	}

	return out, func() {
		cancel()
		dialing.Wait()
		close(out)
		for result := range out {
			if result.conn != nil {
				_ = result.conn.Close()
			}
		}
	}
}

type discoveryResult struct {
	empty       []store.NodeRecord // nodes without data, including this one
	unreachable []health.Text
	rejected    []health.Text // members that did not admit this node, with reasons
}

// pollPeers contacts every configured peer once, to create or join a cluster. If
// this node should create the cluster, initial lists its members. If the node must
// poll again, waitReason explains why. If it has joined, all results are zero.
func (b *bootstrapper) pollPeers(ctx context.Context) (initial []store.NodeRecord, waitReason health.Text, err error) {
	n := b.node
	peers := slices.DeleteFunc(slices.Clone(n.cfg.Cluster.Peers), func(p Peer) bool { return p.ID == n.cfg.ID })
	for _, address := range n.cfg.Cluster.Join {
		peers = append(peers, Peer{Address: address})
	}
	results, cleanup := b.dialAll(ctx, peers)
	defer cleanup()

	found := discoveryResult{empty: []store.NodeRecord{n.localRecord()}}
	for range peers {
		result := <-results
		switch {
		case result.err != nil:
			found.unreachable = append(found.unreachable, describeUnreachable(result.peer.ID, result.err))
			if errors.Is(result.err, ErrDuplicateID) || errors.Is(result.err, ErrOtherCluster) {
				err = result.err
			}
			continue
		case !result.resp.Bootstrapped && !result.resp.Member:
			found.empty = append(found.empty, store.NodeRecord{ID: result.resp.From, Incarnation: result.resp.Incarnation, Address: result.peer.Address, Level: result.resp.Level})
			_ = result.conn.Close()
			continue
		}

		reason, joined := "", result.resp.Member
		if !joined {
			reason, joined = b.requestJoin(ctx, result.conn, &result.resp)
		}
		_ = result.conn.Close()
		if joined {
			return nil, health.Text{}, nil
		}
		found.rejected = append(found.rejected, describeUnreachable(result.resp.From, &dialError{result.peer.Address, errors.New(reason)}))
	}
	if err != nil {
		return nil, health.Plain(err.Error()), err
	}

	if waitReason = b.describeBlocker(&found); waitReason.English != "" {
		return nil, waitReason, nil
	}
	return found.empty, health.Text{}, nil
}

// describeBlocker explains why the node cannot bootstrap, or returns no text if it can.
func (b *bootstrapper) describeBlocker(found *discoveryResult) health.Text {
	cfg := b.node.cfg.Cluster
	sortTexts(found.unreachable)
	sortTexts(found.rejected)
	lowest := ""
	if len(cfg.Peers) > 0 {
		lowest = slices.MinFunc(cfg.Peers, func(a, b Peer) int { return strings.Compare(a.ID, b.ID) }).ID
	}

	switch {
	case len(found.rejected) > 0:
		return health.Detail(message.AwaitingAdmission, health.Join(append(found.rejected, found.unreachable...)...))
	case len(cfg.Join) > 0 && len(found.unreachable) > 0:
		return health.Detail(message.AwaitingMember, health.Join(found.unreachable...))
	case len(cfg.Join) > 0:
		return health.Plain(message.AwaitingCluster)
	case len(found.unreachable) > 0:
		return health.Detail(message.AwaitingPeers, describeReachable(len(found.empty), len(cfg.Peers), found.unreachable))
	case lowest != b.node.cfg.ID:
		return health.Detail(message.AwaitingBootstrap, lowest)
	}
	return health.Text{}
}

// requestJoin asks the leader to add this node to the cluster. conn and resp are a
// connection to any member and its handshake response, which names the leader. If
// the node was not added, reason explains why.
func (b *bootstrapper) requestJoin(ctx context.Context, conn net.Conn, resp *handshakeResponse) (reason string, joined bool) {
	if resp.Leader == "" {
		return "no known leader", false
	}
	if resp.Leader != resp.From {
		leaderConn, _, err := b.node.conns.dialAddress(ctx, resp.LeaderAddress, resp.Leader, streamJoin)
		if err != nil {
			return err.Error(), false
		}
		defer leaderConn.Close() //nolint:errcheck // no writes are pending
		conn = leaderConn
	}

	reply, err := requestMembership(ctx, conn, &joinRequest{Level: b.node.cfg.MaxLevel, Observer: b.node.cfg.Cluster.Observer})
	if err != nil {
		return err.Error(), false
	}
	return reply.Text, reply.Done
}

// initialMembersKey is the stable store key for the nodes that bootstrapped the
// cluster. The list is needed until the replicated state records them.
var initialMembersKey = []byte("escapement.founders")

// saveInitialMembers persists the initial members. Call it before writing the first
// log entry.
func (b *bootstrapper) saveInitialMembers(log LogStore) error {
	data, err := (&store.SetCluster{Put: b.initialMembers}).MarshalMsg(nil)
	if err == nil {
		err = log.Set(initialMembersKey, data)
	}
	if err != nil {
		return fmt.Errorf("write initial members: %w", err)
	}
	return nil
}

func (b *bootstrapper) loadInitialMembers(log LogStore) error {
	var set store.SetCluster
	data, err := log.Get(initialMembersKey)
	switch {
	case err != nil && !isNotFound(err):
		return corruptf("read initial members: %v", err)
	case len(data) == 0:
		return nil
	}
	if _, err := set.UnmarshalMsg(data); err != nil {
		return corruptf("read initial members: %v", err)
	}
	b.initialMembers = set.Put
	return nil
}

// isInitialMember reports whether the connecting peer is an initial member of the cluster
// and still has its original data directory.
func (b *bootstrapper) isInitialMember(req *handshakeRequest) bool {
	return b.joined.Load() && slices.ContainsFunc(b.initialMembers, func(r store.NodeRecord) bool {
		return r.ID == req.From && r.Incarnation == req.Incarnation
	})
}
