package sim

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/store"
)

// The faults of [Options].BadJobs, which come from the application's code.
const (
	FatalRun     Fault = "fatal run"     // a run kills every process that executes it
	HungRuns     Fault = "hung runs"     // runs hold half of a node's slots
	BrokenWorker Fault = "broken worker" // one node fails every attempt at once
)

// badJob is the task of the Fatal and Hung runs.
var badJob = scheduler.NewTask[HandlerInput, HandlerResult]("bad job")

var errBrokenWorker = errors.New("this worker is broken")

// badJobState connects the handlers to [simulation.injectBadJobs].
type badJobState struct {
	killed chan fatalAttempt // unbuffered
	over   chan struct{}     // closed to end the hung runs
	broken atomic.Pointer[node]
}

type fatalAttempt struct {
	proc    *nodeProcess
	suspect bool
}

// misbehave executes a Fatal or Hung run.
func (l *nodeProcess) misbehave(ctx context.Context, x *scheduler.Execution, w HandlerInput) error {
	bad := &l.sim.bad
	if w.Kind == Hung {
		select {
		case <-bad.over:
			return nil
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	if err := pause(ctx, w.For); err != nil {
		return err
	}
	select {
	case bad.killed <- fatalAttempt{l, x.Run().Crashes >= 3}:
	case <-ctx.Done():
	}
	<-ctx.Done()
	return context.Cause(ctx)
}

// injectBadJobs runs the fault phase of [Options].BadJobs. Like a supervisor, it restarts
// a process two seconds after a crash. The phase lasts until the fatal runs have failed.
func (w *simulation) injectBadJobs(ctx context.Context) {
	const limit = 30 * time.Minute
	rng := rand.New(rand.NewPCG(w.o.Seed, 0x626164))
	defer close(w.bad.over)
	clock.Sleep(ctx, 3*time.Second)

	w.injected[BrokenWorker]++
	w.bad.broken.Store(w.nodes[rng.IntN(len(w.nodes))])
	clock.Sleep(ctx, 5*time.Second)
	w.bad.broken.Store(nil)

	w.enqueueBad(ctx, HungRuns, slots/2, HandlerInput{Kind: Hung})
	fatal := w.enqueueBad(ctx, FatalRun, 1+rng.IntN(2), HandlerInput{Kind: Fatal, For: time.Duration(rng.Int64N(int64(2 * time.Second)))})
	restarts := make(map[*node]time.Time)
	for began := time.Now(); len(restarts) > 0 || !w.finished(ctx, fatal); {
		select {
		case a := <-w.bad.killed:
			if n := a.proc.node; n.live == a.proc {
				if a.suspect && !w.canFail(n) {
					w.rec.failf(n.id, "a suspect crashed a node that the quorum needed")
				}
				w.rec.logf(n.id, "--- killed by a run")
				w.crash(n, false) //nolint:contextcheck // a process has its own context
				n.impairments++
				restarts[n] = time.Now().Add(2 * time.Second)
			}
		case <-time.After(500 * time.Millisecond):
		}
		for _, n := range w.nodes {
			if at, down := restarts[n]; down && !time.Now().Before(at) {
				delete(restarts, n)
				n.impairments--
				w.start(ctx, n)
			}
		}
		if time.Since(began) > limit {
			w.rec.failf("", "fatal runs are unfinished after %v", limit)
			return
		}
	}
}

func (w *simulation) enqueueBad(ctx context.Context, fault Fault, n int, in HandlerInput) []scheduler.RunID {
	w.injected[fault]++
	ids, err := w.nodes[0].current().s.EnqueueMany(ctx, slices.Repeat([]scheduler.Call{badJob.With(in)}, n))
	if err != nil {
		w.rec.failf("", "enqueue %s: %v", fault, err)
	}
	return ids
}

func (w *simulation) finished(ctx context.Context, ids []scheduler.RunID) bool {
	leader := w.leader()
	return leader != nil && !slices.ContainsFunc(ids, func(id scheduler.RunID) bool {
		r, err := leader.current().s.Get(ctx, id)
		return err != nil || !r.State.Final()
	})
}

// checkNeighbors verifies that Fatal runs fail no other run. A simulation that has them
// has no other crashes.
func checkNeighbors(s *Trace) (b Violations) {
	var victims []*store.Run
	fatal := false
	for i := range s.Applied {
		for _, e := range s.Applied[i].Events {
			if e.Kind != store.EventFinished || e.Outcome != store.OutcomeCrashed || e.Run.Spec.CrashBudget() == 1 {
				continue
			}
			if w, err := decodeWork(e.Run.Input); err == nil && w.Kind == Fatal {
				fatal = true
			} else {
				victims = append(victims, e.Run)
			}
		}
	}
	for _, r := range victims {
		if fatal {
			b.add("healthy run %v of task %s failed after %d crashes", r.ID, r.Spec.Task, r.Crashes)
		}
	}
	return b
}
