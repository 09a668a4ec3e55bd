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

// Workflows are runs of the kind Flow, whose handler waits for its steps, and Graph, whose handler hands them over.
var (
	graph = scheduler.NewTask[Work, Output]("graph")
	relay = scheduler.NewTask[Output, Output]("relay", scheduler.Retry(scheduler.Backoff{Initial: 100 * time.Millisecond}))
	news  = scheduler.NewSignal[int](newsName)
)

const newsName = "news"

// A Stage is a step of a workflow, as its handler asks for it.
type Stage struct {
	Name     string
	Needs    []int // of the stages before it
	From     bool  // it gets the result of the one that it needs
	When     store.StepWhen
	Optional bool
	Work     Work
}

// Stages returns the steps that the handler of a workflow asks for. They follow from its number: so a handler that is called
// again asks for the same ones, and the checkers know what each step needs without asking the log.
func (w Work) Stages() (all []Stage) {
	rng := rand.New(rand.NewPCG(uint64(w.N), 0x666c6f77))
	kinds := []Kind{Plain, Plain, Plain, Slow, Slow, Flaky, Snooze, Steps, Stubborn, Doomed}
	shape := rng.IntN(3)
	n := 2 + rng.IntN(5)
	for i := range n {
		s := Stage{Name: fmt.Sprint("s", i), Optional: rng.IntN(6) == 0, Work: Work{Kind: kinds[rng.IntN(len(kinds))], N: i}}
		s.Work.For = time.Duration(rng.Int64N(int64(time.Second)))
		for need := range i {
			chain, fan := need == i-1, need == 0 && i < n-1 || need > 0 && i == n-1
			if shape == 0 && chain || shape == 1 && fan || shape == 2 && rng.IntN(3) == 0 {
				s.Needs = append(s.Needs, need)
			}
		}
		if s.From = len(s.Needs) == 1 && rng.IntN(2) == 0; s.From {
			s.Work = Work{}
		} else if w.For == 0 && rng.IntN(12) == 0 {
			s.Work = Work{Kind: Graph, N: w.N*16 + i, For: 1} // which has no workflows in it
		}
		all = append(all, s)
	}

	for i := range n {
		if rng.IntN(3) == 0 {
			undo := Stage{Name: fmt.Sprint("undo ", i), Needs: []int{i}, When: store.StepUndo, Work: Work{Kind: Plain, N: i}}
			if rng.IntN(4) == 0 { // it runs whatever has been done
				undo.Needs = nil
			}
			all = append(all, undo)
		}
	}
	if rng.IntN(2) == 0 {
		tidy := Stage{Name: "tidy", When: store.StepFinally, Work: Work{Kind: Flaky}}
		if rng.IntN(2) == 0 {
			tidy.Needs = []int{rng.IntN(n)}
		}
		all = append(all, tidy)
	}
	return all
}

// asksLate reports whether the first question of a workflow needs its last stage: what is said before that has succeeded has to wait.
func (w Work) asksLate() bool { return w.N%4 == 0 }

// call returns what a client or a handler asks for to have the work done.
func (w Work) call(opts ...scheduler.RunOption) scheduler.Call {
	if w.Kind == Graph {
		return graph.With(w, opts...)
	}
	return job.With(w, opts...)
}

// ask asks for the steps of a workflow, and returns those that run now.
func ask(ctx context.Context, w Work) (now []scheduler.Future[Output], stages []Stage) {
	stages = w.Stages()
	all := make([]scheduler.Future[Output], len(stages))
	for i, s := range stages {
		var opts []scheduler.StepOption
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

// graph hands the steps over.
func (l *life) graph(ctx context.Context, w Work) (last scheduler.Future[Output], err error) {
	err = l.attempt(ctx, func() error {
		now, _ := ask(ctx, w)
		last = now[len(now)-1]
		return nil
	})
	return last, err
}

// relay gives on what it was given.
func (l *life) relay(ctx context.Context, in Output) (Output, error) {
	return in, l.attempt(ctx, func() error { return nil })
}

// flow waits for the steps, and some workflows for news from outside.
func (l *life) flow(ctx context.Context, w Work) error {
	now, stages := ask(ctx, w)
	if w.N%2 == 0 {
		if _, err := scheduler.Step(ctx, "once", func(context.Context) (int, error) { return w.N, nil }); err != nil {
			return err
		}
		opts := []scheduler.StepOption{scheduler.ExpireAfter(4 * time.Second)}
		if w.asksLate() {
			opts = append(opts, scheduler.Needs(now[len(now)-1]))
		}
		first, second := news.Next(ctx, opts...), news.Next(ctx, scheduler.ExpireAfter(8*time.Second))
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

// weave makes one call about workflows.
func (c *client) weave(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, 20*time.Second)
	defer cancel()
	s := c.life.s
	id, known := c.life.world.pickNew(&c.life.world.flows, c.rng) // most of the older ones have ended
	k := c.rng.IntN(100)
	switch {
	case !known || k < 45:
		c.begin(ctx)
	case k < 60:
		c.do(Call{Op: OpCancelFlow, Runs: stored(id)}, func() error { return s.Cancel(ctx, id) })
	case k < 70:
		c.do(Call{Op: OpRetryFlow, Runs: stored(id)}, func() error { return s.RetryNow(ctx, id) })
	case k < 80:
		c.do(Call{Op: OpPauseRun, Runs: stored(id)}, func() error { return s.PauseRun(ctx, id) })
	case k < 88:
		c.do(Call{Op: OpResumeRun, Runs: stored(id)}, func() error { return s.ResumeRun(ctx, id) })
	default: // several at once, so that some have to wait to be read
		for range 1 + c.rng.IntN(4) {
			c.n++
			c.do(Call{Op: OpSignal, Runs: stored(id), N: c.n}, func() error { return news.Send(ctx, s, id, c.n) })
		}
	}
}

// begin asks for a workflow.
func (c *client) begin(ctx context.Context) {
	w := Work{Kind: c.kind(Flow, Graph), N: c.rng.IntN(1 << 20)}
	id := c.mint()
	opts := []scheduler.RunOption{scheduler.WithID(id)}
	if c.rng.IntN(8) == 0 {
		opts = append(opts, scheduler.TotalTimeout(time.Duration(1+c.rng.IntN(5))*time.Second))
	}
	answered := c.do(Call{Op: OpEnqueue, Runs: stored(id), Work: w}, func() error {
		_, err := c.life.s.Enqueue(ctx, w.call(opts...))
		return err
	})
	if answered.err == nil || errors.Is(answered.err, scheduler.ErrOutcomeUnknown) {
		c.life.world.remember(&c.life.world.flows, id)
	}
}
