// Command catchup measures how long a follower needs to catch up after downtime, while
// the cluster stays under load and its link to the others has latency.
//
//	go run ./catchup [-rtt d] [-down d] [-rate n]
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log/slog"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/bench/internal/program"
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/test/harness"
)

var (
	rtt  = flag.Duration("rtt", 10*time.Millisecond, "round-trip time to the returning follower")
	down = flag.Duration("down", 20*time.Second, "its downtime")
	rate = flag.Int("rate", 500, "runs enqueued per second")
)

var job = scheduler.NewJob[string]("job")

// maxLag is how soon a follower that has caught up sees an acknowledged run.
const maxLag = 200 * time.Millisecond

func main() { program.Main(run) }

type testCluster struct {
	dir     string
	peers   []cluster.Peer
	nodes   []*scheduler.Scheduler
	distant atomic.Pointer[string] // address of the node with latency, or nil
}

func run(ctx context.Context, p *program.BenchmarkConfig) error {
	c := &testCluster{dir: p.Dir, nodes: make([]*scheduler.Scheduler, 3)}
	for _, id := range []string{"a", "b", "c"} {
		c.peers = append(c.peers, cluster.Peer{ID: id, Address: harness.FreeAddress()})
	}
	defer func() { _ = c.each(func(i int) error { return c.stop(ctx, i) }) }() // the last nodes have no quorum
	if err := c.each(func(i int) error { return c.start(ctx, i) }); err != nil {
		return err
	}
	leader := 0
	for c.nodes[leader].Health(ctx).Role != "leader" && clock.Sleep(ctx, 10*time.Millisecond) {
		leader = (leader + 1) % len(c.nodes)
	}
	follower := (leader + 1) % len(c.nodes)

	downtime := program.Pick(p, *down, time.Second)
	ctx, cancel := context.WithTimeout(ctx, 10*downtime+time.Minute)
	var load sync.WaitGroup
	defer load.Wait()
	defer cancel()
	var newest atomic.Pointer[scheduler.RunID]
	load.Go(func() { enqueueSteadily(ctx, c.nodes[leader], &newest) })

	if err := c.stop(ctx, follower); err != nil {
		return err
	}
	c.distant.Store(&c.peers[follower].Address)
	clock.Sleep(ctx, downtime)

	returned := time.Now()
	if err := c.start(ctx, follower); err != nil {
		return err
	}
	for s := c.nodes[follower]; ; {
		id := newest.Load()
		if !clock.Sleep(ctx, maxLag) {
			return fmt.Errorf("follower has not caught up after %v", time.Since(returned))
		}
		if id == nil {
			continue
		}
		if _, err := s.Get(ctx, *id); err == nil && s.Health(ctx).OK {
			break
		}
	}
	took := time.Since(returned)
	fmt.Printf("%d runs/s, RTT %v, down for %v: caught up in %.2f s, %.2f of the downtime\n", *rate, *rtt, downtime, took.Seconds(), took.Seconds()/downtime.Seconds())
	return nil
}

// enqueueSteadily enqueues runs at the configured rate until ctx is done.
func enqueueSteadily(ctx context.Context, s *scheduler.Scheduler, newest *atomic.Pointer[scheduler.RunID]) {
	var calls sync.WaitGroup
	defer calls.Wait()
	input, interval := strings.Repeat("x", 250), time.Second/time.Duration(max(*rate, 1))
	for next := time.Now(); clock.Sleep(ctx, time.Until(next)) && ctx.Err() == nil; next = next.Add(interval) {
		calls.Go(func() {
			if f, err := job.Enqueue(ctx, s, input); err == nil {
				newest.Store(new(f.ID()))
			}
		})
	}
}

func (c *testCluster) each(do func(i int) error) error {
	errs := make([]error, len(c.nodes))
	var all sync.WaitGroup
	for i := range c.nodes {
		all.Go(func() { errs[i] = do(i) })
	}
	all.Wait()
	return errors.Join(errs...)
}

func (c *testCluster) start(ctx context.Context, i int) error {
	self := c.peers[i]
	s, err := scheduler.New(
		scheduler.WithDataDir(filepath.Join(c.dir, self.ID)), scheduler.WithLogger(slog.New(slog.DiscardHandler)),
		scheduler.WithFunc(job, func(context.Context, string) error { return nil }),
		scheduler.WithCluster(cluster.Config{
			ID: self.ID, Bind: self.Address, Peers: c.peers, Secret: strings.Repeat("s", 32), Network: c.network(self.Address),
		}),
	)
	if err != nil {
		return err
	}
	c.nodes[i] = s
	return s.Start(ctx)
}

func (c *testCluster) stop(ctx context.Context, i int) error {
	if c.nodes[i] == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 10*time.Second)
	defer cancel()
	return c.nodes[i].Shutdown(ctx)
}
