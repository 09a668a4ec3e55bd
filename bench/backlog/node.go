//go:build unix

package main

import (
	"context"
	"encoding/hex"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"runtime/pprof"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/bench/internal/conditions"
	"github.com/escapement-go/scheduler/bench/internal/program"
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/bridge"
	"github.com/escapement-go/scheduler/internal/test/harness"
)

type nodeConfig struct {
	Runs, Size  int
	Delay       time.Duration // until the runs are due; their queue is also paused
	MemoryLimit int64         // 0: none
	Cache       int           // 0: the default
	Backups     bool

	Dir, Profile string
	Self, Seed   cluster.Peer // zero for a single node
}

type timeAndHeapUsage struct {
	Took           time.Duration
	Heap, PeakHeap uint64 // live bytes: afterward, and the most during it
	Term           uint64 // Raft term afterward
}

const (
	queue            = "backlog"
	needle           = "needle" // occurs in one input
	operationTimeout = 20 * time.Minute
)

var (
	work  = scheduler.NewJob[string]("work", scheduler.InQueue(queue))
	probe = scheduler.NewJob[int]("probe")

	internals = bridge.Of[*scheduler.Scheduler, scheduler.Option, scheduler.Call, scheduler.RunFilter, scheduler.Run]()
)

type benchmarkNode struct {
	nodeConfig
	s       *scheduler.Scheduler
	handled atomic.Int64 // runs that received a complete input
}

// serve runs a node in a child process and executes the parent's commands.
func serve(c *harness.ParentProcessConn) (err error) {
	n := new(benchmarkNode)
	if err := c.Parse(&n.nodeConfig); err != nil {
		return err
	}
	if n.MemoryLimit > 0 {
		debug.SetMemoryLimit(n.MemoryLimit)
	}
	if n.s, err = scheduler.New(n.options()...); err != nil {
		return err
	}

	operations := map[string]func(context.Context) error{
		"start": n.s.Start, "stop": n.s.Shutdown, "fill": n.fill, "drain": n.drain, "probe": n.probe, "view": n.view,
		"gc":      func(context.Context) error { runtime.GC(); return nil },
		"enqueue": func(ctx context.Context) error { _, err := probe.Enqueue(ctx, n.s, 0); return err },
		"search":  func(ctx context.Context) error { return search(ctx, n.s) },
		"backup":  func(ctx context.Context) error { return n.s.Backup(ctx, io.Discard) },
		"export": func(ctx context.Context) error {
			return n.s.Export(ctx, io.Discard, time.Now().Add(-time.Millisecond), time.Now())
		},
		"restore": func(context.Context) error {
			return scheduler.RestoreAt(filepath.Join(n.Dir, "restored"), filepath.Join(n.Dir, "backups"), time.Time{}, "")
		},
	}
	for op := ""; c.Receive(&op); {
		r, err := n.measure(op, operations[op])
		if err != nil {
			return err
		}
		c.Report(r)
	}
	return nil
}

func (n *benchmarkNode) options() []scheduler.Option {
	opts := []scheduler.Option{
		scheduler.WithDataDir(filepath.Join(n.Dir, "data")),
		scheduler.WithFunc(probe, func(context.Context, int) error { return nil }),
		scheduler.WithFunc(work, func(_ context.Context, in string) error {
			if len(in) >= n.Size/2*2 {
				n.handled.Add(1)
			}
			return nil
		}),
	}
	if n.Cache > 0 {
		opts = append(opts, scheduler.WithRunCache(n.Cache))
	}
	if n.Backups {
		opts = append(opts, scheduler.WithBackups(filepath.Join(n.Dir, "backups"), day, 1))
	}
	if n.Self.ID != "" {
		cfg := cluster.Config{ID: n.Self.ID, Bind: n.Self.Address, Secret: "known to the nodes of a benchmark"}
		if n.Self == n.Seed {
			cfg.Peers = []cluster.Peer{n.Seed}
		} else {
			cfg.Join = []string{n.Seed.Address}
		}
		opts = append(opts, scheduler.WithCluster(cfg))
	}
	return opts
}

func (n *benchmarkNode) measure(op string, do func(context.Context) error) (r timeAndHeapUsage, err error) {
	if n.Profile != "" {
		f, err := os.Create(n.Profile + "." + op + ".pprof")
		if err != nil {
			return r, err
		}
		defer f.Close()
		if err := pprof.StartCPUProfile(f); err != nil {
			return r, err
		}
		defer pprof.StopCPUProfile()
	}

	ctx, cancel := context.WithTimeout(context.Background(), operationTimeout)
	peak := make(chan uint64)
	go func() {
		var highest uint64
		for program.Pause(ctx, 50*time.Millisecond) == nil {
			highest = max(highest, conditions.ReadMemory().Heap)
		}
		peak <- highest
	}()

	began := time.Now()
	err = do(ctx)
	r.Took = time.Since(began).Round(100 * time.Microsecond)
	cancel()
	r.Heap = conditions.ReadMemory().Heap
	r.PeakHeap = max(<-peak, r.Heap)
	if err == nil {
		r.Term = internals.Node(n.s).Replica.Raft().Status().Term
	}
	return r, err
}

func (n *benchmarkNode) fill(ctx context.Context) error {
	if err := n.s.PauseQueue(ctx, queue); err != nil {
		return err
	}
	random, raw := rand.NewChaCha8([32]byte{}), make([]byte, n.Size/2)
	batch := make([]string, max(1, min(1000, 2<<20/n.Size)))
	for done := 0; done < n.Runs; done += len(batch) {
		batch = batch[:min(len(batch), n.Runs-done)]
		for i := range batch {
			_, _ = random.Read(raw) // never fails
			batch[i] = hex.EncodeToString(raw)
		}
		if done+len(batch) == n.Runs {
			batch[0] += needle
		}
		if _, err := work.EnqueueMany(ctx, n.s, batch, scheduler.In(n.Delay)); err != nil {
			return fmt.Errorf("enqueue failed after %d runs: %w", done, err)
		}
	}
	return internals.Node(n.s).Replica.Raft().Flush(ctx)
}

func (n *benchmarkNode) drain(ctx context.Context) error {
	if err := n.s.ResumeQueue(ctx, queue); err != nil {
		return err
	}
	if _, err := program.Finished(ctx, n.s); err != nil {
		return err
	}
	if got := n.handled.Load(); got != int64(n.Runs) {
		return fmt.Errorf("handled %d complete inputs, want %d", got, n.Runs)
	}
	return internals.Node(n.s).Replica.Raft().Flush(ctx)
}

// probe executes one run outside the backlog's queue.
func (n *benchmarkNode) probe(ctx context.Context) error {
	f, err := probe.Enqueue(ctx, n.s, 0)
	if err == nil {
		_, err = f.Wait(ctx)
	}
	return err
}

func (n *benchmarkNode) view(ctx context.Context) error {
	then, err := n.s.At(ctx, time.Now())
	if err != nil {
		return err
	}
	return search(ctx, then)
}

// search checks that a text search of all run inputs finds exactly one run.
func search(ctx context.Context, s *scheduler.Scheduler) error {
	found := 0
	for _, err := range s.Runs(ctx, scheduler.RunFilter{Text: needle}) {
		if err != nil {
			return err
		}
		found++
	}
	if found != 1 {
		return fmt.Errorf("search found %d runs, want 1", found)
	}
	return nil
}
