// Command latency measures Enqueue latency on an idle node, compared with a raw
// Raft log append, and the time from enqueue to handler start.
//
//	go run ./latency [-n calls] [-rate runs/s] [-d time]
package main

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/bench/internal/conditions"
	"github.com/escapement-go/scheduler/bench/internal/meter"
	"github.com/escapement-go/scheduler/bench/internal/program"
	"github.com/escapement-go/scheduler/bench/internal/rawlog"
	"github.com/escapement-go/scheduler/bench/internal/spread"
)

var (
	number = flag.Int("n", 0, "single calls on an idle node (default 500)")
	gap    = flag.Duration("gap", 5*time.Millisecond, "pause before each call, so that the previous run finishes")
	rate   = flag.Int("rate", 100, "runs per second when measuring starts")
	length = flag.Duration("d", 0, "duration of the start measurement (default 10s)")
)

// A pingInput is a task input whose JSON encoding is 256 bytes.
type pingInput struct {
	N   int    `json:"n"`
	Pad string `json:"p"`
}

var (
	task = scheduler.NewJob[pingInput]("ping")
	pad  = strings.Repeat("x", 240)
)

type startTimeRecorder struct {
	mu sync.Mutex // guards at
	at []time.Time
}

func (s *startTimeRecorder) reset(n int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.at = make([]time.Time, n)
}

func (s *startTimeRecorder) started(_ context.Context, in pingInput) error {
	now := time.Now()
	s.mu.Lock()
	defer s.mu.Unlock()
	if in.N < len(s.at) {
		s.at[in.N] = now
	}
	return nil
}

func main() { program.Main(run) }

func run(ctx context.Context, p *program.BenchmarkConfig) error {
	raw, err := rawlog.Open(p.Dir, program.Nodes())
	if err != nil {
		return err
	}
	defer raw.Close()
	m, began := meter.New(meter.EntryBytes), new(startTimeRecorder)
	return p.Node(ctx, func(s *scheduler.Scheduler) error {
		if err := idle(ctx, p, s, raw, m); err != nil {
			return err
		}
		return paced(ctx, p, s, began)
	}, scheduler.WithFunc(task, began.started), scheduler.WithMeterProvider(m))
}

// idle measures Enqueue latency on an idle node. It interleaves raw log appends as
// a baseline under the same disk conditions.
func idle(ctx context.Context, p *program.BenchmarkConfig, s *scheduler.Scheduler, raw *rawlog.RaftCluster, m *meter.RecordingProvider) error {
	n := cmp.Or(*number, program.Pick(p, 500, 50))

	const warm = 20
	var bytes int
	watch := conditions.Begin()
	called, appended := make([]time.Duration, 0, n), make([]time.Duration, 0, n)

	for i := range warm + n {
		if err := program.Pause(ctx, *gap); err != nil {
			return err
		}

		began := time.Now()
		if _, err := task.Enqueue(ctx, s, pingInput{1 << 20, pad}); err != nil {
			return err
		}
		call := time.Since(began)

		if i == warm-1 { // the largest entry holds the input; metrics arrive asynchronously
			if err := program.Pause(ctx, 200*time.Millisecond); err != nil {
				return err
			}
			bytes = int(slices.Max(m.Take(meter.EntryBytes)))
		}

		if err := program.Pause(ctx, *gap); err != nil {
			return err
		}

		data := make([]byte, max(bytes, 1))
		began = time.Now()
		if err := raw.Append(data); err != nil {
			return err
		}

		if i >= warm {
			called, appended = append(called, call), append(appended, time.Since(began))
		}
	}

	a, b := spread.Of(called), spread.Of(appended)
	fmt.Printf("\nsingle calls on an idle node\n  Enqueue:        %v\n  raw log append: %v, %d B\n  ratio at p50 %.2f, at p99 %.2f; %v\n",
		a, b, bytes, float64(a.At(50))/float64(b.At(50)), float64(a.At(99))/float64(b.At(99)), watch)
	return nil
}

// paced measures latency while enqueueing at a steady rate. Each call gets its own
// goroutine, so a slow call cannot delay later ones and hide their latency.
func paced(ctx context.Context, p *program.BenchmarkConfig, s *scheduler.Scheduler, handlers *startTimeRecorder) error {
	d := cmp.Or(*length, program.Pick(p, 10*time.Second, time.Second))

	n := int(d.Seconds() * float64(*rate))
	handlers.reset(n)
	called, returned := make([]time.Time, n), make([]time.Time, n)
	errs := make([]error, n)
	var wg sync.WaitGroup

	watch := conditions.Begin()
	first := time.Now()
	for i := range n {
		if err := program.Pause(ctx, time.Until(first.Add(time.Duration(i)*time.Second/time.Duration(*rate)))); err != nil {
			return err
		}
		wg.Go(func() {
			called[i] = time.Now()
			_, errs[i] = task.Enqueue(ctx, s, pingInput{i, pad})
			returned[i] = time.Now()
		})
	}

	wg.Wait()
	if _, err := program.Finished(ctx, s); err != nil {
		return err
	}

	handlers.mu.Lock()
	defer handlers.mu.Unlock()
	var toStart, toReturn []time.Duration
	for i, at := range handlers.at {
		if errs[i] != nil {
			return errs[i]
		}
		if at.IsZero() {
			return fmt.Errorf("run %d of %d finished without starting", i, n)
		}
		toStart, toReturn = append(toStart, at.Sub(called[i])), append(toReturn, returned[i].Sub(called[i]))
	}

	fmt.Printf("\n%d runs/s for %v, %v\n  Enqueue → handler start: %v\n  Enqueue → return:        %v\n",
		*rate, d, watch, spread.Of(toStart), spread.Of(toReturn))
	return nil
}
