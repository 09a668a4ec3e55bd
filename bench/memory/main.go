// Command memory measures memory use with many pending runs, retrying runs or schedules,
// after a restart, and under sustained load.
//
//	go run ./memory [-scheduled runs] [-retrying runs] [-schedules n] [-finished runs] [-full]
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"runtime/pprof"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/bench/internal/conditions"
	"github.com/escapement-go/scheduler/bench/internal/meter"
	"github.com/escapement-go/scheduler/bench/internal/program"
)

var (
	scheduled = flag.Int("scheduled", 0, "pending runs; 0 skips this part (default 1,000,000)")
	retrying  = flag.Int("retrying", 0, "runs that wait for their eleventh attempt; 0 skips this part (default 100,000)")
	schedules = flag.Int("schedules", 0, "yearly schedules; 0 skips this part (default 1,000,000)")
	finished  = flag.Int("finished", 0, "runs to execute; 0 skips this part (default 1,000,000; 10,000,000 with -full)")
	full      = flag.Bool("full", false, "ten million finished runs")
	backlog   = flag.Int64("backlog", 20_000, "approximate unfinished runs under sustained load")
	settle    = flag.Duration("settle", 10*time.Second, "idle time before each reading")
	profile   = flag.String("memprofile", "", "write a heap profile at the end of each part to PREFIX.PART.pprof")
	part      = flag.String("part", "", "internal: run one part (fill, reopen, retry, register, reload or pass)")
	in        = flag.String("in", "", "internal: data directory for -part")
)

const (
	inputBytes = 100 // as stored: JSON text with its quotes
	perCall    = 1000
	callers    = 4

	registering = 256 // goroutines that create schedules
)

var (
	task  = scheduler.NewJob[string]("kept")
	input = strings.Repeat("x", inputBytes-2)
)

func main() {
	began, watch := time.Now(), conditions.Begin()
	if len(os.Args) > 1 && strings.HasPrefix(os.Args[1], "-part") {
		flag.Parse()
		if err := runPart(context.Background(), began, watch); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		return
	}
	program.Main(run)
}

func run(ctx context.Context, p *program.BenchmarkConfig) error {
	set := make(map[string]bool)
	flag.Visit(func(f *flag.Flag) { set[f.Name] = true })
	if !set["scheduled"] {
		*scheduled = program.Pick(p, 1_000_000, 20_000)
	}
	if !set["retrying"] {
		*retrying = program.Pick(p, 100_000, 1000)
	}
	if !set["schedules"] {
		*schedules = program.Pick(p, 1_000_000, 2000)
	}
	if !set["finished"] {
		*finished = program.Pick(p, 1_000_000, 20_000)
		if *full {
			*finished = 10_000_000
		}
	}

	if p.Once {
		*settle = 500 * time.Millisecond
	}

	// Isolate each part's memory in its own process.
	self, err := os.Executable()
	if err != nil {
		return err
	}

	do := func(part, dir string) error {
		cmd := exec.CommandContext(ctx, self, "-part="+part, "-in="+filepath.Join(p.Dir, dir),
			fmt.Sprint("-scheduled=", *scheduled), fmt.Sprint("-retrying=", *retrying),
			fmt.Sprint("-schedules=", *schedules), fmt.Sprint("-finished=", *finished),
			fmt.Sprint("-backlog=", *backlog), fmt.Sprint("-settle=", *settle), fmt.Sprint("-memprofile=", *profile))
		cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
		if err := cmd.Run(); err != nil {
			return fmt.Errorf("%s: %w", part, err)
		}
		return nil
	}

	twice := func(first, then string) error {
		dir := first
		if err := do(first, dir); err != nil {
			return err
		}
		if err := do(then, dir); err != nil {
			return err
		}
		return os.RemoveAll(filepath.Join(p.Dir, dir))
	}

	if *scheduled > 0 {
		fmt.Printf("\n%d runs of %d B due in a year\n", *scheduled, inputBytes)
		if err := twice("fill", "reopen"); err != nil {
			return err
		}
	}
	if *retrying > 0 {
		fmt.Printf("\n%d runs of %d B that failed %d times with errors of %d B\n", *retrying, inputBytes, failures, len(errFlaky.Error()))
		if err := do("retry", "retrying"); err != nil {
			return err
		}
	}
	if *schedules > 0 {
		fmt.Printf("\n%d schedules with inputs of %d B\n", *schedules, inputBytes)
		if err := twice("register", "reload"); err != nil {
			return err
		}
	}
	if *finished > 0 {
		fmt.Printf("\nexecuting %d runs of %d B\n", *finished, inputBytes)
		return do("pass", "finished")
	}
	return nil
}

func runPart(ctx context.Context, began time.Time, watch conditions.CPUMonitor) error {
	var executed atomic.Int64

	m := meter.New(meter.FlushTime, meter.FlushRows)
	parts := map[string]func(*scheduler.Scheduler) error{
		"fill": func(s *scheduler.Scheduler) error { return fill(ctx, s, m) },
		"reopen": func(s *scheduler.Scheduler) error {
			ready := time.Since(began)
			st, err := s.Stats(ctx)
			return reopened(ctx, s, ready, watch, st.Live, *scheduled, err)
		},
		"retry":    func(s *scheduler.Scheduler) error { return retry(ctx, s, &executed) },
		"register": func(s *scheduler.Scheduler) error { return register(ctx, s, m) },
		"reload": func(s *scheduler.Scheduler) error {
			ready := time.Since(began)
			st, err := s.Stats(ctx)
			return reopened(ctx, s, ready, watch, st.Schedules, *schedules, err)
		},
		"pass": func(s *scheduler.Scheduler) error { return pass(ctx, s, m, &executed) },
	}

	do := parts[*part]
	if do == nil {
		return fmt.Errorf("unknown -part value %q", *part)
	}
	return program.NodeIn(ctx, *in, do, scheduler.WithMeterProvider(m), scheduler.WithLogger(errorsOnly), scheduler.WithFunc(task,
		func(ctx context.Context, _ string) error {
			if executed.Add(1); *part == "retry" {
				return fail(ctx)
			}
			return nil
		}))
}

// reopened prints the restart time and checks that no run or schedule was lost.
func reopened(ctx context.Context, s *scheduler.Scheduler, ready time.Duration, watch conditions.CPUMonitor, got, want int, err error) error {
	if err == nil && got != want {
		err = fmt.Errorf("recovered %d runs or schedules after restart, want %d", got, want)
	}
	fmt.Printf("  reopened: ready %.2fs after the process began, %v\n", ready.Seconds(), watch)
	printMemory("as opened")
	return settled(ctx, s, err)
}

// register creates the benchmark's schedules and prints their memory use. Each
// first fires at a different time about six months from now.
func register(ctx context.Context, s *scheduler.Scheduler, m *meter.RecordingProvider) error {
	printMemory("empty")
	watch, began := conditions.Begin(), time.Now()
	from := began.UTC().AddDate(0, 6, 0)

	err := program.ForEach(registering, *schedules, func(i int) error {
		expr := from.Add(time.Duration(i) * time.Second).Format("5 4 15 2 1 *") // second, minute, hour, day, month
		return s.Schedule(ctx, fmt.Sprintf("schedule-%07d", i), scheduler.Cron(expr), task.With(input))
	})
	if err != nil {
		return err
	}

	took := time.Since(began)
	fmt.Printf("  created by %d goroutines in %.2fs (%.0f/s), %v\n", registering, took.Seconds(), float64(*schedules)/took.Seconds(), watch)

	printMemory("loaded")
	if err := settled(ctx, s, nil); err != nil {
		return err
	}
	printDisk(m)
	return nil
}

func fill(ctx context.Context, s *scheduler.Scheduler, m *meter.RecordingProvider) error {
	printMemory("empty")
	watch, began := conditions.Begin(), time.Now()
	rejected, err := enqueue(ctx, s, *scheduled, scheduler.In(365*24*time.Hour))
	if err != nil {
		return err
	}
	took := time.Since(began)
	fmt.Printf("  enqueued in %.2fs (%.0f/s, %d rejected calls), %v\n", took.Seconds(), float64(*scheduled)/took.Seconds(), rejected, watch)
	printMemory("loaded")
	if err := settled(ctx, s, nil); err != nil {
		return err
	}
	printDisk(m)
	return nil
}

// enqueue enqueues n runs in batches and returns the number of retried calls.
func enqueue(ctx context.Context, s *scheduler.Scheduler, n int, opts ...scheduler.RunOption) (int64, error) {
	var next, rejected atomic.Int64
	call := []scheduler.Call{task.With(input, opts...)}
	err := program.Concurrently(callers, func(int) error {
		for {
			from := int(next.Add(perCall)) - perCall
			if from >= n {
				return nil
			}
			_, again, err := program.EnqueueMany(ctx, s, slices.Repeat(call, min(perCall, n-from)))
			rejected.Add(int64(again))
			if err != nil {
				return err
			}
		}
	})
	return rejected.Load(), err
}

// settled prints memory use once all state is on disk and the node has been idle.
func settled(ctx context.Context, s *scheduler.Scheduler, err error) error {
	for began := time.Now(); err == nil; {
		var st scheduler.Stats
		if st, err = s.Stats(ctx); err != nil || st.Unflushed == 0 {
			fmt.Printf("  all rows are in the database %.2fs later\n", time.Since(began).Seconds())
			break
		}
		err = program.Pause(ctx, 20*time.Millisecond)
	}
	if err == nil {
		err = program.Pause(ctx, *settle)
	}
	if err != nil {
		return err
	}
	printMemory(fmt.Sprintf("%v later", *settle))
	runtime.GC() // the runtime would collect within two minutes anyway
	if err := program.Pause(ctx, *settle); err != nil {
		return err
	}
	printMemory("collected")
	return heapProfile()
}

func heapProfile() (err error) {
	if *profile == "" {
		return nil
	}
	f, err := os.Create(*profile + "." + *part + ".pprof")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	return pprof.WriteHeapProfile(f)
}

// pass executes runs in ten stages, printing memory and disk statistics after each.
func pass(ctx context.Context, s *scheduler.Scheduler, m *meter.RecordingProvider, executed *atomic.Int64) error {
	const parts = 10
	for i := range parts {
		watch, began := conditions.Begin(), time.Now()

		for n := *finished / parts; n > 0; {
			more := min(n, int(*backlog))
			if _, err := enqueue(ctx, s, more); err != nil {
				return err
			}
			n -= more
			if _, err := program.Finished(ctx, s); err != nil {
				return err
			}
		}

		took := time.Since(began)
		st, err := s.Stats(ctx)
		if err != nil {
			return err
		}

		fmt.Printf("  history %d, %.0f runs/s, %d rows unflushed, %v\n", st.History, float64(*finished/parts)/took.Seconds(), st.Unflushed, watch)
		printMemory("  ")
		printDisk(m)

		if want := int64(*finished / parts * (i + 1)); st.History != want || executed.Load() < want {
			return fmt.Errorf("%d runs in history and %d executed, want %d", st.History, executed.Load(), want)
		}
	}
	return settled(ctx, s, nil)
}

func printMemory(when string) {
	m := conditions.ReadMemory()
	fmt.Printf("    %-10s RSS %d MB (anonymous %d, mapped files %d, peak %d), live heap %d MB\n",
		when, m.RSS>>20, m.Anon>>20, m.File>>20, m.Peak>>20, m.Heap>>20)
}

// printDisk prints the durations of database flushes since the previous call, and
// the sizes of the database files.
func printDisk(m *meter.RecordingProvider) {
	var rows float64
	for _, n := range m.Take(meter.FlushRows) {
		rows += n
	}

	var sum time.Duration
	took := m.TakeTimes(meter.FlushTime)
	for _, d := range took {
		sum += d
	}

	fmt.Printf("    flushes: %v", took)
	if rows > 0 {
		fmt.Printf(", %.2f µs a row", sum.Seconds()*1e6/rows)
	}

	files, err := filepath.Glob(filepath.Join(*in, "*.db"))
	for _, path := range files {
		if info, err := os.Stat(path); err == nil {
			fmt.Printf("; %s %d MB", filepath.Base(path), info.Size()>>20)
		}
	}
	if err != nil {
		fmt.Printf("; %v", err)
	}
	fmt.Println()
}
