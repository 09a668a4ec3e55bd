//go:build unix

// Command sites measures a hub: its cost with many idle sites, its log while they run their
// own schedules, and the throughput of delegated runs over a slow link. This process is the
// hub. The sites are complete schedulers in a child process.
//
//	go run ./sites [-only part] [-sites n] [-n runs] [-rtt d] [-capacity runs] [-repeat n]
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"google.golang.org/grpc"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/bench/internal/conditions"
	"github.com/escapement-go/scheduler/bench/internal/program"
	"github.com/escapement-go/scheduler/bench/internal/spread"
	"github.com/escapement-go/scheduler/internal/test/harness"
	"github.com/escapement-go/scheduler/worker/remote"
)

var (
	only     = flag.String("only", "", "one part: idle or throughput; default: both")
	sites    = flag.Int("sites", 1000, "idle sites")
	number   = flag.Int("n", 30_000, "delegated runs per pass")
	rtt      = flag.Duration("rtt", 50*time.Millisecond, "round-trip time for delegated runs")
	capacity = flag.Int("capacity", 1000, "runs that a site holds at once")
	repeat   = flag.Int("repeat", 3, "passes; the median and the range are reported")
	profile  = flag.String("cpuprofile", "", "write the hub's CPU profile with idle sites to PREFIX.idle.pprof")
)

func main() {
	harness.Main(map[string]harness.SubprocessMainFunc{"sites": runSites})
	program.Main(func(ctx context.Context, p *program.BenchmarkConfig) error {
		switch *only {
		case "":
			return errors.Join(idle(ctx, p), throughput(ctx, p))
		case "idle":
			return idle(ctx, p)
		case "throughput":
			return throughput(ctx, p)
		}
		return fmt.Errorf("unknown -only value %q", *only)
	})
}

// withHub calls do once all sites are connected and have applied the hub's schedule file.
func withHub(ctx context.Context, p *program.BenchmarkConfig, cfg sitesConfig, do func(*scheduler.Scheduler, *sitesProcess) error) error {
	dir, err := p.TempDir("sites")
	if err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(dir, "default.yaml"), []byte(scheduleFile), 0o600); err != nil {
		return err
	}

	return p.Node(ctx, func(hub *scheduler.Scheduler) error {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			return err
		}
		server := grpc.NewServer()
		remote.Register(server, hub, remote.AcceptSites(dir))
		var serving sync.WaitGroup
		serving.Go(func() { _ = server.Serve(listener) }) // returns on Stop
		defer serving.Wait()
		defer server.Stop()

		cfg.Hub, cfg.Dir = listener.Addr().String(), dir
		child, err := spawnSites(cfg)
		if err != nil {
			return err
		}
		defer child.Kill()
		if err := child.await(ctx, hub, func(s *scheduler.SiteStatus) bool { return len(s.Schedules) > 0 }); err != nil {
			return err
		}
		return do(hub, child)
	}, scheduler.WithConcurrency(scheduler.NoWorkers))
}

func idle(ctx context.Context, p *program.BenchmarkConfig) error {
	cfg := sitesConfig{Sites: program.Pick(p, *sites, 5), Capacity: *capacity}
	began := time.Now()
	return withHub(ctx, p, cfg, func(hub *scheduler.Scheduler, child *sitesProcess) error {
		fmt.Printf("\n%d sites started and attached in %.1f s\n", cfg.Sites, time.Since(began).Seconds())
		if err := idleCost(ctx, p, hub); err != nil {
			return err
		}

		const each = 20
		before, began := hub.Health(ctx).Applied, time.Now()
		if err := child.Send(each); err != nil {
			return err
		}
		err := child.await(ctx, hub, func(s *scheduler.SiteStatus) bool {
			return len(s.Schedules) > 0 && s.Schedules[0].LastOutcome == "succeeded"
		})
		if err != nil {
			return err
		}
		fmt.Printf("  while the sites executed %d runs of their own and reported their status: %d log entries at the hub in %.0f s\n",
			cfg.Sites*(each+1), hub.Health(ctx).Applied-before, time.Since(began).Seconds())
		return nil
	})
}

func idleCost(ctx context.Context, p *program.BenchmarkConfig, hub *scheduler.Scheduler) error {
	if *profile != "" {
		stop, err := program.ProfileCPU(*profile + ".idle.pprof")
		if err != nil {
			return err
		}
		defer stop() //nolint:errcheck // the profile is only a diagnostic
	}

	length := program.Pick(p, 15*time.Second, time.Second) // each site sends its status once
	var cpu, resident []float64
	for i := range program.Pick(p, *repeat, 1) {
		before, watch := hub.Health(ctx).Applied, conditions.Begin()
		if err := program.Pause(ctx, length); err != nil {
			return err
		}
		memory := conditions.ReadMemory()
		cpu = append(cpu, 100*watch.CPU().Seconds()/length.Seconds())
		resident = append(resident, float64(memory.RSS)/1e6)
		fmt.Printf("  idle for %v: %.1f %% of a core, %.0f MB resident, %d MB live heap, %d log entries; %v\n",
			length, cpu[i], resident[i], memory.Heap/1e6, hub.Health(ctx).Applied-before, watch)
	}
	fmt.Printf("  median: %s %% of a core (target 10), %s MB (target 300)\n", summarize(cpu, 1), summarize(resident, 0))
	return nil
}

func throughput(ctx context.Context, p *program.BenchmarkConfig) error {
	n := program.Pick(p, *number, 2000)
	call := nothing.With(strings.Repeat("x", 254), scheduler.Requires("site"))
	fmt.Printf("\n%d runs with 256 B inputs, delegated to one site that holds %d, at %v RTT\n", n, *capacity, *rtt)

	return withHub(ctx, p, sitesConfig{Sites: 1, Capacity: *capacity, RTT: *rtt}, func(hub *scheduler.Scheduler, _ *sitesProcess) error {
		var rates []float64
		for i := range program.Pick(p, *repeat, 1) {
			watch, began := conditions.Begin(), time.Now()
			if err := program.EnqueueN(ctx, hub, n, func(int) scheduler.Call { return call }); err != nil {
				return err
			}
			if _, err := program.Finished(ctx, hub); err != nil {
				return err
			}
			rates = append(rates, float64(n)/time.Since(began).Seconds())
			fmt.Printf("  %.0f runs/s; %v of the hub's CPU per run; %v\n", rates[i], watch.CPU()/time.Duration(n), watch)
		}
		fmt.Printf("  median: %s runs/s (target 5,000)\n", summarize(rates, 0))
		return verifySucceeded(ctx, hub, n*len(rates))
	})
}

func verifySucceeded(ctx context.Context, s *scheduler.Scheduler, want int) error {
	got := 0
	for _, err := range s.Runs(ctx, scheduler.RunFilter{States: []scheduler.RunState{scheduler.Succeeded}}) {
		if err != nil {
			return err
		}
		got++
	}
	if got != want {
		return fmt.Errorf("%d runs succeeded, want %d", got, want)
	}
	return nil
}

// summarize formats the median and the range.
func summarize(values []float64, decimals int) string {
	return fmt.Sprintf("%.*f (%.*f to %.*f)", decimals, spread.Median(values), decimals, slices.Min(values), decimals, slices.Max(values))
}
