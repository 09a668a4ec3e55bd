//go:build unix

// Command lateness measures the advisor's effect on start latency, throughput and
// CPU time per run.
//
//	go run ./bench/lateness [-passes 4] [-d 4s] [-rate 1000] [-flood 20000]
//
// It interleaves three scenarios so that machine load affects them equally: no
// advisor, an advisor polled by two clients 100 times a second, and one whose model
// hangs. The clients' timers run in all three. Variation between the no-advisor
// passes shows the noise.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"log/slog"
	"os"
	"os/signal"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/ai"
)

var (
	passes = flag.Int("passes", 4, "passes per scenario")
	length = flag.Duration("d", 4*time.Second, "duration of the latency phase")
	rate   = flag.Int("rate", 1000, "runs per second in the latency phase")
	flood  = flag.Int("flood", 20_000, "runs in the throughput phase")
	once   = flag.Bool("once", false, "run one short pass per scenario")
)

var kinds = []string{"none", "busy", "hung"}

type benchmarkResult struct {
	p50, p99, p999 time.Duration // lateness
	rate           float64       // runs per second
	cpu            time.Duration // process CPU time per run
	asked          int64         // completed Findings calls
}

func main() {
	flag.Parse()
	if *once {
		*passes, *length, *flood = 1, 200*time.Millisecond, 1000
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()

	all := make(map[string][]benchmarkResult)
	fmt.Println("advisor   lateness p50      p99    p99.9   runs/s     CPU/run   findings")
	for range *passes {
		for _, kind := range kinds {
			p, err := measure(ctx, kind)
			if err != nil {
				log.Fatal(err)
			}
			all[kind] = append(all[kind], p)
			show(kind, p)
		}
	}

	fmt.Println("\nmedians")
	for _, kind := range kinds {
		show(kind, benchmarkResult{
			median(all[kind], func(p benchmarkResult) time.Duration { return p.p50 }), median(all[kind], func(p benchmarkResult) time.Duration { return p.p99 }),
			median(all[kind], func(p benchmarkResult) time.Duration { return p.p999 }), median(all[kind], func(p benchmarkResult) float64 { return p.rate }),
			median(all[kind], func(p benchmarkResult) time.Duration { return p.cpu }), median(all[kind], func(p benchmarkResult) int64 { return p.asked }),
		})
	}
}

func show(kind string, p benchmarkResult) {
	ms := func(d time.Duration) float64 { return float64(d) / float64(time.Millisecond) }
	fmt.Printf("%-7s %11.3f ms %8.3f %8.3f %8.0f %8.1f µs %10d\n", kind, ms(p.p50), ms(p.p99), ms(p.p999), p.rate, float64(p.cpu)/1000, p.asked)
}

func median[T int64 | float64 | time.Duration](all []benchmarkResult, of func(benchmarkResult) T) T {
	var list []T
	for _, p := range all {
		list = append(list, of(p))
	}
	slices.Sort(list)
	return (list[(len(list)-1)/2] + list[len(list)/2]) / 2
}

func measure(ctx context.Context, kind string) (p benchmarkResult, err error) {
	dir, err := os.MkdirTemp("", "advisor-")
	if err != nil {
		return p, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()

	var done atomic.Int64
	var mu sync.Mutex // guards late
	var late []time.Duration
	plain, timed := scheduler.NewJob[int]("plain"), scheduler.NewJob[int]("timed")
	s, err := scheduler.New(scheduler.WithDataDir(dir), scheduler.WithLogger(slog.New(slog.DiscardHandler)),
		scheduler.WithFunc(plain, func(context.Context, int) error { done.Add(1); return nil }),
		scheduler.WithFunc(timed, func(ctx context.Context, _ int) error {
			by := time.Now().Round(0).Sub(scheduler.Current(ctx).ScheduledAt())
			mu.Lock()
			defer mu.Unlock()
			late = append(late, by)
			return nil
		}))
	if err != nil {
		return p, err
	}
	if err := s.Start(ctx); err != nil {
		return p, err
	}
	defer func() { err = errors.Join(err, s.Shutdown(context.WithoutCancel(ctx))) }()

	advising, stop := context.WithCancel(ctx)
	asked, wait, err := advise(advising, s, kind)
	defer func() { stop(); wait() }()
	if err != nil {
		return p, err
	}

	// The throughput phase also creates history for the advisor to read.
	used, from := cpu(), time.Now()
	if err := enqueue(ctx, s, *flood, func(i int) scheduler.Call { return plain.With(i) }); err != nil {
		return p, err
	}
	if err := until(ctx, func() bool { return done.Load() == int64(*flood) }); err != nil {
		return p, err
	}
	p.rate = float64(*flood) / time.Since(from).Seconds()

	n := int(length.Seconds() * float64(*rate))
	first := time.Now().Round(0).Add(time.Second)
	if err := enqueue(ctx, s, n, func(i int) scheduler.Call {
		return timed.With(i, scheduler.At(first.Add(time.Duration(i)*time.Second/time.Duration(*rate))))
	}); err != nil {
		return p, err
	}
	if err := until(ctx, func() bool { mu.Lock(); defer mu.Unlock(); return len(late) == n }); err != nil {
		return p, err
	}

	p.cpu = (cpu() - used) / time.Duration(*flood+n)
	p.asked = asked.Load()
	slices.Sort(late)
	p.p50, p.p99, p.p999 = late[n/2], late[n*99/100], late[n*999/1000]
	return p, nil
}

// advise generates advisor load of the given kind in the background until ctx is
// done. It returns a counter of successful Findings calls and a function that waits
// for the load to stop.
func advise(ctx context.Context, s *scheduler.Scheduler, kind string) (answers *atomic.Int64, wait func(), err error) {
	answers = new(atomic.Int64)
	var work sync.WaitGroup
	hangs := ai.ModelFunc(func(ctx context.Context, _ ai.Request) (ai.Reply, error) {
		<-ctx.Done()
		return ai.Reply{}, context.Cause(ctx)
	})
	a, err := ai.New(s, ai.Config{Model: hangs, Every: time.Second, Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		return answers, work.Wait, err
	}

	if kind != "none" {
		work.Go(func() { _ = a.Run(ctx) })
	}
	for range 2 {
		work.Go(func() {
			next := time.NewTicker(10 * time.Millisecond)
			defer next.Stop()
			for ctx.Err() == nil {
				if kind == "busy" {
					if _, err := a.Findings(ctx); err == nil {
						answers.Add(1)
					}
				}
				<-next.C
			}
		})
		if kind == "hung" {
			work.Go(func() {
				for range a.Ask(ctx, ai.Question{Text: "Are there any problems?", By: "bench"}) { // the model never answers
				}
			})
		}
	}
	return answers, work.Wait, nil
}

// enqueue submits n runs in batches of 1,000, retrying on overload.
func enqueue(ctx context.Context, s *scheduler.Scheduler, n int, call func(i int) scheduler.Call) error {
	for from := 0; from < n; {
		calls := make([]scheduler.Call, min(1000, n-from))
		for i := range calls {
			calls[i] = call(from + i)
		}
		_, err := s.EnqueueMany(ctx, calls)
		if busy, is := errors.AsType[*scheduler.OverloadedError](err); is {
			time.Sleep(busy.RetryAfter)
			continue
		}
		if err != nil {
			return err
		}
		from += len(calls)
	}
	return nil
}

func until(ctx context.Context, is func() bool) error {
	next := time.NewTicker(time.Millisecond)
	defer next.Stop()
	for !is() {
		select {
		case <-next.C:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	return nil
}

func cpu() time.Duration {
	var use syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &use); err != nil {
		return 0
	}
	return time.Duration(use.Utime.Nano() + use.Stime.Nano())
}
