package node

import (
	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/store"
)

// heldRunProblems reports the runs that a restored hub holds, with the oldest as an example.
func (n *Node) heldRunProblems() (problems []health.Problem) {
	n.Replica.View(func(st *store.State) {
		var oldest *store.Run
		count := 0
		for r := range st.HeldRuns("") {
			count++
			if oldest == nil || r.ID.Compare(oldest.ID) < 0 {
				oldest = r
			}
		}
		if oldest != nil {
			problems = append(problems, health.RestoredRunsHeld.New("", count, oldest.ID.String(), listSites(st.HeldFor(oldest))))
		}
	})
	return problems
}
