package node

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/backup"
	"github.com/escapement-go/scheduler/internal/chansync"
	"github.com/escapement-go/scheduler/internal/message"
)

// Health is a node's status.
type Health struct {
	Node, Role, Leader string
	LeaderSince        time.Time
	OK                 bool     // calls are accepted and runs are executed
	Volatile           bool     // everything is in memory
	Applied            uint64   // index of the last applied log entry
	Level              int      // active data format version
	Reasons            []string // problems and warnings
	Backup             backup.Status
	Offsite            backup.OffsiteUploadStatus
	Pressure           string // "yellow", "red", or empty without backpressure
}

// roles maps Raft roles to Health.Role. An election winner is reported as a
// candidate until it has applied the log entries from before its election.
var roles = map[cluster.Role]string{
	cluster.Down: "stopped", cluster.Follower: "follower", cluster.Candidate: "candidate", cluster.Elected: "candidate", cluster.Leader: "leader",
}

// An observedLeader records the current leader and when this node first observed it.
type observedLeader struct {
	leader string // empty if unknown
	since  time.Time
}

// Health returns the node's status. It may be called in any phase.
func (n *Node) Health() Health {
	h, available := n.lifecycleHealth()
	if !available {
		return h
	}
	st := n.Replica.raft.Status()

	if n.Replica.historical {
		h.Role, h.Applied = "past", st.Applied
		h.Reasons = []string{fmt.Sprintf(message.HistoricalView, n.Replica.clock.Now().UTC().Format(time.RFC3339))}
		return h
	}

	h.Role, h.Leader, h.Applied, h.Volatile = roles[st.Role], st.LeaderID, st.Applied, n.cfg.Dir == ""
	if r := n.observedLeader.Load(); r != nil && r.leader == h.Leader && h.Leader != "" {
		h.LeaderSince = r.since
	}
	meta := n.Replica.meta()
	h.Level = int(meta.Level)

	h.Reasons = append(h.Reasons, blockingProblems(st)...)
	h.OK = len(h.Reasons) == 0

	if meta.Leap != nil {
		h.Reasons = append(h.Reasons, message.ClockUnverified)
	}
	if r := n.backpressure.sample(); r != nil {
		h.Pressure = r.level.String()
		format := message.SheddingLow
		if r.level == red {
			format = message.SheddingAll
		}
		h.Reasons = append(h.Reasons, fmt.Sprintf(format, r.reason))
	}
	h.Reasons = append(h.Reasons, unreachableVoters(n.Replica.raft.Members())...)
	if n.cfg.Undeclared != nil {
		h.Reasons = append(h.Reasons, n.cfg.Undeclared()...)
	}
	var backupReasons, offsiteReasons []string
	if n.cfg.Offsite != nil {
		h.Offsite, offsiteReasons = n.cfg.Offsite.Status()
	}
	h.Backup, backupReasons = n.backups.Status()
	h.Reasons = slices.Concat(h.Reasons, backupReasons, offsiteReasons, n.background.failureMessages(), n.worker.describeStuckHandlers(), n.worker.describeStalls(st), n.diagnostics.describeStalls())
	n.healthChecks.Range(func(_, check any) bool {
		h.Reasons = append(h.Reasons, check.(func() []string)()...)
		return true
	})
	return h
}

func blockingProblems(st cluster.Status) (reasons []string) {
	if st.Parked != nil {
		reasons = append(reasons, fmt.Sprintf(message.ApplyStopped, WithRemedy(st.Parked, "").Error()))
	}
	if st.Fault != nil {
		reasons = append(reasons, fmt.Sprintf(message.DiskUnwritable, WithRemedy(st.Fault, "").Error()))
	} else if st.LeaderID == "" { // a disk failure reopens Raft, which implies no leader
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

// unreachableVoters reports voters out of contact with the leader, and any risk to
// the quorum.
func unreachableVoters(members []cluster.Member) (reasons []string) {
	const threshold = 10 * time.Second // tolerates restarts during a deploy

	members = slices.DeleteFunc(members, func(m cluster.Member) bool { return !m.Voter })
	tolerableFailures := (len(members) - 1) / 2
	for _, m := range members {
		if m.Silent >= threshold {
			tolerableFailures--
			reasons = append(reasons, fmt.Sprintf(message.NodeUnreachable, m.ID, time.Now().Add(-m.Silent).UTC().Format("2006-01-02 15:04:05 MST")))
		}
	}
	for i := range reasons {
		if tolerableFailures <= 0 {
			reasons[i] += "; " + message.QuorumAtRisk
		}
	}
	return reasons
}

// AddHealthCheck adds f's messages to Health until the returned function is called.
// f must not block.
func (n *Node) AddHealthCheck(f func() []string) (remove func()) {
	key := new(byte)
	n.healthChecks.Store(key, f)
	return func() { n.healthChecks.Delete(key) }
}

// lifecycleHealth returns the health implied by the node's lifecycle phase alone.
// available is true if startup has succeeded and the node has not yet stopped.
func (n *Node) lifecycleHealth() (h Health, available bool) {
	phase, step := n.lifecycle.status()
	id, raft := n.Replica.identity()
	available = chansync.IsClosed(n.lifecycle.ready) && phase != stopped
	if available || phase == idle || phase == stopped { // otherwise startup is still resolving it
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
	return h, available
}

func summarize(reasons []string, moreFormat string) []string {
	const limit = 10
	slices.Sort(reasons)
	if n := len(reasons) - limit; n > 0 {
		reasons = append(reasons[:limit], fmt.Sprintf(moreFormat, n))
	}
	return reasons
}
