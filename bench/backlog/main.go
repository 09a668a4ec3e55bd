//go:build unix

// Command backlog measures the memory, restart time, drain rate and failover time
// of nodes with many pending runs. Each node is a separate process.
//
//	go run ./backlog [-case large,limit,small,blocked,huge,drain,queries,cluster] [-n runs] [-size bytes]
package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/escapement-go/scheduler/bench/internal/program"
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/test/harness"
)

var (
	selected = flag.String("case", "large,limit,small,blocked,drain,queries,cluster", "cases to run; huge is small with 10 million runs")
	runs     = flag.Int("n", 0, "pending runs (0: the case's default)")
	size     = flag.Int("size", 0, "bytes per input (0: the case's default)")
	verbose  = flag.Bool("v", false, "print each node's warnings and errors")
	profile  = flag.String("cpuprofile", "", "write CPU profiles to PREFIX.OPERATION.pprof")
)

const (
	day         = 24 * time.Hour
	memoryLimit = 512 << 20
)

var cases = map[string]struct {
	run func(*benchmarkDriver, nodeConfig)
	nodeConfig
}{
	"large":   {footprint, nodeConfig{Runs: 200_000, Size: 4096, Delay: day}},
	"small":   {footprint, nodeConfig{Runs: 1_000_000, Size: 256, Delay: day}},
	"huge":    {footprint, nodeConfig{Runs: 10_000_000, Size: 256, Delay: day}},
	"blocked": {footprint, nodeConfig{Runs: 1_000_000, Size: 256}},
	"limit":   {underLimit, nodeConfig{Runs: 1_000_000, Size: 4096, MemoryLimit: memoryLimit}},
	"drain":   {compareDrains, nodeConfig{Runs: 1_000_000, Size: 256}},
	"queries": {queries, nodeConfig{Runs: 250_000, Size: 4096, MemoryLimit: memoryLimit, Backups: true}},
	"cluster": {joinAndFailover, nodeConfig{Runs: 1_000_000, Size: 256, Delay: day}},
}

func main() {
	harness.Main(map[string]harness.SubprocessMainFunc{"node": serve})
	program.Main(run)
}

func run(ctx context.Context, p *program.BenchmarkConfig) error {
	for name := range strings.SplitSeq(*selected, ",") {
		c, ok := cases[name]
		if !ok {
			return fmt.Errorf("unknown case %q", name)
		}
		cfg := c.nodeConfig
		cfg.Runs, cfg.Size = cmp.Or(*runs, program.Pick(p, cfg.Runs, 3000)), cmp.Or(*size, cfg.Size)
		cfg.Dir, cfg.Profile = filepath.Join(p.Dir, name), *profile
		fmt.Printf("\n%s: %d runs of %d bytes\n", name, cfg.Runs, cfg.Size)

		x := &benchmarkDriver{ctx: ctx}
		c.run(x, cfg)
		for _, n := range x.nodes {
			n.Kill()
			if *verbose {
				fmt.Println(n.Log())
			}
		}
		if err := errors.Join(x.err, os.RemoveAll(cfg.Dir)); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	return nil
}

// footprint measures memory before and after a restart, and disk usage.
func footprint(x *benchmarkDriver, cfg nodeConfig) {
	measure := func(n *nodeProcess) {
		x.call(n, "gc")
		r := x.call(n, "gc")
		x.printf("heap %d MB, %d B per run; one GC cycle %v", r.Heap/1e6, r.Heap/uint64(cfg.Runs), r.Took)
		x.call(n, "stop")
	}

	n, _ := x.start(cfg)
	x.report(n, "fill")
	measure(n)
	n, took := x.start(cfg)
	x.printf("restart to first run %v", took+x.call(n, "probe").Took)
	measure(n)

	var disk int64
	x.err = cmp.Or(x.err, filepath.Walk(cfg.Dir, func(_ string, f fs.FileInfo, err error) error {
		if err == nil {
			disk += f.Size()
		}
		return err
	}))
	x.printf("disk %d MB, %d B per run", disk/1e6, disk/int64(cfg.Runs))
}

// underLimit fills and drains a backlog that exceeds the memory limit.
func underLimit(x *benchmarkDriver, cfg nodeConfig) {
	n, _ := x.start(cfg)
	x.report(n, "fill", "drain")
}

// compareDrains drains the same backlog from memory and from disk.
func compareDrains(x *benchmarkDriver, cfg nodeConfig) {
	rate := func(name string, cache int) float64 {
		cfg := cfg
		cfg.Dir, cfg.Cache = filepath.Join(cfg.Dir, name), cache
		n, _ := x.start(cfg)
		x.call(n, "fill")
		x.call(n, "stop")
		n, _ = x.start(cfg)
		defer x.call(n, "stop")
		return float64(cfg.Runs) / x.call(n, "drain").Took.Seconds()
	}
	hot, cold := rate("hot", math.MaxInt), rate("cold", 0)
	x.printf("hot %.0f runs/s, cold %.0f runs/s, ratio %.2f", hot, cold, cold/hot)
}

// queries measures the operations that read a whole backlog, such as search, backup
// and export, when the backlog exceeds the memory limit.
func queries(x *benchmarkDriver, cfg nodeConfig) {
	n, _ := x.start(cfg)
	x.report(n, "fill", "search", "backup", "view", "export", "restore")
}

// joinAndFailover adds two nodes to a node with a backlog, then kills the leader.
func joinAndFailover(x *benchmarkDriver, cfg nodeConfig) {
	seed := cluster.Peer{ID: "a", Address: harness.FreeAddress()}
	start := func(self cluster.Peer) (*nodeProcess, time.Duration) {
		cfg := cfg
		cfg.Dir, cfg.Self, cfg.Seed = filepath.Join(cfg.Dir, self.ID), self, seed
		return x.start(cfg)
	}

	leader, _ := start(seed)
	term := x.call(leader, "fill").Term
	var follower *nodeProcess
	for _, id := range []string{"b", "c"} {
		var took time.Duration
		follower, took = start(cluster.Peer{ID: id, Address: harness.FreeAddress()})
		r := x.call(follower, "probe")
		x.printf("join %v; peak heap %d MB; %d elections", took, r.PeakHeap/1e6, r.Term-term)
		term = r.Term
	}
	if x.err != nil {
		return
	}

	leader.Kill()
	took := x.call(follower, "enqueue").Took
	x.printf("failover to first enqueue %v; %d elections", took, x.call(follower, "search").Term-term)
}
