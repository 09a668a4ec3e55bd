package node

import (
	"cmp"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/storebridge/storeops"
	"github.com/escapement-go/scheduler/store"
)

const (
	// maxOlderRuns limits how many schedules one health check examines.
	maxOlderRuns = 1000

	// olderRunPatience is how long a due run may wait before it counts as stuck.
	olderRunPatience = int64(time.Minute)
)

// StuckOlderRun returns the run that blocks sc, if it has an earlier definition and is failing or
// not starting. A run that is executing does not count, since it may merely outlast an edit.
// lasting means that a tick would not correct the run.
func StuckOlderRun(st *store.State, sc *store.Schedule, wall, elapsed int64) (run *store.Run, lasting bool) {
	run, lasting = storeops.Table.OlderRun(st, sc)
	if run == nil {
		return nil, false
	}
	active := cmp.Or(st.BlockingStep(run.ID), run)
	overdue := active.Phase(wall-olderRunPatience, elapsed-olderRunPatience) == store.Ready && st.PausedBy(active) == nil
	if active.State == store.Running || active.Failures == 0 && !overdue {
		return nil, false
	}
	return run, lasting
}

// describeOlderRuns describes the schedules whose last tick was held up by a [StuckOlderRun].
func (d *diagnosticsCollector) describeOlderRuns() (problems []health.Problem) {
	wall, elapsed := d.replica.Now()
	seen := 0
	for id := range cluster.Walk(d.replica.Raft(), storeops.Table.WithOlderRuns) {
		var run *store.Run
		d.replica.View(func(st *store.State) {
			if sc := st.Schedule(id); sc != nil && !sc.Paused {
				run, _ = StuckOlderRun(st, sc, wall, elapsed)
			}
		})
		if run != nil {
			p := health.ScheduleHasOlderRun.New(id, id, run.ID)
			p.Run = run.ID.String()
			problems = append(problems, p)
		}
		seen++
		if seen == maxOlderRuns {
			break
		}
	}
	return health.Summarize(problems, health.MoreOlderRuns)
}
