//go:build unix

package conformance

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"google.golang.org/grpc"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/harness"
	"github.com/escapement-go/scheduler/worker/remote"
)

const pollInterval = 20 * time.Millisecond

// Implementations of the worker.
const (
	goWorker       = "go"
	syncPython     = "python"
	asyncPython    = "python_async"
	isolatedPython = "python_isolated"
)

// python returns the interpreter to test, or skips the test.
func python(t *testing.T) string {
	t.Helper()
	path := os.Getenv("ESCAPEMENT_PYTHON")
	if path == "" {
		t.Skip(`takes real time and needs the Python package; run "make python"`)
	}
	return path
}

// A fixture is one scenario's node and workers.
type fixture struct {
	*testing.T
	implementation string
	s              *scheduler.Scheduler
	addresses      []string
	gates          string
}

// conform runs a scenario once per implementation.
func conform(t *testing.T, scenario func(f *fixture)) {
	t.Helper()
	conformIn(t, []string{goWorker, syncPython, asyncPython, isolatedPython}, scenario)
}

func conformIn(t *testing.T, implementations []string, scenario func(f *fixture)) {
	t.Helper()
	python(t)
	t.Parallel()
	for _, implementation := range implementations {
		t.Run(implementation, func(t *testing.T) {
			t.Parallel()
			scenario(&fixture{T: t, implementation: implementation, gates: t.TempDir()})
		})
	}
}

// hasLongGrace reports whether a stopped handler has ample time to save a checkpoint and
// be reported. The Go worker allows one second, which a busy machine may exceed.
func (f *fixture) hasLongGrace() bool { return f.implementation != goWorker }

// kills reports whether the worker ends a handler that ignores a request to stop.
func (f *fixture) kills() bool { return f.implementation == isolatedPython }

// knownTasks lets a node accept runs before a worker has connected.
var knownTasks = scheduler.WithTasks(echo.Name(), work.Name(), relay.Name(), pay.Name())

// startNode starts the fixture's only node.
func (f *fixture) startNode(opts ...scheduler.Option) {
	f.s = apitest.StartRealTime(f.T, append(opts, knownTasks)...)
	f.addresses = []string{harness.FreeAddress()}
	f.serve(f.s, f.addresses[0], grpc.NewServer())
}

// serve serves s's workers at address until the test ends or stop is called.
func (f *fixture) serve(s *scheduler.Scheduler, address string, server *grpc.Server, opts ...remote.ServerOption) (stop func()) {
	f.Helper()
	listener, err := new(net.ListenConfig).Listen(f.Context(), "tcp", address)

	// A worker that another test has forked holds our previous listener until it calls exec.
	for deadline := time.Now().Add(time.Minute); errors.Is(err, syscall.EADDRINUSE) && time.Now().Before(deadline); {
		time.Sleep(10 * time.Millisecond)
		listener, err = new(net.ListenConfig).Listen(f.Context(), "tcp", address)
	}
	apitest.NoError(f.T, err)
	remote.Register(server, s, opts...)

	var wg sync.WaitGroup
	wg.Go(func() { _ = server.Serve(listener) }) // returns on Stop
	stop = func() { server.Stop(); wg.Wait() }
	f.Cleanup(stop)
	return stop
}

// proxyNetwork returns a network between "worker" and "node" that can be partitioned.
func (f *fixture) proxyNetwork() *harness.ProxyNetwork {
	f.Helper()
	network, err := harness.NewProxyNetwork("worker", "node")
	apitest.NoError(f.T, err)
	f.Cleanup(func() { apitest.NoError(f.T, network.Close()) })
	network.SetAddress("node", f.addresses[0])
	return network
}

// startWorker starts a worker process. By default its leases outlast any stall of a busy machine.
func (f *fixture) startWorker(c workerConfig) *process {
	f.Helper()
	if c.Addresses == nil {
		c.Addresses = f.addresses
	}
	c.Name, c.Concurrency = cmp.Or(c.Name, "press"), cmp.Or(c.Concurrency, 3)
	c.Patience, c.Drain = cmp.Or(c.Patience, time.Hour), cmp.Or(c.Drain, time.Hour)
	if c.Patience == unsetPatience {
		c.Patience = 0
	}
	c.Gates, c.Async, c.Isolated = f.gates, f.implementation == asyncPython, f.implementation == isolatedPython
	config, err := json.Marshal(c)
	apitest.NoError(f.T, err)

	args := []string{os.Args[0]}
	if f.implementation != goWorker {
		args = []string{python(f.T), "testdata/worker.py"}
	}
	return f.startProcess(args, configVar+"="+string(config))
}

func (f *fixture) startProcess(args []string, env ...string) *process {
	f.Helper()
	p := &process{f: f, done: make(chan struct{})}
	p.cmd = exec.CommandContext(context.WithoutCancel(f.Context()), args[0], args[1:]...)
	p.cmd.Env = slices.Concat(os.Environ(), env, []string{"no_grpc_proxy=127.0.0.1"})
	p.cmd.Stdout, p.cmd.Stderr, p.cmd.SysProcAttr = p, p, harness.DieWithParent()
	apitest.NoError(f.T, p.cmd.Start())
	go func() { // exits with the process
		defer close(p.done)
		p.err = p.cmd.Wait()
	}()

	f.Cleanup(func() {
		p.kill()
		if f.Failed() {
			f.Logf("output of %v:\n%s", args, p.output())
		}
	})
	return p
}

// open lets the handlers of the named script continue.
func (f *fixture) open(gate string) {
	f.Helper()
	apitest.NoError(f.T, os.WriteFile(filepath.Join(f.gates, gate), nil, 0o600))
}

// until waits for a condition.
func (f *fixture) until(what string, ok func() bool) {
	f.Helper()
	for ctx := apitest.Context(f.T); !ok(); time.Sleep(pollInterval) {
		if ctx.Err() != nil {
			f.Fatalf("timed out waiting for %s", what)
		}
	}
}

func (f *fixture) enqueue(s script, opts ...scheduler.RunOption) scheduler.Future[outcome] {
	f.Helper()
	return apitest.Enqueue(f.T, f.s, work, s, append([]scheduler.RunOption{apitest.ExactBackoff(time.Millisecond, 5)}, opts...)...)
}

func (f *fixture) get(run scheduler.Future[outcome]) scheduler.Run {
	f.Helper()
	return apitest.Get(f.T, f.s, run.ID())
}

// finished waits for a run and checks its final state.
func (f *fixture) finished(run scheduler.Future[outcome], want scheduler.RunState) scheduler.Run {
	f.Helper()
	r, err := f.s.Await(apitest.Context(f.T), run.ID())
	if err != nil || r.State != want {
		f.Fatalf("run: got %+v, %v; want state %v", r, err, want)
	}
	return r
}

// workers returns the remote workers.
func (f *fixture) workers() []scheduler.Worker {
	f.Helper()
	all, err := f.s.Workers(f.Context())
	apitest.NoError(f.T, err)
	return slices.DeleteFunc(all, func(w scheduler.Worker) bool { return !w.Remote })
}

// result waits for a run that must succeed.
func result[Out any](f *fixture, run scheduler.Future[Out]) Out {
	f.Helper()
	out, err := run.Wait(apitest.Context(f.T))
	apitest.NoError(f.T, err)
	return out
}

// outcomes lists the outcomes of a run's unsuccessful attempts.
func outcomes(r scheduler.Run) (all []string) {
	for _, a := range r.Attempts {
		all = append(all, a.Outcome)
	}
	return all
}

// A process is a worker and its output.
type process struct {
	f    *fixture
	cmd  *exec.Cmd
	done chan struct{}
	err  error // set before done is closed

	mu  sync.Mutex
	out bytes.Buffer
}

func (p *process) Write(b []byte) (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.out.Write(b)
}

func (p *process) output() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.out.String()
}

// count returns how often the process has printed a line.
func (p *process) count(line string) (n int) {
	for l := range strings.Lines(p.output()) {
		if l == line+"\n" {
			n++
		}
	}
	return n
}

// await waits until the process has printed a line.
func (p *process) await(line string) {
	p.f.Helper()
	p.f.until(line, func() bool { return p.count(line) > 0 || p.exited() })
	if p.count(line) == 0 {
		p.f.Fatalf("worker exited before printing %q: %v", line, p.err)
	}
}

func (p *process) exited() bool {
	select {
	case <-p.done:
		return true
	default:
		return false
	}
}

// wantExit waits for the process and checks its exit code.
func (p *process) wantExit(code int) {
	p.f.Helper()
	p.f.until("the worker to exit", p.exited)
	apitest.WantEqual(p.f.T, "exit code", p.cmd.ProcessState.ExitCode(), code)
}

func (p *process) terminate() {
	p.f.Helper()
	apitest.NoError(p.f.T, p.cmd.Process.Signal(syscall.SIGTERM))
}

func (p *process) kill() {
	_ = p.cmd.Process.Kill() // it may have exited
	<-p.done
}
