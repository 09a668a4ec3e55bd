package combinations_test

import (
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// objectiveOptions returns the objective of the current release, so that deploys add, change and remove it.
func (w *world) objectiveOptions() []scheduler.RunOption {
	objectives := []scheduler.Objective{{Within: time.Second}, {Within: time.Minute, Tolerate: 0.1, Every: time.Minute}}
	if i := int(w.generation+2) % 3; i < len(objectives) {
		return []scheduler.RunOption{scheduler.Expect(objectives[i])}
	}
	return nil
}

// checkObjectives verifies that no finished run still counts as overdue, which would hold a
// problem open forever.
func (w *world) checkObjectives() {
	for _, p := range w.processes[:w.nodes] {
		live := make(map[string]int64)
		for r, err := range p.node.Runs(w.t.Context(), scheduler.RunFilter{}) {
			if err != nil {
				w.abort("objectives", "list the runs: %v", err)
			}
			if r.Finished.IsZero() {
				live[r.Task]++
			}
		}
		for _, s := range apitest.Root.Node(p.node).Objectives.Statuses() {
			if s.Overdue > live[s.Task] {
				w.violate("objectives", "%s counts %d overdue runs of %s, which has %d unfinished ones", p.name, s.Overdue, s.Task, live[s.Task])
			}
		}
	}
}
