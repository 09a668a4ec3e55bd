// Command tenants measures a quiet tenant's start latency behind another tenant's
// backlog, compared with equally busy workers without one.
//
//	go run ./tenants [-n runs] [-passes n] [-d time] [-takes time]
package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/bench/internal/program"
	"github.com/escapement-go/scheduler/bench/internal/spread"
)

var (
	number = flag.Int("n", 0, "size of the other tenant's backlog (default 1,000,000)")
	length = flag.Duration("d", 0, "how long to measure with, and again without, the backlog (default 3s)")
	passes = flag.Int("passes", 9, "number of times to measure with and without the backlog")
	takes  = flag.Duration("takes", 5*time.Millisecond, "how long the other tenant's handlers sleep")
)

const (
	slots = 32
	gap   = 10 * time.Millisecond // between two calls of the quiet tenant
)

var (
	work = scheduler.NewJob[int]("work", scheduler.ForTenant("other"))
	ping = scheduler.NewJob[int64]("ping", scheduler.ForTenant("quiet"))
)

type latencyRecorder struct {
	spread.Recorder

	others atomic.Int64 // finished runs of the other tenant
}

func (w *latencyRecorder) started(_ context.Context, enqueued int64) error {
	w.Add(time.Duration(time.Now().UnixNano() - enqueued))
	return nil
}

func main() { program.Main(run) }

func run(ctx context.Context, p *program.BenchmarkConfig) error {
	d := cmp.Or(*length, program.Pick(p, 3*time.Second, 50*time.Millisecond))
	n := cmp.Or(*number, program.Pick(p, 1_000_000, 2_000))

	var w latencyRecorder
	opts := []scheduler.Option{
		scheduler.WithFunc(work, func(context.Context, int) error { time.Sleep(*takes); w.others.Add(1); return nil }), scheduler.WithFunc(ping, w.started),
		scheduler.WithConcurrency(slots),
	}
	return p.Node(ctx, func(without *scheduler.Scheduler) error {
		return p.Node(ctx, func(with *scheduler.Scheduler) error {
			if err := fill(ctx, with, n); err != nil {
				return err
			}
			return compare(ctx, &w, without, with, d)
		}, opts...)
	}, opts...)
}

// fill pauses the tenant "other" and enqueues a backlog of n runs for it.
func fill(ctx context.Context, s *scheduler.Scheduler, n int) error {
	calls := slices.Repeat([]scheduler.Call{work.With(0)}, 1000)
	if err := errors.Join(s.SetTenant(ctx, "other", scheduler.Tenant{}), s.PauseTenant(ctx, "other")); err != nil {
		return err
	}
	for range n / len(calls) {
		if _, _, err := program.EnqueueMany(ctx, s, calls); err != nil {
			return err
		}
	}
	return nil
}

// compare prints start latency with and without another tenant's backlog,
// alternating passes to even out machine load.
func compare(ctx context.Context, w *latencyRecorder, without, with *scheduler.Scheduler, d time.Duration) error {
	var all [2]spread.SortedDurations
	var ended [2]int64
	var ratios []float64
	for range *passes {
		w.others.Store(0)
		one, err := busy(ctx, without, w, d)
		ended[0] += w.others.Swap(0)
		if err != nil {
			return err
		}
		if err := with.ResumeTenant(ctx, "other"); err != nil {
			return err
		}
		other, err := measure(ctx, with, w, d)
		ended[1] += w.others.Swap(0)
		if err = errors.Join(err, with.PauseTenant(ctx, "other")); err != nil {
			return err
		}
		all[0], all[1] = append(all[0], one...), append(all[1], other...)
		ratios = append(ratios, float64(other.At(99))/float64(one.At(99)))
	}

	stats, err := with.Stats(ctx)
	if err != nil {
		return err
	}
	fmt.Printf("without a backlog:   %v; %d other runs finished\n", spread.Of(all[0]), ended[0])
	fmt.Printf("backlog of %7d:  %v; %d\n", stats.Live, spread.Of(all[1]), ended[1])
	fmt.Printf("p99 ratio with and without a backlog: %.2f, median of %d passes; %.2f to %.2f\n",
		spread.Median(ratios), len(ratios), ratios[0], ratios[len(ratios)-1]) // Median has sorted them
	return nil
}

// busy calls measure while another tenant keeps every worker slot occupied.
func busy(ctx context.Context, s *scheduler.Scheduler, w *latencyRecorder, d time.Duration) (spread.SortedDurations, error) {
	loadCtx, stop := context.WithCancel(ctx)
	var callers sync.WaitGroup
	for range 4 * slots {
		callers.Go(func() { // exits on stop
			for loadCtx.Err() == nil {
				if run, err := work.Enqueue(loadCtx, s, 0); err == nil {
					_, _ = run.Wait(loadCtx)
				}
			}
		})
	}
	defer callers.Wait()
	defer stop()
	return measure(ctx, s, w, d)
}

// measure enqueues runs for the tenant "quiet" for d and returns their start latencies.
func measure(ctx context.Context, s *scheduler.Scheduler, w *latencyRecorder, d time.Duration) (spread.SortedDurations, error) {
	for end := time.Now().Add(d); time.Now().Before(end); {
		run, err := ping.Enqueue(ctx, s, time.Now().UnixNano())
		if err != nil {
			return nil, err
		}
		if err := program.Pause(ctx, gap); err != nil {
			return nil, err
		}
		if _, err := run.Wait(ctx); err != nil {
			return nil, err
		}
	}
	return w.Take(), nil
}
