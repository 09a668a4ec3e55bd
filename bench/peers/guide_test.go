package main

// This file observes Escapement, with the options of a migration guide, in virtual time.

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
)

const day = 24 * time.Hour

var errOutage = errors.New("service unavailable")

// A queuePort holds the options that replace a job queue.
type queuePort struct {
	task []scheduler.RunOption
	opts []scheduler.Option
}

// A runningPort is a scheduler with one task.
type runningPort struct {
	*scheduler.Scheduler
	task scheduler.Task[int, scheduler.None]
	stop func()
}

func (p queuePort) run(t *testing.T, handle func(context.Context, int) error, test func(*testing.T, runningPort)) {
	synctest.Test(t, func(t *testing.T) {
		task := scheduler.NewJob[int]("job", p.task...)
		s, stop := runPort(t, append(slices.Clip(p.opts), scheduler.WithFunc(task, handle))...)
		defer time.Sleep(time.Hour) // background goroutines exit
		defer stop()
		test(t, runningPort{s, task, stop})
	})
}

func (p runningPort) enqueue(t *testing.T, in int, opts ...scheduler.RunOption) scheduler.Future[scheduler.None] {
	run, err := p.task.Enqueue(t.Context(), p.Scheduler, in, opts...)
	noError(t, err)
	return run
}

// retryDelays returns the delays of a run whose every attempt calls fail. It skips
// them, since weeks of virtual time are slow.
func (p queuePort) retryDelays(t *testing.T, fail func(context.Context) error) (delays []time.Duration) {
	var ended chan time.Time
	p.run(t, func(ctx context.Context, _ int) error {
		defer func() { ended <- time.Now() }()
		return fail(ctx)
	}, func(t *testing.T, s runningPort) {
		ended = make(chan time.Time, 1)
		id := s.enqueue(t, 0).ID()
		for end := range ended {
			time.Sleep(500 * time.Millisecond) // shorter than any delay
			run, err := s.Get(t.Context(), id)
			noError(t, err)
			if run.State == scheduler.Failed {
				return
			}
			delays = append(delays, run.Due.Sub(end))
			noError(t, s.RetryNow(t.Context(), id))
		}
	})
	return delays
}

// wantRetries compares the port with a peer that has the given retries, and
// waits peerDelay(n) after n earlier failures.
func (p queuePort) wantRetries(t *testing.T, retries int, peerDelay func(n int) time.Duration) {
	shortest, longest := make([]time.Duration, retries), make([]time.Duration, retries)
	for n := range retries {
		samples := make([]time.Duration, 2000)
		for i := range samples {
			samples[i] = peerDelay(n)
		}
		shortest[n], longest[n] = slices.Min(samples), slices.Max(samples)
	}

	t.Run("errors", func(t *testing.T) {
		delays := p.retryDelays(t, func(context.Context) error { return errOutage })
		wantEqual(t, "retries", len(delays), retries)
		for n, got := range delays {
			if margin := longest[n] / 100; got < shortest[n]-margin || got > longest[n]+margin {
				t.Errorf("retry %d waits %v, want %v to %v", n+1, got, shortest[n], longest[n])
			}
		}
	})

	// RetryAfter does not apply here. Whatever the limit on attempts, the port must
	// not give up before the peer does on average.
	for name, fail := range map[string]func(context.Context) error{
		"timeouts": func(ctx context.Context) error { return hang(ctx, 0) },
		"panics":   func(context.Context) error { panic(errOutage) },
	} {
		t.Run(name, func(t *testing.T) {
			delays := p.retryDelays(t, fail)
			wantEqual(t, "retries", len(delays), retries)
			var got, want time.Duration
			for n, delay := range delays {
				got, want = got+delay, want+(shortest[n]+longest[n])/2
				if got < want || got > 4*want+2*time.Minute {
					t.Errorf("%d retries take %v, want one to four times %v", n+1, got, want)
				}
			}
			if got > want*5/4 {
				t.Errorf("all retries take %v, want about %v", got, want)
			}
		})
	}
}

// timeout returns the duration of a hung attempt.
func (p queuePort) timeout(t *testing.T) (took time.Duration) {
	p.run(t, func(ctx context.Context, _ int) error {
		start := time.Now()
		<-ctx.Done()
		took = time.Since(start)
		return nil
	}, func(t *testing.T, s runningPort) {
		s.enqueue(t, 0)
		time.Sleep(time.Hour)
	})
	return took
}

// drain returns the duration of a shutdown during a hung attempt.
func (p queuePort) drain(t *testing.T) (took time.Duration) {
	p.run(t, hang, func(t *testing.T, s runningPort) {
		s.enqueue(t, 0)
		time.Sleep(100 * time.Millisecond)
		start := time.Now()
		s.stop()
		took = time.Since(start).Round(time.Second)
	})
	return took
}

// concurrency returns the number of started runs if each queue has n that hang.
func (p queuePort) concurrency(t *testing.T, n int, queues ...string) (running int) {
	var started atomic.Int64
	p.run(t, func(ctx context.Context, _ int) error {
		started.Add(1)
		return hang(ctx, 0)
	}, func(t *testing.T, s runningPort) {
		for _, queue := range queues {
			for range n {
				s.enqueue(t, 0, scheduler.InQueue(queue))
			}
		}
		time.Sleep(30 * time.Second)
		running = int(started.Load())
	})
	return running
}

// rejectsDuplicate reports whether a run that ended with result still holds its key.
func (p queuePort) rejectsDuplicate(t *testing.T, result error, opts ...scheduler.RunOption) (rejected bool) {
	opts = append(opts, scheduler.Unique("key"))
	p.run(t, func(context.Context, int) error { return scheduler.Permanent(result) }, func(t *testing.T, s runningPort) {
		s.enqueue(t, 0, opts...)
		time.Sleep(time.Minute)
		_, err := s.task.Enqueue(t.Context(), s.Scheduler, 0, opts...)
		if rejected = errors.Is(err, scheduler.ErrConflict); !rejected {
			noError(t, err)
		}
	})
	return rejected
}

// storedDuration returns an option of a stored run, such as "retain".
func (p queuePort) storedDuration(t *testing.T, option string) (d time.Duration) {
	p.run(t, hang, func(t *testing.T, s runningPort) {
		run, err := s.Get(t.Context(), s.enqueue(t, 0).ID())
		noError(t, err)
		text, _ := run.Options[option].(string)
		d, err = time.ParseDuration(text)
		noError(t, err)
	})
	return d
}

// runPort calls Run, which applies the drain timeout when stop is called.
func runPort(t *testing.T, opts ...scheduler.Option) (s *scheduler.Scheduler, stop func()) {
	s, err := scheduler.New(append(opts, scheduler.WithLogger(slog.New(slog.DiscardHandler)))...)
	noError(t, err)
	ctx, cancel := context.WithCancel(t.Context())
	stopped := make(chan error, 1)
	go func() {
		stopped <- s.Run(ctx)
		close(stopped)
	}()
	select {
	case <-s.Ready():
	case err := <-stopped:
		t.Fatal(err)
	}
	return s, func() {
		cancel()
		<-stopped // Run fails if a handler outlasts the drain
	}
}

func hang(ctx context.Context, _ int) error {
	<-ctx.Done()
	return ctx.Err()
}

// serveDatabase runs a server until the test ends, and returns its socket's directory.
func serveDatabase(t *testing.T, start func(context.Context, string) (*databaseServer, error)) string {
	dir := t.TempDir()
	server, err := start(t.Context(), dir)
	noError(t, err)
	t.Cleanup(server.stop)
	return dir
}

// eventually waits, in real time, for a peer to reach a state.
func eventually(t *testing.T, what string, done func() bool) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	if err := poll(ctx, func() (bool, error) { return done(), nil }); err != nil {
		t.Fatalf("waiting for %s: %v", what, err)
	}
}

func noError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func wantEqual[T comparable](t *testing.T, what string, got, want T) {
	t.Helper()
	if got != want {
		t.Fatalf("%s = %v, want %v", what, got, want)
	}
}
