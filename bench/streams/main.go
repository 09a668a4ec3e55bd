// Command streams measures the delay from Append to a reader, for one stream and for many.
//
//	go run ./streams [-n streams] [-rate items/s] [-d time] [-rounds n] [-cpuprofile file]
package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"slices"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/bench/internal/conditions"
	"github.com/escapement-go/scheduler/bench/internal/program"
	"github.com/escapement-go/scheduler/bench/internal/spread"
)

var (
	number  = flag.Int("n", 0, "concurrent streams (default 1000)")
	rate    = flag.Int("rate", 50, "items per second in each stream")
	length  = flag.Duration("d", 0, "duration of each pass (default 10s)")
	rounds  = flag.Int("rounds", 0, "pairs of passes (default 3)")
	profile = flag.String("cpuprofile", "", "write a CPU profile to this file")
)

// A pace tells a handler when to append. Times are relative to epoch.
type pace struct {
	First, Every time.Duration
	Items        int
}

var (
	produce = scheduler.NewJob[pace]("produce")
	stamps  = scheduler.NewStream[int]("stamps") // each item is the time of its Append call, in µs
	epoch   = time.Now()
)

func appendStamps(ctx context.Context, p pace) error {
	for i := range p.Items {
		time.Sleep(p.First + time.Duration(i)*p.Every - time.Since(epoch))
		if err := stamps.Append(ctx, int(time.Since(epoch).Microseconds())); err != nil {
			return err
		}
	}
	time.Sleep(time.Second / 2) // so that finishing runs do not delay the last items of others
	return nil
}

func main() { program.Main(run) }

func run(ctx context.Context, p *program.BenchmarkConfig) (err error) {
	many, d := cmp.Or(*number, program.Pick(p, 1000, 20)), cmp.Or(*length, program.Pick(p, 10*time.Second, 200*time.Millisecond))
	if many < 1 || *rate < 1 || *rounds < 0 || d*time.Duration(*rate) < time.Second {
		return errors.New("-n, -rate and -rounds must be positive, and -d long enough for an item")
	}
	if *profile != "" {
		stop, profileErr := program.ProfileCPU(*profile)
		if profileErr != nil {
			return profileErr
		}
		defer func() { err = errors.Join(err, stop()) }()
	}

	return p.Node(ctx, func(s *scheduler.Scheduler) error {
		var ratios []float64
		for range cmp.Or(*rounds, program.Pick(p, 3, 1)) {
			single, err := measure(ctx, s, 1, d)
			if err != nil {
				return err
			}
			loaded, err := measure(ctx, s, many, d)
			if err != nil {
				return err
			}
			ratios = append(ratios, float64(loaded.At(99))/float64(single.At(99)))
		}
		fmt.Printf("\nratio at p99: median %.2f, from %.2f to %.2f (target: at most 2)\n", spread.Median(ratios), slices.Min(ratios), slices.Max(ratios))
		return nil
	}, scheduler.WithFunc(produce, appendStamps), scheduler.WithConcurrency(2*many))
}

// measure runs n evenly staggered streams for d, with a reader each, and returns the delays.
func measure(ctx context.Context, s *scheduler.Scheduler, n int, d time.Duration) (spread.SortedDurations, error) {
	every := time.Second / time.Duration(*rate)
	start, items := time.Since(epoch)+time.Second/2, int(d/every)
	calls := make([]scheduler.Call, n)
	for i := range calls {
		calls[i] = produce.With(pace{First: start + every*time.Duration(i)/time.Duration(n), Every: every, Items: items})
	}
	ids, _, err := program.EnqueueMany(ctx, s, calls)
	if err != nil {
		return nil, err
	}

	watch := conditions.Begin()
	delays, last := make([]time.Duration, n*items), make([]time.Duration, n)
	err = program.Concurrently(n, func(i int) error {
		read := 0
		for item, err := range stamps.Read(ctx, s, ids[i], 0) {
			if err != nil {
				return err
			}
			if item.Offset != int64(read) || read == items {
				return fmt.Errorf("run %v has offset %d after %d of %d items", ids[i], item.Offset, read, items)
			}
			last[i] = time.Since(epoch)
			delays[i*items+read] = last[i] - time.Duration(item.Value)*time.Microsecond
			read++
		}
		if read != items {
			return fmt.Errorf("run %v has %d items, want %d", ids[i], read, items)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}

	sorted, took := spread.Of(delays), max(slices.Max(last)-start, d)
	fmt.Printf("\n%d streams: %.0f items/s read\n  delay: %v\n  %v\n", n, float64(len(delays))/took.Seconds(), sorted, watch)
	return sorted, nil
}
