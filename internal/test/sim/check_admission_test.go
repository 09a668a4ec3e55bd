package sim_test

import (
	"github.com/escapement-go/scheduler/internal/test/sim"
	"github.com/escapement-go/scheduler/store"
)

// neverFinishFirstRun returns a mutation that configures the queue as q, gives all
// runs one key, and leaves the first one unfinished.
func neverFinishFirstRun(q store.Queue) func(*sim.Trace) {
	return func(s *sim.Trace) {
		_, set := event(s, store.EventQueueSet, 0)
		q.Name, set.Queue = "narrow", &q
		drop(s, store.EventFinished, 0)
		for _, entry := range s.Applied {
			for _, e := range entry.Events {
				if e.Run != nil {
					e.Run.Key = "k"
				}
			}
		}
	}
}
