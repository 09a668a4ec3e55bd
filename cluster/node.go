package cluster

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// The keys of log lines.
const (
	keyError    = "error"
	keyFailures = "failures"
	keyIndex    = "index"
	keyLevel    = "level"
	keyOffset   = "offset"
	keyBound    = "bound"
	keyNodeID   = "node_id"
	keyPath     = "path"
	keyPeer     = "peer"
	keyReason   = "reason"
	keyTerm     = "term"
)

// Node is a member of the cluster: the one place where commands become entries
// of the log, and entries become state. Its methods are safe for concurrent use.
//
//	           ┌────────── log latched: probe, reopen ─────────┐
//	           ▼                                               │
//	Open ─▶ following ── elected, all applied ──▶ leading ─────┤
//	           ▲                                     │         │
//	           └────────── leadership lost ──────────┘         │
//	any ── an entry cannot be applied ──▶ parked               │
//	any ── Shutdown ──▶ closed  ◀──────────────────────────────┘
//
// A node outlives raft. The Raft library cannot go on after a failed write, and takes a fault
// of the disk for its own. So raft and the log are one [instance], which is closed after a fault
// and replaced by another, while callers wait.
//
// A command passes the parts in the order of the first fields: the batcher puts it into an entry,
// the instance commits the entry, the replica applies it, and the flusher writes what changed.
// The parts of a cluster of several come after them. On a lone node links is nil, and of those
// parts nothing runs.
type Node struct {
	cfg Setup
	log *slog.Logger

	batcher *batcher
	inst    atomic.Pointer[instance] // nil while the log is closed
	replica *replica
	flusher *flusher
	snaps   *snapshots
	clocks  *clocks

	session  atomic.Pointer[session] // that numbers this node's calls
	promised atomic.Uint64           // index that this node's callers were answered for

	health  health
	parking *parking
	waits   *waiting  // what it lacks to take part
	changes broadcast // role, leader, fault or parking changed

	supervisor *supervisor
	term       atomic.Uint64 // in which this node leads, or led last
	ledSince   atomic.Pointer[time.Time]
	rehearses  atomic.Bool // see Rehearse
	promoted   atomic.Bool // caches a negative result of awaitsPromotion
	skewed     atomic.Bool // its clock is off, as it found while leading

	links       *links // nil: a lone node without a port
	incarnation string // of the folder: a random name that tells two folders of one node ID apart
	founding    *founding
	follower    *follower
	commits     *commitNotifier
	contacts    *contacts
	membership  *membership

	life    context.Context //nolint:containedctx // ends with stop
	end     context.CancelFunc
	stop    chan struct{} // closed by Shutdown
	stopped chan struct{} // closed once all is closed
	once    sync.Once
	closed  error          // of closing; set before stopped is closed
	workers sync.WaitGroup // supervisor and flusher
	senders sync.WaitGroup
}

// newNode makes a node of which nothing runs yet.
func newNode(ctx context.Context, cfg Setup) *Node {
	n := &Node{
		cfg: cfg, log: cfg.Logger.With(slog.String(keyNodeID, cfg.ID)),
		clocks: &clocks{id: cfg.ID, wall: cfg.Clock},
		stop:   make(chan struct{}), stopped: make(chan struct{}),
	}
	n.life, n.end = context.WithCancel(context.WithoutCancel(ctx))
	n.parking, n.waits = newParking(n.log), &waiting{log: n.log}

	n.batcher, n.flusher, n.snaps = newBatcher(n), newFlusher(n), &snapshots{node: n}
	n.replica = &replica{cfg: &n.cfg, clocks: n.clocks, parking: n.parking, grown: n.flusher.changed}
	n.supervisor = newSupervisor(n)

	n.founding, n.follower = &founding{node: n}, &follower{node: n}
	n.commits = &commitNotifier{node: n, wakeup: newWakeup()}
	n.contacts, n.membership = newContacts(), &membership{node: n, busy: newLock()}
	return n
}

// Open loads the state from cfg.Storage, opens the log and starts to take part
// in the cluster; on an empty folder the node becomes a cluster of one. It does
// not wait for a leader, see [Node.Ready]. ctx bounds the opening alone.
//
// After an error the Storage is still the caller's.
// Errors: [ErrFolderInUse], [ErrDamaged], and [ErrNotMember] of a node of several.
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

	if err := n.take(); err != nil { //nolint:contextcheck // what it begins has the node's life
		return nil, err
	}
	n.workers.Go(n.flusher.run)
	n.batcher.start()
	return n, nil
}

// take begins to take part: at once, or in the background if the node first has to
// find the others.
func (n *Node) take() error {
	if n.cfg.Cluster == nil {
		return n.supervisor.start()
	}

	empty, err := n.founding.read()
	if err != nil {
		return err
	}
	if err := n.listen(); err != nil {
		return err
	}

	if empty {
		n.workers.Go(func() { n.supervisor.run(n.founding.begin()) })
	} else if err := n.supervisor.start(); err != nil {
		return errors.Join(err, n.links.close())
	}

	n.workers.Go(n.follower.run)
	return nil
}

// Shutdown stops taking calls, lets what is in flight end, writes what Storage
// lacks and closes raft, the log and Storage. It returns nil if nothing was lost
// or left behind. If ctx ends first, as it may when a disk hangs, closing goes on
// and a later Shutdown waits for it.
func (n *Node) Shutdown(ctx context.Context) error {
	n.once.Do(func() {
		close(n.stop)
		n.end()
		n.batcher.refuse(ErrClosed)
		go n.finish() // ends by closing stopped, which every Shutdown waits for
	})

	select {
	case <-n.stopped:
		return n.closed
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// finish closes the parts in the order in which they need each other: the supervisor closes raft
// and the log and still needs senders that wait for their entries; the last flush needs all that
// was applied.
func (n *Node) finish() {
	defer close(n.stopped)
	close(n.flusher.quit)
	n.workers.Wait()

	var unlinked error
	if n.links != nil {
		unlinked = n.links.close()
	}
	close(n.batcher.quit)
	n.senders.Wait()

	var flushed error
	if n.parking.err() == nil {
		flushed = n.flusher.flush()
	}
	n.flusher.lock() // a flush may be under way whose caller has gone
	n.closed = errors.Join(flushed, unlinked, n.cfg.Storage.Close())
	n.flusher.unlock()
	n.changes.send()
}

// ending reports whether the node ends or is parked.
func (n *Node) ending() bool { return n.down() != nil }

// down returns why the node does nothing any more, or nil.
func (n *Node) down() error {
	select {
	case <-n.stop:
		return ErrClosed
	default:
		return n.parking.err()
	}
}

// standDown ends leading; calls get err from now on.
func (n *Node) standDown(err error) {
	n.batcher.refuse(err)
	led := n.Leading()
	n.replica.lead(false, n.clocks.stop)
	if led {
		n.log.Info("no longer leading")
	}
	n.changes.send()
}

// unfit returns what callers get while log or Storage cannot be written. Callers on one
// node of several only wait until their calls can go to the node that leads then.
func (n *Node) unfit(fault *StorageError) error {
	if n.links != nil {
		return ErrNotLeader
	}
	return fault
}

// View calls look with the state under the read lock. The records it finds are
// immutable and may be kept; st itself must not be.
func (n *Node) View(look func(st *store.State)) {
	n.replica.mu.RLock()
	defer n.replica.mu.RUnlock()
	look(n.replica.state)
}

// Applied returns the log index that the state is at. It takes no lock.
func (n *Node) Applied() uint64 { return n.replica.applied.Load() }

// Now returns the wall and elapsed time, in ns, that the node would stamp as the
// leader now. On a node that does not lead elapsed is an estimate. It takes no
// lock, so that every hook may call it.
func (n *Node) Now() (wall, elapsed int64) { return n.clocks.now() }

// LeaderNow is [Node.Now] by the wall clock of the node that leads, as well as this one
// knows it. What is decided by the time of day has to use it: a follower's clock may be
// hours off, and nobody minds.
func (n *Node) LeaderNow() (wall, elapsed int64) {
	wall, elapsed = n.Now()
	if n.Leading() {
		return wall, elapsed
	}
	if r := n.batcher.leader(); r != nil {
		ahead, _ := r.clock.best()
		wall -= ahead
	}
	return wall, elapsed
}

// Kick asks for an entry soon, for what Prepare has to decide, even if no call
// waits for one. It does not block, and does nothing on a node that does not
// lead. Nothing is committed if Prepare adds nothing. Every hook may call it.
func (n *Node) Kick() { n.batcher.ask() }

// Flush brings Storage up to what is applied now.
// Errors: [ErrStorage], [ErrParked], and that of ctx.
func (n *Node) Flush(ctx context.Context) error { return n.flusher.upTo(ctx, n.Applied()) }

// Parked returns a channel that is closed once the node has stopped for good. [Node.Status]
// says why.
func (n *Node) Parked() <-chan struct{} { return n.parking.parked }
