package sim

import (
	"time"

	"github.com/escapement-go/scheduler/store"
)

// clockTolerance is the largest difference between clocks that count as agreeing.
const clockTolerance = time.Second

// checkTrueTime verifies that a wrong clock never starts a delayed run early or prunes
// history early. Early starts are allowed on a single node with a wrong wall clock,
// because such a node has no other way to measure its downtime.
func checkTrueTime(s *Trace) (b Violations) {
	asked := make(map[store.RunID]time.Time)
	newDueTime := make(map[store.RunID]bool) // the delay of the enqueue may no longer apply
	for i := range s.Calls {
		c := &s.Calls[i]
		for _, id := range c.Runs {
			if c.Op == OpEnqueue && asked[id].IsZero() {
				asked[id] = c.Begin
			}
			newDueTime[id] = newDueTime[id] || c.Op == OpRetry || c.Change.SetDue
		}
	}

	delays := make(map[store.RunID]time.Duration)
	for i := range s.Applied {
		a := &s.Applied[i]
		for j := range a.Batch.Commands {
			switch c := &a.Batch.Commands[j]; c.Kind {
			case store.KindEnqueue:
				for _, r := range c.Enqueue.Runs {
					// A rejected retry may carry a different delay.
					if r.Clock == store.Elapsed && a.Results[j].Code == store.OK {
						delays[r.ID] = time.Duration(r.Due)
					}
				}
			case store.KindPrune:
				if n := len(c.Prune.Segments); n > 0 && s.Keep == 0 {
					b.add("log entry %d deletes %d run history segments before their retention expired", a.Index, n)
				}
			default:
			}
		}
	}

	for i := range s.HandlerEvents {
		f := &s.HandlerEvents[i]
		from := asked[f.Run]
		if f.Kind != Began || from.IsZero() || newDueTime[f.Run] || len(s.Nodes) == 1 && wasSkewed(s.Clocks[s.Nodes[0]], from, f.At) {
			continue
		}
		if early := from.Add(delays[f.Run]).Sub(f.At); early > clockTolerance {
			b.add("run %v was started by %s %v early according to the reference clock", f.Run, f.Node, early)
		}
	}
	return b
}

// wasSkewed reports whether a clock was wrong at any time between from and to.
func wasSkewed(set []ClockOffsetAndDrift, from, to time.Time) bool {
	for i, s := range set {
		over := i+1 < len(set) && set[i+1].From.Before(from)
		if !over && !s.From.After(to) && (s.Offset != 0 || s.Drift != 0) {
			return true
		}
	}
	return false
}
