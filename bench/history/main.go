//go:build linux

// Command history measures a node that has been in service for a while: what a run, a
// search and a cold start cost as finished runs pile up, and how its files shrink.
//
//	go run ./history [-case growth,shrink,backup] [-n runs] [-backlog runs]
package main

import (
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/bench/internal/conditions"
	"github.com/escapement-go/scheduler/bench/internal/program"
	"github.com/escapement-go/scheduler/bench/internal/spread"
)

var (
	selected = flag.String("case", "growth,shrink,backup", "cases to run")
	finished = flag.Int("n", 0, "finished runs for growth, which also measures a tenth of them (default 10,000,000), and for backup (default 1,000,000)")
	backlog  = flag.Int("backlog", 0, "runs of 4 KiB for shrink (default 300,000)")
)

type order struct {
	ID   int
	Data string
}

var (
	work    = scheduler.NewJob[order]("work")
	handler = scheduler.WithFunc(work, func(context.Context, order) error { return nil })
)

func main() {
	program.Main(func(ctx context.Context, p *program.BenchmarkConfig) error {
		cases := map[string]func(context.Context, *program.BenchmarkConfig, string) error{"growth": growth, "shrink": shrink, "backup": periodicBackup}
		for name := range strings.SplitSeq(*selected, ",") {
			run, ok := cases[name]
			if !ok {
				return fmt.Errorf("unknown case %q", name)
			}
			dir, err := p.TempDir(name)
			if err == nil {
				err = run(ctx, p, dir)
			}
			if err != nil {
				return fmt.Errorf("%s: %w", name, err)
			}
		}
		return nil
	})
}

// growth measures one directory at two sizes.
func growth(ctx context.Context, p *program.BenchmarkConfig, dir string) error {
	total := *finished
	if total == 0 {
		total = program.Pick(p, 10_000_000, 3000)
	}

	from, before := 0, int64(0)
	for _, to := range []int{total / 10, total} {
		fmt.Printf("\n%d finished runs of 256 bytes\n", to)
		err := program.NodeIn(ctx, dir, func(s *scheduler.Scheduler) (err error) {
			if err := fill(ctx, p, s, dir, from, to); err != nil {
				return err
			}
			to, err = search(ctx, p, s, to)
			return err
		}, handler)
		if err != nil {
			return err
		}

		size := diskUsage(dir)
		fmt.Printf("disk: %d MB, of which history files %d MB; %d B per added run\n", size/1e6, diskUsage(dir+"/history")/1e6, (size-before)/int64(to-from))
		if err := coldStart(ctx, dir, size); err != nil {
			return err
		}
		from, before = to, size
	}
	return nil
}

// fill finishes the runs numbered [from, to), and waits for the background work that they cause.
func fill(ctx context.Context, p *program.BenchmarkConfig, s *scheduler.Scheduler, dir string, from, to int) error {
	cpu := conditions.Begin()
	if err := finish(ctx, s, from, to); err != nil {
		return err
	}

	last := int64(-1)
	err := program.Poll(ctx, program.Pick(p, 45*time.Second, 0), func() (bool, error) { // longer than a compaction's delay
		previous := last
		last = diskUsage(dir)
		return p.Once || last == previous, nil
	})
	fmt.Printf("CPU per run, including sealing and compaction: %v (%v)\n", cpu.CPU()/time.Duration(to-from), cpu)
	return err
}

// keyedEvery is the distance between the runs that have a key and a unique key.
const keyedEvery = 100

// finish executes the runs numbered [from, to).
func finish(ctx context.Context, s *scheduler.Scheduler, from, to int) error {
	err := program.EnqueueN(ctx, s, to-from, func(i int) scheduler.Call {
		number := strconv.Itoa(from + i)
		opts := []scheduler.RunOption{scheduler.Meta("order", number)}
		if (from+i)%keyedEvery == 0 {
			opts = append(opts, scheduler.Key("customer-"+number), scheduler.Unique("invoice-"+number))
		}
		return work.With(order{from + i, text(230)}, opts...)
	})
	if err != nil {
		return err
	}
	_, err = program.Finished(ctx, s)
	return err
}

var searches = []struct {
	name   string
	filter func(number string) scheduler.RunFilter
}{
	{"Meta", func(n string) scheduler.RunFilter { return scheduler.RunFilter{Meta: map[string]string{"order": n}} }},
	{"Key", func(n string) scheduler.RunFilter { return scheduler.RunFilter{Key: "customer-" + n} }},
	{"UniqueKey", func(n string) scheduler.RunFilter { return scheduler.RunFilter{UniqueKey: "invoice-" + n} }},
}

// search times the listing of single runs, out of the given number, and returns the new number.
// The time depends on how many runs are not sealed yet, so it adds about one sealed file's
// worth of runs in several rounds and searches after each.
func search(ctx context.Context, p *program.BenchmarkConfig, s *scheduler.Scheduler, among int) (int, error) {
	const rounds, perRound = 8, 13
	times := make([][]time.Duration, len(searches))
	for range rounds {
		added := program.Pick(p, 5000, keyedEvery)
		if err := finish(ctx, s, among, among+added); err != nil {
			return 0, err
		}
		if err := program.Pause(ctx, program.Pick(p, 2*time.Second, 0)); err != nil { // for the flush
			return 0, err
		}
		among += added

		for i := range perRound * len(searches) {
			by := searches[i/perRound]
			start, found := time.Now(), 0
			for _, err := range s.Runs(ctx, by.filter(strconv.Itoa(rand.IntN(among)/keyedEvery*keyedEvery))) {
				if err != nil {
					return 0, err
				}
				found++
			}
			if found != 1 {
				return 0, fmt.Errorf("found %d runs by %s, want 1", found, by.name)
			}
			times[i/perRound] = append(times[i/perRound], time.Since(start))
		}
	}
	for i, by := range searches {
		fmt.Printf("find one by %s: %v\n", by.name, spread.Of(times[i]))
	}
	return among, nil
}

// coldStart measures a start without the page cache.
func coldStart(ctx context.Context, dir string, size int64) error {
	if err := dropCache(dir); err != nil {
		return err
	}
	start, cpu, before := time.Now(), conditions.Begin(), bytesRead()
	return program.NodeIn(ctx, dir, func(*scheduler.Scheduler) error {
		read := bytesRead() - before
		fmt.Printf("cold start: %v, %v of CPU; read %d MB, %.1f%% of the directory\n",
			time.Since(start).Round(time.Millisecond), cpu.CPU().Round(time.Millisecond), read/1e6, 100*float64(read)/float64(size))
		return nil
	}, handler)
}

// shrink measures the disk in use after a backlog has drained and expired.
func shrink(ctx context.Context, p *program.BenchmarkConfig, dir string) error {
	runs := *backlog
	if runs == 0 {
		runs = program.Pick(p, 300_000, 1000)
	}
	fmt.Printf("\na backlog of %d runs of 4 KiB\n", runs)
	var probes latenessProbe

	return program.NodeIn(ctx, dir, func(s *scheduler.Scheduler) error {
		peak, err := drainAndExpire(ctx, s, dir, runs)
		if err != nil {
			return err
		}
		late, err := probes.run(ctx, s, program.Pick(p, 2*time.Minute, 0))
		if err != nil {
			return err
		}
		fmt.Printf("start lateness while the files shrink: %v\n", spread.Of(late))

		var backup byteCounter
		if err := s.Backup(ctx, &backup); err != nil {
			return err
		}
		size := diskUsage(dir)
		fmt.Printf("peak %d MB; two minutes after it expired %d MB (%.2f of the peak); backup %d MB\n", peak/1e6, size/1e6, float64(size)/float64(peak), backup/1e6)
		return nil
	}, handler, scheduler.WithFunc(probe, probes.handle), scheduler.WithQueue(scheduler.DefaultQueue, scheduler.Queue{}), scheduler.WithRetention(scheduler.Retention{MaxAge: time.Second}))
}

func drainAndExpire(ctx context.Context, s *scheduler.Scheduler, dir string, runs int) (peak int64, _ error) {
	if err := s.PauseQueue(ctx, scheduler.DefaultQueue); err != nil {
		return 0, err
	}
	if err := program.EnqueueN(ctx, s, runs, func(i int) scheduler.Call { return work.With(order{i, text(4096)}) }); err != nil {
		return 0, err
	}
	if err := s.ResumeQueue(ctx, scheduler.DefaultQueue); err != nil {
		return 0, err
	}

	var limit int
	err := program.Poll(ctx, time.Second, func() (bool, error) {
		peak, limit = max(peak, diskUsage(dir)), limit+1
		if err := s.SetQueue(ctx, "other", scheduler.Queue{Limit: limit}); err != nil { // an idle node seldom checks retention
			return false, err
		}
		st, err := s.Stats(ctx)
		return st.Live == 0 && st.History == 0, err
	})
	return peak, err
}

type byteCounter int64

func (c *byteCounter) Write(p []byte) (int, error) {
	*c += byteCounter(len(p))
	return len(p), nil
}

var fields = strings.Fields("account total tax country postcode carrier sku count coupon state channel locale phone memo due paid buyer seller")

// text returns n bytes of field names with random values, which compress about as well as business data.
func text(n int) string {
	b := make([]byte, 0, n+32)
	for len(b) < n {
		b = append(append(b, fields[rand.IntN(len(fields))]...), ':')
		b = append(strconv.AppendUint(b, rand.Uint64N(1<<24), 36), ' ')
	}
	return string(b[:n])
}
