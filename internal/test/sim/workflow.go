package sim

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/store"
)

// Tasks and the signal that the generated workflows use.
var (
	graph      = scheduler.NewTask[HandlerInput, HandlerResult]("graph")
	relay      = scheduler.NewTask[HandlerResult, HandlerResult]("relay", scheduler.Retry(scheduler.Backoff{Initial: 100 * time.Millisecond}))
	testSignal = scheduler.NewSignal[int](signalName)
)

const signalName = "news"

// A WorkflowStepSpec describes one step of a generated workflow.
type WorkflowStepSpec struct {
	Name     string
	Needs    []int // indexes of earlier steps
	From     bool  // takes its dependency's result as input
	When     store.StepWhen
	Optional bool
	Work     HandlerInput
}

// StepPlans generates a workflow's steps with w.N as the seed. Replays thus declare
// the same steps, and checkers can compute them without relying on the Raft log.
func (w HandlerInput) StepPlans() (all []WorkflowStepSpec) {
	rng := rand.New(rand.NewPCG(uint64(w.N), 0x666c6f77))
	kinds := []HandlerBehavior{Plain, Plain, Plain, Slow, Slow, Flaky, Snooze, Checkpointed, IgnoresCancel, AlwaysFails}
	shape := rng.IntN(3)
	n := 2 + rng.IntN(5)
	for i := range n {
		s := WorkflowStepSpec{Name: fmt.Sprint("s", i), Optional: rng.IntN(6) == 0, Work: HandlerInput{Kind: kinds[rng.IntN(len(kinds))], N: i}}
		s.Work.For = time.Duration(rng.Int64N(int64(time.Second)))
		for need := range i {
			chain, fan := need == i-1, need == 0 && i < n-1 || need > 0 && i == n-1
			if shape == 0 && chain || shape == 1 && fan || shape == 2 && rng.IntN(3) == 0 {
				s.Needs = append(s.Needs, need)
			}
		}
		if s.From = len(s.Needs) == 1 && rng.IntN(2) == 0; s.From {
			s.Work = HandlerInput{}
		} else if w.For == 0 && rng.IntN(12) == 0 {
			s.Work = HandlerInput{Kind: Graph, N: w.N*16 + i, For: 1} // For prevents further nesting
		}
		all = append(all, s)
	}

	for i := range n {
		if rng.IntN(3) == 0 {
			undo := WorkflowStepSpec{Name: fmt.Sprint("undo ", i), Needs: []int{i}, When: store.StepUndo, Work: HandlerInput{Kind: Plain, N: i}}
			if rng.IntN(4) == 0 { // unconditional
				undo.Needs = nil
			}
			all = append(all, undo)
		}
	}
	if rng.IntN(2) == 0 {
		tidy := WorkflowStepSpec{Name: "tidy", When: store.StepFinally, Work: HandlerInput{Kind: Flaky}}
		if rng.IntN(2) == 0 {
			tidy.Needs = []int{rng.IntN(n)}
		}
		all = append(all, tidy)
	}
	return all
}

// signalNeedsLastStep reports whether this generated workflow accepts its first
// signal only after its last step. Such workflows test the buffering of signals
// that arrive early.
func (w HandlerInput) signalNeedsLastStep() bool { return w.N%4 == 0 }

func (w HandlerInput) call(opts ...scheduler.RunOption) scheduler.Call {
	if w.Kind == Graph {
		return graph.With(w, opts...)
	}
	return job.With(w, opts...)
}

// declareSteps declares a workflow's steps. It returns the futures of the regular
// (non-cleanup) steps, and the specs of all steps.
func declareSteps(ctx context.Context, w HandlerInput) (now []scheduler.Future[HandlerResult], stages []WorkflowStepSpec) {
	stages = w.StepPlans()
	all := make([]scheduler.Future[HandlerResult], len(stages))
	for i, s := range stages {
		var opts []scheduler.StepOption
		if scheduler.Current(ctx).Run().Key != "" { // see [Options].Admission
			for _, o := range inAdmissionQueue(w.N + i) {
				opts = append(opts, o)
			}
		}
		for _, need := range s.Needs {
			opts = append(opts, scheduler.Needs(all[need]))
		}
		switch s.When {
		case store.StepUndo:
			opts = append(opts, scheduler.Undo())
		case store.StepFinally:
			opts = append(opts, scheduler.Finally())
		case store.StepNow:
		}
		if s.Optional {
			opts = append(opts, scheduler.Optional())
		}

		switch {
		case s.From:
			all[i] = relay.From(ctx, s.Name, all[s.Needs[0]], opts...)
		case s.Work.Kind == Graph:
			all[i] = graph.Step(ctx, s.Name, s.Work, opts...)
		default:
			all[i] = job.Step(ctx, s.Name, s.Work, opts...)
		}
		if s.When == store.StepNow {
			now = append(now, all[i])
		}
	}
	return now, stages
}

func (l *nodeProcess) graph(ctx context.Context, w HandlerInput) (last scheduler.Future[HandlerResult], err error) {
	err = l.attempt(ctx, func() error {
		now, _ := declareSteps(ctx, w)
		last = now[len(now)-1]
		return nil
	})
	return last, err
}

func (l *nodeProcess) relay(ctx context.Context, in HandlerResult) (HandlerResult, error) {
	return in, l.attempt(ctx, func() error { return nil })
}

// flow is a test workflow handler that declares steps and then waits for each one.
// If w.N is even, it also waits for signals and sleeps.
func (l *nodeProcess) flow(ctx context.Context, w HandlerInput) error {
	now, stages := declareSteps(ctx, w)
	if w.N%2 == 0 {
		if _, err := scheduler.Step(ctx, "once", func(context.Context) (int, error) { return w.N, nil }); err != nil {
			return err
		}
		opts := []scheduler.StepOption{scheduler.ExpireAfter(4 * time.Second)}
		if w.signalNeedsLastStep() {
			opts = append(opts, scheduler.Needs(now[len(now)-1]))
		}
		first, second := testSignal.Next(ctx, opts...), testSignal.Next(ctx, scheduler.ExpireAfter(8*time.Second))
		for _, next := range []scheduler.Future[int]{first, second} {
			if _, err := next.Wait(ctx); err != nil && !errors.Is(err, scheduler.ErrExpired) && !errors.Is(err, scheduler.ErrSkipped) {
				return err
			}
		}
		if err := scheduler.Sleep(ctx, "nap", time.Second); err != nil {
			return err
		}
	}

	for i, step := range now {
		if _, err := step.Wait(ctx); err != nil && !stages[i].Optional && !errors.Is(err, scheduler.ErrSkipped) {
			return err
		}
	}
	return nil
}

func (c *workloadClient) workflowCall(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, 20*time.Second)
	defer cancel()
	s := c.proc.s
	id, known := c.proc.sim.pickNew(&c.proc.sim.flows, c.rng) // older ones have mostly finished
	k := c.rng.IntN(100)
	switch {
	case !known || k < 45:
		c.startWorkflow(ctx)
	case k < 60:
		c.do(ClientCall{Op: OpCancelFlow, Runs: stored(id)}, func() error { return s.Cancel(ctx, id) })
	case k < 70:
		c.do(ClientCall{Op: OpRetryFlow, Runs: stored(id)}, func() error { return s.RetryNow(ctx, id) })
	case k < 80:
		c.do(ClientCall{Op: OpPauseRun, Runs: stored(id)}, func() error { return s.PauseRun(ctx, id) })
	case k < 88:
		c.do(ClientCall{Op: OpResumeRun, Runs: stored(id)}, func() error { return s.ResumeRun(ctx, id) })
	default: // a burst, so that some are buffered
		for range 1 + c.rng.IntN(4) {
			c.n++
			c.do(ClientCall{Op: OpSignal, Runs: stored(id), N: c.n}, func() error { return testSignal.Send(ctx, s, id, c.n) })
		}
	}
}

func (c *workloadClient) startWorkflow(ctx context.Context) {
	w := HandlerInput{Kind: c.kind(Flow, Graph), N: c.rng.IntN(1 << 20)}
	id := c.newRunID()
	opts := []scheduler.RunOption{scheduler.WithID(id)}
	if c.proc.sim.o.Admission {
		opts = append(opts, inAdmissionQueue(c.rng.Int())...)
	}
	if c.rng.IntN(8) == 0 {
		opts = append(opts, scheduler.TotalTimeout(time.Duration(1+c.rng.IntN(5))*time.Second))
	}
	res := c.do(ClientCall{Op: OpEnqueue, Runs: stored(id), Work: w}, func() error {
		_, err := c.proc.s.Enqueue(ctx, w.call(opts...))
		return err
	})
	if res.err == nil || errors.Is(res.err, scheduler.ErrOutcomeUnknown) {
		c.proc.sim.remember(&c.proc.sim.flows, id)
	}
}
