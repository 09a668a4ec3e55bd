package shop

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"net"
	"net/http"
	"path/filepath"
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

func (h *demoCluster) open(ctx context.Context) error {
	var held []net.Listener
	for _, id := range []string{"a", "b", "c"} {
		ln, err := hold()
		if err != nil {
			return err
		}
		held = append(held, ln)
		h.peers = append(h.peers, cluster.Peer{ID: id, Address: ln.Addr().String()})
	}
	for _, ln := range held { // release the ports together so that they are distinct
		if err := ln.Close(); err != nil {
			return err
		}
	}

	// Start blocks until there is a quorum, so start the nodes concurrently. If one
	// fails, cancel the others.
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var starting sync.WaitGroup
	faults := make([]error, len(h.peers))
	for i, p := range h.peers {
		starting.Go(func() {
			if faults[i] = h.start(ctx, p.ID); faults[i] != nil {
				cancel()
			}
		})
	}
	starting.Wait()
	if err := errors.Join(faults...); err != nil {
		return errors.Join(err, h.close())
	}
	return nil
}

// hold listens on a random port below the ephemeral range, where outgoing
// connections cannot take it while a node restarts.
func hold() (ln net.Listener, err error) {
	for range 100 {
		ln, err = net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", 30_000+rand.IntN(2768)))
		if err == nil {
			break
		}
	}
	return ln, err
}

func (h *demoCluster) start(ctx context.Context, id string) error {
	h.mu.Lock()
	running := h.nodes[id] != nil
	h.mu.Unlock()
	if running {
		return fmt.Errorf("node %s is already running", id)
	}
	conf := cluster.Config{ID: id, Peers: h.peers, Secret: "only for this example; see openssl rand -hex 32"}
	for _, p := range h.peers {
		if p.ID == id {
			conf.Bind = p.Address
		}
	}
	if conf.Bind == "" {
		return fmt.Errorf("unknown node %q", id)
	}

	n := new(clusterNode)
	var err error
	n.s, err = scheduler.New(append(h.options(), scheduler.WithDataDir(filepath.Join(h.dir, id)), scheduler.WithCluster(conf), scheduler.WithLogger(h.logger),
		scheduler.WithBackups(filepath.Join(h.dir, "backups"), time.Hour, 24))...) // enables historical views
	if err != nil {
		return err
	}
	if err := n.s.Start(ctx); err != nil {
		return err
	}

	config := console.Config{Title: "shop", Password: h.password, User: func(*http.Request) string { return "you" }}
	advisorCtx, stopAdvisor := context.WithCancel(context.WithoutCancel(ctx))
	if h.advisor != nil {
		if config.Advisor, err = h.advisor(advisorCtx, n.s, h.logger); err != nil {
			stopAdvisor()
			return errors.Join(err, n.s.Shutdown(ctx))
		}
	}
	n.console, n.stopAdvisor = console.New(n.s, config), stopAdvisor

	h.mu.Lock()
	defer h.mu.Unlock()
	h.nodes[id] = n
	return nil
}

// stop gracefully stops a node. The ID "leader" selects the current leader.
func (h *demoCluster) stop(id string) error {
	h.mu.Lock()
	if id == "leader" {
		for name, n := range h.nodes {
			if n.s.Health(context.Background()).Role == id {
				id = name
				break
			}
		}
	}
	n := h.nodes[id]
	delete(h.nodes, id)
	h.mu.Unlock()
	if n == nil {
		return fmt.Errorf("node %q is not running", id)
	}
	ctx, cancel := context.WithTimeout(context.Background(), 3*time.Second)
	defer cancel()
	n.stopAdvisor()
	return n.s.Shutdown(ctx)
}

// close stops all nodes concurrently, since the last would otherwise wait for a quorum.
func (h *demoCluster) close() error {
	h.mu.Lock()
	var names []string
	for id := range h.nodes {
		names = append(names, id)
	}
	h.mu.Unlock()
	var stopping sync.WaitGroup
	for _, id := range names {
		stopping.Go(func() { _ = h.stop(id) }) // uncommitted results do not matter: the data is deleted
	}
	stopping.Wait()
	return nil
}

// any returns a running node, or nil.
func (h *demoCluster) any() *clusterNode {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, p := range h.peers {
		if n := h.nodes[p.ID]; n != nil {
			return n
		}
	}
	return nil
}

// handler routes each request to the first running node, like a load balancer.
func (h *demoCluster) handler() http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		n := h.any()
		if n == nil {
			http.Error(w, "no node is running; start one in the terminal", http.StatusServiceUnavailable)
			return
		}
		n.console.ServeHTTP(w, r)
	})
}

// deployBadRelease simulates a release that deletes two schedules by mistake.
func (h *demoCluster) deployBadRelease(ctx context.Context) error {
	n := h.any()
	if n == nil {
		return errors.New("no node is running")
	}
	return errors.Join(n.s.DeleteSchedule(ctx, "digest"), n.s.DeleteSchedule(ctx, "ledger.close"))
}

func (h *demoCluster) commands(ctx context.Context, input io.Reader) {
	for in := bufio.NewScanner(input); in.Scan(); {
		do, what, _ := strings.Cut(strings.TrimSpace(in.Text()), " ")
		var err error
		switch do {
		case "":
			continue
		case "stop":
			err = h.stop(what)
		case "start":
			err = h.start(ctx, what)
		case "break":
			h.provider.setExpiry(time.Now())
		case "fix":
			h.provider.setExpiry(time.Time{})
		case "flood":
			err = h.flood(ctx)
		case "deploy":
			err = h.deployBadRelease(ctx)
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
