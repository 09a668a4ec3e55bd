package main

import (
	"context"
	"fmt"
	"runtime/pprof"
	"slices"
	"sync"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/bench/internal/conditions"
	"github.com/escapement-go/scheduler/bench/internal/meter"
	"github.com/escapement-go/scheduler/bench/internal/program"
	"github.com/escapement-go/scheduler/bench/internal/rawlog"
	"github.com/escapement-go/scheduler/bench/internal/spread"
)

// fan compares the throughput of fan-out/join workflows with that of independent runs.
func fan(ctx context.Context, p *program.BenchmarkConfig) error {
	flows, steps := program.Pick(p, 1000, 20), 100
	gather := scheduler.NewTask[int, int]("gather")
	workflow := func(ctx context.Context, n int) (scheduler.Future[int], error) {
		leaves := make([]scheduler.Future[int], steps-1)
		for i := range leaves {
			leaves[i] = leaf.Step(ctx, fmt.Sprint("leaf ", i), n)
		}
		return total.Step(ctx, "total", leaves), nil
	}

	var rates [2]float64 // of steps, and of plain runs
	for i, what := range [...]string{"steps", "plain runs"} {
		pprof.SetGoroutineLabels(pprof.WithLabels(ctx, pprof.Labels("of", what))) // filter profiles with -tagfocus
		err := p.Node(ctx, func(s *scheduler.Scheduler) error {
			watch, began := conditions.Begin(), time.Now()
			var err error
			if i == 0 {
				_, err = enqueue(ctx, s, gather, make([]int, flows))
			} else {
				_, err = enqueue(ctx, s, leaf, make([]int, flows*steps))
			}
			if err != nil {
				return err
			}

			want := flows * steps
			if i == 0 {
				want += flows
			}
			if err := waitFinished(ctx, s, want); err != nil {
				return err
			}

			rates[i] = float64(flows*steps) / time.Since(began).Seconds()
			fmt.Printf("  %s: %.0f a second, %v\n", what, rates[i], watch)
			return nil
		}, scheduler.WithWorkflow(gather, workflow), scheduler.WithHandler(leaf, same), scheduler.WithHandler(total, sum))
		if err != nil {
			return err
		}
	}
	fmt.Printf("%d workflows of %d steps, fan-out and join: %.0f steps/s, %.2f of plain runs (target 60,000 steps/s)\n\n",
		flows, steps, rates[0], rates[0]/rates[1])
	return nil
}

// chain measures the latency from one workflow step to the next on an idle node. As
// a baseline, it times direct appends to a log, with entries of the same size. The
// two measurements alternate so that they see the same disk conditions.
func chain(ctx context.Context, p *program.BenchmarkConfig) error {
	const steps = 20
	chains := program.Pick(p, 50, 5)
	raw, err := rawlog.Open(p.Dir, program.Nodes())
	if err != nil {
		return err
	}
	defer raw.Close()

	var mu sync.Mutex
	var starts []time.Time
	link := scheduler.NewTask[int, int]("link")
	do := func(_ context.Context, n int) (int, error) {
		mu.Lock()
		defer mu.Unlock()
		starts = append(starts, time.Now())
		return n, nil
	}
	line := scheduler.NewTask[int, int]("line")
	workflow := func(ctx context.Context, n int) (scheduler.Future[int], error) {
		last := link.Step(ctx, "step 0", n)
		for i := 1; i < steps; i++ {
			last = link.From(ctx, fmt.Sprint("step ", i), last)
		}
		return last, nil
	}

	m := meter.New(meter.EntryBytes)
	var between, appended []time.Duration
	var entries []int
	watch := conditions.Begin()
	err = p.Node(ctx, func(s *scheduler.Scheduler) error {
		for range chains {
			m.Take(meter.EntryBytes)
			starts = nil
			f, err := line.Enqueue(ctx, s, 1)
			if err != nil {
				return err
			}
			if _, err := f.Wait(ctx); err != nil {
				return err
			}
			for i := 1; i < len(starts); i++ {
				between = append(between, starts[i].Sub(starts[i-1]))
			}

			if err := program.Pause(ctx, 250*time.Millisecond); err != nil { // metrics arrive asynchronously
				return err
			}
			sizes := m.Take(meter.EntryBytes)
			entries = append(entries, len(sizes))
			data := make([]byte, max(int(spread.Median(slices.Clone(sizes))), 1))
			for range steps {
				began := time.Now()
				if err := raw.Append(data); err != nil {
					return err
				}
				appended = append(appended, time.Since(began))
			}
		}
		return nil
	}, scheduler.WithWorkflow(line, workflow), scheduler.WithHandler(link, do), scheduler.WithMeterProvider(m))
	if err != nil {
		return err
	}

	a, b := spread.Of(between), spread.Of(appended)
	fmt.Printf("  from step to step: %v\n  raw log append:    %v; %v\n", a, b, watch)
	fmt.Printf("a chain of %d steps on an idle node: %d entries, from step to step %.2f appends at p50 (target 1.5)\n\n",
		steps, spread.Median(entries), float64(a.At(50))/float64(b.At(50)))
	return nil
}

// inlineSteps measures [scheduler.Step] calls per second in many concurrent handlers.
func inlineSteps(ctx context.Context, p *program.BenchmarkConfig) error {
	const handlers = 256
	each := program.Pick(p, 400, 10)
	busy := scheduler.NewTask[int, int]("busy")
	work := func(ctx context.Context, n int) (int, error) {
		for i := range each {
			v, err := scheduler.Step(ctx, fmt.Sprint("step ", i), func(context.Context) (int, error) { return 1, nil })
			if err != nil {
				return 0, err
			}
			n += v
		}
		return n, nil
	}

	return p.Node(ctx, func(s *scheduler.Scheduler) error {
		watch, began := conditions.Begin(), time.Now()
		if _, err := enqueue(ctx, s, busy, make([]int, handlers)); err != nil {
			return err
		}
		if err := waitFinished(ctx, s, handlers*(each+1)); err != nil {
			return err
		}
		rate := float64(handlers*each) / time.Since(began).Seconds()
		fmt.Printf("scheduler.Step from %d handlers: %.0f a second, %v (target 40,000)\n\n", handlers, rate, watch)
		return nil
	}, scheduler.WithHandler(busy, work), scheduler.WithConcurrency(handlers))
}
