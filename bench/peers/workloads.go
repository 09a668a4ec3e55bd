package main

import (
	"context"
	"fmt"
	"runtime"
	"runtime/debug"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/escapement-go/scheduler/bench/internal/conditions"
	"github.com/escapement-go/scheduler/bench/internal/program"
	"github.com/escapement-go/scheduler/bench/internal/spread"
)

const (
	batchSize  = 1000
	callers    = 64     // goroutines that enqueue single jobs or run workflows
	maxPending = 20_000 // producers pause here, which bounds the length of a pass
)

// A workload is an experiment whose run function returns one value per metric.
type workload struct {
	name       string
	systems    []*systemUnderTest
	singlePass bool
	together   bool // the systems run at the same time, since the workload is long and mostly idle
	realistic  bool
	wait       time.Duration // in each handler
	metrics    []metric
	run        func(context.Context, *benchmarkRun) ([]float64, error)
}

func (w workload) passes() int {
	if w.singlePass {
		return 1
	}
	return *passes
}

// workloads lists the experiments in order. The backlog experiment measures memory,
// so it runs before the others have grown the heap.
var workloads = []workload{
	{name: "backlog", systems: queues, run: backlog, singlePass: true, metrics: []metric{
		{"Backlog: application memory", "MB"}, {"Backlog: memory with server", "MB"}, {"Backlog: application restart", "ms"},
	}},
	{name: "bulk", systems: queues, run: throughput(4, batchSize), metrics: []metric{{"Batches of 1,000", "jobs/s"}}},
	{name: "single", systems: queues, run: throughput(callers, 1), metrics: []metric{{"Single jobs from 64 callers", "jobs/s"}}},
	{name: "realistic-bulk", systems: queues, realistic: true, run: throughput(4, batchSize), metrics: []metric{{"Realistic jobs in batches", "jobs/s"}}},
	{name: "realistic-single", systems: queues, realistic: true, run: throughput(callers, 1), metrics: []metric{{"Realistic single jobs", "jobs/s"}}},
	{name: "writes", systems: queues, run: bytesPerJob, singlePass: true, metrics: []metric{{"Written per job at 1 job/s", "kB"}}},
	{name: "latency", systems: queues, run: latency, metrics: []metric{
		{"Enqueue call, p50", "ms"}, {"Enqueue to start, p50", "ms"}, {"Enqueue to start, p99", "ms"},
	}},
	{name: "workflows", systems: engines, run: workflows, metrics: []metric{
		{"Inline steps of 64 workflows", "steps/s"}, {"Ten inline steps, p50", "ms"},
	}},
	taskStepsWorkload,
	newsletterWorkload("newsletter-priority", "by priority", byPriority, escapementSystem, riverSystem, asynqSystem),
	newsletterWorkload("newsletter-queue", "by queue", byQueue, escapementSystem, asynqSystem),
	newsletterWorkload("newsletter-reserved", "with reserved slots", byReservedSlots, escapementSystem, riverSystem, asynqSystem),
}

// A benchmarkRun is one pass of a workload on one system.
type benchmarkRun struct {
	system    *systemUnderTest
	dir       string
	wait      time.Duration
	realistic bool
	server    *databaseServer // nil if the system is embedded
	executed  atomic.Int64    // jobs or steps
}

func (t *benchmarkRun) config(handle jobHandler) queueConfig {
	return queueConfig{dir: t.dir, handle: handle, realistic: t.realistic}
}

func (t *benchmarkRun) count() { t.executed.Add(1) }

func (t *benchmarkRun) handle(invoicePayload) {
	if t.wait > 0 {
		time.Sleep(t.wait)
	}
	t.count()
}

func (t *benchmarkRun) verify(want int64) error {
	if got := t.executed.Load(); got != want {
		return fmt.Errorf("%d jobs or steps executed, want %d", got, want)
	}
	return nil
}

// drain waits until n jobs have completed durably.
func (t *benchmarkRun) drain(ctx context.Context, q jobQueue, n int64) error {
	return poll(ctx, func() (bool, error) {
		if t.executed.Load() < n {
			return false, nil // do not slow the system down with queries
		}
		completed, err := q.completed(ctx)
		if err != nil {
			return false, err
		}
		return completed >= n, t.verify(n)
	})
}

// throughput measures jobs per second from the first enqueue to the last durable outcome.
func throughput(producers, perCall int) func(context.Context, *benchmarkRun) ([]float64, error) {
	return func(ctx context.Context, t *benchmarkRun) (values []float64, err error) {
		jobs := newInvoices(perCall)
		err = t.system.withQueue(ctx, t.config(t.handle), func(q jobQueue) error {
			var enqueued atomic.Int64
			return afterWarmUp(func(d time.Duration) error {
				began, before := time.Now(), enqueued.Load()
				err := repeat(ctx, producers, d, func() error {
					if enqueued.Load()-t.executed.Load() >= maxPending {
						return program.Pause(ctx, 5*time.Millisecond)
					}
					enqueued.Add(int64(perCall))
					return q.enqueue(ctx, jobs, 0)
				})
				if err != nil {
					return err
				}
				err = t.drain(ctx, q, enqueued.Load())
				values = []float64{float64(enqueued.Load()-before) / time.Since(began).Seconds()}
				return err
			})
		})
		return values, err
	}
}

// latency times one job at a time on an otherwise idle system.
func latency(ctx context.Context, t *benchmarkRun) ([]float64, error) {
	var calls, starts []time.Duration
	job, started := newInvoices(1), make(chan time.Time, 1)
	err := t.system.withQueue(ctx, t.config(func(invoicePayload) { started <- time.Now() }), func(q jobQueue) error {
		return repeat(ctx, 1, *duration, func() error {
			began := time.Now()
			if err := q.enqueue(ctx, job, 0); err != nil {
				return err
			}
			calls = append(calls, time.Since(began))
			select {
			case at := <-started:
				starts = append(starts, at.Sub(began))
			case <-ctx.Done():
			}
			return program.Pause(ctx, 5*time.Millisecond)
		})
	})
	calls, starts = calls[len(calls)/10:], starts[len(starts)/10:] // warm-up
	return []float64{ms(spread.Of(calls).At(50)), ms(spread.Of(starts).At(50)), ms(spread.Of(starts).At(99))}, err
}

// backlog measures the memory added by jobs that are due later, and then the time
// to restart the library and execute a new job. The server keeps running.
func backlog(ctx context.Context, t *benchmarkRun) (values []float64, err error) {
	err = t.system.withQueue(ctx, t.config(t.handle), func(q jobQueue) error {
		own, server := ownMemory(), t.server.memory()
		for left := *backlogSize; left > 0; left -= batchSize {
			if err := q.enqueue(ctx, newInvoices(min(left, batchSize)), time.Hour); err != nil {
				return err
			}
		}
		err := program.Pause(ctx, *duration) // let background writes finish
		own, server = max(ownMemory()-own, 0), max(t.server.memory()-server, 0)
		values = []float64{own / 1e6, (own + server) / 1e6}
		return err
	})
	if err != nil {
		return nil, err
	}

	began := time.Now()
	err = t.system.withQueue(ctx, t.config(t.handle), func(q jobQueue) error {
		if err := q.enqueue(ctx, newInvoices(1), 0); err != nil {
			return err
		}
		if err := poll(ctx, func() (bool, error) { return t.executed.Load() > 0, nil }); err != nil {
			return err
		}
		values = append(values, ms(time.Since(began)))
		return t.drain(ctx, q, 1)
	})
	return values, err
}

// ownMemory collects garbage and then returns this process's resident memory in
// bytes, excluding mapped files.
func ownMemory() float64 {
	runtime.GC() // a sync.Pool survives one collection
	debug.FreeOSMemory()
	return float64(conditions.ReadMemory().Anon)
}

// workflows measures the step rate of concurrent workflows, and the duration of
// one that runs alone.
func workflows(ctx context.Context, t *benchmarkRun) (values []float64, err error) {
	in := newInvoices(1)[0]
	err = t.system.withEngine(ctx, t.dir, t.count, func(run workflowFunc) error {
		var alone []time.Duration
		err := repeat(ctx, 1, *duration/4, func() error {
			began := time.Now()
			err := run(ctx, in)
			alone = append(alone, time.Since(began))
			return err
		})
		if err != nil {
			return err
		}

		return afterWarmUp(func(d time.Duration) error {
			var steps atomic.Int64
			began, before := time.Now(), t.executed.Load()
			err := repeat(ctx, callers, d, func() error {
				steps.Add(workflowSteps)
				return run(ctx, in)
			})
			if err != nil {
				return err
			}
			values = []float64{float64(steps.Load()) / time.Since(began).Seconds(), ms(spread.Median(alone))}
			return t.verify(before + steps.Load())
		})
	})
	return values, err
}

// afterWarmUp calls pass twice: first with a short duration, to open connections,
// and then with the full benchmark duration.
func afterWarmUp(pass func(time.Duration) error) error {
	if err := pass(*duration / 20); err != nil {
		return err
	}
	return pass(*duration)
}

func repeat(ctx context.Context, n int, d time.Duration, f func() error) error {
	end := time.Now().Add(d)
	g, ctx := errgroup.WithContext(ctx)
	for range n {
		g.Go(func() error {
			for ctx.Err() == nil {
				if err := f(); err != nil || time.Now().After(end) {
					return err
				}
			}
			return ctx.Err()
		})
	}
	return g.Wait()
}

// poll calls done every 2 ms until it returns true or an error.
func poll(ctx context.Context, done func() (bool, error)) error {
	return program.Poll(ctx, 2*time.Millisecond, done)
}

func ms(d time.Duration) float64 { return d.Seconds() * 1000 }
