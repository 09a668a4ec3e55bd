package cluster

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler/internal/chansync"
	"github.com/escapement-go/scheduler/internal/dirlock"
	"github.com/escapement-go/scheduler/internal/storebridge"
	"github.com/escapement-go/scheduler/store"
)

const (
	keyAddress  = "address"
	keyError    = "error"
	keyFailures = "failures"
	keyIndex    = "index"
	keyLevel    = "format_level"
	keyOffset   = "offset"
	keyBound    = "bound"
	keyNodeID   = "node_id"
	keyPath     = "path"
	keyPeer     = "peer"
	keyReason   = "reason"
	keyReviewed = "reviewed"
	keyTerm     = "term"
)

// Node is a cluster member. It commits commands to the Raft log and applies them to
// the state. Its methods are safe for concurrent use.
//
//	           ┌─── log fault: probe disk, reopen ───┐
//	           ▼                                     │
//	Open ─▶ following ── elected, all applied ──▶ leading
//	           ▲                                     │
//	           └────────── leadership lost ──────────┘
//	any ── an entry cannot be applied ──▶ halted permanently ([Node.Parked])
//	any ── Shutdown ──▶ closed
//
// The Raft library cannot recover from a failed write, so after a disk fault the
// node reopens the log and restarts Raft while callers wait.
//
// A command is batched, committed by Raft, applied to the state and then flushed to
// storage. A single node runs no networking components.
type Node struct {
	cfg Setup
	log *slog.Logger

	batcher   *commandBatcher
	inst      atomic.Pointer[raftInstance] // nil while the log is closed
	replica   *replica
	flusher   *stateFlusher
	snapshots *snapshotStore
	clocks    *clusterClock

	session    atomic.Pointer[proposalSequencer] // deduplicates this node's calls
	ackedIndex atomic.Uint64                     // highest index acknowledged for forwarded calls

	dirLock      *dirlock.Lock // of cfg.Storage; may be nil
	health       diskHealth
	logDamage    atomic.Pointer[logDamageReport]
	haltState    *nodeHaltState
	availability *nodeAvailabilityTracker // why the node is unavailable
	changes      chansync.Broadcast       // role, leader, fault or halt state changed

	supervisor  *raftSupervisor
	term        atomic.Uint64 // current or last term as leader
	leaderSince atomic.Pointer[time.Time]
	replaying   atomic.Bool // see Rehearse
	promoted    atomic.Bool // caches a negative result of awaitsPromotion
	skewed      atomic.Bool // clock skew was detected while leading

	conns        *connManager // nil on a single node
	incarnation  string       // random ID of the data directory
	bootstrapper *bootstrapper
	connector    *leaderConnector
	commits      *followerCommitNotifier
	peerStatuses *peerStatusTracker
	starvation   starvationTracker
	diverged     sync.Map // set of dataDirectory; see divergedFrom
	reachability reachabilityTracker
	lag          atomic.Pointer[lagTimer] // as a follower
	membership   *membershipManager

	replacedClusters []string // see FenceCluster
	durableHaltOnce  sync.Once
	fenceOnce        sync.Once

	ctx          context.Context //nolint:containedctx // canceled by Shutdown
	cancel       context.CancelFunc
	stop         chan struct{} // closed by Shutdown
	stopped      chan struct{} // closed when shutdown is complete
	shutdownOnce sync.Once
	closeErr     error          // set before stopped is closed
	workers      sync.WaitGroup // background goroutines other than senders
	senders      sync.WaitGroup
}

func newNode(ctx context.Context, cfg Setup) *Node {
	n := &Node{
		cfg: cfg, log: cfg.Logger.With(slog.String(keyNodeID, cfg.ID)),
		clocks: &clusterClock{id: cfg.ID, wall: cfg.Clock},
		stop:   make(chan struct{}), stopped: make(chan struct{}),
	}
	n.ctx, n.cancel = context.WithCancel(context.WithoutCancel(ctx))
	n.haltState, n.availability = newNodeHaltState(n.log), &nodeAvailabilityTracker{log: n.log}

	n.batcher, n.flusher, n.snapshots = newCommandBatcher(n), newStateFlusher(n), &snapshotStore{node: n}
	n.replica = &replica{cfg: &n.cfg, clocks: n.clocks, parking: n.haltState, onChange: n.flusher.noteChange}
	n.supervisor = newRaftSupervisor(n)
	if bolt := storebridge.Bolt[dirlock.Lock](cfg.Storage); bolt != nil {
		n.dirLock = bolt.DirLock
	}

	n.bootstrapper, n.connector = &bootstrapper{node: n}, &leaderConnector{node: n}
	n.commits = &followerCommitNotifier{node: n, wakeup: make(chan struct{}, 1)}
	n.peerStatuses, n.membership = newPeerStatusTracker(), &membershipManager{node: n, busy: chansync.NewMutex()}
	return n
}

// Open loads the state from cfg.Storage, opens the log and starts the node. It does
// not wait for a leader; see [Node.Ready]. ctx applies only to the call.
//
// Errors include [ErrFolderInUse], [ErrDamaged] and [ErrNotMember]. On error the
// caller still owns Storage.
func Open(ctx context.Context, cfg Setup) (*Node, error) {
	cfg, err := cfg.withDefaults()
	if err != nil {
		return nil, err
	}

	n := newNode(ctx, cfg)
	if cfg.Cluster != nil {
		if err := cfg.Cluster.resolveSecret(n.log); err != nil {
			return nil, err
		}
	}
	if err := n.loadFences(); err != nil {
		return nil, err
	}
	if err := n.checkNotHalted(); err != nil {
		return nil, err
	}
	if err := n.flusher.load(); err != nil {
		return nil, err
	}
	if err := n.trimLegacyLog(); err != nil {
		return nil, err
	}
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	if cfg.Opened != nil {
		cfg.Opened(n)
	}

	if cfg.Cluster == nil { // a cluster node must poll its peers first
		if _, err := n.beforeBootstrap(ctx); err != nil {
			return nil, err
		}
	}
	if err := n.start(); err != nil { //nolint:contextcheck // background work uses the node's context
		return nil, err
	}
	n.workers.Go(n.flusher.run)
	n.workers.Go(n.watchOwner)
	n.batcher.start()
	return n, nil
}

// start starts Raft, in the background if the node must first discover its peers.
func (n *Node) start() error {
	if n.cfg.Cluster == nil {
		return n.supervisor.start()
	}

	empty, err := n.bootstrapper.loadState()
	if err != nil {
		return err
	}
	if err := n.listen(); err != nil {
		return err
	}

	if empty {
		n.workers.Go(func() { n.supervisor.run(n.bootstrapper.bootstrapOrJoin()) })
	} else if err := n.supervisor.start(); err != nil {
		return errors.Join(err, n.conns.close())
	}

	n.workers.Go(n.connector.run)
	n.workers.Go(n.conns.maintainContacts)
	n.workers.Go(n.watchDivergence)
	return nil
}

// Shutdown rejects new calls, waits for those in flight, flushes the state, and
// closes Raft, the log and Storage. It returns nil if nothing was lost. If ctx is
// done first, shutdown continues in the background and a later call waits for it.
func (n *Node) Shutdown(ctx context.Context) error {
	n.shutdownOnce.Do(func() {
		close(n.stop)
		n.cancel()
		n.batcher.reject(ErrClosed)
		go n.completeShutdown() // closes stopped
	})

	select {
	case <-n.stopped:
		return n.closeErr
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// completeShutdown stops the node's goroutines and closes Storage. The goroutines
// that submit batches stop after Raft, so they can collect its last results. The
// final flush follows, so that every applied entry is stored.
func (n *Node) completeShutdown() {
	defer close(n.stopped)
	close(n.flusher.quit)
	n.workers.Wait()

	var connErr error
	if n.conns != nil {
		connErr = n.conns.close()
	}
	close(n.batcher.quit)
	n.senders.Wait()

	var flushErr error
	if n.haltState.err() == nil {
		flushErr = n.flusher.flush()
	}
	n.flusher.lock() // an abandoned flush may still be running
	n.closeErr = errors.Join(flushErr, connErr, n.cfg.Storage.Close())
	n.flusher.unlock()
	n.changes.Send()
}

// stopping reports whether the node was shut down or halted by a fatal error.
func (n *Node) stopping() bool { return n.stopErr() != nil }

func (n *Node) stopErr() error {
	if chansync.IsClosed(n.stop) {
		return ErrClosed
	}
	return n.haltState.err()
}

// stepDown ends local leadership and rejects calls with err.
func (n *Node) stepDown(err error) {
	n.batcher.reject(err)
	wasLeader := n.Leading()
	n.replica.setLeading(false, n.clocks.stop)
	if wasLeader {
		n.log.Info("stepped down as leader")
	}
	n.changes.Send()
}

// storageRejection returns the error for calls during a disk fault. In a cluster it
// is ErrNotLeader, so callers retry on the next leader. A halted node returns ErrParked.
func (n *Node) storageRejection(fault *StorageError) error {
	if err := n.haltState.err(); err != nil { // unlike the fault, a halt is permanent
		return err
	}
	if n.conns != nil {
		return ErrNotLeader
	}
	return fault
}

// View calls fn under the state's read lock. fn may retain records, which are
// immutable, but not st.
func (n *Node) View(fn func(st *store.State)) {
	n.replica.mu.RLock()
	defer n.replica.mu.RUnlock()
	fn(n.replica.state)
}

// Applied returns the last applied log index. It takes no lock. An entry counts once
// its OnApply hook has returned.
func (n *Node) Applied() uint64 { return n.replica.applied.Load() }

// Now returns the node's wall time and the cluster's monotonic time, in ns. On a
// follower, the latter is an estimate. It takes no lock and is safe to call from hooks.
func (n *Node) Now() (wall, elapsed int64) { return n.clocks.now() }

// LeaderNow returns an estimate of the leader's wall time, in Unix nanoseconds. Use it
// for time-of-day decisions, since a follower's own clock may be arbitrarily wrong.
// elapsed is the cluster's monotonic time in nanoseconds, as in [Node.Now].
func (n *Node) LeaderNow() (wall, elapsed int64) {
	wall, elapsed = n.Now()
	if n.Leading() {
		return wall, elapsed
	}
	if r := n.batcher.leaderConn(); r != nil {
		ahead, _ := r.clock.best()
		wall -= ahead
	}
	return wall, elapsed
}

// Kick lets the [Setup].Prepare callback add commands to the Raft log even when the
// leader has nothing else to write. If Prepare adds none, nothing is committed. Kick
// never blocks, does nothing on a follower, and is safe to call from Setup's callbacks.
func (n *Node) Kick() { n.batcher.kick() }

// Flush writes all applied changes to Storage. It returns [ErrStorage], [ErrParked]
// or the error of ctx on failure.
func (n *Node) Flush(ctx context.Context) error {
	return n.flusher.flushThrough(ctx, n.replica.visibleIndex())
}

// Parked returns a channel that is closed when the node permanently stops applying
// entries. [Node.Status] reports the cause.
func (n *Node) Parked() <-chan struct{} { return n.haltState.halted }
