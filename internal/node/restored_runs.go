package node

import (
	"iter"

	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/store"
)

// heldRunProblems reports the runs that a restored hub holds, with the oldest as an example.
func (n *Node) heldRunProblems() []health.Problem {
	var oldest *store.Run
	count := 0
	for r := range Walk(n, func(st *store.State) iter.Seq[*store.Run] { return st.HeldRuns("") }) {
		count++
		if oldest == nil || r.ID.Compare(oldest.ID) < 0 {
			oldest = r
		}
	}
	if oldest == nil {
		return nil
	}

	sites := oldest.HeldFor(n.Replica.Meta())
	return []health.Problem{health.RestoredRunsHeld.New("", count, oldest.ID.String(), listSites(sites))}
}
