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

// OpDebounce is an enqueue with a debounce key. [ClientCall].Runs holds the result.
const OpDebounce ClientCallKind = "debounce"

// debounceLoad enqueues bursts of debounced runs until ctx is done. All processes
// share the debounce keys.
func (c *workloadClient) debounceLoad(ctx context.Context) {
	for clock.Sleep(ctx, time.Duration(c.rng.Int64N(int64(32*c.proc.sim.o.Pace)))) {
		key := c.oneOf("a", "b")
		for n := c.rng.IntN(5); n > 0 && clock.Sleep(ctx, time.Duration(c.rng.Int64N(int64(400*time.Millisecond)))); n-- {
			c.debounce(ctx, key)
		}
	}
}

func (c *workloadClient) debounce(ctx context.Context, key string) {
	ctx, cancel := context.WithTimeout(ctx, 20*time.Second)
	defer cancel()
	c.n++
	work := HandlerInput{Kind: []HandlerBehavior{Plain, Slow, Slow, Flaky}[c.rng.IntN(4)], N: c.n, For: time.Duration(c.rng.Int64N(int64(time.Second)))}
	call := job.With(work, scheduler.Debounce(key, time.Duration(c.rng.IntN(3))*150*time.Millisecond),
		scheduler.DebounceMaxDelay(500*time.Millisecond), scheduler.Priority(scheduler.PriorityClass(c.rng.IntN(3))))

	var id scheduler.RunID
	res := c.do(ClientCall{Op: OpDebounce, Work: work}, func() (err error) {
		if id, err = c.proc.s.Enqueue(ctx, call); errors.Is(err, scheduler.ErrFormatLevel) {
			return scheduler.ErrNoLeader // a new cluster has not raised its level yet
		}
		return err
	})
	if res.number >= 0 && res.err == nil {
		c.proc.sim.rec.end(res.number, func(k *ClientCall) { k.Runs = stored(id) })
	}
}

type debouncedRun struct {
	inputs     []string // in log order
	since, due int64    // ns elapsed: the first call, and the earliest start
}

// checkDebounce verifies that the input of every acknowledged debounced enqueue
// reached the run returned to the caller. Each run must execute with its latest
// input, and only after the debounce delay.
func checkDebounce(s *Trace) (b Violations) {
	runs := s.debouncedRuns()
	for i := range s.Calls {
		if c := &s.Calls[i]; c.Op == OpDebounce && c.Outcome == Done && len(c.Runs) > 0 && !slices.Contains(runs[c.Runs[0]].inputs, c.Work.encode()) {
			b.add("acknowledged input %s never reached run %v", c.Work.encode(), c.Runs[0])
		}
	}

	m := debounceModel{live: make(map[string][]*store.Run), out: &b}
	executed, leasedAt := make(map[store.RunID]string), make(map[store.RunID]int64)
	var now int64
	for i := range s.Applied {
		a := &s.Applied[i]
		now = max(now, a.Batch.Elapsed)
		for j := range a.Events {
			e := &a.Events[j]
			if e.Run == nil || e.Run.DebounceState() == nil {
				continue
			}
			if m.event(a.Index, e); e.Kind == store.EventLeased && e.Run.Attempt == 1 {
				executed[e.Run.ID], leasedAt[e.Run.ID] = string(e.Run.Input), now
			}
		}
	}

	for id, r := range runs {
		if last := r.inputs[len(r.inputs)-1]; executed[id] != last {
			b.add("run %v lost its last input %s: it executed %q", id, last, executed[id])
		} else if leasedAt[id] < r.due {
			b.add("run %v was leased %v before its delay ended", id, time.Duration(r.due-leasedAt[id]))
		}
	}
	return b
}

// debouncedRuns groups the committed enqueue calls by the run they merged into.
func (s *Trace) debouncedRuns() map[store.RunID]debouncedRun {
	runs, seen := make(map[store.RunID]debouncedRun), make(map[store.RunID]bool)
	for i := range s.Applied {
		a := &s.Applied[i]
		for j, c := range a.Batch.Commands {
			for k := 0; c.Enqueue != nil && a.Results[j].Code == store.OK && k < len(c.Enqueue.Runs); k++ {
				n := &c.Enqueue.Runs[k]
				if n.Debounce == nil || seen[n.ID] { // a retried command only repeats its result
					continue
				}
				seen[n.ID] = true

				id, merged := a.Results[j].Existing(k)
				r := runs[id]
				if !merged {
					id, r.since = n.ID, a.Batch.Elapsed
				}
				r.inputs, r.due = append(r.inputs, string(n.Input)), min(a.Batch.Elapsed+n.Debounce.Delay, r.since+n.Debounce.MaxDelay)
				runs[id] = r
			}
		}
	}
	return runs
}

// debounceModel verifies that runs with one debounce key execute serially and in
// order, and that a new one is created only if none is waiting to start.
type debounceModel struct {
	live map[string][]*store.Run // by key, oldest first
	out  *Violations
}

func (m *debounceModel) event(index uint64, e *store.Event) {
	key := e.Run.DebounceState().Key
	live := m.live[key]
	switch at := slices.IndexFunc(live, func(r *store.Run) bool { return r.ID == e.Run.ID }); {
	case at < 0:
		if n := len(live); n > 0 && live[n-1].Attempt == 0 {
			m.out.add("entry %d creates run %v instead of merging into run %v", index, e.Run.ID, live[n-1].ID)
		}
		m.live[key] = append(live, e.Run)
	case e.Kind == store.EventFinished:
		if e.Run.State == store.Canceled && (at == len(live)-1 || e.Run.Failures == 0) {
			m.out.add("entry %d cancels run %v, which was not superseded after an error", index, e.Run.ID)
		}
		m.live[key] = slices.Delete(live, at, at+1)
	case e.Kind == store.EventLeased && at > 0:
		m.out.add("entry %d leases run %v before run %v has finished", index, e.Run.ID, live[0].ID)
	default:
		live[at] = e.Run
	}
}
