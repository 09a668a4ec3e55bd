package replay

import (
	"time"

	"github.com/escapement-go/scheduler/store"
)

// OutcomeCollector collects the results of ticks and runs.
type OutcomeCollector struct {
	ticks map[tickKey]store.Tick
	runs  map[store.RunID]*runOutcome
	order []store.RunID // by first appearance
}

// A tickKey identifies a tick, or the first of a range with the same outcome.
type tickKey struct {
	schedule string
	nominal  int64
}

// A runOutcome is a run's latest record and its timing.
type runOutcome struct {
	run    *store.Run
	starts []int64 // of its attempts, ns elapsed
	last   int64   // latest change, ns elapsed
}

func newOutcomeCollector() *OutcomeCollector {
	return &OutcomeCollector{ticks: make(map[tickKey]store.Tick), runs: make(map[store.RunID]*runOutcome)}
}

// Observe records the events of a Raft log entry. st is the state after it.
func (f *OutcomeCollector) Observe(st *store.State, events []store.Event) {
	now := st.Meta()
	for i := range events {
		e := &events[i]
		switch e.Kind {
		case store.EventTick:
			if !e.Tick.Backfill {
				f.ticks[tickKey{e.Schedule.ID, e.Tick.From}] = *e.Tick
			}
		case store.EventEnqueued:
			f.of(e.Run).last = now.Elapsed
		case store.EventLeased:
			x := f.of(e.Run)
			x.last = startOf(&now, e.Run)
			x.starts = append(x.starts, x.last)
		case store.EventRescheduled, store.EventFinished:
			f.of(e.Run).ended(e, &now)
		default:
		}
	}
}

// of stores r as the run's latest record and returns its outcome.
func (f *OutcomeCollector) of(r *store.Run) *runOutcome {
	x := f.runs[r.ID]
	if x == nil {
		x = new(runOutcome)
		f.runs[r.ID] = x
		f.order = append(f.order, r.ID)
	}
	x.run = r
	return x
}

// startOf returns when a newly leased run starts, in elapsed ns. Runs may be leased
// before they are due.
func startOf(now *store.Meta, r *store.Run) int64 {
	due := r.Due
	if r.Clock == store.Wall {
		due += now.Elapsed - now.Wall
	}
	return max(due, now.Elapsed)
}

// An elapsedToWallConverter converts elapsed time to wall time, using the offset at the start of a trace.
type elapsedToWallConverter struct{ wall, elapsed int64 }

func (t elapsedToWallConverter) wallTime(elapsed int64) time.Time {
	return time.Unix(0, t.wall+elapsed-t.elapsed).UTC()
}

// ended records that the run finished or was rescheduled.
func (x *runOutcome) ended(e *store.Event, now *store.Meta) {
	x.last = now.Elapsed
	if e.Fence == 0 || len(x.starts) == 0 {
		return
	}
	start := &x.starts[len(x.starts)-1]
	switch {
	case e.Outcome == store.OutcomeReleased: // never started
		x.starts = x.starts[:len(x.starts)-1]
	case e.Run.Started != 0: // it may have been queued on the worker
		*start = min(max(*start, e.Run.Started+now.Elapsed-now.Wall), now.Elapsed)
	}
}
