package main

import (
	"context"
	"fmt"
	"runtime"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/bench/internal/conditions"
	"github.com/escapement-go/scheduler/bench/internal/program"
)

// heap returns the live heap size. It collects twice to empty each [sync.Pool].
func heap() int64 {
	runtime.GC()
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc)
}

// wide measures the time and memory of one workflow with many parallel steps. As a
// baseline, it also times the same number of independent runs.
func wide(ctx context.Context, p *program.BenchmarkConfig) error {
	steps := program.Pick(p, 100_000, 2000)
	var declared, waited time.Duration
	spreads := scheduler.NewTask[int, int]("spread")
	work := func(ctx context.Context, n int) (int, error) {
		began := time.Now()
		leaves := make([]scheduler.Future[int], steps)
		for i := range leaves {
			leaves[i] = leaf.Step(ctx, fmt.Sprint("leaf ", i), 1)
		}
		declared = time.Since(began)
		got, err := scheduler.WaitAll(ctx, leaves)
		waited = time.Since(began)
		return len(got), err
	}

	return p.Node(ctx, func(s *scheduler.Scheduler) error {
		began := time.Now()
		if _, err := enqueue(ctx, s, leaf, make([]int, steps)); err != nil {
			return err
		}
		if err := waitFinished(ctx, s, steps); err != nil {
			return err
		}
		plain := time.Since(began)

		idle := heap()
		var peak atomic.Int64
		sampling, stop := context.WithCancel(ctx)
		over := make(chan struct{})
		go func() { // ended by stop, awaited below
			defer close(over)
			for program.Pause(sampling, 200*time.Millisecond) == nil {
				peak.Store(max(peak.Load(), int64(conditions.ReadMemory().Heap)))
			}
		}()
		watch := conditions.Begin()

		f, err := spreads.Enqueue(ctx, s, 0)
		if err == nil {
			_, err = f.Wait(ctx)
		}
		stop()
		<-over
		if err != nil {
			return err
		}

		fmt.Printf("  declared in %.2fs, %v; as many plain runs %.2fs\n", declared.Seconds(), watch, plain.Seconds())
		fmt.Printf("%d steps from one handler, then WaitAll: %.2fs (target 2.5 s for 100,000), %.0f MB of heap above idle (target 100)\n\n",
			steps, waited.Seconds(), float64(max(peak.Load()-idle, 0))/1e6)
		return nil
	}, scheduler.WithHandler(spreads, work), scheduler.WithHandler(leaf, same))
}

// signalWaits measures the memory of suspended workflows.
func signalWaits(ctx context.Context, p *program.BenchmarkConfig) error {
	flows := program.Pick(p, 10_000, 50)
	answer := scheduler.NewSignal[scheduler.Approval]("answer")
	publish := scheduler.NewTask[int, bool]("publish")
	work := func(ctx context.Context, _ int) (bool, error) {
		a, err := answer.Next(ctx).Wait(ctx)
		return a.Approved, err
	}

	return p.Node(ctx, func(s *scheduler.Scheduler) error {
		before, goroutines := heap(), runtime.NumGoroutine()
		ids, err := enqueue(ctx, s, publish, make([]int, flows))
		if err != nil {
			return err
		}
		if err := waiting(ctx, s, 2*flows); err != nil { // the runs and their signal steps
			return err
		}
		if err := program.Pause(ctx, program.Pick(p, 75*time.Second, 100*time.Millisecond)); err != nil {
			return err
		}
		each, more := float64(heap()-before)/float64(flows), runtime.NumGoroutine()-goroutines

		fmt.Printf("%d workflows waiting for signals: %.2f KB each (target 1.5), %d extra goroutines\n", flows, each/1e3, more)

		watch, began := conditions.Begin(), time.Now()
		const people = 50
		err = program.ForEach(people, len(ids), func(i int) error {
			return answer.Send(ctx, s, ids[i], scheduler.Approval{Approved: true, By: "a person"})
		})
		if err != nil {
			return err
		}
		if err := waitFinished(ctx, s, 2*flows); err != nil {
			return err
		}
		fmt.Printf("  signaled from %d goroutines in %.2fs, %v\n\n", people, time.Since(began).Seconds(), watch)
		return nil
	}, scheduler.WithHandler(publish, work))
}

// waiting blocks until at least n runs are unfinished.
func waiting(ctx context.Context, s *scheduler.Scheduler, n int) error {
	return program.Poll(ctx, 10*time.Millisecond, func() (bool, error) {
		st, err := s.Stats(ctx)
		return st.Live >= n, err
	})
}
