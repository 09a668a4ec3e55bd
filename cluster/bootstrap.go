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

// read loads the bootstrap state, assigns the data directory an ID if it has none,
// and reports whether the directory is empty.
func (f *bootstrapper) read() (empty bool, err error) {
	n := f.node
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
		if err := f.loadInitialMembers(log); err != nil {
			return false, err
		}
	}
	f.joined.Store(!empty)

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

// begin waits until a node without data can bootstrap or join a cluster, and starts
// Raft. It returns nil on shutdown, or after halting the node on a permanent error.
func (f *bootstrapper) begin() *raftInstance {
	n := f.node
	initial, err := f.discover(n.ctx)
	if len(initial) > 0 {
		var restored bool
		if restored, err = n.beforeBootstrap(n.ctx); restored {
			initial = nil // the peers join the restored cluster
		}
	}
	if err == nil {
		f.initialMembers = initial
		f.joined.Store(true)
		n.waits.clear()
		var inst *raftInstance
		if inst, err = n.supervisor.open(); err == nil {
			return inst
		}
	}
	if !n.stopping() {
		n.stepDown(n.parking.park(err))
	}
	return nil
}

const discoveryInterval = 200 * time.Millisecond

// discover polls the peers until this node can create a cluster or has joined one.
// It returns the members of the cluster to create, or nil if the node has joined.
func (f *bootstrapper) discover(ctx context.Context) (initial []store.NodeRecord, err error) {
	n := f.node
	if cfg := n.cfg.Cluster; len(cfg.Peers) == 0 && len(cfg.Join) == 0 {
		return []store.NodeRecord{n.record()}, nil
	}

	for {
		initial, waits, err := f.pollPeers(ctx)
		switch {
		case errors.Is(err, ErrDuplicateID), errors.Is(err, ErrOtherCluster):
			return nil, err
		case waits == "":
			return initial, nil
		case n.waits.set(waits, waitWarnDelay):
			n.changes.send()
		}

		if !clock.Sleep(ctx, discoveryInterval) {
			return nil, ctx.Err()
		}
	}
}

type dialResult struct {
	peer Peer
	conn net.Conn // nil after an error
	w    handshakeResponse
	err  error
}

// dialAll dials the given peers concurrently and delivers one result per peer.
// Calling end cancels pending dials and closes any connections still in the channel.
func (f *bootstrapper) dialAll(ctx context.Context, queried []Peer) (results <-chan dialResult, end func()) {
	ctx, cancel := context.WithCancel(ctx)
	var dialing sync.WaitGroup
	out := make(chan dialResult, len(queried)) // one per peer
	for _, p := range queried {
		dialing.Go(func() {
			conn, w, err := f.node.conns.dialAddress(ctx, p.Address, p.ID, streamJoin)
			out <- dialResult{p, conn, w, err}
		})
	}

	return out, func() {
		cancel()
		dialing.Wait()
		close(out)
		for g := range out {
			if g.conn != nil {
				_ = g.conn.Close()
			}
		}
	}
}

type discoveryResult struct {
	empty       []store.NodeRecord // nodes without data, including this one
	unreachable []string
	rejected    []string // members that did not admit this node, with reasons
}

// pollPeers contacts every configured peer once, to create or join a cluster. If
// this node should create the cluster, initial lists its members. If the node must
// poll again, waits gives the reason. If it has joined, all results are zero.
func (f *bootstrapper) pollPeers(ctx context.Context) (initial []store.NodeRecord, waits string, err error) {
	n := f.node
	queried := slices.DeleteFunc(slices.Clone(n.cfg.Cluster.Peers), func(p Peer) bool { return p.ID == n.cfg.ID })
	for _, address := range n.cfg.Cluster.Join {
		queried = append(queried, Peer{Address: address})
	}
	results, end := f.dialAll(ctx, queried)
	defer end()

	reported := discoveryResult{empty: []store.NodeRecord{n.record()}}
	for range queried {
		g := <-results
		switch {
		case g.err != nil:
			reported.unreachable = append(reported.unreachable, describeUnreachable(g.peer.ID, g.err))
			if errors.Is(g.err, ErrDuplicateID) || errors.Is(g.err, ErrOtherCluster) {
				err = g.err
			}
			continue
		case !g.w.Bootstrapped && !g.w.Member:
			reported.empty = append(reported.empty, store.NodeRecord{ID: g.w.From, Incarnation: g.w.Incarnation, Address: g.peer.Address, Level: g.w.Level})
			_ = g.conn.Close()
			continue
		}

		text, done := "", g.w.Member
		if !done {
			text, done = f.requestJoin(ctx, g.conn, &g.w)
		}
		_ = g.conn.Close()
		if done {
			return nil, "", nil
		}
		reported.rejected = append(reported.rejected, describeUnreachable(g.w.From, &dialError{g.peer.Address, errors.New(text)}))
	}
	if err != nil {
		return nil, err.Error(), err
	}

	if waits = f.blocker(&reported); waits != "" {
		return nil, waits, nil
	}
	return reported.empty, "", nil
}

// blocker explains why the node cannot bootstrap, or returns "" if it can.
func (f *bootstrapper) blocker(reported *discoveryResult) string {
	cfg := f.node.cfg.Cluster
	slices.Sort(reported.unreachable)
	slices.Sort(reported.rejected)
	lowest := ""
	if len(cfg.Peers) > 0 {
		lowest = slices.MinFunc(cfg.Peers, func(a, b Peer) int { return strings.Compare(a.ID, b.ID) }).ID
	}

	switch {
	case len(reported.rejected) > 0:
		return fmt.Sprintf(message.AwaitingAdmission, strings.Join(append(reported.rejected, reported.unreachable...), "; "))
	case len(cfg.Join) > 0 && len(reported.unreachable) > 0:
		return fmt.Sprintf(message.AwaitingMember, strings.Join(reported.unreachable, "; "))
	case len(cfg.Join) > 0:
		return message.AwaitingCluster
	case len(reported.unreachable) > 0:
		return fmt.Sprintf(message.AwaitingPeers, describeReachable(len(reported.empty), len(cfg.Peers), reported.unreachable))
	case lowest != f.node.cfg.ID:
		return fmt.Sprintf(message.AwaitingBootstrap, lowest)
	}
	return ""
}

// requestJoin asks the leader to add this node to the cluster. conn and w are a
// connection to any member and its handshake response, which names the leader. If
// the node was not added, done is false and text gives the reason.
func (f *bootstrapper) requestJoin(ctx context.Context, conn net.Conn, w *handshakeResponse) (text string, done bool) {
	if w.Leader == "" {
		return "no known leader", false
	}
	if w.Leader != w.From {
		to, _, err := f.node.conns.dialAddress(ctx, w.LeaderAddress, w.Leader, streamJoin)
		if err != nil {
			return err.Error(), false
		}
		defer to.Close() //nolint:errcheck // no writes are pending
		conn = to
	}

	reply, err := requestMembership(ctx, conn, &joinRequest{Level: f.node.cfg.MaxLevel, Observer: f.node.cfg.Cluster.Observer})
	if err != nil {
		return err.Error(), false
	}
	return reply.Text, reply.Done
}

// foundersKey stores the initial members until the replicated state has them.
var foundersKey = []byte("escapement.founders")

// saveInitialMembers persists the initial members. Call it before writing the first
// log entry.
func (f *bootstrapper) saveInitialMembers(log LogStore) error {
	b, err := (&store.SetCluster{Put: f.initialMembers}).MarshalMsg(nil)
	if err == nil {
		err = log.Set(foundersKey, b)
	}
	if err != nil {
		return fmt.Errorf("write initial members: %w", err)
	}
	return nil
}

func (f *bootstrapper) loadInitialMembers(log LogStore) error {
	var set store.SetCluster
	b, err := log.Get(foundersKey)
	switch {
	case err != nil && !isNotFound(err):
		return corruptf("read initial members: %v", err)
	case len(b) == 0:
		return nil
	}
	if _, err := set.UnmarshalMsg(b); err != nil {
		return corruptf("read initial members: %v", err)
	}
	f.initialMembers = set.Put
	return nil
}

// includes reports whether the connecting peer is an initial member of the cluster
// and still has its original data directory.
func (f *bootstrapper) includes(h *handshakeRequest) bool {
	return f.joined.Load() && slices.ContainsFunc(f.initialMembers, func(r store.NodeRecord) bool {
		return r.ID == h.From && r.Incarnation == h.Incarnation
	})
}
