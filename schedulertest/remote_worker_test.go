package schedulertest_test

import (
	"context"
	"log/slog"
	"net"
	"sync"
	"testing"
	"time"

	"google.golang.org/grpc"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/schedulertest"
	"github.com/escapement-go/scheduler/worker/remote"
)

// serveWorkers returns a loopback address at which workers can connect to s.
func serveWorkers(t *testing.T, s *schedulertest.Scheduler) string {
	listener := valueOf(net.Listen("tcp", "127.0.0.1:0"))
	server := grpc.NewServer()
	remote.Register(server, s.Scheduler)
	go func() { _ = server.Serve(listener) }()
	t.Cleanup(server.Stop)
	return listener.Addr().String()
}

// connectWorker returns once a remote worker is ready. It runs until the test ends.
func connectWorker(t *testing.T, s *schedulertest.Scheduler, opts ...scheduler.Option) {
	opts = append(opts, scheduler.WithLogger(slog.New(slog.DiscardHandler)), scheduler.WithDrainTimeout(time.Millisecond))
	w := valueOf(remote.NewWorker(remote.Config{Addresses: []string{serveWorkers(t, s)}}, opts...))
	var running sync.WaitGroup
	running.Go(func() { _ = w.Run(t.Context()) })
	t.Cleanup(running.Wait)
	for w.Health() != nil {
		time.Sleep(time.Millisecond)
	}
}

func TestLongRealIO_WaitsForRemoteWorker(t *testing.T) {
	work := func() { time.Sleep(50 * time.Millisecond) } // long enough to skip years
	failOnce := func(ctx context.Context) error {
		work()
		if scheduler.Current(ctx).Attempt() == 1 {
			return errFlaky
		}
		return nil
	}

	for name, handler := range map[string]func(context.Context) error{
		"retry": failOnce,
		"sleep": func(ctx context.Context) error {
			work()
			return scheduler.Sleep(ctx, "pause", 10*time.Minute)
		},
		"step": func(ctx context.Context) error {
			defer work()
			return errorOf(flaky.Step(ctx, "step", 0).Wait(ctx))
		},
		"other run": func(ctx context.Context) error {
			defer work()
			return errorOf(valueOf(flaky.Enqueue(ctx, scheduler.Current(ctx).Client(), 0)).Wait(ctx))
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
				connectWorker(t, s, withSubject(handler), scheduler.WithFunc(flaky, func(ctx context.Context, _ int) error { return failOnce(ctx) }))
				valueOf(subject.Enqueue(t.Context(), s, 0))
				s.Advance(9 * time.Minute)
				s.WantRuns(t, "subject", 0)
				s.Advance(2 * time.Minute)
				s.WantRuns(t, "subject", 1)

				begin := s.Now()
				enqueueAndWait(t, s)
				if got := s.Now().Sub(begin); got.Round(time.Second) != 10*time.Minute {
					t.Errorf("Wait skipped %v, want 10m", got)
				}
			}, schedulertest.RealIO())
		})
	}
}
