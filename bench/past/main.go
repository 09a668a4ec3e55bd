// Command past measures the CPU overhead of WithBackups, the latency of
// Scheduler.At and its effect on start lateness, and RestoreAt.
//
//	go run ./past [-n runs] [-live runs] [-repeat n] [-part cost|at] [-once] [-dir directory]
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/bench/internal/conditions"
	"github.com/escapement-go/scheduler/bench/internal/program"
	"github.com/escapement-go/scheduler/bench/internal/spread"
)

var (
	number = flag.Int("n", 300_000, "runs per pass")
	live   = flag.Int("live", 10_000, "number of pending runs while Scheduler.At is measured")
	repeat = flag.Int("repeat", 5, "pairs of passes; the median is reported")
	part   = flag.String("part", "", "measure one part: cost (archiving) or at (recovery)")
	file   = flag.String("cpuprofile", "", "write a CPU profile of the last pass of EnqueueMany with an archive")
)

var work = scheduler.NewTask[string, string]("work")

func handleWork(context.Context, string) (string, error) { return "", nil }

func main() { program.Main(run) }

func run(ctx context.Context, p *program.BenchmarkConfig) error {
	if *part == "at" {
		return measureRecovery(ctx, p)
	}
	for _, way := range []struct {
		name string
		call func(context.Context, *scheduler.Scheduler, int) error
		n    int
	}{
		{"EnqueueMany of 1,000", many, program.Pick(p, *number, 10_000)},
		{"64 goroutines calling Enqueue", single, program.Pick(p, *number/5, 2_000)},
	} {
		if err := compare(ctx, p, way.name, way.call, way.n); err != nil {
			return err
		}
	}
	if *part == "cost" {
		return nil
	}
	return measureRecovery(ctx, p)
}

// compare prints the CPU time per run with and without backups.
func compare(ctx context.Context, p *program.BenchmarkConfig, name string, call func(context.Context, *scheduler.Scheduler, int) error, n int) error {
	fmt.Printf("\n%s\n", name)
	var costs [2][]float64 // CPU µs per run, without and with archiving
	for i := range 2 * program.Pick(p, *repeat, 1) {
		with := i % 2
		dir, err := p.TempDir("backups")
		if err != nil {
			return err
		}

		opts := []scheduler.Option{scheduler.WithHandler(work, handleWork)}
		if with == 1 {
			opts = append(opts, scheduler.WithBackups(dir, 24*time.Hour, 1))
		}
		err = p.Node(ctx, func(s *scheduler.Scheduler) error {
			if err := program.Pause(ctx, program.Pick(p, 2*time.Second, 200*time.Millisecond)); err != nil { // wait for the first backup
				return err
			}
			if *file != "" && with == 1 && i == 2**repeat-1 && n == *number {
				stop, err := program.ProfileCPU(*file)
				if err != nil {
					return err
				}
				defer stop() //nolint:errcheck // the profile is only a diagnostic
			}

			watch := conditions.Begin()
			if err := call(ctx, s, n); err != nil {
				return err
			}
			if _, err := program.Finished(ctx, s); err != nil {
				return err
			}
			if err := program.Pause(ctx, program.Pick(p, 1200*time.Millisecond, 0)); err != nil { // wait for archiving to catch up
				return err
			}
			costs[with] = append(costs[with], float64(watch.CPU().Nanoseconds())/1e3/float64(n))
			return nil
		}, opts...)
		if err = errors.Join(err, os.RemoveAll(dir)); err != nil {
			return err
		}
	}

	without, with := spread.Median(costs[0]), spread.Median(costs[1]) // Median has sorted them
	fmt.Printf("  CPU per run: %.2f µs without WithBackups (%.2f to %.2f), %.2f µs with it (%.2f to %.2f): %+.1f %%\n",
		without, costs[0][0], costs[0][len(costs[0])-1], with, costs[1][0], costs[1][len(costs[1])-1], 100*(with/without-1))
	return nil
}

func many(ctx context.Context, s *scheduler.Scheduler, n int) error {
	for n > 0 {
		in := make([]string, min(n, 1000))
		if _, err := work.EnqueueMany(ctx, s, in); err != nil {
			return err
		}
		n -= len(in)
	}
	return nil
}

func single(ctx context.Context, s *scheduler.Scheduler, n int) error {
	const callers = 64
	return program.ForEach(callers, n/callers*callers, func(int) error {
		_, err := work.Enqueue(ctx, s, "")
		return err
	})
}
