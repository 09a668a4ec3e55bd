package node

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/backup"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/store"
)

// Health says how a node is.
type Health struct {
	Node, Role, Leader string
	LeaderSince        time.Time
	OK                 bool // calls are accepted and runs are executed
	Volatile           bool // everything is in memory
	Applied            uint64
	Level              int
	Reasons            []string // what is wrong or unusual, a sentence each
	Backup             backup.Status
	Pressure           string // yellow, red; "" if every call is taken
}

// roles are the values of Health's role. A node that has won its election counts as a candidate until it has applied all earlier entries.
var roles = map[cluster.Role]string{
	cluster.Down: "stopped", cluster.Follower: "follower", cluster.Candidate: "candidate", cluster.Elected: "candidate", cluster.Leader: "leader",
}

// A reign is the time of one leader, as this node sees it.
type reign struct {
	leader string // "" if none is known
	since  time.Time
}

// Health reports how the node is. It may be called at any time.
func (n *Node) Health() Health {
	h, works := n.outline()
	if !works {
		return h
	}
	st := n.Replica.raft.Status()

	if n.Replica.past {
		h.Role, h.Applied = "past", st.Applied
		h.Reasons = []string{fmt.Sprintf(message.HistoricalView, n.Replica.clock.Now().UTC().Format(time.RFC3339))}
		return h
	}

	h.Role, h.Leader, h.Applied, h.Volatile = roles[st.Role], st.LeaderID, st.Applied, n.cfg.Dir == ""
	if r := n.reign.Load(); r != nil && r.leader == h.Leader && h.Leader != "" {
		h.LeaderSince = r.since
	}
	var doubt bool
	n.Replica.View(func(st *store.State) {
		m := st.Meta()
		h.Level, doubt = int(m.Level), m.Leap != nil
	})

	h.Reasons = append(h.Reasons, unable(st)...)
	h.OK = len(h.Reasons) == 0

	if doubt {
		h.Reasons = append(h.Reasons, message.ClockUnverified)
	}
	if r := n.pressure.look(); r != nil {
		h.Pressure = r.level.String()
		takes := message.SheddingLow
		if r.level == red {
			takes = message.SheddingAll
		}
		h.Reasons = append(h.Reasons, fmt.Sprintf(message.Backpressure, r.why, takes))
	}
	h.Reasons = append(h.Reasons, lost(n.Replica.raft.Members())...)
	if n.cfg.Undeclared != nil {
		h.Reasons = append(h.Reasons, n.cfg.Undeclared()...)
	}
	var backupReasons []string
	h.Backup, backupReasons = n.backups.Status()
	h.Reasons = slices.Concat(h.Reasons, backupReasons, n.beside.reasons(), n.host.stuck(), n.diagnostics.waiting())
	n.others.Range(func(_, say any) bool {
		h.Reasons = append(h.Reasons, say.(func() []string)()...)
		return true
	})
	return h
}

// unable says what keeps a node from its work.
func unable(st cluster.Status) (reasons []string) {
	if st.Parked != nil {
		reasons = append(reasons, fmt.Sprintf(message.ApplyStopped, st.Parked.Error()))
	}
	if st.Fault != nil {
		reasons = append(reasons, fmt.Sprintf(message.DiskUnwritable, st.Fault.Error()))
	} else if st.LeaderID == "" { // after a fault raft is opened again, and knows no leader meanwhile
		reasons = append(reasons, message.NoLeader)
	}
	if st.Waits != "" {
		reasons = append(reasons, fmt.Sprintf(message.NodeWaiting, st.Waits))
	}
	if st.Skewed {
		reasons = append(reasons, message.ClockSkewed)
	}
	return reasons
}

// lost says which voters the leader has not heard of for a while, and what that means.
func lost(members []cluster.Member) (reasons []string) {
	const while = 10 * time.Second // a deploy restarts nodes

	members = slices.DeleteFunc(members, func(m cluster.Member) bool { return !m.Voter }) // without the others all goes on
	spare := (len(members) - 1) / 2
	for _, m := range members {
		if m.Silent >= while {
			spare--
			reasons = append(reasons, fmt.Sprintf(message.NodeUnreachable, m.ID, time.Now().Add(-m.Silent).UTC().Format("2006-01-02 15:04:05 MST")))
		}
	}
	for i := range reasons {
		if spare <= 0 {
			reasons[i] += "; " + message.QuorumAtRisk
		}
	}
	return reasons
}

// Also has Health say also what f returns, until the returned function is called. f must not wait.
func (n *Node) Also(f func() []string) (end func()) {
	key := new(byte)
	n.others.Store(key, f)
	return func() { n.others.Delete(key) }
}

// outline returns what Health can say by the phase that a node is in. It reports whether the node works: then there is more to
// say.
func (n *Node) outline() (h Health, works bool) {
	phase, step := n.life.status()
	id, raft := n.Replica.identity()
	select {
	case <-n.life.ready:
		works = phase != stopped
	default:
	}
	if works || phase == idle || phase == stopped { // else the start settles it just now
		h.Node = id
	}

	h.Role = "stopped"
	switch phase {
	case idle:
		h.Reasons = []string{message.NodeNotStarted}
	case starting:
		h.Role, h.Reasons = "starting", []string{fmt.Sprintf(message.NodeStarting, step)}
		if raft != nil {
			st := raft.Status()
			h.Node, h.Leader, h.Applied, h.Reasons = st.ID, st.LeaderID, st.Applied, []string{fmt.Sprintf(message.NodeStarting, cmp.Or(st.Waits, step))}
		}
	case running:
	case stopping:
		h.Reasons = []string{message.NodeShuttingDown}
	case stopped:
		h.Reasons = []string{message.NodeShutDown}
	}
	return h, works
}

// stuck lists this node's handlers that go on though their contexts have ended: they keep their slots.
func (h *host) stuck() (reasons []string) {
	if h.pool == nil {
		return nil
	}
	for _, x := range h.pool.Stuck() {
		reasons = append(reasons, fmt.Sprintf(message.HandlerStuck,
			x.Task, x.ID, x.Since.UTC().Format("2006-01-02 15:04 MST")))
	}
	return few(reasons, message.MoreStuckHandlers)
}

// few returns the first ten reasons, sorted, and how many further ones there are.
func few(reasons []string, moreFormat string) []string {
	const most = 10
	slices.Sort(reasons)
	if n := len(reasons) - most; n > 0 {
		reasons = append(reasons[:most], fmt.Sprintf(moreFormat, n))
	}
	return reasons
}
