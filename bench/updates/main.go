// Command updates measures the round trip of a workflow update, compared with an
// Enqueue and Wait.
//
//	go run ./updates [-n calls] [-gap time] [-history updates]
package main

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/bench/internal/conditions"
	"github.com/escapement-go/scheduler/bench/internal/program"
	"github.com/escapement-go/scheduler/bench/internal/spread"
)

var (
	number  = flag.Int("n", 0, "calls of each kind per case (default 1,500)")
	gap     = flag.Duration("gap", 2*time.Millisecond, "pause before each call in the paced cases")
	history = flag.Int("history", 100, "updates after which the workflow continues as new")
)

var (
	increment = scheduler.NewTask[int, int]("increment")
	counter   = scheduler.NewTask[int, int]("counter")
	add       = scheduler.NewUpdate[int, int]("add")
)

// count replies to each update with the running total. A request to add 0 ends it.
func count(ctx context.Context, total int) (int, error) {
	for i := range *history {
		req, err := add.Receive(ctx, fmt.Sprint("add ", i)).Wait(ctx)
		if err != nil {
			return 0, err
		}
		total += req.Value
		if err := req.Reply(ctx, total, nil); err != nil || req.Value == 0 {
			return total, err
		}
	}
	return 0, counter.ContinueAsNew(ctx, total)
}

func main() { program.Main(run) }

func run(ctx context.Context, p *program.BenchmarkConfig) error {
	n := cmp.Or(*number, program.Pick(p, 1500, 30))
	return p.Node(ctx, func(s *scheduler.Scheduler) error {
		busy, err := counter.Enqueue(ctx, s, 0)
		if err != nil {
			return err
		}
		total := 0
		callBusy := func(int) error { total++; return call(ctx, s, busy.ID(), 1, total) }
		if err := compare(ctx, s, "one workflow, back to back", n, 0, callBusy); err != nil {
			return err
		}
		if err := compare(ctx, s, "one workflow, paced", n, *gap, callBusy); err != nil {
			return err
		}

		idle, err := startSuspended(ctx, s, n)
		if err != nil {
			return err
		}
		return compare(ctx, s, "a suspended workflow per call, paced", n, *gap, func(i int) error { return call(ctx, s, idle[i], 0, i) })
	}, scheduler.WithHandler(counter, count), scheduler.WithHandler(increment, func(_ context.Context, n int) (int, error) { return n + 1, nil }))
}

// startSuspended starts n counters, the ith at i, and returns once all wait for an update.
func startSuspended(ctx context.Context, s *scheduler.Scheduler, n int) ([]scheduler.RunID, error) {
	calls := make([]scheduler.Call, n)
	for i := range calls {
		calls[i] = counter.With(i)
	}
	ids, _, err := program.EnqueueMany(ctx, s, calls)
	for i := 0; err == nil && i < len(ids); i++ {
		err = program.Poll(ctx, 10*time.Millisecond, func() (bool, error) {
			run, err := s.Get(ctx, ids[i])
			return run.Steps > 0, err
		})
	}
	if err != nil {
		return nil, err
	}
	return ids, program.Pause(ctx, 200*time.Millisecond)
}

func call(ctx context.Context, s *scheduler.Scheduler, id scheduler.RunID, n, want int) error {
	got, err := add.Call(ctx, s, id, n)
	if err == nil && got != want {
		err = fmt.Errorf("run %v replied %d, want %d", id, got, want)
	}
	return err
}

func enqueueAndWait(ctx context.Context, s *scheduler.Scheduler, n int) error {
	run, err := increment.Enqueue(ctx, s, n)
	if err != nil {
		return err
	}
	got, err := run.Wait(ctx)
	if err == nil && got != n+1 {
		err = fmt.Errorf("run %v returned %d, want %d", run.ID(), got, n+1)
	}
	return err
}

// block is the number of consecutive calls of one kind. The writes that follow a reply
// then delay the next update, rather than the baseline.
const block = 50

// compare times n calls of update and of enqueueAndWait, in alternating blocks.
func compare(ctx context.Context, s *scheduler.Scheduler, name string, n int, pause time.Duration, update func(i int) error) error {
	kinds := [...]func(int) error{update, func(i int) error { return enqueueAndWait(ctx, s, i) }}
	var took [len(kinds)][]time.Duration
	watch := conditions.Begin()
	for from := 0; from < n; from += block {
		for kind, do := range kinds {
			for i := from; i < min(from+block, n); i++ {
				if pause > 0 {
					if err := program.Pause(ctx, pause); err != nil {
						return err
					}
				}
				began := time.Now()
				if err := do(i); err != nil {
					return err
				}
				took[kind] = append(took[kind], time.Since(began))
			}
		}
	}

	a, b := spread.Of(took[0]), spread.Of(took[1])
	fmt.Printf("\n%s\n  update:           %v\n  Enqueue and Wait: %v\n  ratio at p50 %.2f (target: at most 2), at p99 %.2f; %v\n",
		name, a, b, float64(a.At(50))/float64(b.At(50)), float64(a.At(99))/float64(b.At(99)), watch)
	return nil
}
