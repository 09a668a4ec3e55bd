// Command lateness measures how late timed runs start on a durable node, compared
// with time.AfterFunc.
//
//	go run ./lateness [-modes afterfunc,at,stream,every,burst] [-d time] [-rate runs/s] [-burst runs]
package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/bench/internal/conditions"
	"github.com/escapement-go/scheduler/bench/internal/program"
	"github.com/escapement-go/scheduler/bench/internal/spread"
)

var (
	modes  = flag.String("modes", "afterfunc,at,stream,every,burst", "modes to measure, in order")
	length = flag.Duration("d", 0, "duration of each constant-rate mode (default 30s)")
	rate   = flag.Int("rate", 1000, "runs per second in the constant-rate modes")
	burst  = flag.Int("burst", 0, "runs that are due at one instant (default 10,000)")
	slots  = flag.Int("slots", 0, "concurrency (default: the scheduler's)")
)

var task = scheduler.NewJob[int]("timed")

func main() { program.Main(run) }

func run(ctx context.Context, p *program.BenchmarkConfig) error {
	*length = cmp.Or(*length, program.Pick(p, 30*time.Second, 2*time.Second))
	*burst = cmp.Or(*burst, program.Pick(p, 10_000, 1000))
	for mode := range strings.SplitSeq(*modes, ",") {
		do, known := map[string]func(context.Context, *program.BenchmarkConfig) error{
			"afterfunc": afterFunc, "at": at, "stream": stream, "every": every, "burst": together,
		}[mode]
		if !known {
			return fmt.Errorf("unknown mode %q", mode)
		}
		watch := conditions.Begin()
		if err := do(ctx, p); err != nil {
			return fmt.Errorf("%s: %w", mode, err)
		}
		fmt.Printf("  %v\n", watch)
	}
	return nil
}

type startDelayRecorder struct {
	spread.Recorder

	mu  sync.Mutex // guards ran
	ran []startDelaySample
}

type startDelaySample struct {
	id      scheduler.RunID
	at, due time.Time
}

// handler records how long after its due time the run started. It uses the wall
// clock, because due times have no monotonic clock reading.
func (r *startDelayRecorder) handler(ctx context.Context, _ int) error {
	now := time.Now().Round(0)
	r.Add(now.Sub(scheduler.Current(ctx).ScheduledAt()))
	return nil
}

func (r *startDelayRecorder) print(title string, want int) error {
	s := r.Take()
	fmt.Printf("\n%s\n  lateness: %v, early %d\n    first %s, p1 %s, p10 %s, p25 %s, p75 %s ms\n", title, s, s.Below(0),
		spread.Ms(s.At(0)), spread.Ms(s.At(1)), spread.Ms(s.At(10)), spread.Ms(s.At(25)), spread.Ms(s.At(75)))
	if len(s) != want {
		return fmt.Errorf("%d runs started, want %d", len(s), want)
	}
	return nil
}

// dueTimes returns the due times of the benchmark's runs, at the rate set by the
// -rate flag. Each has a small random offset, so that timer rounding does not bias
// the result.
func dueTimes(first time.Time) []time.Time {
	random := rand.New(rand.NewPCG(1, 2))
	step := time.Second / time.Duration(*rate)
	times := make([]time.Time, int(length.Seconds()*float64(*rate)))
	for i := range times {
		times[i] = first.Add(time.Duration(i)*step + time.Duration(random.Int64N(int64(step))))
	}
	return times
}

// lead returns how much time to allow for enqueueing n runs before the first one is due.
func lead(n int) time.Duration { return 3*time.Second + time.Duration(n)*100*time.Microsecond }

func afterFunc(ctx context.Context, _ *program.BenchmarkConfig) error {
	var r startDelayRecorder
	times := dueTimes(time.Now().Add(time.Second).Round(0))
	for _, due := range times {
		time.AfterFunc(time.Until(due), func() { r.Add(time.Now().Round(0).Sub(due)) })
	}
	if err := program.Pause(ctx, time.Until(times[len(times)-1].Add(time.Second))); err != nil {
		return err
	}
	return r.print(fmt.Sprintf("time.AfterFunc: %d a second for %v", *rate, *length), len(times))
}

func node(ctx context.Context, p *program.BenchmarkConfig, r *startDelayRecorder, do func(*scheduler.Scheduler) error) error {
	opts := []scheduler.Option{scheduler.WithFunc(task, r.handler)}
	if *slots > 0 {
		opts = append(opts, scheduler.WithConcurrency(*slots))
	}
	return p.Node(ctx, do, opts...)
}

func enqueue(ctx context.Context, s *scheduler.Scheduler, times []time.Time) error {
	return program.EnqueueN(ctx, s, len(times), func(i int) scheduler.Call { return task.With(i%1000, scheduler.At(times[i])) })
}

// finishedAfter waits until the due time last, and then until all runs have finished.
func finishedAfter(ctx context.Context, s *scheduler.Scheduler, last time.Time) error {
	if err := program.Pause(ctx, time.Until(last)); err != nil {
		return err
	}
	_, err := program.Finished(ctx, s)
	return err
}

// at measures the start lateness of runs that are all enqueued in advance.
func at(ctx context.Context, p *program.BenchmarkConfig) error {
	var r startDelayRecorder
	return node(ctx, p, &r, func(s *scheduler.Scheduler) error {
		times := dueTimes(time.Now().Add(lead(int(length.Seconds()) * *rate)).Round(0))
		if err := enqueue(ctx, s, times); err != nil {
			return err
		}
		ahead := time.Until(times[0])
		if ahead < time.Second {
			return fmt.Errorf("enqueueing was too slow: only %v left until the first run is due", ahead)
		}
		if err := finishedAfter(ctx, s, times[len(times)-1]); err != nil {
			return err
		}
		return r.print(fmt.Sprintf("runs with At: %d a second for %v, enqueued before", *rate, *length), len(times))
	})
}

// stream measures the start lateness of runs that are each enqueued a second before
// they are due.
func stream(ctx context.Context, p *program.BenchmarkConfig) error {
	var r startDelayRecorder
	return node(ctx, p, &r, func(s *scheduler.Scheduler) error {
		times := dueTimes(time.Now().Add(1100 * time.Millisecond).Round(0))
		var next atomic.Int64

		err := program.Concurrently(16, func(int) error {
			for {
				i := int(next.Add(1)) - 1
				if i >= len(times) {
					return nil
				}
				if err := program.Pause(ctx, time.Until(times[i].Add(-time.Second))); err != nil {
					return err
				}
				if _, err := task.Enqueue(ctx, s, i, scheduler.At(times[i])); err != nil {
					return err
				}
			}
		})
		if err != nil {
			return err
		}

		if err := finishedAfter(ctx, s, times[len(times)-1]); err != nil {
			return err
		}
		return r.print(fmt.Sprintf("runs with At: %d a second for %v, each enqueued a second before", *rate, *length), len(times))
	})
}

// every measures how late runs start for schedules that fire once per second. The
// -rate flag sets the number of schedules.
func every(ctx context.Context, p *program.BenchmarkConfig) error {
	var r startDelayRecorder
	handler := func(ctx context.Context, _ int) error {
		now, x := time.Now().Round(0), scheduler.Current(ctx)
		r.mu.Lock()
		defer r.mu.Unlock()
		r.ran = append(r.ran, startDelaySample{x.ID(), now, x.ScheduledAt()})
		return nil
	}

	return p.Node(ctx, func(s *scheduler.Scheduler) error {
		if err := spreadOut(ctx, s); err != nil {
			return err
		}

		r.mu.Lock()
		r.ran = nil // discard starts during setup
		r.mu.Unlock()
		if err := program.Pause(ctx, *length); err != nil {
			return err
		}

		r.mu.Lock()
		ran := r.ran
		r.mu.Unlock()
		if len(ran) == 0 {
			return fmt.Errorf("no scheduled run started during the measurement")
		}

		// Nominal times use the elapsed clock, and Due uses the wall clock.
		run, err := s.Get(ctx, ran[len(ran)-1].id)
		if err != nil {
			return err
		}
		offset := run.Due.Sub(ran[len(ran)-1].due)
		for i := range ran {
			r.Add(ran[i].at.Sub(ran[i].due.Add(offset)))
		}

		return r.print(fmt.Sprintf("%d schedules with Every(1s) for %v (clocks %v apart)", *rate, *length, offset), len(ran))
	}, scheduler.WithFunc(task, handler))
}

// spreadOut creates schedules that each fire once per second. It spreads their
// creation over one second, so that they do not all fire at the same instant.
func spreadOut(ctx context.Context, s *scheduler.Scheduler) error {
	errs := make([]error, *rate)
	var wg sync.WaitGroup
	first := time.Now()
	for i := range *rate {
		if err := program.Pause(ctx, time.Until(first.Add(time.Duration(i)*time.Second/time.Duration(*rate)))); err != nil {
			return err
		}
		wg.Go(func() {
			errs[i] = s.Schedule(ctx, fmt.Sprintf("s%05d", i), scheduler.Every(time.Second), task.With(i))
		})
	}
	wg.Wait()
	return errors.Join(errs...)
}

// together measures how late runs start when many are due at the same instant.
func together(ctx context.Context, p *program.BenchmarkConfig) error {
	var r startDelayRecorder
	return node(ctx, p, &r, func(s *scheduler.Scheduler) error {
		due := time.Now().Add(lead(*burst)).Round(0)
		if err := enqueue(ctx, s, slices.Repeat([]time.Time{due}, *burst)); err != nil {
			return err
		}
		if ahead := time.Until(due); ahead < time.Second {
			return fmt.Errorf("enqueueing was too slow: only %v left until the runs are due", ahead)
		}
		if err := finishedAfter(ctx, s, due); err != nil {
			return err
		}
		ended := time.Since(due)
		return r.print(fmt.Sprintf("%d runs due at one instant (all committed after %s ms)", *burst, spread.Ms(ended)), *burst)
	})
}
