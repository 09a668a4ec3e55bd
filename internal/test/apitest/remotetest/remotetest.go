// Package remotetest connects remote workers to a scheduler in memory, so that
// they work inside a synctest bubble.
package remotetest

import (
	"context"
	"sync"
	"testing"
	"time"

	"google.golang.org/grpc"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/sim"
	"github.com/escapement-go/scheduler/worker/remote"
)

// StartWorker runs a remote worker until the test ends. The returned function
// partitions it from the scheduler, or heals the partition.
func StartWorker(t *testing.T, s *scheduler.Scheduler, opts ...scheduler.Option) (partition func(bool)) {
	t.Helper()
	return StartNamedWorker(t, s, scheduler.NewRunID().String(), opts...)
}

// StartNamedWorker is like [StartWorker], for a worker with the given name.
func StartNamedWorker(t *testing.T, s *scheduler.Scheduler, name string, opts ...scheduler.Option) (partition func(bool)) {
	t.Helper()
	partition, _ = startWorker(t, s, name, opts)
	return partition
}

// StartStoppableWorker is like [StartWorker], but returns a function that shuts the worker down.
func StartStoppableWorker(t *testing.T, s *scheduler.Scheduler, opts ...scheduler.Option) (stop func()) {
	t.Helper()
	_, stop = startWorker(t, s, scheduler.NewRunID().String(), opts)
	return stop
}

func startWorker(t *testing.T, s *scheduler.Scheduler, name string, opts []scheduler.Option) (partition func(bool), stop func()) {
	t.Helper()
	network := serve(t, s, remote.AllowSchedules())
	w, err := remote.NewWorker(remote.Config{
		Name:      name,
		Addresses: []string{"passthrough:///node:rpc"},
		Dial:      Dial(network.Host("worker")),
	}, append([]scheduler.Option{apitest.Quiet}, opts...)...)
	if err != nil {
		t.Fatal(err)
	}

	ctx, cancel := context.WithCancel(context.WithoutCancel(t.Context()))
	var running sync.WaitGroup
	running.Go(func() {
		if err := w.Run(ctx); err != nil && ctx.Err() == nil {
			t.Errorf("remote worker: %v", err)
		}
	})
	stop = func() {
		cancel()
		running.Wait()
	}
	t.Cleanup(stop)

	time.Sleep(time.Second) // virtual; it registers its tasks
	return func(cut bool) {
		network.SetCut("worker", "node", cut)
		network.SetCut("node", "worker", cut)
	}, stop
}

// serve exposes s at node:rpc on a new network until the test ends.
func serve(t *testing.T, s *scheduler.Scheduler, opts ...remote.ServerOption) *sim.Network {
	t.Helper()
	network := sim.NewNetwork(1, sim.LinkConfig{})
	t.Cleanup(Serve(t, network.Host("node"), "node:rpc", s, opts...))
	return network
}

// Serve exposes s to remote workers at an address of host, until stop is called.
func Serve(t *testing.T, host *sim.Host, address string, s *scheduler.Scheduler, opts ...remote.ServerOption) (stop func()) {
	t.Helper()
	listener, err := host.Listen(address)
	if err != nil {
		t.Fatal(err)
	}

	server := grpc.NewServer()
	remote.Register(server, s, opts...)
	var serving sync.WaitGroup
	serving.Go(func() { _ = server.Serve(listener) }) // returns on Stop
	return func() {
		server.Stop()
		serving.Wait()
	}
}

// Dial returns the options for connections from host.
func Dial(host *sim.Host) []grpc.DialOption {
	return []grpc.DialOption{grpc.WithContextDialer(host.Dial)}
}
