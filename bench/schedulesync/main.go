// Command schedulesync compares loading schedules from Go on a node with loading them
// from Python. Each load goes to an empty node, and is then repeated unchanged.
//
//	go run ./schedulesync [-n schedules] [-rounds n] [-python interpreter]
package main

import (
	"cmp"
	"context"
	_ "embed"
	"flag"
	"fmt"
	"net"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"time"

	"google.golang.org/grpc"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/bench/internal/program"
	"github.com/escapement-go/scheduler/bench/internal/spread"
	"github.com/escapement-go/scheduler/worker/remote"
)

var (
	number  = flag.Int("n", 0, "schedules, ten per tenant (default 1,000,000)")
	rounds  = flag.Int("rounds", 3, "loads from each language, alternating")
	profile = flag.String("cpuprofile", "", "file for the node's CPU profile")
	python  = flag.String("python", "", "interpreter that has the package; without it, only Go is measured")
)

//go:embed load.py
var pythonLoader string

type subscription struct {
	Account int    `json:"account"`
	Address string `json:"address"`
}

var (
	digest = scheduler.NewJob[subscription]("digest")
	zones  = []string{"America/Los_Angeles", "Europe/London", "Asia/Kolkata", "Asia/Tokyo"}
)

// A loader sets all schedules, and fails unless each has the outcome want.
type loader func(ctx context.Context, s *scheduler.Scheduler, want string) error

func main() { program.Main(run) }

func run(ctx context.Context, p *program.BenchmarkConfig) error {
	*number = cmp.Or(*number, program.Pick(p, 1_000_000, 200))
	if *profile != "" {
		stop, err := program.ProfileCPU(*profile)
		if err != nil {
			return err
		}
		defer func() { _ = stop() }() // a partial profile is still useful
	}

	var ratios []float64
	for range program.Pick(p, *rounds, 1) {
		fromGo, err := measure(ctx, p, "Go", loadFromGo)
		if err != nil || *python == "" {
			return err
		}
		fromPython, err := measure(ctx, p, "Python", loadFromPython)
		if err != nil {
			return err
		}
		ratios = append(ratios, fromPython.Seconds()/fromGo.Seconds())
	}
	fmt.Printf("Python takes %.2f times as long (%.2f-%.2f)\n", spread.Median(ratios), slices.Min(ratios), slices.Max(ratios))
	return nil
}

func measure(ctx context.Context, p *program.BenchmarkConfig, name string, load loader) (first time.Duration, err error) {
	err = p.Node(ctx, func(s *scheduler.Scheduler) error {
		for _, outcome := range []string{"created", "unchanged"} {
			start := time.Now()
			if err := load(ctx, s, outcome); err != nil {
				return err
			}
			took := time.Since(start)
			first = cmp.Or(first, took)
			fmt.Printf("%-6s %d %-9s in %.1f s\n", name, *number, outcome, took.Seconds())
		}
		return nil
	}, scheduler.WithFunc(digest, func(context.Context, subscription) error { return nil }))
	return first, err
}

func loadFromGo(ctx context.Context, s *scheduler.Scheduler, want string) error {
	const batch = 10_000
	for from := 0; from < *number; from += batch {
		var specs []scheduler.ScheduleSpec
		for i := from; i < min(from+batch, *number); i++ {
			specs = append(specs, scheduler.ScheduleSpec{
				ID:   fmt.Sprint("digest-", i),
				When: scheduler.Cron(fmt.Sprintf("%d %d * * *", i%60, i/60%24), scheduler.Zone(zones[i/10%len(zones)])),
				Call: digest.With(subscription{i, fmt.Sprintf("user%d@example.com", i)}, scheduler.ForTenant(fmt.Sprint("t", i/10))),
			})
		}
		results, err := scheduler.SchedulesOf(s).SetEach(ctx, specs)
		if err != nil {
			return err
		}
		for _, r := range results {
			if r.Outcome != want {
				return fmt.Errorf("got %+v, want %s", r, want)
			}
		}
	}
	return nil
}

func loadFromPython(ctx context.Context, s *scheduler.Scheduler, want string) error {
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	server := grpc.NewServer()
	remote.Register(server, s, remote.AllowSchedules())
	go func() { _ = server.Serve(listener) }() // returns on Stop
	defer server.Stop()

	args := append([]string{"-c", pythonLoader, listener.Addr().String(), strconv.Itoa(*number), want}, zones...)
	cmd := exec.CommandContext(ctx, *python, args...)
	cmd.Stderr, cmd.Env = os.Stderr, append(os.Environ(), "no_grpc_proxy=127.0.0.1")
	return cmd.Run()
}
