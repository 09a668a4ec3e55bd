// Command throughput measures runs per second from enqueue to committed result,
// with 256-byte inputs and a no-op handler. The baseline is the raw Raft log. With
// -realistic, jobs have the options, logs and telemetry of an application.
//
//	go run ./throughput [-n runs] [-d time] [-case many|single|both] [-input struct|text] [-attempts n] [-takes time] [-repeat n]
//	    [-realistic | -limits none,queue,tenants,keys,ordered,debounced,delayed,all] [-objectives] [-edition]
//	    [-debounce time] [-cpuprofile prefix]
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/bench/internal/conditions"
	"github.com/escapement-go/scheduler/bench/internal/meter"
	"github.com/escapement-go/scheduler/bench/internal/program"
	"github.com/escapement-go/scheduler/bench/internal/rawlog"
	"github.com/escapement-go/scheduler/bench/internal/spread"
	"github.com/escapement-go/scheduler/cluster"
)

var (
	number   = flag.Int("n", 0, "runs of each pass (default 500,000 by EnqueueMany, 200,000 by Enqueue)")
	length   = flag.Duration("d", 0, "enqueue for this long instead of -n runs")
	which    = flag.String("case", "both", "many (EnqueueMany of 1,000), single (256 goroutines calling Enqueue), both")
	kind     = flag.String("input", "struct", "input type: struct (seven fields) or text")
	callers  = flag.Int("callers", 4, "goroutines that call EnqueueMany")
	slots    = flag.Int("slots", 0, "concurrency (default: the scheduler's)")
	attempts = flag.Int("attempts", 0, "maximum attempts per run (default: the scheduler's); 1 limits prefetching")
	takes    = flag.Duration("takes", 0, "how long a handler sleeps")
	repeat   = flag.Int("repeat", 3, "passes of each case; the median is reported")
	profiles = flag.String("cpuprofile", "", "write CPU profiles of the last passes to PREFIX.many.pprof and PREFIX.single.pprof, or to PREFIX.many.keys.pprof and so on with -limits")

	realisticJobs = flag.Bool("realistic", false, "run 20 tasks with tenants, unique keys, metadata, a log line and telemetry")
	objectives    = flag.Bool("objectives", false, "give every task an objective")
	edition       = flag.Bool("edition", false, "use edition 2027, and give every task the timeout that it requires")
)

const (
	inputBytes = 256 // as stored: JSON
	perCall    = 1000
	singles    = 256
	entryBytes = cluster.DefaultMaxBatchBytes
	appliers   = 4
)

func main() { program.Main(run) }

func run(ctx context.Context, p *program.BenchmarkConfig) error {
	if inputs[*kind] == nil {
		return fmt.Errorf("-input %s: want struct or text", *kind)
	}
	if *realisticJobs && *under != "" {
		return errors.New("-realistic cannot be combined with -limits")
	}
	perRun, err := loggedBytes(ctx, p)
	if err != nil {
		return err
	}
	fmt.Printf("%s input of %d B: %.0f B of log per run\n", *kind, inputBytes, perRun)

	cases := []*enqueueScenario{
		{"many", fmt.Sprintf("EnqueueMany of %d from %d goroutines", perCall, *callers), many, program.Pick(p, 500_000, 20_000), limits["none"]},
		{"single", fmt.Sprintf("%d goroutines calling Enqueue", singles), single, program.Pick(p, 200_000, 5_000), limits["none"]},
	}

	for _, k := range cases {
		if *which != "both" && *which != k.name {
			continue
		}
		if *number > 0 {
			k.n = *number
		}
		measure := func() error { return k.run(ctx, p, perRun) }
		if *under != "" {
			measure = func() error { return k.compare(ctx, p, strings.Split(*under, ",")) }
		}
		if err := measure(); err != nil {
			return fmt.Errorf("%s: %w", k.name, err)
		}
	}
	return nil
}

// loggedBytes measures log bytes per run in a separate, untimed pass.
func loggedBytes(ctx context.Context, p *program.BenchmarkConfig) (float64, error) {
	m := meter.New(meter.EntryBytes)
	var sum float64
	const n = 20_000
	err := p.Node(ctx, func(s *scheduler.Scheduler) error {
		m.Take(meter.EntryBytes)
		if _, err := many(ctx, s, quota(n, 0)); err != nil {
			return err
		}
		_, err := program.Finished(ctx, s)
		return err
	}, append(inputs[*kind]().handlers(new(cpuSampler)), scheduler.WithMeterProvider(m))...)
	for _, bytes := range m.Take(meter.EntryBytes) { // the last samples arrive at shutdown
		sum += bytes
	}
	return sum / n, err
}

// An enqueueScenario is one way of enqueueing runs to benchmark. It enqueues n
// runs, unless the -d flag sets a duration instead.
type enqueueScenario struct {
	name, title string
	enqueue     func(context.Context, *scheduler.Scheduler, *benchmarkStopCondition) (*enqueueRecorder, error)
	n           int
	limit       queueLimitConfig
}

func (k *enqueueScenario) run(ctx context.Context, p *program.BenchmarkConfig, perRun float64) error {
	fmt.Printf("\n%s\n", k.title)
	var rates, raws, shares []float64
	for i := range program.Pick(p, *repeat, 1) {
		raw, err := k.rawLog(p)
		if err != nil {
			return err
		}
		rate, _, err := k.pass(ctx, p, i == *repeat-1)
		if err != nil {
			return err
		}
		share := rate * perRun / raw.Bytes
		fmt.Printf("     raw log baseline: %.0f entries/s of %d KiB = %.1f MB/s = %.0f runs/s of %.0f B; share %.0f %%\n",
			raw.Entries, entryBytes>>10, raw.Bytes/1e6, raw.Bytes/perRun, perRun, 100*share)
		rates, raws, shares = append(rates, rate), append(raws, raw.Bytes), append(shares, share)
	}
	fmt.Printf("  median: %.0f runs/s; raw log %.1f MB/s (%.0f rows/s of the %d B input alone); share of it at equal bytes %.0f %%\n",
		spread.Median(rates), spread.Median(raws)/1e6, spread.Median(raws)/inputBytes, inputBytes, 100*spread.Median(shares))
	return nil
}

func (k *enqueueScenario) rawLog(p *program.BenchmarkConfig) (rate rawlog.Throughput, err error) {
	log, err := rawlog.Open(p.Dir, program.Nodes())
	if err != nil {
		return rate, err
	}
	defer func() { err = errors.Join(err, log.Close()) }()
	return log.Measure(program.Pick(p, 2*time.Second, 200*time.Millisecond), appliers, entryBytes)
}

// pass measures a fresh node and returns runs/s and CPU microseconds per run.
func (k *enqueueScenario) pass(ctx context.Context, p *program.BenchmarkConfig, last bool) (rate, cpu float64, err error) {
	dir, err := p.TempDir("node")
	if err != nil {
		return 0, 0, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()

	var done cpuSampler
	var made *enqueueRecorder
	err = program.NodeIn(ctx, dir, func(s *scheduler.Scheduler) error {
		stop, err := k.profile(last)
		if err != nil {
			return err
		}
		defer stop() //nolint:errcheck // the profile is only a diagnostic

		done.begin()
		allocations := conditions.Allocations()
		watch, index, began := conditions.Begin(), s.Health(ctx).Applied, time.Now()
		if made, err = k.enqueue(ctx, s, quota(k.n, *length).under(k.limit)); err != nil {
			return err
		}

		called, backlog := time.Since(began), int64(made.n())-done.executed.Load()
		st, err := program.Finished(ctx, s)
		if err != nil {
			return err
		}

		took := time.Since(began)
		if k.limit.debounced {
			made.merged = len(made.ids) - int(st.History)
		}
		rate, cpu = float64(made.n())/took.Seconds(), float64(watch.CPU().Nanoseconds())/1e3/float64(made.n())
		fmt.Printf("  %7.0f runs/s: %d in %.2fs (calls returned after %.2fs, backlog %d), %v, %.2f µs CPU per run%v, %.0f runs per entry, %d rows unflushed, %d rejected calls\n",
			rate, made.n(), took.Seconds(), called.Seconds(), backlog, watch, cpu, &done,
			float64(made.n())/float64(s.Health(ctx).Applied-index), st.Unflushed, made.rejected.Load())
		allocations = conditions.Allocations() - allocations
		fmt.Printf("     %.1f allocations per run; calls: %v\n", float64(allocations)/float64(made.n()), spread.Of(made.took))

		return made.verify(ctx, s, done.executed.Load())
	}, k.options(&done)...)
	if err != nil {
		return 0, 0, err
	}

	// Verify that the runs survive a restart.
	return rate, cpu, program.NodeIn(ctx, dir, func(s *scheduler.Scheduler) error {
		return made.verify(ctx, s, done.executed.Load())
	}, k.options(&done)...)
}

func (k *enqueueScenario) profile(last bool) (stop func() error, err error) {
	if *profiles == "" || !last {
		return func() error { return nil }, nil
	}
	name := k.name
	if k.limit.name != "" {
		name += "." + k.limit.name
	}
	return program.ProfileCPU(*profiles + "." + name + ".pprof")
}

func (k *enqueueScenario) options(done *cpuSampler) []scheduler.Option {
	opts := append(k.limit.options(), inputs[*kind]().handlers(done)...)
	if *slots > 0 {
		opts = append(opts, scheduler.WithConcurrency(*slots))
	}
	if *edition {
		opts = append(opts, scheduler.WithEdition(2027))
	}
	return opts
}

// A benchmarkStopCondition ends a measurement after a number of runs or at a deadline.
type benchmarkStopCondition struct {
	left  atomic.Int64
	end   time.Time // zero: none
	limit queueLimitConfig
}

func (a *benchmarkStopCondition) under(l queueLimitConfig) *benchmarkStopCondition {
	a.limit = l
	return a
}

func quota(n int, d time.Duration) *benchmarkStopCondition {
	a := new(benchmarkStopCondition)
	a.left.Store(int64(n))
	if d > 0 {
		a.end = time.Now().Add(d)
	}
	return a
}

// take requests permission to enqueue n more runs and returns the number granted.
// It returns 0 once the run limit or deadline is reached.
func (a *benchmarkStopCondition) take(n int) int {
	if !a.end.IsZero() {
		if time.Now().After(a.end) {
			return 0
		}
		return n
	}
	return max(0, min(n, n+int(a.left.Add(-int64(n)))))
}

type enqueueRecorder struct {
	rejected atomic.Int64
	merged   int // debounced calls that created no run; they do not count as throughput

	mu   sync.Mutex // guards all below
	took []time.Duration
	ids  []scheduler.RunID
}

func (c *enqueueRecorder) n() int { return len(c.ids) - c.merged }

// verify checks the run counts and a sample of the results.
func (c *enqueueRecorder) verify(ctx context.Context, s *scheduler.Scheduler, executed int64) error {
	st, err := s.Stats(ctx)
	if err != nil {
		return err
	}
	if n := int64(c.n()); st.Live != 0 || st.History != n || executed < n {
		return fmt.Errorf("run count mismatch: %d enqueued, %d unfinished, %d in history, %d executed", n, st.Live, st.History, executed)
	}
	for i := 0; i < c.n(); i += max(1, c.n()/500) {
		r, err := s.Get(ctx, c.ids[i])
		if err != nil {
			return err
		}
		if r.State != scheduler.Succeeded || len(r.Input) != inputBytes {
			return fmt.Errorf("unexpected result for run %v: state %v, input of %d bytes", r.ID, r.State, len(r.Input))
		}
	}
	return nil
}

func (c *enqueueRecorder) callers(n int, call func(add func([]scheduler.RunID, time.Duration)) error) error {
	return program.Concurrently(n, func(int) error {
		var took []time.Duration
		var ids []scheduler.RunID
		err := call(func(more []scheduler.RunID, d time.Duration) {
			took, ids = append(took, d), append(ids, more...)
		})

		c.mu.Lock()
		defer c.mu.Unlock()
		c.took, c.ids = append(c.took, took...), append(c.ids, ids...)
		return err
	})
}

func many(ctx context.Context, s *scheduler.Scheduler, a *benchmarkStopCondition) (*enqueueRecorder, error) {
	c, in := new(enqueueRecorder), inputs[*kind]()
	return c, c.callers(*callers, func(add func([]scheduler.RunID, time.Duration)) error {
		for {
			batch := make([]scheduler.Call, a.take(perCall))
			if len(batch) == 0 {
				return nil
			}
			began := time.Now()
			of := a.limit.tenant() // one tenant per batch
			var opts []scheduler.RunOption
			for i := range batch {
				opts = a.limit.with(opts[:0], of)
				batch[i] = in.call(opts...)
			}
			ids, rejected, err := program.EnqueueMany(ctx, s, batch)
			if err != nil {
				return err
			}
			c.rejected.Add(int64(rejected))
			add(ids, time.Since(began))
		}
	})
}

func single(ctx context.Context, s *scheduler.Scheduler, a *benchmarkStopCondition) (*enqueueRecorder, error) {
	c, in := new(enqueueRecorder), inputs[*kind]()
	return c, c.callers(singles, func(add func([]scheduler.RunID, time.Duration)) error {
		for a.take(1) == 1 {
			began := time.Now()
			id, err := s.Enqueue(ctx, in.call(a.limit.with(nil, a.limit.tenant())...))
			if busy, is := errors.AsType[*scheduler.OverloadedError](err); is {
				c.rejected.Add(1)
				if err := program.Pause(ctx, busy.RetryAfter); err != nil {
					return err
				}
				a.left.Add(1)
				continue
			}
			if err != nil {
				return err
			}
			add([]scheduler.RunID{id}, time.Since(began))
		}
		return nil
	})
}
