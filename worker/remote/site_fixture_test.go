package remote_test

import (
	"context"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
	"github.com/escapement-go/scheduler/internal/test/sim"
	"github.com/escapement-go/scheduler/worker/remote"
)

var (
	atBerlin = scheduler.Requires("site", "berlin")

	// ship sleeps for its input, unless it is canceled, and returns the name of its host.
	ship = scheduler.NewTask[time.Duration, string]("ship")
)

// reconnectTime is enough for either side to notice that a link was cut or restored.
const reconnectTime = 15 * time.Second

// A hubFixture is a single-node hub and its sites, in virtual time.
type hubFixture struct {
	*testing.T
	network *sim.Network
	hub     *scheduler.Scheduler
	stopRPC func()

	mu     sync.Mutex
	starts map[scheduler.RunID]int // of ship
}

func withHub(t *testing.T, test func(f *hubFixture), opts ...scheduler.Option) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		f := &hubFixture{T: t, network: sim.NewNetwork(1, sim.LinkConfig{Latency: time.Millisecond}), starts: make(map[scheduler.RunID]int)}
		t.Cleanup(func() { time.Sleep(time.Hour) }) // lets background goroutines exit
		f.startHub(opts...)
		t.Cleanup(func() { f.stopRPC() })
		test(f)
	})
}

func (f *hubFixture) start(opts ...scheduler.Option) *scheduler.Scheduler {
	s, err := scheduler.New(append([]scheduler.Option{apitest.Quiet}, opts...)...)
	f.ok(err)
	f.ok(s.Start(f.Context()))
	f.Cleanup(func() { apitest.Shutdown(f.T, s) })
	return s
}

// startHub starts the hub, after stopping the previous one.
func (f *hubFixture) startHub(opts ...scheduler.Option) {
	if f.hub != nil {
		apitest.Shutdown(f.T, f.hub)
		f.stopRPC()
	}
	f.hub = f.start(opts...)
	f.stopRPC = remotetest.Serve(f.T, f.network.Host("hub"), "hub:rpc", f.hub, remote.AcceptSites(""))
}

func (f *hubFixture) site(name string, opts ...scheduler.Option) *scheduler.Scheduler {
	return f.siteOn(name, name, f.TempDir(), opts...)
}

func (f *hubFixture) siteOn(host, name, dir string, opts ...scheduler.Option) *scheduler.Scheduler {
	cfg := remote.Config{Name: name, Addresses: []string{"passthrough:///hub:rpc"}, Dial: remotetest.Dial(f.network.Host(host))}
	handler := scheduler.WithHandler(ship, func(ctx context.Context, d time.Duration) (string, error) {
		f.mu.Lock()
		f.starts[scheduler.Current(ctx).IdempotencyKey()]++
		f.mu.Unlock()
		select {
		case <-time.After(d):
			return host, nil
		case <-ctx.Done():
			return "", context.Cause(ctx)
		}
	})
	s := f.start(slices.Concat(opts, []scheduler.Option{scheduler.WithDataDir(dir), remote.WithHub(cfg), handler})...)
	time.Sleep(time.Second)
	return s
}

func (f *hubFixture) cut(host string) {
	f.network.SetCut(host, "hub", true)
	f.network.SetCut("hub", host, true)
}

func (f *hubFixture) heal(host string) {
	f.network.SetCut(host, "hub", false)
	f.network.SetCut("hub", host, false)
	time.Sleep(reconnectTime)
}

// ship enqueues a run for berlin, and gives it a second to arrive.
func (f *hubFixture) ship(d time.Duration, opts ...scheduler.RunOption) scheduler.RunID {
	f.Helper()
	id := apitest.Enqueue(f.T, f.hub, ship, d, append([]scheduler.RunOption{atBerlin}, opts...)...).ID()
	time.Sleep(time.Second)
	return id
}

func (f *hubFixture) want(id scheduler.RunID, state scheduler.RunState) scheduler.Run {
	f.Helper()
	run := apitest.Get(f.T, f.hub, id)
	if run.State != state {
		f.Fatalf("run is %v (%s), want %v", run.State, run.Error, state)
	}
	return run
}

func (f *hubFixture) wantStarts(id scheduler.RunID, want int) {
	f.Helper()
	f.mu.Lock()
	defer f.mu.Unlock()
	apitest.WantEqual(f.T, "starts", f.starts[id], want)
}

func (f *hubFixture) ok(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}
