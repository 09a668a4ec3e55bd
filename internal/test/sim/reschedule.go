package sim

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/store"
)

// OpReschedule is a call to Reschedule. [ClientCall].Change holds its arguments.
const OpReschedule ClientCallKind = "reschedule"

// rescheduleLoad enqueues runs and reschedules them until ctx is done. All processes
// share these runs, and the other clients may cancel or retry them.
func (c *workloadClient) rescheduleLoad(ctx context.Context) {
	w := c.proc.sim
	for clock.Sleep(ctx, time.Duration(c.rng.Int64N(int64(w.o.Pace)))) {
		ctx, cancel := context.WithTimeout(ctx, 20*time.Second)
		if id, ok := w.pickNew(&w.movable, c.rng); ok && c.rng.IntN(3) > 0 {
			c.reschedule(ctx, id)
		} else {
			c.last = nil
			c.enqueue(ctx, 1, scheduler.InQueue(c.anyQueue()), scheduler.Key(c.oneOf("k0", "k1", "k2")), scheduler.In(c.shortDelay()))
			if c.last != nil {
				w.remember(&w.movable, scheduler.RunID(c.last.Runs[0]))
			}
		}
		cancel()
	}
}

func (c *workloadClient) shortDelay() time.Duration {
	return time.Duration(c.rng.Int64N(int64(5 * time.Second)))
}

// anyQueue returns a random queue among those with limits.
func (c *workloadClient) anyQueue() string {
	names := []string{narrow, wide}
	for _, q := range admissionQueues {
		names = append(names, q.name)
	}
	return c.oneOf(names...)
}

// reschedule changes a random nonempty subset of a run's due time, priority and queue.
func (c *workloadClient) reschedule(ctx context.Context, id scheduler.RunID) {
	change, fields := store.Reschedule{ID: store.RunID(id)}, 1+c.rng.IntN(7)
	var opts []scheduler.RunOption
	if change.SetDue = fields&1 != 0; change.SetDue {
		if delay := c.shortDelay(); c.rng.IntN(2) == 0 {
			change.Clock, change.Due = store.Elapsed, int64(delay)
			opts = append(opts, scheduler.In(delay))
		} else {
			at := time.Now().Add(delay)
			change.Clock, change.Due = store.Wall, at.UnixNano()
			opts = append(opts, scheduler.At(at))
		}
	}
	if change.SetPriority = fields&2 != 0; change.SetPriority {
		priority := scheduler.PriorityClass(c.rng.IntN(3))
		change.Priority = store.Priority(priority)
		opts = append(opts, scheduler.Priority(priority))
	}
	if fields&4 != 0 {
		change.Queue = c.anyQueue()
		opts = append(opts, scheduler.InQueue(change.Queue))
	}

	ctx, _ = c.maybeLinearizable(ctx) // a write is linearizable either way
	c.do(ClientCall{Op: OpReschedule, Runs: stored(id), Change: change}, func() error {
		err := c.proc.s.Reschedule(ctx, id, opts...)
		if errors.Is(err, scheduler.ErrFormatLevel) {
			return scheduler.ErrNoLeader // a new cluster has not raised its level yet
		}
		return err
	})
}

// followsSchedule reports whether the change of r came from its schedule instead of commands.
func followsSchedule(r *store.Run, commands []store.Command) bool {
	requested := slices.ContainsFunc(commands, func(c store.Command) bool { return c.Reschedule != nil && c.Reschedule.ID == r.ID })
	return r.More != nil && r.More.Schedule != "" && !requested
}

// checkReschedules verifies that each acknowledged Reschedule call took effect exactly
// once and changed only the requested fields, and that a rejected one had no effect.
// The other checkers verify that the run then obeys its new due time and queue.
func checkReschedules(s *Trace) (b Violations) {
	applied := make(map[store.Reschedule]int)
	seen := make(map[[2]uint64]bool) // by session and sequence number
	for i := range s.Applied {
		a := &s.Applied[i]
		var moves []*store.Event
		for j := range a.Events {
			if e := &a.Events[j]; e.Previous != nil && e.Run.DebounceState() == nil && !followsSchedule(e.Run, a.Batch.Commands) {
				moves = append(moves, e)
			}
		}

		for j := range a.Batch.Commands {
			c := &a.Batch.Commands[j]
			key := [2]uint64{c.Session, c.Seq}
			if c.Reschedule == nil || a.Results[j].Code != store.OK || c.Session != 0 && seen[key] { // a retried command only repeats its result
				continue
			}
			seen[key] = true
			applied[*c.Reschedule]++
			if len(moves) == 0 || !isRescheduledAs(moves[0], c.Reschedule, a.Elapsed) {
				b.add("entry %d does not change run %v as requested: %+v", a.Index, c.Reschedule.ID, *c.Reschedule)
			}
			moves = moves[min(1, len(moves)):]
		}
		for _, e := range moves {
			b.add("entry %d reschedules run %v without a new command", a.Index, e.Run.ID)
		}
	}

	acknowledged, unknown := make(map[store.Reschedule]int), make(map[store.Reschedule]int)
	for i := range s.Calls {
		if c := &s.Calls[i]; c.Op == OpReschedule && c.Outcome == Done {
			acknowledged[c.Change]++
		} else if c.Op == OpReschedule && c.Outcome == Unknown {
			unknown[c.Change]++
		}
	}
	for change, n := range acknowledged {
		if applied[change] < n {
			b.add("acknowledged reschedule of run %v is lost: %+v", change.ID, change)
		}
	}
	for change, n := range applied {
		if n > acknowledged[change]+unknown[change] {
			b.add("reschedule of run %v took effect although it was rejected or already applied: %+v", change.ID, change)
		}
	}
	return b
}

// isRescheduledAs reports whether e is the effect of c, applied at the given elapsed
// time in ns.
func isRescheduledAs(e *store.Event, c *store.Reschedule, elapsed int64) bool {
	was, got := e.Previous, e.Run
	dueClock, due, priority, queue := was.Clock, was.Due, was.Spec.Priority, was.Spec.Queue
	if c.SetDue {
		if dueClock, due = c.Clock, c.Due; c.Clock == store.Elapsed {
			due += elapsed
		}
	}
	if c.SetPriority {
		priority = c.Priority
	}
	if c.Queue != "" {
		queue = c.Queue
	}
	return got.ID == c.ID && was.State == store.Scheduled && got.State == store.Scheduled && got.Attempt == was.Attempt && got.Key == was.Key &&
		got.Clock == dueClock && got.Due == due && got.Spec.Priority == priority && got.Spec.Queue == queue
}
