package cluster

import (
	"errors"
	"io"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/escapement-go/scheduler/internal/chansync"
)

// raftTransport wraps Raft's transport to avoid known defects. Numbers refer to
// hashicorp/raft issues.
//
//   - It disables the heartbeat fast path, which races with the main loop (695).
//   - It disables pipelining, where one error blocks a replicator forever (611, 612).
//   - It sends nothing while the log is stalled (503) or has failed, so that peers
//     elect a new leader.
//   - It holds entries for an unreachable peer until a heartbeat succeeds, avoiding
//     Raft's backoff of up to 10 s.
//   - It delays a follower's response until this node has synced the same entries
//     (async_append.go). Pipelining would bypass that.
//   - It sizes the requests to a lagging follower by bytes (catch_up.go).
//   - It fits a snapshot to its follower (snapshot_outgoing.go).
//   - It drops stale snapshots (inbound.go) and implausible terms (terms.go).
//
// It must implement RequestPreVote, or Raft disables pre-votes.
type raftTransport struct {
	raft.Transport
	guard   *failStopLogStore
	lease   time.Duration
	applied func() uint64
	members func() raft.Configuration // latest configuration, committed or not
	paused  func() bool               // see stateFlusher.applyPaused
	done    chan struct{}             // closed by Close
	backlog applyBacklogLimiter       // owned by relay

	starvation *starvationTracker // may be nil

	mu          sync.Mutex
	closed      bool
	unreachable map[raft.ServerID]chan struct{} // closed when the peer is reachable again
	acks        map[raft.ServerID]leadershipAck
}

// leadershipAck is a peer's latest acknowledgment of this node's leadership.
type leadershipAck struct {
	term uint64
	sent time.Time // when the request was sent
}

var errRPCNotSent = errors.New("Raft RPC not sent: this node's disk writes have failed or stalled, or the peer is unreachable")

func (t *raftTransport) logUnavailable() bool {
	if t.guard.disabled.Load() {
		return true
	}
	// A starved goroutine is slow to return from a write, even if the disk is not.
	return t.guard.stalled(t.lease) && (t.starvation == nil || t.guard.stalled(t.lease+t.starvation.slack(thisNode)))
}

// mayCampaign reports whether this node may request votes. It may not while its log
// is unavailable. Nor may it while failing flushes keep it from applying entries,
// because a new leader must apply its entire log.
func (t *raftTransport) mayCampaign() bool { return !t.logUnavailable() && !t.paused() }

// SetHeartbeatHandler implements [raft.Transport] and ignores the handler. Raft
// calls it just before starting its goroutines, so it also marks the end of startup.
func (t *raftTransport) SetHeartbeatHandler(func(raft.RPC)) { t.guard.raftStarted.Store(true) }

func (t *raftTransport) AppendEntriesPipeline(raft.ServerID, raft.ServerAddress) (raft.AppendPipeline, error) {
	return nil, raft.ErrPipelineReplicationNotSupported
}

func (t *raftTransport) AppendEntries(id raft.ServerID, to raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	heartbeat := len(args.Entries) == 0 && args.PrevLogEntry == 0 && args.LeaderCommitIndex == 0
	if !heartbeat {
		t.awaitPeer(id)
	}
	if t.logUnavailable() {
		return errRPCNotSent
	}
	extendAppend(t.guard.inner, args)

	sent := time.Now()
	err := t.Transport.AppendEntries(id, to, args, resp)
	if err == nil {
		err = t.guard.checkTerm(resp.Term)
	}
	t.setReachable(id, err == nil)

	// readIndex may count only requests sent after the read began.
	if err == nil && resp.Term == args.Term {
		t.recordAck(id, leadershipAck{args.Term, sent})
	}
	if err != nil || !resp.Success || len(args.Entries) == 0 {
		return err
	}

	// Raft already counts this node's copy, so the response may commit the entries.
	return t.guard.awaitDurable(args.Entries[len(args.Entries)-1].Index)
}

func (t *raftTransport) recordAck(id raft.ServerID, a leadershipAck) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.acks == nil {
		t.acks = make(map[raft.ServerID]leadershipAck)
	}
	if last := t.acks[id]; a.term > last.term || a.sent.After(last.sent) {
		t.acks[id] = a
	}
}

func (t *raftTransport) ackedSince(id raft.ServerID, term uint64, since time.Time) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	a, ok := t.acks[id]
	return ok && a.term == term && !a.sent.Before(since)
}

// maxPeerWait limits how long an outgoing RPC waits for an unreachable peer to
// return. By then, Raft may no longer need the RPC.
const maxPeerWait = time.Minute

// sendNotice sends the commit index to a follower. It fails at once if the follower
// is known to be unreachable.
func (t *raftTransport) sendNotice(id raft.ServerID, to raft.ServerAddress, args *raft.AppendEntriesRequest) (accepted bool, err error) {
	t.mu.Lock()
	unreachable := t.unreachable[id] != nil
	t.mu.Unlock()
	if unreachable || t.logUnavailable() {
		return false, errRPCNotSent
	}
	var resp raft.AppendEntriesResponse
	err = t.Transport.AppendEntries(id, to, args, &resp)
	return resp.Success, err
}

func (t *raftTransport) awaitPeer(id raft.ServerID) {
	t.mu.Lock()
	reachable := t.unreachable[id]
	t.mu.Unlock()
	if reachable != nil {
		chansync.Wait(reachable, maxPeerWait)
	}
}

func (t *raftTransport) setReachable(id raft.ServerID, reached bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	switch reachable := t.unreachable[id]; {
	case reached && reachable != nil:
		close(reachable)
		delete(t.unreachable, id)
	case !reached && reachable == nil && !t.closed:
		if t.unreachable == nil {
			t.unreachable = make(map[raft.ServerID]chan struct{})
		}
		t.unreachable[id] = make(chan struct{})
	}
}

func (t *raftTransport) InstallSnapshot(id raft.ServerID, to raft.ServerAddress, args *raft.InstallSnapshotRequest, resp *raft.InstallSnapshotResponse, data io.Reader) error {
	if snapshot, ok := data.(*outgoingSnapshot); ok {
		if err := snapshot.prepare(string(id), args); err != nil {
			return err
		}
	}
	if t.logUnavailable() {
		return errRPCNotSent
	}
	if err := t.Transport.InstallSnapshot(id, to, args, resp, data); err != nil {
		return err
	}
	return t.guard.checkTerm(resp.Term)
}

func (t *raftTransport) RequestVote(id raft.ServerID, to raft.ServerAddress, args *raft.RequestVoteRequest, resp *raft.RequestVoteResponse) error {
	if !t.mayCampaign() {
		return errRPCNotSent
	}
	if err := t.Transport.RequestVote(id, to, args, resp); err != nil {
		return err
	}
	return t.guard.checkTerm(resp.Term)
}

func (t *raftTransport) RequestPreVote(id raft.ServerID, to raft.ServerAddress, args *raft.RequestPreVoteRequest, resp *raft.RequestPreVoteResponse) error {
	inner, ok := t.Transport.(raft.WithPreVote)
	if !ok || !t.mayCampaign() {
		return errRPCNotSent
	}
	if err := inner.RequestPreVote(id, to, args, resp); err != nil {
		return err
	}
	return t.guard.checkTerm(resp.Term)
}

func (t *raftTransport) Close() error {
	t.mu.Lock()
	if !t.closed {
		t.closed = true
		close(t.done)
	}
	for id, reachable := range t.unreachable {
		close(reachable)
		delete(t.unreachable, id)
	}
	t.mu.Unlock()
	if inner, ok := t.Transport.(raft.WithClose); ok {
		return inner.Close()
	}
	return nil
}

// startElection starts an election immediately, so a sole voter need not wait for a timeout.
func (t *raftTransport) startElection(id raft.ServerID) {
	req := &raft.TimeoutNowRequest{RPCHeader: raft.RPCHeader{
		ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(id), Addr: []byte(id),
	}}
	if l, single := t.Transport.(*loopbackTransport); single {
		l.rpcs <- raft.RPC{Command: req, RespChan: make(chan raft.RPCResponse, 1)}
		return
	}
	// Dial the local port. On failure, Raft's own timeout is the fallback.
	go func() { _ = t.TimeoutNow(id, raft.ServerAddress(id), req, new(raft.TimeoutNowResponse)) }() // bounded by the RPC timeout
}

// loopbackTransport is a single node's transport. It has no port or goroutine.
type loopbackTransport struct {
	addr raft.ServerAddress
	rpcs chan raft.RPC
}

var errNoPeers = errors.New("cannot contact other nodes in single-node mode")

func newLoopback(addr raft.ServerAddress) *loopbackTransport {
	return &loopbackTransport{addr: addr, rpcs: make(chan raft.RPC, 1)} // buffered so elect does not block
}

func (l *loopbackTransport) Consumer() <-chan raft.RPC          { return l.rpcs }
func (l *loopbackTransport) LocalAddr() raft.ServerAddress      { return l.addr }
func (l *loopbackTransport) SetHeartbeatHandler(func(raft.RPC)) {}

func (l *loopbackTransport) EncodePeer(_ raft.ServerID, addr raft.ServerAddress) []byte {
	return []byte(addr)
}

func (l *loopbackTransport) DecodePeer(b []byte) raft.ServerAddress { return raft.ServerAddress(b) }

func (l *loopbackTransport) AppendEntriesPipeline(raft.ServerID, raft.ServerAddress) (raft.AppendPipeline, error) {
	return nil, errNoPeers
}

func (l *loopbackTransport) AppendEntries(raft.ServerID, raft.ServerAddress, *raft.AppendEntriesRequest, *raft.AppendEntriesResponse) error {
	return errNoPeers
}

func (l *loopbackTransport) RequestVote(raft.ServerID, raft.ServerAddress, *raft.RequestVoteRequest, *raft.RequestVoteResponse) error {
	return errNoPeers
}

func (l *loopbackTransport) RequestPreVote(raft.ServerID, raft.ServerAddress, *raft.RequestPreVoteRequest, *raft.RequestPreVoteResponse) error {
	return errNoPeers
}

func (l *loopbackTransport) InstallSnapshot(raft.ServerID, raft.ServerAddress, *raft.InstallSnapshotRequest, *raft.InstallSnapshotResponse, io.Reader) error {
	return errNoPeers
}

func (l *loopbackTransport) TimeoutNow(raft.ServerID, raft.ServerAddress, *raft.TimeoutNowRequest, *raft.TimeoutNowResponse) error {
	return errNoPeers
}
