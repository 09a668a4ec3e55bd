package sim

import (
	"time"

	"github.com/escapement-go/scheduler/store"
)

// agreeing is how far the clocks of nodes may be apart that agree on the time.
const agreeing = time.Second

// checkTrueTime: a run that was asked for with a delay does not start before that is over by
// true time, whatever the clocks of the nodes say, and no history is dropped for its age, for
// a simulation is shorter than any is kept.
//
// A lone node has nothing but its wall clock to know for how long it was down. If that was
// wrong since the run was asked for, the run may start early.
func checkTrueTime(s *Story) (b Breaches) {
	asked := make(map[store.RunID]time.Time)
	hurried := make(map[store.RunID]bool)
	for i := range s.Calls {
		c := &s.Calls[i]
		for _, id := range c.Runs {
			if c.Op == OpEnqueue && asked[id].IsZero() {
				asked[id] = c.Begin
			}
			hurried[id] = hurried[id] || c.Op == OpRetry
		}
	}

	delays := make(map[store.RunID]time.Duration)
	for i := range s.Applied {
		a := &s.Applied[i]
		for j := range a.Batch.Commands {
			switch c := &a.Batch.Commands[j]; c.Kind {
			case store.KindEnqueue:
				for _, r := range c.Enqueue.Runs {
					// A call that is repeated may be refused, and have another delay.
					if r.Clock == store.Elapsed && a.Results[j].Code == store.OK {
						delays[r.ID] = time.Duration(r.Due)
					}
				}
			case store.KindPrune:
				if n := len(c.Prune.Segments); n > 0 && s.Keep == 0 {
					b.add("entry %d drops %d segments of the history, and none is old", a.Index, n)
				}
			default: // has no delay and drops nothing
			}
		}
	}

	for i := range s.Facts {
		f := &s.Facts[i]
		from := asked[f.Run]
		if f.What != Began || from.IsZero() || hurried[f.Run] || len(s.Nodes) == 1 && wrong(s.Clocks[s.Nodes[0]], from, f.At) {
			continue
		}
		if early := from.Add(delays[f.Run]).Sub(f.At); early > agreeing {
			b.add("run %v was started by %s %v before its time by true time", f.Run, f.Node, early)
		}
	}
	return b
}

// wrong reports whether a clock with these settings was off at any time between two instants.
func wrong(set []Setting, from, to time.Time) bool {
	for i, s := range set {
		over := i+1 < len(set) && set[i+1].From.Before(from)
		if !over && !s.From.After(to) && (s.Offset != 0 || s.Drift != 0) {
			return true
		}
	}
	return false
}
