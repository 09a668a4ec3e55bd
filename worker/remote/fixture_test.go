package remote_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/sim"
	"github.com/escapement-go/scheduler/worker/remote"
)

// A fixture serves schedulers over a simulated network in virtual time. Node a
// listens on "a:rpc", and each process dials from a host with its own name.
type fixture struct {
	t   *testing.T
	net *sim.Network
	s   *scheduler.Scheduler // single-node tests only

	hosts   map[string]*sim.Host // gRPC hosts by node
	options []grpc.ServerOption
}

// withNode runs a test against a single node.
func withNode(t *testing.T, test func(t *testing.T, w *fixture), opts ...remote.ServerOption) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		w := &fixture{t: t, net: newNetwork()}
		w.s = apitest.Start(t, scheduler.WithConcurrency(scheduler.NoWorkers))
		w.serve("a", w.s, opts...)
		test(t, w)
	})
}

// serveNode serves a single node with the given gRPC options.
func serveNode(t *testing.T, opts ...grpc.ServerOption) *fixture {
	t.Helper()
	w := &fixture{t: t, net: newNetwork(), options: opts}
	w.s = apitest.Start(t, scheduler.WithConcurrency(scheduler.NoWorkers))
	w.serve("a", w.s)
	return w
}

// serve runs a node's gRPC server until the test ends or stop is called.
func (w *fixture) serve(node string, s *scheduler.Scheduler, opts ...remote.ServerOption) (stop func()) {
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
	return w.serveOn(lis, s, opts...)
}

// serveOn is serve with a given listener.
func (w *fixture) serveOn(lis net.Listener, s *scheduler.Scheduler, opts ...remote.ServerOption) (stop func()) {
	server := grpc.NewServer(w.options...)
	remote.Register(server, s, opts...)
	stopServer := startServer(server, lis)
	stop = sync.OnceFunc(func() {
		if err := stopServer(); err != nil && !errors.Is(err, net.ErrClosed) { // its host was killed
			w.t.Errorf("serve: %v", err)
		}
	})
	w.t.Cleanup(stop)
	return stop
}

// startServer serves in the background. stop returns the error that ended serving
// early, if any. It may be called before serving has begun, as when a test is skipped.
func startServer(server *grpc.Server, lis net.Listener) (stop func() error) {
	served := make(chan error, 1)
	go func() { served <- server.Serve(lis) }() // awaited by stop
	return func() error {
		server.Stop()
		if err := <-served; !errors.Is(err, grpc.ErrServerStopped) {
			return err
		}
		return nil
	}
}

func TestStartServer_StopsBeforeServing(t *testing.T) {
	server := grpc.NewServer()
	server.Stop()
	if err := startServer(server, listenLoopback(t))(); err != nil {
		t.Error(err)
	}
}

// config returns the Config of a process on its own host.
func (w *fixture) config(process string, nodes ...string) remote.Config {
	cfg := remote.Config{Name: process, Dial: []grpc.DialOption{grpc.WithContextDialer(w.net.Host(process).Dial)}}
	if len(nodes) == 0 {
		nodes = []string{"a"}
	}
	for _, node := range nodes {
		cfg.Addresses = append(cfg.Addresses, fmt.Sprintf("passthrough:///%s:rpc", node))
	}
	return cfg
}

func (w *fixture) client(nodes ...string) *remote.Client {
	w.t.Helper()
	return w.clientWith(w.config("client", nodes...))
}

func (w *fixture) clientWith(cfg remote.Config) *remote.Client {
	w.t.Helper()
	c, err := remote.NewClient(cfg)
	if err != nil {
		w.t.Fatal(err)
	}
	w.t.Cleanup(c.Close)
	return c
}

// A runningWorker is a started Worker.
type runningWorker struct {
	*remote.Worker
	stop func() error // returns the result of Run
}

// startWorker starts a worker for the test and gives it time to connect.
func (w *fixture) startWorker(cfg remote.Config, opts ...scheduler.Option) *runningWorker {
	w.t.Helper()
	p := runWorker(w.t, cfg, opts...)
	time.Sleep(100 * time.Millisecond)
	return p
}

// runWorker runs a worker until the test ends or it is stopped.
func runWorker(t *testing.T, cfg remote.Config, opts ...scheduler.Option) *runningWorker {
	t.Helper()
	worker, err := remote.NewWorker(cfg, append([]scheduler.Option{apitest.Quiet}, opts...)...)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.WithoutCancel(t.Context()))
	ended := make(chan error, 1)
	go func() { ended <- worker.Run(ctx) }() // awaited below
	p := &runningWorker{Worker: worker, stop: sync.OnceValue(func() error {
		cancel()
		return <-ended
	})}
	t.Cleanup(func() { _ = p.stop() })
	return p
}

// partition blocks or restores traffic between a process and a node.
func (w *fixture) partition(process, node string, cut bool) {
	w.net.SetCut(process, node+"-rpc", cut)
	w.net.SetCut(node+"-rpc", process, cut)
}

// timeout returns a context that expires after d.
func (w *fixture) timeout(d time.Duration) context.Context {
	ctx, cancel := context.WithTimeout(w.t.Context(), d)
	w.t.Cleanup(cancel)
	return ctx
}

// result waits for the result of a run.
func result[T any](w *fixture, f scheduler.Future[T]) T {
	w.t.Helper()
	got, err := f.Wait(w.timeout(time.Hour))
	if err != nil {
		w.t.Fatalf("run %v: %v", f.ID(), err)
	}
	return got
}

func newNetwork() *sim.Network { return sim.NewNetwork(1, sim.LinkConfig{Latency: time.Millisecond}) }

// countStarts handles block by returning out after d, and counts the handler's calls.
func countStarts(d time.Duration, out int) (handler scheduler.Option, starts *atomic.Int32) {
	starts = new(atomic.Int32)
	return scheduler.WithHandler(block, func(context.Context, int) (int, error) {
		starts.Add(1)
		time.Sleep(d)
		return out, nil
	}), starts
}

// wantStartedOnce checks that a run had one attempt and one handler call.
func (w *fixture) wantStartedOnce(id scheduler.RunID, starts *atomic.Int32) {
	w.t.Helper()
	if run := apitest.Get(w.t, w.s, id); starts.Load() != 1 || run.Attempt != 1 {
		w.t.Errorf("started %d times, attempt %d; want once", starts.Load(), run.Attempt)
	}
}

// logsLines handles block by logging the requested number of lines of a given size.
func logsLines(size int) scheduler.Option {
	return scheduler.WithHandler(block, func(ctx context.Context, n int) (int, error) {
		for range n {
			fmt.Fprintln(scheduler.Current(ctx).Output(), strings.Repeat("x", size))
		}
		return n, nil
	})
}

// awaitLines polls until a run's log has want lines, which may follow its result.
func (w *fixture) awaitLines(id scheduler.RunID, want int, limit time.Duration) {
	w.t.Helper()
	ctx := w.timeout(limit)
	for got := 0; got != want; {
		if time.Sleep(limit / 500); ctx.Err() != nil {
			w.t.Fatalf("log has %d lines, want %d", got, want)
		}
		got = len(apitest.Collect(w.t, w.s.Logs(w.t.Context(), id, scheduler.LogFilter{})))
	}
}
