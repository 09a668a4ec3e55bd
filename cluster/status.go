package cluster

import (
	"context"

	"github.com/hashicorp/raft"

	"github.com/escapement-go/scheduler/internal/message"
)

// Role is what a node is in its cluster.
type Role uint8

// The roles.
const (
	Down      Role = iota // raft does not run: the log has failed, or the node is parked or closed
	Follower              //
	Candidate             //
	Elected               // won an election, entries of earlier leaders are being applied
	Leader                // proposes
)

var roleNames = [...]string{"down", "follower", "candidate", "elected", "leader"}

// String returns the role's word.
func (r Role) String() string {
	if int(r) < len(roleNames) {
		return roleNames[r]
	}
	return "unknown"
}

// Status is a picture of a node.
type Status struct {
	ID        string
	Role      Role
	LeaderID  string // "" if none is known
	Term      uint64
	Applied   uint64 // index of the state
	Last      uint64 // index of the log's end
	Flushed   uint64 // index of Storage
	Unflushed int    // rows that Storage lacks
	Waiting   int    // calls that wait for an entry
	InFlight  int    // entries on their way
	Fault     error  // why the log or Storage cannot be written, the first reason; nil once they could for 5 s
	Waits     string // what the node waits for to take part: the others, to be let in, the leader; "" if it does
	Skewed    bool   // as the leader it found its wall clock to be off the others'
	Parked    error  // why the node has stopped for good; nil if it has not
}

// Status returns a picture of the node. Its fields may be an instant apart.
func (n *Node) Status() Status {
	s := Status{
		ID: n.cfg.ID, Applied: n.Applied(), Flushed: n.flusher.position().index,
		Unflushed: int(n.flusher.rows.Load()), Skewed: n.skewed.Load(), Parked: n.parking.err(),
	}
	s.Waiting, s.InFlight = n.batcher.load()
	s.LeaderID, _ = n.leader()
	if !n.Leading() {
		s.Waits = n.waits.now()
		if s.Waits == "" && s.LeaderID != "" && s.LeaderID != s.ID && !n.ending() && n.awaitsPromotion() {
			s.Waits = message.AwaitingPromotion
		}
	}
	if fault := n.health.fault(); fault != nil { // a nil pointer would be an error
		s.Fault = fault
	}

	if inst := n.inst.Load(); inst != nil {
		s.Term, s.Last = inst.raft.CurrentTerm(), inst.raft.LastIndex()
		s.Role = n.role(inst)
	}
	return s
}

func (n *Node) role(inst *instance) Role {
	if inst.guard.dead.Load() {
		return Down // whatever raft says, which may wait for a disk that hangs
	}

	switch inst.raft.State() {
	case raft.Follower:
		return Follower
	case raft.Candidate:
		return Candidate
	case raft.Leader:
		if n.Leading() {
			return Leader
		}
		return Elected
	default:
		return Down
	}
}

// Term returns the term in which the node leads, or led last; 0 if it never did.
func (n *Node) Term() uint64 { return n.term.Load() }

// Leading reports whether the node leads: whether it takes proposals.
func (n *Node) Leading() bool { return n.replica.leading.Load() }

// leader returns who leads and where it is, as far as known.
func (n *Node) leader() (id, address string) {
	if inst := n.inst.Load(); inst != nil && !inst.guard.dead.Load() {
		_, leader := inst.raft.LeaderWithID()
		id = string(leader)
	}
	if said := n.follower.said.Load(); id == "" && said != nil && n.health.fault() != nil {
		id = *said // a raft that was just opened again has not heard yet
	}

	if id == "" || n.links == nil {
		return id, ""
	}
	return id, n.links.lookUp(id) // the asker may know more
}

// hears reports whether raft can learn who leads. It cannot while the log fails or hangs;
// then the follower asks the others.
func (n *Node) hears() bool {
	inst := n.inst.Load()
	return inst != nil && !inst.guard.dead.Load()
}

// Ready blocks until a leader is known, the node has applied the entries it
// knows to be committed and, unless it is an observer, it is a voter. It
// returns [ErrParked], [ErrClosed] or the error of ctx.
func (n *Node) Ready(ctx context.Context) error {
	for {
		changed := n.changes.wait()
		if err := n.down(); err != nil {
			return err
		}
		if n.Leading() || n.follows() && !n.awaitsPromotion() {
			return nil
		}
		if err := pause(ctx, changed); err != nil {
			return err
		}
	}
}

// follows reports whether another node leads and the state has all that was
// committed here.
func (n *Node) follows() bool {
	inst := n.inst.Load()
	if inst == nil || inst.raft.State() != raft.Follower {
		return false
	}
	_, leader := inst.raft.LeaderWithID()
	return leader != "" && string(leader) != n.cfg.ID && n.replica.has(inst.guard.inner, inst.raft.CommitIndex())
}
