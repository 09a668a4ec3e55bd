package dispatch

import (
	"slices"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// A Voter is a cluster member that counts toward the quorum.
type Voter struct {
	ID        string
	Leader    bool
	Reachable bool
}

// votersValidFor is the lifetime (ns) of a cached list of voters.
const votersValidFor = int64(3 * time.Second)

// A quorumGuard keeps runs that may crash their process from so many voters at once that
// the cluster would stop. One voter is always allowed, because the runs could otherwise never
// execute in a cluster of one or two.
type quorumGuard struct {
	enabled bool // see Config.Voters
	wanted  bool // runs are waiting, so voters must be kept current

	voters []Voter
	asOf   int64 // elapsed ns

	endangered []string // the nodes that execute such runs
}

// endanger records that a node executes such a run. node is "" for a remote worker.
func (g *quorumGuard) endanger(node string) {
	if node != "" && !slices.Contains(g.endangered, node) {
		g.endangered = append(g.endangered, node)
	}
}

// mayLose reports whether node may execute such a run in addition to the endangered nodes.
// The first is allowed even if voters are unreachable, so that every suspect gets its turn.
func (g *quorumGuard) mayLose(node string, elapsed int64) bool {
	if node == "" || !g.enabled {
		return true
	}
	if g.voters == nil || elapsed-g.asOf > votersValidFor {
		return false
	}
	return len(g.endangered) == 0 || g.survives(node, g.endangered)
}

// lacksMargin reports whether unreachable voters make node essential to the quorum.
func (g *quorumGuard) lacksMargin(node string) bool { return !g.survives(node, nil) }

// survives reports whether the cluster can lose node, others and the unreachable voters.
func (g *quorumGuard) survives(node string, others []string) bool {
	lost := 0
	for _, v := range g.voters {
		if v.ID == node || slices.Contains(others, v.ID) || !v.Reachable {
			lost++
		}
	}
	return g.importance(node) == 0 || lost <= max((len(g.voters)-1)/2, 1)
}

// nodeOf returns the cluster member that opened ses, or "" for a remote worker or nil.
func nodeOf(ses *store.Session) string {
	if ses == nil || ses.Worker {
		return ""
	}
	return ses.Node
}

func (w *workerState) node() string { return nodeOf(w.capabilities) }

// importance ranks the harm of losing a node: 0 unless it votes, and 2 for the leader.
func (g *quorumGuard) importance(node string) int {
	switch i := slices.IndexFunc(g.voters, func(v Voter) bool { return v.ID == node }); {
	case i < 0:
		return 0
	case g.voters[i].Leader:
		return 2
	}
	return 1
}

// refreshVoters reads the cluster's voters if a plan needs them. The caller holds no lock.
func (d *Dispatcher) refreshVoters(elapsed int64) {
	g := &d.trials.quorum
	d.mu.Lock()
	due := g.enabled && g.wanted && (g.voters == nil || elapsed-g.asOf >= votersValidFor/4)
	d.mu.Unlock()
	if !due {
		return
	}

	voters := d.cfg.Voters()
	d.mu.Lock()
	defer d.mu.Unlock()
	g.voters, g.asOf, d.trials.stale = append([]Voter{}, voters...), elapsed, true
	if len(voters) == 0 { // Raft is reopening
		g.voters, g.wanted = nil, false
		d.trials.stale = false
	}
}
