package shop

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"math/rand/v2"
	"net"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/console"
)

// A demoCluster is a three-node cluster. The nodes share a process for convenience; in
// production each would have its own machine.
type demoCluster struct {
	dir      string
	password string // for the console
	peers    []cluster.Peer
	advisor  AdvisorFunc // may be nil
	logger   *slog.Logger
	provider paymentProvider

	mu    sync.Mutex // guards nodes
	nodes map[string]*clusterNode
}

type clusterNode struct {
	s           *scheduler.Scheduler
	console     http.Handler
	stopAdvisor context.CancelFunc
}

func (dc *demoCluster) open(ctx context.Context) error {
	var listeners []net.Listener
	for _, id := range []string{"a", "b", "c"} {
		ln, err := listenOnFreePort()
		if err != nil {
			return err
		}
		listeners = append(listeners, ln)
		dc.peers = append(dc.peers, cluster.Peer{ID: id, Address: ln.Addr().String()})
	}
	for _, ln := range listeners { // release the ports together so that they are distinct
		if err := ln.Close(); err != nil {
			return err
		}
	}

	// Start blocks until there is a quorum, so start the nodes concurrently. If one
	// fails, cancel the others.
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var starting sync.WaitGroup
	errs := make([]error, len(dc.peers))
	for i, p := range dc.peers {
		starting.Go(func() {
			if errs[i] = dc.start(ctx, p.ID); errs[i] != nil {
				cancel()
			}
		})
	}
	starting.Wait()
	if err := errors.Join(errs...); err != nil {
		return errors.Join(err, dc.close())
	}
	return nil
}

// listenOnFreePort listens on a random port below the ephemeral range, where outgoing
// connections cannot take it while a node restarts.
func listenOnFreePort() (ln net.Listener, err error) {
	for range 100 {
		ln, err = net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", 30_000+rand.IntN(2768)))
		if err == nil {
			break
		}
	}
	return ln, err
}

func (dc *demoCluster) start(ctx context.Context, id string) error {
	dc.mu.Lock()
	running := dc.nodes[id] != nil
	dc.mu.Unlock()
	if running {
		return fmt.Errorf("node %s is already running", id)
	}
	conf := cluster.Config{ID: id, Peers: dc.peers, Secret: "only for this example; see openssl rand -hex 32"}
	for _, p := range dc.peers {
		if p.ID == id {
			conf.Bind = p.Address
		}
	}
	if conf.Bind == "" {
		return fmt.Errorf("unknown node %q", id)
	}

	n := new(clusterNode)
	var err error
	n.s, err = scheduler.New(append(dc.options(), scheduler.WithDataDir(filepath.Join(dc.dir, id)), scheduler.WithCluster(conf), scheduler.WithLogger(dc.logger),
		scheduler.WithBackups(filepath.Join(dc.dir, "backups"), time.Hour, 24))...) // enables historical views
	if err != nil {
		return err
	}
	if err := n.s.Start(ctx); err != nil {
		return err
	}

	config := console.Config{Title: "shop", Password: dc.password, AllowDelete: true, AllowResolve: true, User: func(*http.Request) string { return "you" }}
	config.AllowLocal = dc.password == ""
	advisorCtx, stopAdvisor := context.WithCancel(context.WithoutCancel(ctx))
	if dc.advisor != nil {
		if config.Advisor, err = dc.advisor(advisorCtx, n.s, dc.logger); err != nil {
			stopAdvisor()
			return errors.Join(err, n.s.Shutdown(ctx))
		}
	}
	n.console, n.stopAdvisor = console.New(n.s, config), stopAdvisor

	dc.mu.Lock()
	defer dc.mu.Unlock()
	dc.nodes[id] = n
	return nil
}

// stop gracefully stops a node. The ID "leader" selects the current leader.
func (dc *demoCluster) stop(id string) error {
	dc.mu.Lock()
	if id == "leader" {
		for name, n := range dc.nodes {
			if n.s.Health(context.Background()).Role == id {
				id = name
				break
			}
		}
	}
	n := dc.nodes[id]
	delete(dc.nodes, id)
	dc.mu.Unlock()
	if n == nil {
		return fmt.Errorf("node %q is not running", id)
	}
	ctx, cancel := context.WithTimeout(context.Background(), 3*time.Second)
	defer cancel()
	n.stopAdvisor()
	return n.s.Shutdown(ctx)
}

// close stops all nodes concurrently. If they stopped one by one, the last node
// would wait for a quorum that no longer exists.
func (dc *demoCluster) close() error {
	dc.mu.Lock()
	names := slices.Collect(maps.Keys(dc.nodes))
	dc.mu.Unlock()
	var stopping sync.WaitGroup
	for _, id := range names {
		stopping.Go(func() { _ = dc.stop(id) }) // uncommitted results do not matter: the data is deleted
	}
	stopping.Wait()
	return nil
}

func (dc *demoCluster) runningNode() *clusterNode {
	dc.mu.Lock()
	defer dc.mu.Unlock()
	for _, p := range dc.peers {
		if n := dc.nodes[p.ID]; n != nil {
			return n
		}
	}
	return nil
}

// handler routes each request to the first running node, like a load balancer.
func (dc *demoCluster) handler() http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		n := dc.runningNode()
		if n == nil {
			http.Error(w, "no node is running; start one in the terminal", http.StatusServiceUnavailable)
			return
		}
		n.console.ServeHTTP(w, r)
	})
}

// deployBadRelease simulates a release that deletes two schedules by mistake.
func (dc *demoCluster) deployBadRelease(ctx context.Context) error {
	n := dc.runningNode()
	if n == nil {
		return errors.New("no node is running")
	}
	return errors.Join(n.s.DeleteSchedule(ctx, "digest"), n.s.DeleteSchedule(ctx, "ledger.close"))
}

func (dc *demoCluster) readCommands(ctx context.Context, input io.Reader) {
	for in := bufio.NewScanner(input); in.Scan(); {
		do, what, _ := strings.Cut(strings.TrimSpace(in.Text()), " ")
		var err error
		switch do {
		case "":
			continue
		case "stop":
			err = dc.stop(what)
		case "start":
			err = dc.start(ctx, what)
		case "break":
			dc.provider.setExpiry(time.Now())
		case "fix":
			dc.provider.setExpiry(time.Time{})
		case "flood":
			err = dc.flood(ctx)
		case "deploy":
			err = dc.deployBadRelease(ctx)
		default:
			err = fmt.Errorf("unknown command %q: want stop, start, break, fix, flood or deploy", do)
		}
		if err != nil {
			fmt.Println(err)
			continue
		}
		fmt.Println("done")
	}
}
