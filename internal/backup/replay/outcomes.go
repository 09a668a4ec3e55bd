package replay

import (
	"time"

	"github.com/escapement-go/scheduler/store"
)

// Fates are what became of ticks and runs.
type Fates struct {
	ticks map[tick]store.Tick
	runs  map[store.RunID]*fate
	order []store.RunID // in which they were seen first
}

// A tick is named by its schedule and its nominal time. Of ticks that fared alike it is the first.
type tick struct {
	schedule string
	nominal  int64
}

// fate is what is known of a run.
type fate struct {
	run    *store.Run
	starts []int64 // of its attempts, ns elapsed
	last   int64   // when something of it has changed last, ns elapsed
}

func newFates() *Fates {
	return &Fates{ticks: make(map[tick]store.Tick), runs: make(map[store.RunID]*fate)}
}

// See takes in what an entry has changed. st is the state after it.
func (f *Fates) See(st *store.State, events []store.Event) {
	now := st.Meta()
	for i := range events {
		e := &events[i]
		switch e.Kind {
		case store.EventTick:
			if !e.Tick.Backfill {
				f.ticks[tick{e.Schedule.ID, e.Tick.From}] = *e.Tick
			}
		case store.EventEnqueued:
			f.of(e.Run).last = now.Elapsed
		case store.EventLeased:
			x := f.of(e.Run)
			x.last = startOf(&now, e.Run)
			x.starts = append(x.starts, x.last)
		case store.EventRescheduled, store.EventFinished:
			f.of(e.Run).ended(e, &now)
		default: // changes neither
		}
	}
}

// of returns the fate of a run, whose newest record is r.
func (f *Fates) of(r *store.Run) *fate {
	x := f.runs[r.ID]
	if x == nil {
		x = new(fate)
		f.runs[r.ID] = x
		f.order = append(f.order, r.ID)
	}
	x.run = r
	return x
}

// startOf returns when the handler of a run begins that gets its lease now, ns elapsed: a worker may have it ahead of its time.
func startOf(now *store.Meta, r *store.Run) int64 {
	due := r.Due
	if r.Clock == store.Wall {
		due += now.Elapsed - now.Wall
	}
	return max(due, now.Elapsed)
}

// times turns elapsed times into the time of day, as it was at the beginning of a story.
type times struct{ wall, elapsed int64 }

func (t times) of(elapsed int64) time.Time { return time.Unix(0, t.wall+elapsed-t.elapsed).UTC() }

// ended takes in that a run waits again, or has ended.
func (x *fate) ended(e *store.Event, now *store.Meta) {
	x.last = now.Elapsed
	if e.Fence == 0 || len(x.starts) == 0 {
		return
	}
	start := &x.starts[len(x.starts)-1]
	switch {
	case e.Outcome == store.OutcomeReleased: // it was given back, and has not begun
		x.starts = x.starts[:len(x.starts)-1]
	case e.Run.Started != 0: // it may have waited at its worker
		*start = min(max(*start, e.Run.Started+now.Elapsed-now.Wall), now.Elapsed)
	}
}
