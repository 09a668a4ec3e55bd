// Command schedules measures how quickly a node records and starts the ticks of
// many schedules that are due in the same second.
//
//	go run ./schedules [-n schedules] [-callers n]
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
	number  = flag.Int("n", 0, "schedules (default 10,000)")
	callers = flag.Int("callers", 64, "goroutines that create schedules")
	noRows  = flag.Bool("no-rows", false, "skip ledger verification; used by ../ledger")
	lead    = flag.Duration("lead", 0, "time from the first call to the tick (default 5s plus 2ms per schedule)")
)

var task = scheduler.NewJob[int]("tick")

func main() { program.Main(run) }

func run(ctx context.Context, p *program.BenchmarkConfig) error {
	*number = cmp.Or(*number, program.Pick(p, 10_000, 200))
	*lead = cmp.Or(*lead, program.Pick(p, 5*time.Second, 2*time.Second)+time.Duration(*number)*2*time.Millisecond)
	var starts spread.Recorder
	handler := func(ctx context.Context, _ int) error {
		starts.Add(time.Now().Round(0).Sub(scheduler.Current(ctx).ScheduledAt()))
		return nil
	}

	return p.Node(ctx, func(s *scheduler.Scheduler) error {
		due := time.Now().Add(*lead).Truncate(time.Second).UTC()
		expr := due.Format("5 4 15 2 1 *") // second, minute, hour, day, month
		making, err := create(ctx, s, expr)
		if err != nil {
			return err
		}
		fmt.Printf("\n%d schedules with Cron(%q), created in %.2fs by %d goroutines (%.0f/s)\n",
			*number, expr, making.Seconds(), *callers, float64(*number)/making.Seconds())

		if time.Until(due) < time.Second {
			return fmt.Errorf("setup took too long and the tick is due in %v; increase -lead", time.Until(due))
		}
		if err := program.Pause(ctx, time.Until(due)); err != nil {
			return err
		}

		watch := conditions.Begin()
		if err := waitFinished(ctx, s, int64(*number)); err != nil {
			return err
		}

		all := time.Since(due)
		fmt.Printf("  %v from the tick to the last result\n", watch)
		if err := waitFlushed(ctx, s); err != nil {
			return err
		}

		took, n := time.Since(due), float64(*number)
		fmt.Printf("  until flushed: %.0f ticks/s, %.2f µs CPU per tick\n",
			n/took.Seconds(), float64(watch.CPU().Microseconds())/n)

		late := starts.Take()
		fmt.Printf("  handler starts:        %v, early %d\n", late, late.Below(0))

		if *noRows {
			return nil
		}
		return outcomes(ctx, s, due, all)
	}, scheduler.WithFunc(task, handler))
}

func create(ctx context.Context, s *scheduler.Scheduler, expr string) (time.Duration, error) {
	began := time.Now()
	err := program.ForEach(*callers, *number, func(i int) error {
		return s.Schedule(ctx, id(i), scheduler.Cron(expr), task.With(i))
	})
	return time.Since(began), err
}

func id(i int) string { return fmt.Sprintf("schedule-%06d", i) }

// waitFinished waits up to a minute for n runs to finish.
func waitFinished(ctx context.Context, s *scheduler.Scheduler, n int64) error {
	for began := time.Now(); ; {
		st, err := s.Stats(ctx)
		if err != nil || st.History == n && st.Live == 0 {
			return err
		}
		if time.Since(began) > time.Minute {
			return fmt.Errorf("timed out with %d of %d runs finished and %d unfinished", st.History, n, st.Live)
		}
		if err := program.Pause(ctx, time.Millisecond); err != nil {
			return err
		}
	}
}

// waitFlushed waits until the scheduler has flushed all state changes to its database file.
func waitFlushed(ctx context.Context, s *scheduler.Scheduler) error {
	return program.Poll(ctx, time.Millisecond, func() (bool, error) {
		st, err := s.Stats(ctx)
		return st.Unflushed == 0, err
	})
}

// outcomes verifies that each schedule recorded exactly one outcome for its tick, and
// prints the timings. The argument all is the time taken to commit every run.
func outcomes(ctx context.Context, s *scheduler.Scheduler, due time.Time, all time.Duration) error {
	decided := make([]time.Duration, 0, *number)
	kinds := make(map[string]int)
	for i := range *number {
		n := 0
		for tick, err := range s.Ticks(ctx, id(i), due, due.Add(time.Second)) {
			if err != nil {
				return err
			}
			n++
			kinds[tick.Outcome.String()]++
			decided = append(decided, tick.Decided.Sub(due))
		}
		if n != 1 {
			return fmt.Errorf("schedule %s has %d outcomes for its tick, want 1", id(i), n)
		}
	}
	d := spread.Of(decided)
	fmt.Printf("  outcomes after:        %v, %d decided in advance\n  outcomes: %v; all runs committed after %s ms\n",
		d, d.Below(0), kinds, spread.Ms(all))
	return nil
}
