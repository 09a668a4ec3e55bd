package main

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/bench/internal/conditions"
	"github.com/escapement-go/scheduler/bench/internal/program"
	"github.com/escapement-go/scheduler/bench/internal/spread"
)

var forked = scheduler.NewTask[int, int]("forked")

// inBranches calls f for 0 to n-1, each in a branch, and waits for them.
func inBranches(ctx context.Context, n int, f func(ctx context.Context, i int) error) error {
	all := make([]scheduler.Future[int], n)
	for i := range all {
		all[i] = scheduler.Go(ctx, fmt.Sprint(i), func(ctx context.Context) (int, error) { return i, f(ctx, i) })
	}
	_, err := scheduler.WaitAll(ctx, all)
	return err
}

// twoSteps executes a task step and an inline step.
func twoSteps(ctx context.Context, i int) error {
	if _, err := leaf.Step(ctx, fmt.Sprint("task ", i), i).Wait(ctx); err != nil {
		return err
	}
	_, err := scheduler.Step(ctx, fmt.Sprint("inline ", i), func(context.Context) (int, error) { return i, nil })
	return err
}

func runForked(ctx context.Context, s *scheduler.Scheduler, n int) (time.Duration, error) {
	began := time.Now()
	run, err := forked.Enqueue(ctx, s, n)
	if err == nil {
		_, err = run.Wait(ctx)
	}
	return time.Since(began), err
}

// idleBranches compares sleeping workflows of three branches with sequential ones that
// have the same steps.
func idleBranches(ctx context.Context, p *program.BenchmarkConfig) error {
	const day = 24 * time.Hour
	sequential := func(ctx context.Context, n int) error {
		var timers []scheduler.Future[scheduler.None]
		for i := range n {
			if err := twoSteps(ctx, i); err != nil {
				return err
			}
			timers = append(timers, scheduler.Timer(ctx, fmt.Sprint("sleep ", i), day))
		}
		_, err := scheduler.WaitAll(ctx, timers)
		return err
	}
	branched := func(ctx context.Context, n int) error {
		return inBranches(ctx, n, func(ctx context.Context, i int) error {
			return errors.Join(twoSteps(ctx, i), scheduler.Sleep(ctx, fmt.Sprint("sleep ", i), day))
		})
	}
	return errors.Join(measureIdle(ctx, p, "sequential", sequential), measureIdle(ctx, p, "branched", branched))
}

func measureIdle(ctx context.Context, p *program.BenchmarkConfig, kind string, workflow func(context.Context, int) error) error {
	flows := program.Pick(p, 1000, 20)
	dir, err := p.TempDir(kind)
	if err != nil {
		return err
	}
	var started, resident atomic.Int64
	sleeping := scheduler.NewTask[int, int]("sleeping")
	opts := []scheduler.Option{
		scheduler.WithHandler(leaf, same),
		scheduler.WithHandler(forked, func(ctx context.Context, n int) (int, error) { return 0, inBranches(ctx, n, twoSteps) }),
		scheduler.WithHandler(sleeping, func(ctx context.Context, n int) (int, error) {
			started.Add(1)
			resident.Add(1)
			defer resident.Add(-1)
			return 0, workflow(ctx, n)
		}),
	}

	err = program.NodeIn(ctx, dir, func(s *scheduler.Scheduler) error {
		if _, err := enqueue(ctx, s, sleeping, slices.Repeat([]int{3}, flows)); err != nil {
			return err
		}
		err := program.Poll(ctx, time.Second, func() (bool, error) {
			stats, err := s.Stats(ctx)
			return stats.History == int64(6*flows) && stats.Live == 4*flows && resident.Load() == 0, err
		})
		// Until the next flush, the heap also holds the steps that have just finished.
		err = errors.Join(err, program.Pause(ctx, program.Pick(p, 3*time.Second, 0)))
		live := heap()
		var m runtime.MemStats
		runtime.ReadMemStats(&m)
		fmt.Printf("%d %s workflows asleep: %.1f MB of heap, %.1f MB of stacks, %d goroutines\n",
			flows, kind, float64(live)/1e6, float64(m.StackInuse)/1e6, runtime.NumGoroutine())
		return err
	}, opts...)
	if err != nil {
		return err
	}

	started.Store(0)
	return program.NodeIn(ctx, dir, func(s *scheduler.Scheduler) error {
		took, err := runForked(ctx, s, 3)
		err = errors.Join(err, program.Pause(ctx, program.Pick(p, 2*time.Second, 0)))
		fmt.Printf("  after a restart: %d replays (target 0); a new workflow took %v\n\n", started.Load(), took.Round(100*time.Microsecond))
		return err
	}, opts...)
}

// manyBranches compares one workflow with another that has ten times its branches.
func manyBranches(ctx context.Context, p *program.BenchmarkConfig) error {
	few := program.Pick(p, 1000, 20)
	handler := func(ctx context.Context, n int) (int, error) { return 0, inBranches(ctx, n, twoSteps) }
	return p.Node(ctx, func(s *scheduler.Scheduler) error {
		times := make(map[int][]time.Duration)
		for _, n := range slices.Repeat([]int{few, 10 * few}, program.Pick(p, 5, 1)) {
			runtime.GC()
			watch := conditions.Begin()
			took, err := runForked(ctx, s, n)
			if err != nil {
				return err
			}
			times[n] = append(times[n], took)
			fmt.Printf("  %d branches: %.3fs, %.3fs of CPU, %v\n", n, took.Seconds(), watch.CPU().Seconds(), watch)
		}
		small, large := spread.Median(times[few]).Seconds(), spread.Median(times[10*few]).Seconds()
		fmt.Printf("%d branches of two steps: %.2fs, or %.1f times as long as %d (target 15)\n\n", 10*few, large, large/small, few)
		return nil
	}, scheduler.WithHandler(forked, handler), scheduler.WithHandler(leaf, same))
}
