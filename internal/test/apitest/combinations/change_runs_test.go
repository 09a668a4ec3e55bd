package combinations_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/escapement-go/scheduler"
)

// The features of seeds in which an operator changes the options of stored runs.
const changesOptions, changesQueues = "change options", "change queues"

// changedTimeout differs from every timeout that a call draws.
const changedTimeout = 21 * time.Second

// drawRunChanges inserts calls of ChangeRuns. It has its own generator, so the rest of a seed's plan
// does not depend on it.
func (p *plan) drawRunChanges(seed uint64) {
	rng := rand.New(rand.NewPCG(seed, 23))
	if rng.IntN(3) > 0 {
		return
	}
	p.drawn[changesOptions] = true
	if rng.IntN(2) == 0 {
		p.drawn[changesQueues] = true
	}

	for range 4 {
		from, to := queueNames[rng.IntN(len(queueNames))], queueNames[rng.IntN(len(queueNames))]
		if !p.drawn[changesQueues] {
			to = from
		}
		priority := scheduler.PriorityClass(rng.IntN(4))
		p.actions = slices.Insert(p.actions, rng.IntN(len(p.actions)), action{do: func(w *world) { w.changeRuns(from, to, priority) }})
	}
}

// changeRuns changes the pending and failed runs of a queue. Only a move begins a new life, so the
// other runs must keep their order, attempts, due times and pauses.
func (w *world) changeRuns(from, to string, priority scheduler.PriorityClass) {
	w.list()
	c, wasThere := change{kind: "reschedule"}, make(map[*run]bool)
	w.locked(func() {
		c.from, c.after = now(), len(w.executions)
		for _, r := range w.order {
			wasThere[r] = r.last.Queue == to
		}
	})

	f := scheduler.RunFilter{Queues: []string{from}, States: []scheduler.RunState{scheduler.Scheduled, scheduler.Ready, scheduler.Blocked, scheduler.Failed}}
	result, err := w.client().ChangeRuns(w.context(), f, scheduler.InQueue(to), scheduler.Priority(priority), scheduler.Timeout(changedTimeout))
	w.accepted(nil, fmt.Sprintf("ChangeRuns of %s: %v", from, result), err)

	w.list()
	w.locked(func() {
		w.coverage["changed runs"] += result.Changed
		for _, r := range w.order {
			if from != to && r.last.Queue == to && !wasThere[r] {
				w.addChangeLocked(r, c)
			}
		}
	})
}

// optionsChanged reports whether x began after an operator had changed its run.
func (x *execution) optionsChanged() bool {
	return x.view.Options["timeout"] == changedTimeout.String()
}

func (x *execution) timeout() time.Duration {
	if x.optionsChanged() {
		return changedTimeout
	}
	return x.call.opts.duration("timeout")
}
