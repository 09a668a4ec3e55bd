// Package replay_test checks how workflows record and replay steps, waits and signals. The
// tests are outside internal/workflow, whose internal tests would otherwise make Go compile
// the whole scheduler again for them.
package replay_test

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/sim"
	"github.com/escapement-go/scheduler/internal/test/testmain"
	"github.com/escapement-go/scheduler/worker/remote"
)

func TestMain(m *testing.M) { testmain.Run(m) }

var (
	parent = scheduler.NewTask[string, string]("parent", apitest.Untimed)
	child  = scheduler.NewTask[string, string]("child", apitest.Untimed)
	effect = scheduler.NewTask[string, string]("effect", apitest.Untimed) // calls fixture.do
	reply  = scheduler.NewSignal[string]("reply")

	errBroken = errors.New("broken")
)

// long is a wait that suspends the handler, and so forces a replay.
const long = 61 * time.Second

type handlerFunc = func(ctx context.Context, in string) (string, error)

// A fixture is a scheduler in virtual time that logs the effects of its steps.
type fixture struct {
	t      *testing.T
	remote bool
	node   []scheduler.Option
	server []remote.ServerOption
	codec  scheduler.Codec

	s      *scheduler.Scheduler
	client scheduler.Client
	id     scheduler.RunID
	opts   []scheduler.Option
	stop   func()

	network *sim.Network // to the remote worker

	mu      sync.Mutex
	broken  []string
	effects []string
}

// onNodeAndRemoteWorker runs a test on a node, and again with a remote worker and client.
func onNodeAndRemoteWorker(t *testing.T, test func(t *testing.T, f *fixture)) {
	for _, where := range []string{"node", "remote"} {
		t.Run(where, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { test(t, &fixture{t: t, remote: where == "remote"}) })
		})
	}
}

// serve starts the scheduler with h as the handler of parent.
func (f *fixture) serve(h handlerFunc, opts ...scheduler.Option) {
	f.opts = append(opts, scheduler.WithHandler(parent, h), scheduler.WithHandler(effect, f.do))
	if f.codec != nil && !f.remote {
		f.opts = append(f.opts, scheduler.WithCodec(f.codec))
	}
	f.start()
}

func (f *fixture) start() {
	if !f.remote {
		f.s = apitest.Start(f.t, slices.Concat(f.node, f.opts)...)
		f.client, f.stop = f.s, func() {}
		return
	}

	f.s = apitest.Start(f.t, append(f.node, scheduler.WithConcurrency(scheduler.NoWorkers))...)
	network := sim.NewNetwork(1, sim.LinkConfig{Latency: time.Millisecond})
	f.network = network
	listener, err := network.Host("node").Listen("node:rpc")
	f.must(err)
	server := grpc.NewServer()
	remote.Register(server, f.s, f.server...)
	cfg := remote.Config{Addresses: []string{"passthrough:///node:rpc"}, Dial: []grpc.DialOption{grpc.WithContextDialer(network.Host("worker").Dial)}}
	cfg.Codec = f.codec
	w, err := remote.NewWorker(cfg, append(f.opts, apitest.Quiet)...)
	f.must(err)
	client, err := remote.NewClient(cfg)
	f.must(err)

	ctx, cancel := context.WithCancel(f.t.Context())
	var serving, working sync.WaitGroup
	serving.Go(func() { _ = server.Serve(listener) })
	working.Go(func() { _ = w.Run(ctx) })
	f.client, f.stop = client, sync.OnceFunc(func() {
		cancel()
		working.Wait()
		client.Close()
		server.Stop()
		serving.Wait()
	})
	f.t.Cleanup(f.stop)
	time.Sleep(time.Second)
}

// onDisk makes the state survive restart, which drops the given options.
func (f *fixture) onDisk(opts ...scheduler.Option) {
	f.node = append([]scheduler.Option{scheduler.WithDataDir(f.t.TempDir())}, opts...)
}

func (f *fixture) restart() {
	f.stop()
	apitest.Shutdown(f.t, f.s)
	f.node = f.node[:1]
	f.start()
}

// run is serve followed by enqueue.
func (f *fixture) run(h handlerFunc, opts ...scheduler.Option) {
	f.serve(h, opts...)
	f.enqueue()
}

func (f *fixture) enqueue() {
	f.id = apitest.Enqueue(f.t, f.s, parent, "").ID()
	time.Sleep(time.Second)
}

func (f *fixture) must(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

// failSteps replaces the set of effects that fail.
func (f *fixture) failSteps(names ...string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.broken = names
}

func (f *fixture) do(_ context.Context, name string) (string, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if slices.Contains(f.broken, name) {
		return "", scheduler.Permanent(errBroken)
	}
	f.effects = append(f.effects, name)
	return name, nil
}

func step(ctx context.Context, name string) (string, error) {
	return effect.Step(ctx, name, name).Wait(ctx)
}

func (f *fixture) inline(ctx context.Context, name string) (string, error) {
	return scheduler.Step(ctx, name, func(ctx context.Context) (string, error) { return f.do(ctx, name) })
}

// waitBriefly waits for at most five seconds.
func waitBriefly(ctx context.Context, future scheduler.Future[string]) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	return future.Wait(ctx)
}

func (f *fixture) send(values ...string) {
	f.t.Helper()
	for _, v := range values {
		f.must(reply.Send(f.t.Context(), f.client, f.id, v))
		time.Sleep(time.Second)
	}
}

func (f *fixture) explain() scheduler.Explanation {
	f.t.Helper()
	e, err := f.s.Explain(f.t.Context(), f.id)
	f.must(err)
	return e
}

// wantState waits for the run and checks its final state.
func (f *fixture) wantState(want scheduler.RunState) scheduler.Run {
	f.t.Helper()
	ctx, cancel := context.WithTimeout(f.t.Context(), 10*time.Minute)
	defer cancel()
	run, err := f.client.Await(ctx, f.id)
	if err != nil || run.State != want {
		f.t.Fatalf("Await = %v, %v, want %v: %s", run.State, err, want, f.explain().Reason)
	}
	return run
}

func (f *fixture) wantResult(want string) {
	f.t.Helper()
	f.wantState(scheduler.Succeeded)
	if got, err := parent.Future(f.client, f.id).Wait(f.t.Context()); got != want || err != nil {
		f.t.Errorf("result = %q, %v, want %q", got, err, want)
	}
}

// retry waits for the given state, repairs all but some effects and retries.
func (f *fixture) retry(after scheduler.RunState, stillBroken ...string) {
	f.t.Helper()
	f.wantState(after)
	f.failSteps(stillBroken...)
	f.must(f.s.RetryNow(f.t.Context(), f.id))
}

func (f *fixture) wantEffects(want ...string) {
	f.t.Helper()
	f.mu.Lock()
	defer f.mu.Unlock()
	if !slices.Equal(f.effects, want) {
		f.t.Errorf("effects = %q, want %q", f.effects, want)
	}
}

// flakyCodec passes data through, and fails to decode while fail returns true.
type flakyCodec struct{ fail func(data []byte) bool }

func (flakyCodec) Encode(_ context.Context, _ scheduler.Run, plain []byte) ([]byte, error) {
	return plain, nil
}

func (c flakyCodec) Decode(_ context.Context, _ scheduler.Run, data []byte) ([]byte, error) {
	if c.fail != nil && c.fail(data) {
		return nil, errBroken
	}
	return data, nil
}
