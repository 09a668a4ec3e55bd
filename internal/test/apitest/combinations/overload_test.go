package combinations_test

import (
	"slices"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/bridge"
	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/internal/load"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// overloads reports whether the seed has overloaded workers.
func (w *world) overloads() bool { return w.drawn["Preemptible"] && len(w.hosts) > 1 }

// overloadOption makes p report poor health while it executes a slow run, so the load
// follows a run that moves.
func (w *world) overloadOption(p *process) scheduler.Option {
	var busy atomic.Bool
	slow := func(x *execution) bool { return x.process == p && x.to == never && now()-x.from > 3*time.Second }
	return apitest.Root.Override(bridge.TestOverrides{
		Dispatch: func(c *dispatch.Config) { c.MoveInterval = time.Second },
		Load: func() load.Report {
			if w.mu.TryLock() { // checkers hold it while time passes, and waiting would stop the clock
				busy.Store(slices.ContainsFunc(w.executions, slow))
				w.mu.Unlock()
			}
			if busy.Load() {
				return load.Report{Score: 10, Cause: load.CPU}
			}
			return load.Report{Score: 100}
		},
	})
}

// checkMoves adds a run that lasts long enough to move twice, and checks that it does not.
// The checker "contexts" covers the runs that must not move at all.
func (w *world) checkMoves() {
	if !w.overloads() {
		return
	}
	time.Sleep(time.Minute) // faults end, and call quotas refill
	c := &call{task: workTask.Name(), opts: options{"Preemptible": true}, script: slices.Repeat([]act{{work: 30 * time.Second, outcome: succeeds}}, 2)}
	w.locked(func() { c.n, w.calls = len(w.calls), append(w.calls, c) })
	w.must("Enqueue", apitest.ErrOf(w.client().Enqueue(w.context(), c.bind(""))))
	w.awaitAll()

	moved := make(map[scheduler.RunID]bool)
	for e, err := range w.client().Events(w.context(), scheduler.EventFilter{Kinds: []string{"rescheduled"}}) {
		w.must("Events", err)
		if e.Detail != "" {
			moved[e.Run] = true
		}
	}
	w.locked(func() {
		w.coverage["moves"] += len(moved)
		for _, x := range w.executions {
			if x.call == c && len(x.run.executions) > 2 {
				w.violateLocked("moves", "%v moved more than once", x.run)
			}
		}
	})
}
