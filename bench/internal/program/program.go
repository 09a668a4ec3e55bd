// Package program provides the benchmarks' shared flags, directories and nodes.
package program

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log/slog"
	"net"
	"os"
	"os/signal"
	"path/filepath"
	"runtime"
	"runtime/pprof"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/bench/internal/conditions"
	"github.com/escapement-go/scheduler/bench/internal/slowdisk"
	"github.com/escapement-go/scheduler/bench/internal/slownet"
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/cluster/boltlog"
)

// A BenchmarkConfig holds the settings common to all benchmarks.
type BenchmarkConfig struct {
	Once bool   // run a short smoke test
	Dir  string // temporary working directory
}

// Main sets these variables from the command-line flags.
var (
	baseOptions []scheduler.Option // applied to every node
	nodes       = 1                // cluster size
	network     cluster.Network    // nil selects plain TCP
)

// Nodes returns the cluster size set by -nodes.
func Nodes() int { return nodes }

// Main parses the flags, prints the machine's hardware and load, and calls run. It
// exits with 1 if run fails.
func Main(run func(ctx context.Context, p *BenchmarkConfig) error) {
	slowdisk.Supervise()
	once := flag.Bool("once", false, "run a short smoke test; results are not meaningful")
	dir := flag.String("dir", os.TempDir(), "parent of the temporary data directory")
	bolt := flag.Bool("bolt", false, "use raft-boltdb for the log")
	syncDelay := flag.Duration("sync-delay", 0, "time added to every fsync, to simulate a slow disk (Linux)")
	flag.IntVar(&nodes, "nodes", 1, "number of in-process cluster nodes")
	netDelay := flag.Duration("net-delay", 0, "time added to every round trip between those nodes")
	flag.Parse()

	if *netDelay > 0 {
		network = slownet.Network{RTT: func(string) time.Duration { return *netDelay }}
	}
	if *bolt {
		baseOptions = append(baseOptions, scheduler.WithLog(boltlog.Open))
	}
	if nodes > 1 && os.Getenv("GOMAXPROCS") == "" {
		// Match separate processes. Otherwise threads blocked in fsync can occupy
		// every P and delay timers.
		runtime.GOMAXPROCS(nodes * runtime.GOMAXPROCS(0))
	}

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := withTempDir(*dir, func(dir string) error {
		if *syncDelay > 0 {
			if err := slowdisk.Enable(*syncDelay); err != nil {
				return err
			}
		}
		if err := conditions.Print(os.Stdout, dir); err != nil {
			return err
		}
		return run(ctx, &BenchmarkConfig{*once, dir})
	})

	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func withTempDir(parent string, do func(dir string) error) (err error) {
	dir, err := os.MkdirTemp(parent, "escapement-bench-")
	if err != nil {
		return fmt.Errorf("create directory: %w", err)
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	return do(dir)
}

// Pick chooses between two values of a benchmark parameter: short for a quick check
// with the -once flag, and full for a real measurement.
func Pick[T any](p *BenchmarkConfig, full, short T) T {
	if p.Once {
		return short
	}
	return full
}

// TempDir creates a subdirectory of p.Dir.
func (p *BenchmarkConfig) TempDir(name string) (string, error) {
	dir, err := os.MkdirTemp(p.Dir, name+"-")
	if err != nil {
		return "", fmt.Errorf("create directory: %w", err)
	}
	return dir, nil
}

// Node calls do with a scheduler in a temporary directory, then cleans up.
func (p *BenchmarkConfig) Node(ctx context.Context, do func(s *scheduler.Scheduler) error, opts ...scheduler.Option) (err error) {
	dir, err := p.TempDir("node")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	return NodeIn(ctx, dir, do, opts...)
}

// NodeIn calls do with a scheduler that stores its data in dir, and does not delete
// dir afterward. In a cluster, do receives the leader.
func NodeIn(ctx context.Context, dir string, do func(s *scheduler.Scheduler) error, opts ...scheduler.Option) error {
	return ClusterIn(ctx, dir, nodes, func(all []*scheduler.Scheduler) error { return do(leader(ctx, all)) }, opts...)
}

// ClusterIn is like [NodeIn] for the given number of nodes, and passes all of them to do.
func ClusterIn(ctx context.Context, dir string, nodes int, do func(all []*scheduler.Scheduler) error, opts ...scheduler.Option) error {
	if nodes == 1 {
		return runSingle(ctx, dir, func(s *scheduler.Scheduler) error { return do([]*scheduler.Scheduler{s}) }, opts...)
	}

	peers, err := freePeers(nodes)
	if err != nil {
		return err
	}
	all := make([]*scheduler.Scheduler, nodes)
	errs := make([]error, nodes)

	var starts sync.WaitGroup
	for i := range all {
		member := scheduler.WithCluster(cluster.Config{
			ID: peers[i].ID, Bind: peers[i].Address, Peers: peers, Network: network, Secret: "known to the nodes of a benchmark",
		})
		all[i], errs[i] = scheduler.New(nodeOptions(filepath.Join(dir, peers[i].ID), opts, member)...)
		if errs[i] == nil {
			starts.Go(func() { errs[i] = all[i].Start(ctx) })
		}
	}

	starts.Wait()
	err = errors.Join(errs...)
	if err == nil {
		err = do(all)
	}

	end, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Minute)
	defer cancel()
	for _, s := range all {
		if s != nil {
			err = errors.Join(err, s.Shutdown(end))
		}
	}
	return err
}

func freePeers(n int) (peers []cluster.Peer, err error) {
	held := make([]net.Listener, 0, n) // held until return so that the ports differ
	defer func() {
		for _, ln := range held {
			err = errors.Join(err, ln.Close())
		}
	}()
	for i := range n {
		ln, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			return nil, fmt.Errorf("find a free port: %w", err)
		}
		held = append(held, ln)
		peers = append(peers, cluster.Peer{ID: string(rune('a' + i)), Address: ln.Addr().String()})
	}
	return peers, nil
}

func leader(ctx context.Context, all []*scheduler.Scheduler) *scheduler.Scheduler {
	for len(all) > 1 {
		for _, s := range all {
			if s.Health(ctx).Role == "leader" {
				return s
			}
		}
		if Pause(ctx, time.Millisecond) != nil {
			break
		}
	}
	return all[0]
}

func logger() scheduler.Option {
	return scheduler.WithLogger(slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelWarn})))
}

func nodeOptions(dir string, opts []scheduler.Option, more ...scheduler.Option) []scheduler.Option {
	return slices.Concat([]scheduler.Option{scheduler.WithDataDir(dir), logger()}, baseOptions, more, opts)
}

func runSingle(ctx context.Context, dir string, do func(s *scheduler.Scheduler) error, opts ...scheduler.Option) error {
	s, err := scheduler.New(nodeOptions(dir, opts)...)
	if err != nil {
		return err
	}
	if err := s.Start(ctx); err != nil {
		return err
	}
	err = do(s)
	end, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Minute)
	defer cancel()
	return errors.Join(err, s.Shutdown(end))
}

// EnqueueMany enqueues calls, retrying on overload, and counts the rejections.
func EnqueueMany(ctx context.Context, s *scheduler.Scheduler, calls []scheduler.Call) (ids []scheduler.RunID, rejected int, err error) {
	for {
		ids, err = s.EnqueueMany(ctx, calls)
		busy, is := errors.AsType[*scheduler.OverloadedError](err)
		if !is {
			return ids, rejected, err
		}
		rejected++
		if err := Pause(ctx, busy.RetryAfter); err != nil {
			return nil, rejected, err
		}
	}
}

// Pause sleeps for d or until ctx is done.
func Pause(ctx context.Context, d time.Duration) error {
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-t.C:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// Finished waits for all runs to finish. It fails after a minute without progress.
func Finished(ctx context.Context, s *scheduler.Scheduler) (scheduler.Stats, error) {
	last, since := -1, time.Now()
	for {
		st, err := s.Stats(ctx)
		if err != nil || st.Live == 0 {
			return st, err
		}
		if st.Live != last {
			last, since = st.Live, time.Now()
		}
		if time.Since(since) > time.Minute {
			return st, fmt.Errorf("no progress for a minute with %d runs unfinished", st.Live)
		}
		if err := Pause(ctx, 2*time.Millisecond); err != nil {
			return st, err
		}
	}
}

// Poll calls done every interval until it returns true or an error, or ctx is done.
func Poll(ctx context.Context, interval time.Duration, done func() (bool, error)) error {
	for {
		if ok, err := done(); ok || err != nil {
			return err
		}
		if err := Pause(ctx, interval); err != nil {
			return err
		}
	}
}

// Concurrently calls f with 0 to n-1, each in its own goroutine, and joins the errors.
func Concurrently(n int, f func(i int) error) error {
	errs := make([]error, n)
	var wg sync.WaitGroup
	for i := range n {
		wg.Go(func() { errs[i] = f(i) })
	}
	wg.Wait()
	return errors.Join(errs...)
}

// ForEach calls f with 0 to n-1 from the given number of goroutines, each of which
// stops at its first error.
func ForEach(goroutines, n int, f func(i int) error) error {
	return Concurrently(goroutines, func(first int) (err error) {
		for i := first; i < n && err == nil; i += goroutines {
			err = f(i)
		}
		return err
	})
}

// EnqueueN enqueues call(0) to call(n-1) in batches of 1,000, using [EnqueueMany].
func EnqueueN(ctx context.Context, s *scheduler.Scheduler, n int, call func(i int) scheduler.Call) error {
	const batchSize = 1000
	for from := 0; from < n; from += batchSize {
		calls := make([]scheduler.Call, min(batchSize, n-from))
		for i := range calls {
			calls[i] = call(from + i)
		}
		if _, _, err := EnqueueMany(ctx, s, calls); err != nil {
			return err
		}
	}
	return nil
}

// ProfileCPU writes a CPU profile to file until stop is called.
func ProfileCPU(file string) (stop func() error, err error) {
	f, err := os.Create(file)
	if err != nil {
		return nil, err
	}
	if err := pprof.StartCPUProfile(f); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return func() error {
		pprof.StopCPUProfile()
		return f.Close()
	}, nil
}
