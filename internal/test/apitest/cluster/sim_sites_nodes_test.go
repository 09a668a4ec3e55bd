package cluster_test

import (
	"context"
	"fmt"
	"log/slog"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/chansync"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
	"github.com/escapement-go/scheduler/internal/test/sim"
	"github.com/escapement-go/scheduler/worker/remote"
)

// A simCluster is the hub or a site of a [siteSimulation]. The test's goroutine owns it.
type simCluster struct {
	name  string
	skew  time.Duration // of its clocks
	nodes []*simNode
	peers []cluster.Peer
}

type simNode struct {
	id      string
	disk    *sim.Disk
	process *simProcess // nil while the node is down
}

type simProcess struct {
	s          *scheduler.Scheduler
	host       *sim.Host
	ctx        context.Context // canceled when the process is killed
	cancel     context.CancelFunc
	started    chan struct{} // closed when Start returns
	stopServer func()
}

func (p *simProcess) ready() bool { return p != nil && chansync.IsClosed(p.started) }

func (p *simProcess) raft() *cluster.Node { return apitest.Root.Node(p.s).Replica.Raft() }

func (w *siteSimulation) newCluster(name string, size int, skew time.Duration) *simCluster {
	c := &simCluster{name: name, skew: skew}
	for i := range size {
		id := fmt.Sprint(name, i+1)
		c.nodes = append(c.nodes, &simNode{id: id, disk: sim.NewDisk(w.rng.Uint64(), time.Millisecond, 10*time.Millisecond)})
		c.peers = append(c.peers, cluster.Peer{ID: id, Address: id + ":1"})
	}
	return c
}

// leader returns the leader, or the first node if there is none.
func (c *simCluster) leader() *simNode {
	for _, n := range c.nodes {
		if n.process.ready() && n.process.raft().Leading() {
			return n
		}
	}
	return c.nodes[0]
}

func (w *siteSimulation) clusters() []*simCluster { return append([]*simCluster{w.hub}, w.sites...) }

func (w *siteSimulation) startNodes() {
	for _, c := range w.clusters() {
		for _, n := range c.nodes {
			if n.process == nil {
				w.start(c, n)
			}
		}
	}
}

func (w *siteSimulation) start(c *simCluster, n *simNode) {
	p := &simProcess{host: w.net.Host(n.id), started: make(chan struct{}), stopServer: func() {}}
	p.ctx, p.cancel = context.WithCancel(w.t.Context())
	s, err := scheduler.New(w.options(c, n, p)...)
	apitest.NoError(w.t, err)
	p.s = s
	n.process = p

	if c == w.hub {
		p.stopServer = remotetest.Serve(w.t, p.host, n.id+":rpc", s, remote.AcceptSites(""))
	}
	w.tasks.Go(func() {
		defer close(p.started)
		if err := s.Start(p.ctx); err != nil && p.ctx.Err() == nil {
			w.t.Errorf("start %s: %v", n.id, err)
		}
	})
}

func (w *siteSimulation) options(c *simCluster, n *simNode, p *simProcess) []scheduler.Option {
	disk := n.disk.Mount()
	opts := []scheduler.Option{
		scheduler.WithNodeID(n.id),
		apitest.TinyRunCache,
		apitest.WithClock(clock.NewSkewedClock(clock.System, c.skew)),
		apitest.WithDisk(disk.OpenLog, func() (replica.Storage, error) { return disk.OpenStorage(nil), nil }),
		scheduler.WithLogger(slog.New(apitest.LogHandler(func(r slog.Record) {
			if r.Level < slog.LevelInfo || p.ctx.Err() != nil {
				return
			}
			var attrs []slog.Attr
			for a := range r.Attrs {
				attrs = append(attrs, a)
			}
			w.logf("%s: %s %v", n.id, r.Message, attrs)
		}))),
	}
	if len(c.nodes) > 1 {
		opts = append(opts, scheduler.WithCluster(cluster.Config{ID: n.id, Bind: n.id + ":1", Peers: c.peers, Network: p.host, Secret: apitest.Secret}))
	}
	if c == w.hub {
		return append(opts, scheduler.WithTasks(siteTask.Name()))
	}

	link := remote.Config{Name: c.name, Dial: remotetest.Dial(p.host)}
	for _, hub := range w.hub.nodes {
		link.Addresses = append(link.Addresses, "passthrough:///"+hub.id+":rpc")
	}
	return append(opts, remote.WithHub(link), scheduler.WithConcurrency(200),
		scheduler.WithHandler(siteTask, func(ctx context.Context, work siteWork) (string, error) {
			if err := p.ctx.Err(); err != nil { // a killed process executes nothing
				return "", err
			}
			return w.execute(ctx, c.name, work)
		}))
}

// kill crashes a node's process or, at random, its machine.
func (w *siteSimulation) kill(n *simNode) {
	p, machine := n.process, w.rng.IntN(2) == 0
	if p == nil {
		return
	}
	w.logf("--- kill %s (power loss: %v)", n.id, machine)
	n.process = nil
	p.cancel()
	n.disk.Crash()
	p.host.Kill(machine)

	w.tasks.Go(func() {
		<-p.started
		_ = p.s.Shutdown(p.ctx) // only ends its goroutines
		p.stopServer()
	})
}

// stop shuts a node down gracefully.
func (w *siteSimulation) stop(n *simNode) {
	if p := n.process; p.ready() {
		ctx, cancel := context.WithTimeout(p.ctx, 10*time.Second)
		defer cancel()
		w.logf("--- stopped %s: %v", n.id, p.s.Shutdown(ctx)) // it may lack a quorum
	}
	w.kill(n)
}

func (w *siteSimulation) powerOff() {
	for _, c := range w.clusters() {
		for _, n := range c.nodes {
			w.kill(n)
		}
	}
	w.tasks.Wait()
}

// isolateLeader partitions a leader from its followers, but not from the other clusters.
func (w *siteSimulation) isolateLeader(c *simCluster) {
	leader := c.leader()
	w.logf("--- isolate %s", leader.id)
	for _, n := range c.nodes {
		if n != leader {
			w.net.SetCut(leader.id, n.id, true)
			w.net.SetCut(n.id, leader.id, true)
		}
	}
}

// setLink sets the conditions of traffic up from a site to the hub, and down.
func (w *siteSimulation) setLink(site *simCluster, up, down sim.LinkConfig) {
	w.logf("--- link of %s: up %+v, down %+v", site.name, up, down)
	for _, n := range site.nodes {
		for _, hub := range w.hub.nodes {
			w.net.SetPath(n.id, hub.id, up)
			w.net.SetPath(hub.id, n.id, down)
		}
	}
}

func (w *siteSimulation) heal() {
	w.logf("--- heal")
	w.net.Heal()
	for _, site := range w.sites {
		w.setLink(site, wanLink, wanLink)
	}
	w.startNodes()
}
