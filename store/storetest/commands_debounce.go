package storetest

import (
	"fmt"
	"time"

	"github.com/escapement-go/scheduler/store"
)

func (g *Generator) debounceOrReschedule(s *store.State) store.Command {
	if g.oneIn(3) {
		id, _ := g.runIn(s, store.Scheduled)
		c := &store.Reschedule{ID: id, SetDue: g.oneIn(2), Due: g.rng.Int64N(int64(time.Second)), SetPriority: g.oneIn(2), Priority: store.High}
		if g.oneIn(2) {
			c.Queue, _ = pick(g, queues)
		}
		return store.Command{Kind: store.KindReschedule, Reschedule: c}
	}

	c := g.enqueue()
	spec := g.spec()
	spec.Task, spec.Queue, spec.AtMostOnce = tasks[0], queues[0], g.oneIn(4) // few scopes, so that keys repeat
	c.Enqueue.Specs[0], c.Enqueue.SkipDuplicates = spec.Encode(), g.oneIn(2)
	for i := range c.Enqueue.Runs {
		if n := &c.Enqueue.Runs[i]; n.Unique == "" {
			n.Debounce = &store.Debounce{
				Key: fmt.Sprint(g.rng.IntN(3)), Delay: g.rng.Int64N(2) * int64(time.Second), MaxDelay: g.rng.Int64N(2) * int64(2*time.Second),
				Relayed: g.oneIn(3), Redelivered: g.oneIn(2), Written: g.rng.Int64N(5), Committed: g.rng.Int64N(5),
			}
		}
	}
	return c
}
