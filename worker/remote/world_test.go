package remote_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/sim"
	"github.com/escapement-go/scheduler/worker/remote"
)

// A world is a scheduler whose gRPC server is reached through a simulated network, in virtual time. Its nodes are reached at "a:rpc",
// from hosts that are named as their processes.
type world struct {
	t   *testing.T
	net *sim.Network
	s   *scheduler.Scheduler // of a lone node

	hosts   map[string]*sim.Host // of the gRPC servers, by node
	options []grpc.ServerOption  // of these servers
}

// inWorld runs a test of a lone node.
func inWorld(t *testing.T, test func(t *testing.T, w *world), opts ...remote.ServerOption) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		w := &world{t: t, net: newNetwork()}
		w.s = apitest.Start(t, scheduler.WithConcurrency(scheduler.NoWorkers))
		w.serve("a", w.s, opts...)
		test(t, w)
	})
}

// serve lets processes come to a node, until the test ends or stop is called.
func (w *world) serve(node string, s *scheduler.Scheduler, opts ...remote.ServerOption) (stop func()) {
	w.t.Helper()
	host := w.net.Host(node + "-rpc")
	if w.hosts == nil {
		w.hosts = make(map[string]*sim.Host)
	}
	w.hosts[node] = host
	lis, err := host.Listen(node + ":rpc")
	if err != nil {
		w.t.Fatal(err)
	}
	server := grpc.NewServer(w.options...)
	remote.Register(server, s, opts...)
	served := make(chan error, 1)
	go func() { served <- server.Serve(lis) }() // awaited below
	stop = sync.OnceFunc(func() {
		server.Stop()
		if err := <-served; err != nil && !errors.Is(err, net.ErrClosed) { // its host was killed
			w.t.Errorf("serve: %v", err)
		}
	})
	w.t.Cleanup(stop)
	return stop
}

// config is that of a process on a host of its own.
func (w *world) config(process string, nodes ...string) remote.Config {
	cfg := remote.Config{Name: process, Dial: []grpc.DialOption{grpc.WithContextDialer(w.net.Host(process).Dial)}}
	if len(nodes) == 0 {
		nodes = []string{"a"}
	}
	for _, node := range nodes {
		cfg.Addresses = append(cfg.Addresses, fmt.Sprintf("passthrough:///%s:rpc", node))
	}
	return cfg
}

func (w *world) client(nodes ...string) *remote.Client {
	w.t.Helper()
	c, err := remote.NewClient(w.config("client", nodes...))
	if err != nil {
		w.t.Fatal(err)
	}
	w.t.Cleanup(c.Close)
	return c
}

// A process is a worker that runs.
type process struct {
	*remote.Worker
	stop func() error // returns what Run has returned
}

// work starts a worker, which lives until the test ends or it is stopped, and gives it time to come to a node.
func (w *world) work(cfg remote.Config, opts ...scheduler.Option) *process {
	w.t.Helper()
	worker, err := remote.NewWorker(cfg, append([]scheduler.Option{apitest.Quiet}, opts...)...)
	if err != nil {
		w.t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.WithoutCancel(w.t.Context()))
	ended := make(chan error, 1)
	go func() { ended <- worker.Run(ctx) }() // awaited below
	p := &process{Worker: worker, stop: sync.OnceValue(func() error {
		cancel()
		return <-ended
	})}
	w.t.Cleanup(func() { _ = p.stop() })
	time.Sleep(100 * time.Millisecond)
	return p
}

// cut has nothing arrive any more that a process and a node say to each other.
func (w *world) cut(process, node string, cut bool) {
	w.net.SetCut(process, node+"-rpc", cut)
	w.net.SetCut(node+"-rpc", process, cut)
}

// soon returns a context for what must come to an end.
func (w *world) soon(d time.Duration) context.Context {
	ctx, cancel := context.WithTimeout(w.t.Context(), d)
	w.t.Cleanup(cancel)
	return ctx
}

// result waits for the result of a run.
func result[T any](w *world, f scheduler.Future[T]) T {
	w.t.Helper()
	got, err := f.Wait(w.soon(time.Hour))
	if err != nil {
		w.t.Fatalf("run %v: %v", f.ID(), err)
	}
	return got
}

func newNetwork() *sim.Network { return sim.NewNetwork(1, sim.Path{Latency: time.Millisecond}) }
