package replay

import (
	"time"

	"github.com/escapement-go/scheduler/store"
)

// A RunOutcomeCollector records which schedule ticks ran and how each run went. It is
// used to compare a replay with the original execution.
type RunOutcomeCollector struct {
	ticks map[scheduleTickKey]store.Tick
	runs  map[store.RunID]*runOutcome
	order []store.RunID // by first appearance
}

// A scheduleTickKey identifies a schedule's tick by its scheduled time. When one [store.Tick]
// record covers a range of ticks, its key has the time of the first tick.
type scheduleTickKey struct {
	schedule string
	nominal  int64
}

type runOutcome struct {
	run    *store.Run
	starts []int64 // of its attempts, ns elapsed
	last   int64   // latest change, ns elapsed
}

func newOutcomeCollector() *RunOutcomeCollector {
	return &RunOutcomeCollector{ticks: make(map[scheduleTickKey]store.Tick), runs: make(map[store.RunID]*runOutcome)}
}

// Observe records the events of a Raft log entry. st is the state after it.
func (c *RunOutcomeCollector) Observe(st *store.State, events []store.Event) {
	now := st.Meta()
	for i := range events {
		e := &events[i]
		switch e.Kind {
		case store.EventTick:
			if !e.Tick.Backfill {
				c.ticks[scheduleTickKey{e.Schedule.ID, e.Tick.From}] = *e.Tick
			}
		case store.EventEnqueued:
			c.track(e.Run).last = now.Elapsed
		case store.EventLeased:
			outcome := c.track(e.Run)
			outcome.last = attemptStart(&now, e.Run)
			outcome.starts = append(outcome.starts, outcome.last)
		case store.EventRescheduled, store.EventFinished:
			c.track(e.Run).recordEnd(e, &now)
		default:
		}
	}
}

func (c *RunOutcomeCollector) track(r *store.Run) *runOutcome {
	outcome := c.runs[r.ID]
	if outcome == nil {
		outcome = new(runOutcome)
		c.runs[r.ID] = outcome
		c.order = append(c.order, r.ID)
	}
	outcome.run = r
	return outcome
}

// attemptStart returns when a newly leased run starts, in ns on the monotonic clock.
// That may be later than now, because runs can be leased before they are due.
func attemptStart(now *store.Meta, r *store.Run) int64 {
	due := r.Due
	if r.Clock == store.Wall {
		due += now.Elapsed - now.Wall
	}
	return max(due, now.Elapsed)
}

// An elapsedToWallConverter converts the cluster's monotonic time to wall time, using
// the readings of both clocks at the start of a trace.
type elapsedToWallConverter struct{ wall, elapsed int64 }

func (t elapsedToWallConverter) wallTime(elapsed int64) time.Time {
	return time.Unix(0, t.wall+elapsed-t.elapsed).UTC()
}

// recordEnd records that the run finished or was rescheduled.
func (o *runOutcome) recordEnd(e *store.Event, now *store.Meta) {
	o.last = now.Elapsed
	if e.Fence == 0 || len(o.starts) == 0 {
		return
	}
	start := &o.starts[len(o.starts)-1]
	switch {
	case e.Outcome == store.OutcomeReleased: // never started
		o.starts = o.starts[:len(o.starts)-1]
	case e.Run.Started != 0: // it may have been queued on the worker
		*start = min(max(*start, e.Run.Started+now.Elapsed-now.Wall), now.Elapsed)
	}
}
