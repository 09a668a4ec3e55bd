package cluster

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// instance is one life of raft over one opening of the log. A log that has
// latched ends it; the node goes on with another.
type instance struct {
	raft    *raft.Raft
	guard   *guard
	trans   *transport
	leaders chan raft.Observation // 1: the leader changed, see raft.LeaderWithID
	watch   *raft.Observer
	asked   *usage         // what raft has been asked for and has not answered
	notices sync.WaitGroup // of commits, that are being sent
}

// members returns who is in the cluster by raft's log, committed or not.
func (inst *instance) members() raft.Configuration {
	return inst.raft.GetConfiguration().Configuration()
}

// latestMembers returns the configuration of the running instance, if any.
func (n *Node) latestMembers() raft.Configuration {
	if inst := n.inst.Load(); inst != nil {
		return inst.members()
	}
	return raft.Configuration{}
}

// await asks raft for something and waits for the answer until ctx ends, or the log
// latches: a raft that waits for the disk answers nothing. Nor does it answer what it is
// asked for while it shuts down; so that waits for this.
func (inst *instance) await(ctx context.Context, ask func() raft.Future) error {
	if !inst.asked.begin() {
		return raft.ErrRaftShutdown
	}
	answer := make(chan error, 1) // 1: raft's answer is taken even if nobody waits
	go func() {                   // ends with raft's answer, which stop awaits
		defer inst.asked.end()
		answer <- ask().Error()
	}()

	select {
	case err := <-answer:
		return err
	case <-inst.guard.faulted:
		return errPoisoned
	case <-ctx.Done():
		return ctx.Err()
	}
}

// stop ends raft, once nothing is in flight. Connections of a node of several are cut first: a
// frozen peer would hold up all that follows.
func (inst *instance) stop(several bool) {
	if several {
		_ = inst.trans.Close() // it cannot fail
	}
	<-inst.asked.close()
	inst.notices.Wait()

	inst.raft.DeregisterObserver(inst.watch)
	_ = inst.raft.Shutdown().Error() // it cannot fail
}

// startRaft checks that the log fits the state, and starts raft on it.
func (n *Node) startRaft(log LogStore) (inst *instance, err error) {
	g, err := newGuard(log, n.cfg.TrailingBytes)
	if err != nil {
		return nil, err
	}
	at := n.flusher.position()
	if err := g.check(at, n.Applied()); err != nil {
		return nil, err
	}

	trans := &transport{guard: g, lease: n.cfg.Lease, applied: n.Applied, members: n.latestMembers, done: make(chan struct{})}
	defer func() { // raft panics on what it cannot read or write
		if r := recover(); r != nil {
			inst, err = nil, fmt.Errorf("%w: start raft: %v", ErrDamaged, r)
		}
		if err != nil {
			_ = trans.Close() // it cannot fail; it has a goroutine
		}
		if cause := errors.Join(g.failed(), g.unread); err != nil && cause != nil {
			err = fmt.Errorf("start raft: %w", cause)
		}
	}()
	if n.links == nil {
		trans.Transport = newLoopback(raft.ServerAddress(n.cfg.ID))
	} else {
		trans.Transport = n.links.raftTransport()
	}

	if at.index == 0 {
		if err := n.bootstrap(g); err != nil {
			return nil, err
		}
	}
	r, err := raft.NewRaft(raftConfig(&n.cfg, n.log), &fsm{n, g}, g, g, n.snaps, trans)
	if err != nil {
		return nil, fmt.Errorf("start raft: %w", err)
	}

	// What is not committed may be gone before raft has told its replicators.
	expects := func(index uint64) bool { return index > r.AppliedIndex() && index <= r.CommitIndex() }
	g.expects.Store(&expects)

	members := r.GetConfiguration().Configuration()
	if err := fits(members, n.cfg.ID, n.links != nil); err != nil {
		_ = r.Shutdown().Error() // it cannot fail
		return nil, err
	}
	inst = &instance{raft: r, guard: g, trans: trans, leaders: make(chan raft.Observation, 1), asked: newUsage()}
	inst.observe()
	if soleVoter(members, n.cfg.ID) {
		trans.elect(raft.ServerID(n.cfg.ID))
	}
	return inst, nil
}

// observe has raft say when the leader changes.
func (inst *instance) observe() {
	inst.watch = raft.NewObserver(inst.leaders, false, func(o *raft.Observation) bool {
		_, ok := o.Data.(raft.LeaderObservation)
		return ok
	})
	inst.raft.RegisterObserver(inst.watch)
}

// fits reports whether the node of an ID, one of several or a lone one, can be one of those that
// the log knows.
func fits(members raft.Configuration, id string, several bool) error {
	switch {
	case several && len(members.Servers) == 0: // they will come from a leader
		return nil
	case !several && !isMember(members, id):
		return damaged("the files are not of one node: this is %q, and the log belongs to %s", id, names(members))
	case !isMember(members, id):
		return fmt.Errorf("%w: %q was taken out of the cluster of %s, and can come back with an empty folder", ErrNotMember, id, names(members))
	case !several && len(members.Servers) > 1:
		return fmt.Errorf("%w: the folder belongs to a node of %s, and there is no configuration of a cluster: without the others only a restored backup works",
			ErrConflict, names(members))
	}
	return nil
}

// names lists the nodes of a configuration.
func names(members raft.Configuration) string {
	var ids []string
	for _, s := range members.Servers {
		ids = append(ids, string(s.ID))
	}
	return strings.Join(ids, ", ")
}

// bootstrap gives an empty log its first configuration: a lone node itself, one
// that founds a cluster all the founders. Others get theirs from a leader.
func (n *Node) bootstrap(g *guard) error {
	last, err := g.LastIndex()
	if err != nil {
		return damaged("look for a log: %v", err)
	}
	if last > 0 || n.links != nil && len(n.founding.founders) == 0 {
		return nil
	}

	members := []string{n.cfg.ID}
	if n.links != nil {
		members = members[:0]
		for _, f := range n.founding.founders {
			members = append(members, f.ID)
		}
		if err := n.founding.keep(g.inner); err != nil {
			return err
		}
	}
	return g.bootstrap(members)
}

// bootstrap writes the first entry of a log, with its members.
//
// It does what raft.BootstrapCluster does, which would refuse to go on where a crash
// has ended it after the first of its two writes.
func (g *guard) bootstrap(members []string) error {
	term, err := g.GetUint64(termKey)
	if err != nil && !isNotFound(err) {
		return damaged("read term of the log: %v", err)
	}
	if term == 0 {
		term = 1
		if err := g.SetUint64(termKey, term); err != nil {
			return fmt.Errorf("bootstrap: %w", err)
		}
	}

	var first raft.Configuration
	for _, id := range members {
		first.Servers = append(first.Servers, raft.Server{ID: raft.ServerID(id), Address: raft.ServerAddress(id), Suffrage: raft.Voter})
	}
	entry := &raft.Log{Index: 1, Term: term, Type: raft.LogConfiguration, Data: raft.EncodeConfiguration(first)}
	if err := g.StoreLog(entry); err != nil {
		return fmt.Errorf("bootstrap: %w", err)
	}
	return nil
}

func raftConfig(cfg *Setup, log *slog.Logger) *raft.Config {
	c := raft.DefaultConfig()
	c.LocalID = raft.ServerID(cfg.ID)
	c.HeartbeatTimeout = cfg.Heartbeat
	c.ElectionTimeout = cfg.Election
	c.LeaderLeaseTimeout = cfg.Lease
	c.Logger = newRaftLogger(log)
	c.NoLegacyTelemetry = true
	c.MaxAppendEntries = 16 // an entry of ours holds a batch
	c.ShutdownOnRemove = false

	// Storage is the snapshot, and the flusher truncates the log: raft does
	// neither by itself.
	c.NoSnapshotRestoreOnStart = true
	c.SnapshotInterval = 365 * 24 * time.Hour
	c.SnapshotThreshold = math.MaxUint64
	c.TrailingLogs = math.MaxUint64
	return c
}
