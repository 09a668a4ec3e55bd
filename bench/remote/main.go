//go:build unix

// Command remote measures remote workers over loopback gRPC: throughput relative to
// a local worker, start lateness, crash recovery time, replay time and idle cost.
//
//	go run ./remote [-only part] [-n runs] [-repeat n] [-idle workers] [-cpuprofile prefix]
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"net"
	"os"
	"slices"
	"strings"
	"syscall"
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
	only     = flag.String("only", "", "one part: throughput, lateness, kills, replay or idle; default: all")
	number   = flag.Int("n", 200_000, "runs per pass")
	repeat   = flag.Int("repeat", 3, "pairs of passes; the median is reported")
	idle     = flag.Int("idle", 1000, "idle workers, all in one process")
	profiles = flag.String("cpuprofile", "", "write CPU profiles to PREFIX.node.pprof and PREFIX.worker.pprof, of the last pass, and PREFIX.idle.pprof")
)

func main() {
	harness.Main(map[string]harness.SubprocessMainFunc{"worker": work})
	program.Main(run)
}

func run(ctx context.Context, p *program.BenchmarkConfig) error {
	known := false
	for _, part := range []struct {
		name    string
		measure func(context.Context, *program.BenchmarkConfig) error
	}{{"throughput", throughput}, {"lateness", lateness}, {"kills", kills}, {"replay", replay}, {"idle", idlers}} {
		if *only != "" && *only != part.name {
			continue
		}
		known = true
		if err := part.measure(ctx, p); err != nil {
			return err
		}
	}
	if !known {
		return fmt.Errorf("unknown -part value %q", *only)
	}
	return nil
}

// serve starts a node without local workers and calls do with its gRPC address.
func serve(ctx context.Context, p *program.BenchmarkConfig, do func(s *scheduler.Scheduler, address string) error) error {
	return p.Node(ctx, func(s *scheduler.Scheduler) error {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			return err
		}
		server := grpc.NewServer(grpc.StaticStreamWindowSize(1<<20), grpc.StaticConnWindowSize(4<<20)) // as recommended in docs/workers.md
		remote.Register(server, s)
		ended := make(chan error, 1)
		go func() { ended <- server.Serve(listener) }() // exits on Stop
		err = do(s, listener.Addr().String())
		server.Stop()
		if serveErr := <-ended; !errors.Is(serveErr, grpc.ErrServerStopped) { // Stop may precede Serve
			err = errors.Join(err, serveErr)
		}
		return err
	}, scheduler.WithConcurrency(scheduler.NoWorkers), scheduler.WithTasks(nothing.Name(), late.Name(), hold.Name(), replayed.Name()))
}

// throughput compares the runs per second of a local and a remote worker.
func throughput(ctx context.Context, p *program.BenchmarkConfig) error {
	n := program.Pick(p, *number, 5000)
	fmt.Printf("\nEnqueueMany of 1,000 from one goroutine, 256 B inputs, until the last result is committed\n")
	var own, away []float64
	for i := range program.Pick(p, *repeat, 1) {
		err := p.Node(ctx, func(s *scheduler.Scheduler) error {
			rate, err := pass(ctx, s, n, "local worker    ", func() (time.Duration, error) { return 0, nil })
			own = append(own, rate)
			return err
		}, handlers(nil)...)
		if err != nil {
			return err
		}

		last := *profiles != "" && i == *repeat-1
		err = serve(ctx, p, func(s *scheduler.Scheduler, address string) error {
			w, err := spawn(ctx, workerProcessConfig{Address: address, Names: []string{"a"}})
			if err != nil {
				return err
			}
			defer w.Kill()

			if last {
				stop, err := program.ProfileCPU(*profiles + ".node.pprof")
				if err != nil {
					return err
				}
				defer stop() //nolint:errcheck // the profile is only a diagnostic
				if err := w.Send(workerProfilingRequest{Profile: *profiles + ".worker.pprof"}); err != nil {
					return err
				}
			}
			rate, err := pass(ctx, s, n, "remote worker   ", func() (time.Duration, error) {
				u, err := w.usage(ctx)
				return u.CPU, err
			})
			away = append(away, rate)
			if last {
				err = errors.Join(err, w.Send(workerProfilingRequest{End: true}))
				_, usageErr := w.usage(ctx) // responds after the profile is written
				err = errors.Join(err, usageErr)
			}
			return err
		})
		if err != nil {
			return err
		}
	}
	fmt.Printf("  median: %.0f runs/s local, %.0f remote; ratio %.2f (target 0.6)\n",
		spread.Median(own), spread.Median(away), spread.Median(away)/spread.Median(own))
	return nil
}

// pass executes n runs, prints the results, and returns the runs per second.
// by labels the output. workerCPU reads the worker process's CPU time.
func pass(ctx context.Context, s *scheduler.Scheduler, n int, by string, workerCPU func() (time.Duration, error)) (rate float64, err error) {
	calls := slices.Repeat([]scheduler.Call{nothing.With(strings.Repeat("x", 254))}, 1000)
	before, err := workerCPU()
	if err != nil {
		return 0, err
	}

	watch, began := conditions.Begin(), time.Now()
	for range n / len(calls) {
		if _, _, err := program.EnqueueMany(ctx, s, calls); err != nil {
			return 0, err
		}
	}
	st, err := program.Finished(ctx, s)
	if err != nil {
		return 0, err
	}
	took, own := time.Since(began), watch.CPU()
	after, err := workerCPU()
	if err != nil {
		return 0, err
	}
	if st.History != int64(n) {
		return 0, fmt.Errorf("%d runs finished, want %d", st.History, n)
	}

	rate = float64(n) / took.Seconds()
	each := func(d time.Duration) float64 { return float64(d.Nanoseconds()) / 1e3 / float64(n) }
	fmt.Printf("  %s: %7.0f runs/s; CPU per run: %.1f µs in the node, %.1f in the worker; %v\n", by, rate, each(own), each(after-before), watch)
	return rate, nil
}

// lateness measures how long after their due time runs start on a remote worker.
func lateness(ctx context.Context, p *program.BenchmarkConfig) error {
	return serve(ctx, p, func(s *scheduler.Scheduler, address string) error {
		w, err := spawn(ctx, workerProcessConfig{Address: address, Names: []string{"a"}})
		if err != nil {
			return err
		}
		defer w.Kill()

		calls := make([]scheduler.Call, program.Pick(p, 5000, 100))
		due := time.Now().Add(3 * time.Second)
		for i := range calls {
			at := due.Add(time.Duration(i) * time.Millisecond)
			calls[i] = late.With(at.UnixNano(), scheduler.At(at))
		}
		runs, _, err := program.EnqueueMany(ctx, s, calls)
		if err != nil {
			return err
		}
		var all []time.Duration
		for _, run := range runs {
			d, err := late.Future(s, run).Wait(ctx)
			if err != nil {
				return err
			}
			if d < 0 {
				return fmt.Errorf("run %v started %v early", run, -d)
			}
			all = append(all, d)
		}
		fmt.Printf("\nstart lateness at 1,000 runs/s: %v (target: p99 1 ms)\n", spread.Of(all))
		return nil
	})
}

// kills measures how soon a run restarts after its worker is killed, both when the
// worker is restarted under the same name and when another worker takes over.
func kills(ctx context.Context, p *program.BenchmarkConfig) error {
	fmt.Println()
	for _, again := range []bool{true, false} {
		var all []time.Duration
		for range program.Pick(p, 5, 1) {
			d, err := kill(ctx, p, again)
			if err != nil {
				return err
			}
			all = append(all, d)
		}
		what, target := "another worker starts its run", "10.5 s"
		if again {
			what, target = "a replacement with the same name starts its run", "0.5 s"
		}
		fmt.Printf("kill -9 of a worker, until %s: %v (target: %s)\n", what, spread.Of(all), target)
		if p.Once {
			break // the other case takes ten seconds
		}
	}
	return nil
}

func kill(ctx context.Context, p *program.BenchmarkConfig, again bool) (took time.Duration, err error) {
	return took, serve(ctx, p, func(s *scheduler.Scheduler, address string) error {
		first, err := spawn(ctx, workerProcessConfig{Address: address, Names: []string{"a"}})
		if err != nil {
			return err
		}
		defer first.Kill()
		if _, err := hold.Enqueue(ctx, s, 0); err != nil {
			return err
		}
		if _, err := first.next(ctx); err != nil { // wait for the run to start
			return err
		}

		name := "a"
		if !again {
			name = "b"
		}
		var second *workerProcess
		if !again {
			if second, err = spawn(ctx, workerProcessConfig{Address: address, Names: []string{name}}); err != nil {
				return err
			}
			defer second.Kill()
		}
		began := time.Now()
		first.Signal(syscall.SIGKILL)
		if again {
			if second, err = spawn(ctx, workerProcessConfig{Address: address, Names: []string{name}}); err != nil {
				return err
			}
			defer second.Kill()
		}
		event, err := second.next(ctx)
		took = event.Held.Sub(began)
		return err
	})
}

// idlers measures an idle worker's memory, and the node's CPU use with many of them.
func idlers(ctx context.Context, p *program.BenchmarkConfig) error {
	return serve(ctx, p, func(s *scheduler.Scheduler, address string) error {
		one, err := spawn(ctx, workerProcessConfig{Address: address, Names: []string{"one"}})
		if err != nil {
			return err
		}
		u, err := one.usage(ctx)
		one.Kill()
		if err != nil {
			return err
		}

		binary, err := os.Executable()
		if err != nil {
			return err
		}
		info, err := os.Stat(binary)
		if err != nil {
			return err
		}
		const mb = 1e6
		fmt.Printf("\nidle worker: %.1f MB resident, %.1f anonymous (target 25); binary %.1f MB (target 20, stripped)\n",
			float64(u.Memory.RSS)/mb, float64(u.Memory.Anon)/mb, float64(info.Size())/mb)

		n := program.Pick(p, *idle, 10)
		names := make([]string, n)
		for i := range names {
			names[i] = fmt.Sprintf("idle-%d", i)
		}
		if *profiles != "" {
			stop, err := program.ProfileCPU(*profiles + ".idle.pprof")
			if err != nil {
				return err
			}
			defer stop() //nolint:errcheck // the profile is only a diagnostic
		}
		began := time.Now()
		all, err := spawn(ctx, workerProcessConfig{Address: address, Names: names, Slots: 1})
		if err != nil {
			return err
		}
		defer all.Kill()
		fmt.Printf("%d idle workers in a process: all attached after %.2f s", n, time.Since(began).Seconds())
		length := program.Pick(p, 10*time.Second, time.Second)
		watch := conditions.Begin()
		if err := program.Pause(ctx, length); err != nil {
			return err
		}
		fmt.Printf("; the node uses %.1f %% of a core (target 5)\n", 100*watch.CPU().Seconds()/length.Seconds())
		return nil
	})
}
