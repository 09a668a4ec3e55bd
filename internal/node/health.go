package node

import (
	"cmp"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/backup"
	"github.com/escapement-go/scheduler/internal/chansync"
	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/message"
	nodeerr "github.com/escapement-go/scheduler/internal/node/nodeerr"
)

// Health is a node's status.
type Health struct {
	Node, Role, Leader string
	LeaderSince        time.Time
	OK                 bool             // calls are accepted and runs are executed
	Volatile           bool             // everything is in memory
	Applied            uint64           // index of the last applied log entry
	Level              int              // active data format version
	Problems           []health.Problem // errors precede the others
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

// Applied returns Health().Applied without the cost of looking for problems.
func (n *Node) Applied() uint64 {
	if h, available := n.lifecycleHealth(); !available {
		return h.Applied
	}
	return n.Replica.Raft().Status().Applied
}

// Health returns the node's status. It may be called in any phase. Its cost grows with
// the number of queues, tenants and problems, so ordinary requests must not call it.
func (n *Node) Health() Health {
	h, st, live := n.basicHealth()
	if live {
		n.addWarnings(&h, st)
	}
	return h
}

// BasicHealth is like [Node.Health], but its cost is constant. It omits the backups, the
// pressure and the problems that leave the node OK.
func (n *Node) BasicHealth() Health {
	h, _, _ := n.basicHealth()
	return h
}

// basicHealth implements [Node.BasicHealth]. live is false unless the node has started, has
// not stopped, and is not a historical view.
func (n *Node) basicHealth() (h Health, st cluster.Status, live bool) {
	h, available := n.lifecycleHealth()
	if !available {
		return h, st, false
	}
	st = n.Replica.Raft().Status()

	if n.Replica.Historical() {
		h.Role, h.Applied = "past", st.Applied
		h.Problems = []health.Problem{health.HistoricalView.New("", n.Replica.Clock().Now().UTC().Format(time.RFC3339))}
		return h, st, false
	}

	h.Role, h.Leader, h.Applied, h.Volatile = roles[st.Role], st.LeaderID, st.Applied, n.cfg.Dir == ""
	if r := n.observedLeader.Load(); r != nil && r.leader == h.Leader && h.Leader != "" {
		h.LeaderSince = r.since
	}
	h.Level = int(n.Replica.Meta().Level)

	h.Problems = append(h.Problems, blockingProblems(st)...)
	h.Problems = append(h.Problems, n.Storage.MissingHistory()...)
	h.OK = len(h.Problems) == 0
	return h, st, true
}

// addWarnings adds to h what [Node.BasicHealth] omits.
func (n *Node) addWarnings(h *Health, st cluster.Status) {
	if st.LogDamage != nil {
		h.Problems = append(h.Problems, health.LogCorrupt.New("", st.LogDamage.Error()))
	}
	if n.Replica.Meta().Leap != nil {
		h.Problems = append(h.Problems, health.ClockUnverified.New(""))
	}
	pressure, overloads := n.backpressure.describe()
	h.Pressure, h.Problems = pressure.String(), append(h.Problems, overloads...)
	members := n.Replica.Raft().Members()
	h.Problems = slices.Concat(h.Problems, n.skewedMembers(members), votingObserver(members, h.Node), n.peerProblems(members), n.certificateProblems())
	if n.cfg.Undeclared != nil {
		h.Problems = append(h.Problems, n.cfg.Undeclared()...)
	}
	var backupProblems, offsiteProblems []health.Problem
	if n.cfg.Offsite != nil {
		h.Offsite, offsiteProblems = n.cfg.Offsite.Status()
	}
	h.Backup, backupProblems = n.Storage.Backups.Status()
	h.Problems = slices.Concat(h.Problems, backupProblems, offsiteProblems, n.Storage.CorruptHistory(), n.background.problems(), n.worker.describeStuckHandlers(), n.worker.describeStalls(st), n.diagnostics.describeStalls())
	h.Problems = slices.Concat(withLosses(h.Problems, n.lossProblems()), n.diagnostics.describeLateResults(), n.heldRunProblems(), n.droppedTaskProblems())
	h.Problems = slices.Concat(h.Problems, n.Objectives.problems(), n.trouble.problems(), n.Sites.problems(), n.Storage.PurgeProblems(), n.describeFeed(), n.diagnostics.describeExits(), n.runHealthChecks())
}

// runHealthChecks returns the distinct problems of the checks from [Node.AddHealthCheck].
func (n *Node) runHealthChecks() (problems []health.Problem) {
	for _, check := range n.healthChecks.Range {
		problems = append(problems, check.(func() []health.Problem)()...)
	}
	slices.SortFunc(problems, func(a, b health.Problem) int { return cmp.Compare(a.Reason, b.Reason) })
	return slices.CompactFunc(problems, func(a, b health.Problem) bool { return a.Reason == b.Reason })
}

// skewedMembers reports the members whose clocks are too far from the leader's. They
// would stamp run IDs with the wrong time. Only the leader measures the offsets.
func (n *Node) skewedMembers(members []cluster.Member) (problems []health.Problem) {
	if n.cfg.Cluster == nil {
		return nil
	}
	limit := cmp.Or(n.cfg.Cluster.MaxClockSkew, cluster.DefaultMaxClockSkew)
	for _, m := range members {
		if m.Error > 0 && m.Silent == 0 && m.Offset.Abs()-m.Error > limit {
			problems = append(problems, health.ClockOffset.New(m.ID, m.ID, m.Offset.Abs().Round(10*time.Millisecond)))
		}
	}
	return problems
}

func blockingProblems(st cluster.Status) (problems []health.Problem) {
	if st.Parked != nil {
		problems = append(problems, health.ApplyStopped.New("", nodeerr.WithRemedy(st.Parked, "").Error()))
	}
	if st.Fault != nil {
		problems = append(problems, health.DiskUnwritable.New("", nodeerr.WithRemedy(st.Fault, "").Error()))
	} else if st.LeaderID == "" { // a disk failure reopens Raft, which implies no leader
		problems = append(problems, health.NoLeader.New(""))
	}
	if waits, ok := st.WaitsText.(*health.Text); ok {
		problems = append(problems, health.NodeWaiting.New("", *waits))
	}
	if st.Skewed {
		problems = append(problems, health.ClockSkewed.New(""))
	}
	return problems
}

// votingObserver reports that the node self restarted as an observer after its promotion.
// It is not demoted, because the other voters alone may tolerate fewer failures.
func votingObserver(members []cluster.Member, self string) []health.Problem {
	for _, m := range members {
		if m.ID == self && m.Observer && m.Voter {
			return []health.Problem{health.ObserverVotes.New("")}
		}
	}
	return nil
}

// unreachableVoters reports voters out of contact with the leader, and any risk to
// the quorum.
func (n *Node) unreachableVoters(members []cluster.Member) (problems []health.Problem) {
	const threshold = 10 * time.Second // tolerates restarts during a deploy

	members = slices.DeleteFunc(members, func(m cluster.Member) bool { return !m.Voter })
	tolerableFailures := (len(members) - 1) / 2
	for _, m := range members {
		if m.Silent >= threshold {
			tolerableFailures--
			problems = append(problems, health.NodeUnreachable.New(m.ID, m.ID, time.Now().Add(-m.Silent).UTC().Format("2006-01-02 15:04:05 MST")))
		}
	}
	for i := range problems {
		problems[i] = n.withDialError(problems[i])
		if tolerableFailures <= 0 {
			problems[i] = problems[i].With(message.QuorumAtRisk)
		}
	}
	return problems
}

// AddHealthCheck adds f's problems to Health until the returned function is called.
// f must not block.
func (n *Node) AddHealthCheck(f func() []health.Problem) (remove func()) {
	key := new(byte)
	n.healthChecks.Store(key, f)
	return func() { n.healthChecks.Delete(key) }
}

// lifecycleHealth returns the health implied by the node's lifecycle phase alone.
// available is true if startup has succeeded and the node has not yet stopped.
func (n *Node) lifecycleHealth() (h Health, available bool) {
	phase, step := n.lifecycle.status()
	id, raft := n.Replica.Identity()
	available = chansync.IsClosed(n.lifecycle.ready) && phase != stopped
	if available || phase == idle || phase == stopped { // otherwise startup is still resolving it
		h.Node = id
	}

	h.Role = "stopped"
	switch phase {
	case idle:
		h.Problems = []health.Problem{health.NodeNotStarted.New("")}
	case starting:
		if n.standby.attached.Load() {
			return n.standbyHealth(), false
		}
		reason := health.Plain(step)
		if raft != nil {
			st := raft.Status()
			h.Node, h.Leader, h.Applied = st.ID, st.LeaderID, st.Applied
			if waits, ok := st.WaitsText.(*health.Text); ok {
				reason = *waits
			}
		}
		h.Role, h.Problems = "starting", []health.Problem{health.NodeStarting.New("", reason)}
	case running:
	case stopping:
		h.Problems = []health.Problem{health.NodeShuttingDown.New("")}
	case stopped:
		h.Problems = []health.Problem{health.NodeShutDown.New("")}
	}
	return h, available
}
