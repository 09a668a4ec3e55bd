package cluster

import (
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/escapement-go/scheduler/store"
)

// contacts are what this node has heard of the others lately. Only a leader hears from them.
type contacts struct {
	mu    sync.Mutex // guards heard
	heard map[string]contact

	silent map[string]bool // whom the log last said to be out of contact; the caretaker's
}

type contact struct {
	status        peerStatus
	at            time.Time
	leaderApplied uint64 // the leader's applied index when status arrived
}

// fresh is how long after its last word a node counts as alive.
const fresh = 3 * time.Second

func newContacts() *contacts { return &contacts{heard: make(map[string]contact)} }

// hear takes in the status of a node.
func (c *contacts) hear(id string, s *peerStatus, leaderApplied uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.heard[id] = contact{*s, time.Now(), leaderApplied}
}

func (c *contacts) forget() {
	c.mu.Lock()
	defer c.mu.Unlock()
	clear(c.heard)
}

// of returns the last word of a node.
func (c *contacts) of(id string) (contact, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	last, ok := c.heard[id]
	return last, ok
}

// recent returns the last word of a node that is fresh.
func (c *contacts) recent(id string) (peerStatus, bool) {
	last, ok := c.of(id)
	return last.status, ok && time.Since(last.at) < fresh
}

// caughtUp reports whether a node was within maxPromotionLag entries of the
// leader when it last reported. Comparing with the leader's current index would
// never promote a node while the log grows quickly.
func (c *contacts) caughtUp(id string) bool {
	last, _ := c.of(id)
	return last.status.Applied > 0 && last.status.Applied+maxPromotionLag >= last.leaderApplied
}

// Member is a node of the cluster as another node knows it.
type Member struct {
	ID       string
	Address  string // "" if unknown
	Voter    bool   // for sure: false while it catches up, and for an observer
	Observer bool
	Leader   bool

	// The following is known to the leader alone, of the others.
	Contact time.Duration // since it was last heard of; negative if it never was
	Applied uint64        // index of its state
	Offset  time.Duration // its wall clock less the leader's
	Error   time.Duration // by how much Offset may be off; 0 if it is unknown
	Drift   float64       // how fast Offset grows, s/s; 0 in the first minute
	Silent  time.Duration // for how long the leader has not heard of it; 0 while it does
}

// Members returns who is in the cluster, by ID.
func (n *Node) Members() []Member {
	inst := n.inst.Load()
	if inst == nil {
		return nil
	}

	leader, _ := n.leader()
	meta, voters := n.replica.meta(), n.replica.voters()
	var list []Member
	for _, s := range inst.members().Servers {
		m := Member{ID: string(s.ID), Voter: s.Suffrage == raft.Voter && voters[string(s.ID)], Leader: string(s.ID) == leader, Contact: -1}
		rec, _ := meta.Node(m.ID)
		m.Observer = rec.Observer
		if n.links != nil {
			m.Address = n.links.lookUp(m.ID)
		}

		switch last, ok := n.contacts.of(m.ID); {
		case m.ID == n.cfg.ID:
			m.Contact, m.Applied = 0, n.Applied()
		case ok && n.Leading():
			m.Contact, m.Applied = time.Since(last.at), last.status.Applied
			m.Offset, m.Error, m.Drift = time.Duration(last.status.Offset), time.Duration(last.status.Error), last.status.Drift
		}
		if n.Leading() {
			m.Silent = n.silence(m.ID)
		}
		list = append(list, m)
	}
	slices.SortFunc(list, func(a, b Member) int { return strings.Compare(a.ID, b.ID) })
	return list
}

// silence returns for how long this node, which leads, has not heard of another one; 0 while it does.
func (n *Node) silence(id string) time.Duration {
	since := *n.ledSince.Load()
	if last, ok := n.contacts.of(id); ok {
		since = last.at
	}
	if d := time.Since(since); id != n.cfg.ID && d > fresh {
		return d
	}
	return 0
}

// record is what the cluster is to know of this node.
func (n *Node) record() store.NodeRecord {
	return store.NodeRecord{
		ID: n.cfg.ID, Incarnation: n.incarnation, Address: n.links.address, Level: n.cfg.MaxLevel, Observer: n.cfg.Cluster.Observer,
	}
}
