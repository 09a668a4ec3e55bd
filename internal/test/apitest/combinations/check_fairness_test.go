package combinations_test

import (
	"math"
	"slices"
	"time"

	"github.com/escapement-go/scheduler"
)

// A contest is the last phase of a seed, in which two backlogs compete for one queue.
// Shares cannot be judged earlier, while other limits and faults decide what starts.
type contest struct {
	queue   scheduler.Queue
	calls   [2]*call
	weights [2]int
}

const contestQueue = "contest"

func (p *plan) drawContest() *contest {
	if !p.use("contest") {
		return nil
	}
	c := &contest{queue: scheduler.Queue{Limit: 1}}
	if p.chance(0.6) {
		c.queue = scheduler.Queue{Rate: scheduler.Rate{N: 5, Per: time.Second, Burst: pick(p, 1, 5)}}
	}
	byPriority := p.chance(0.25)
	for i, name := range []string{"first", "second"} {
		rival := &call{n: len(p.calls), task: workTask.Name(), opts: options{"queue": contestQueue, "tenant": name}}
		work := pick(p, 200*time.Millisecond, 600*time.Millisecond)
		if c.queue.Limit == 0 {
			rival.opts["cost"], work = pick(p, 1, 5), 50*time.Millisecond
		}
		if byPriority {
			rival.opts["tenant"], rival.opts["priority"], rival.opts["StartWithin"] = "first", []string{"low", "high"}[i], "1h"
		}
		rival.script = []act{{work: work, outcome: succeeds}}
		p.calls, c.calls[i], c.weights[i] = append(p.calls, rival), rival, pick(p, 1, 1, 3)
	}
	return c
}

func (w *world) contest() {
	c := w.rivals
	if c == nil {
		return
	}
	time.Sleep(time.Minute) // faults end

	const backlog = 30
	s := w.client()
	w.changeSettings(func() {
		w.must("SetQueue", s.SetQueue(w.context(), contestQueue, c.queue))
		w.must("SetTenant", s.SetTenant(w.context(), scheduler.AnyTenant, scheduler.Tenant{}))
		for i, rival := range c.calls {
			w.must("SetTenant", s.SetTenant(w.context(), rival.opts.text("tenant"), scheduler.Tenant{Weight: c.weights[i]}))
		}
	})
	w.must("PauseQueue", s.PauseQueue(w.context(), contestQueue))
	for _, rival := range c.calls {
		_, err := s.EnqueueMany(w.context(), slices.Repeat([]scheduler.Call{rival.bind("")}, backlog))
		w.must("EnqueueMany", err)
	}
	w.must("ResumeQueue", s.ResumeQueue(w.context(), contestQueue))
	w.awaitAll()

	w.locked(func() {
		// Count the starts until one backlog is gone.
		var starts [2]int
		for _, x := range w.executions {
			if i := slices.Index(c.calls[:], x.call); i >= 0 && max(starts[0], starts[1]) < backlog {
				starts[i]++
			}
		}
		if !c.fair(starts) {
			w.violateLocked("fairness", "%v with weight %d started %d times while %v with weight %d started %d times; the runs take %v and %v",
				c.calls[0], c.weights[0], starts[0], c.calls[1], c.weights[1], starts[1], c.calls[0].script[0].work, c.calls[1].script[0].work)
		}
	})
}

// fair reports whether the numbers of starts agree with priorities or weights.
func (c *contest) fair(starts [2]int) bool {
	if c.calls[0].opts.has("priority") {
		return starts[0] == 0
	}

	// Tenants share the units of a rate limit, and otherwise slot time.
	var each, used [2]float64
	for i, rival := range c.calls {
		if each[i] = rival.script[0].work.Seconds(); c.queue.Limit == 0 {
			each[i] = float64(rival.opts.count("cost", 1))
		}
		each[i] /= float64(c.weights[i])
		used[i] = each[i] * float64(starts[i])
	}
	return math.Abs(used[0]-used[1]) <= 0.25*max(used[0], used[1])+2*max(each[0], each[1])
}
