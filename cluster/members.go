package cluster

import (
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/escapement-go/scheduler/store"
)

// peerStatusTracker holds the latest status that the leader received from each peer.
type peerStatusTracker struct {
	mu   sync.Mutex // guards byID
	byID map[string]lastPeerStatus

	silent map[string]bool // nodes logged as unreachable; used only by autopilot
}

type lastPeerStatus struct {
	status        peerStatus
	at            time.Time
	leaderApplied uint64 // the leader's applied index when status arrived
	lag           lagTimer
}

// contactTimeout is how long a node counts as alive after its last status.
const contactTimeout = 3 * time.Second

func newPeerStatusTracker() *peerStatusTracker {
	return &peerStatusTracker{byID: make(map[string]lastPeerStatus)}
}

func (t *peerStatusTracker) record(id string, s *peerStatus, leaderApplied uint64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	now, lag := time.Now(), t.byID[id].lag
	lag.sample(s.Applied, leaderApplied, now)
	t.byID[id] = lastPeerStatus{*s, now, leaderApplied, lag}
}

func (t *peerStatusTracker) reset() {
	t.mu.Lock()
	defer t.mu.Unlock()
	clear(t.byID)
}

func (t *peerStatusTracker) last(id string) (lastPeerStatus, bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	last, ok := t.byID[id]
	return last, ok
}

// recent returns a node's last status and whether it arrived within contactTimeout.
func (t *peerStatusTracker) recent(id string) (peerStatus, bool) {
	last, ok := t.last(id)
	return last.status, ok && time.Since(last.at) < contactTimeout
}

// caughtUp reports whether a node has applied enough of the log to become a voter.
// It compares the node's last reported index with the leader's index at the time of
// that report. Against the current index, a node would always seem behind under load.
func (t *peerStatusTracker) caughtUp(id string, log *logSizeEstimator) bool {
	last, _ := t.last(id)
	return last.status.Applied > 0 && last.status.Applied+maxPromotionLag >= last.leaderApplied &&
		log.bytesBetween(last.status.Applied, last.leaderApplied) <= maxPromotionBytes
}

// Member is one node's view of a cluster member.
type Member struct {
	ID       string
	Address  string // "" if unknown
	Voter    bool   // promotion is committed; an observer is never promoted
	Observer bool
	Leader   bool

	// Only the leader fills in these fields for other nodes.
	Contact time.Duration // time since last contact; negative if never
	Applied uint64        // last applied index
	Offset  time.Duration // member's wall clock minus the leader's
	Error   time.Duration // error margin of Offset; 0 if Offset is unknown
	Drift   float64       // rate of change of Offset, s/s; 0 in the first minute
	Silent  time.Duration // time out of contact; 0 while reachable
}

// Members returns the cluster's members, sorted by ID.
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
		if n.conns != nil {
			m.Address = n.conns.preferredAddress(m.ID)
		}

		switch last, ok := n.peerStatuses.last(m.ID); {
		case m.ID == n.cfg.ID:
			m.Contact, m.Applied = 0, n.Applied()
		case ok && n.Leading():
			m.Contact, m.Applied = time.Since(last.at), last.status.Applied
			m.Offset, m.Error, m.Drift = time.Duration(last.status.Offset), time.Duration(last.status.Error), last.status.Drift
		}
		if n.Leading() {
			m.Silent = n.outOfContactFor(m.ID)
		}
		list = append(list, m)
	}
	slices.SortFunc(list, func(a, b Member) int { return strings.Compare(a.ID, b.ID) })
	return list
}

// outOfContactFor returns how long a peer has been unreachable, or 0. Call it only
// on the leader.
func (n *Node) outOfContactFor(id string) time.Duration {
	since := *n.leaderSince.Load()
	if last, ok := n.peerStatuses.last(id); ok {
		since = last.at
	}
	if d := time.Since(since); id != n.cfg.ID && d > contactTimeout {
		return d
	}
	return 0
}

func (n *Node) localRecord() store.NodeRecord {
	return store.NodeRecord{
		ID: n.cfg.ID, Incarnation: n.incarnation, Address: n.conns.address, Level: n.cfg.MaxLevel, Observer: n.cfg.Cluster.Observer,
	}
}
