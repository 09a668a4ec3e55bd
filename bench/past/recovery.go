package main

import (
	"context"
	"fmt"
	"path/filepath"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/bench/internal/program"
	"github.com/escapement-go/scheduler/bench/internal/spread"
)

var timed = scheduler.NewTask[time.Time, string]("timed")

type startDelayRecorder struct{ spread.Recorder }

func (s *startDelayRecorder) handle(_ context.Context, due time.Time) (string, error) {
	s.Add(time.Since(due))
	return "", nil
}

// during measures how late runs start while the function do executes. It enqueues
// test runs that are due one millisecond apart over d, and returns their delays.
func (s *startDelayRecorder) during(ctx context.Context, on *scheduler.Scheduler, d time.Duration, do func(until time.Time) error) (spread.SortedDurations, error) {
	s.Take() // discard earlier samples

	first, n := time.Now().Add(500*time.Millisecond), int(d/time.Millisecond)
	err := program.EnqueueN(ctx, on, n, func(i int) scheduler.Call {
		due := first.Add(time.Duration(i) * time.Millisecond)
		return timed.With(due, scheduler.At(due))
	})
	if err != nil {
		return nil, err
	}

	if err := program.Pause(ctx, time.Until(first)); err != nil {
		return nil, err
	}
	end := first.Add(d)
	if err := do(end); err != nil {
		return nil, err
	}
	if err := program.Pause(ctx, time.Until(end.Add(200*time.Millisecond))); err != nil {
		return nil, err
	}
	return s.Take(), nil
}

// measureRecovery times point-in-time reads (At) and recovery (RestoreAt).
func measureRecovery(ctx context.Context, p *program.BenchmarkConfig) error {
	backups, err := p.TempDir("backups")
	if err != nil {
		return err
	}
	var s startDelayRecorder
	err = p.Node(ctx, func(on *scheduler.Scheduler) error { return s.measureAt(ctx, p, on) },
		scheduler.WithHandler(work, handleWork), scheduler.WithHandler(timed, s.handle), scheduler.WithBackups(backups, 24*time.Hour, 1))
	if err != nil {
		return err
	}

	began := time.Now()
	if err := scheduler.RestoreAt(filepath.Join(p.Dir, "restored"), backups, time.Time{}, ""); err != nil {
		return err
	}
	fmt.Printf("RestoreAt of these runs: %.2f s\n", time.Since(began).Seconds())
	return nil
}

// measureAt benchmarks Scheduler.At, which rebuilds the state as of a past time. It
// prints how long a call takes, and how much such calls delay the start of due runs.
func (s *startDelayRecorder) measureAt(ctx context.Context, p *program.BenchmarkConfig, on *scheduler.Scheduler) error {
	waiting, ended := program.Pick(p, *live, 1000), program.Pick(p, *number, 10_000)
	for left := waiting; left > 0; left -= 1000 {
		if _, err := work.EnqueueMany(ctx, on, make([]string, min(left, 1000)), scheduler.In(24*time.Hour)); err != nil {
			return err
		}
	}
	if err := many(ctx, on, ended); err != nil {
		return err
	}
	if err := program.Pause(ctx, program.Pick(p, 15*time.Second, time.Second)); err != nil { // wait for a new archive segment
		return err
	}

	var took []time.Duration
	var p99 [2][]time.Duration // without and with At
	for i := range 2 * program.Pick(p, *repeat, 1) {
		late, err := s.during(ctx, on, program.Pick(p, 4*time.Second, 300*time.Millisecond), func(until time.Time) error {
			for i%2 == 1 && time.Now().Before(until) {
				began := time.Now()
				if _, err := on.At(ctx, began); err != nil {
					return err
				}
				took = append(took, time.Since(began))
			}
			return nil
		})
		if err != nil {
			return err
		}
		p99[i%2] = append(p99[i%2], late.At(99))
	}

	fmt.Printf("\nAt with %d pending and %d finished runs: %v\n", waiting, ended, spread.Of(took))
	fmt.Printf("  p99 start lateness: %s ms without At, %s ms with it\n", spread.Ms(spread.Median(p99[0])), spread.Ms(spread.Median(p99[1])))
	return nil
}
