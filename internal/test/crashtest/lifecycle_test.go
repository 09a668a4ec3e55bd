//go:build unix

package crashtest_test

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/harness"
)

// checkLeaks fails the test if it leaks goroutines.
func checkLeaks(t *testing.T) {
	t.Helper()
	before := goleak.IgnoreCurrent()
	t.Cleanup(func() { goleak.VerifyNone(t, before) })
}

func TestStart_CanceledContextReleasesDataDir(t *testing.T) {
	checkLeaks(t)
	dir := t.TempDir()
	canceled, cancel := context.WithCancel(t.Context())
	cancel()
	s := newEcho(t, dir)
	apitest.WantErr(t, "start", s.Start(canceled), context.Canceled)
	apitest.WantErr(t, "start again", s.Start(apitest.Context(t)), scheduler.ErrClosed)
	_ = s.Shutdown(apitest.Context(t)) // returns the start error
	s = startEcho(t, dir)
	mustEcho(t, s, "free")
	mustShutdown(t, s)
}

// The directory is released no matter when the context is canceled.
func TestStart_ConcurrentCancellationIsAtomic(t *testing.T) {
	checkLeaks(t)
	dir := t.TempDir()
	for range 10 {
		ctx, cancel := context.WithCancel(t.Context())
		s := newEcho(t, dir)
		go cancel()
		if err := s.Start(ctx); err == nil {
			mustEcho(t, s, "in time")
		} else if !errors.Is(err, context.Canceled) {
			t.Errorf("start: got %v, want %v", err, context.Canceled)
		}
		cancel()
		_ = s.Shutdown(apitest.Context(t))
	}
	s := startEcho(t, dir)
	mustShutdown(t, s)
}

func TestStart_OnlyOneConcurrentCallSucceeds(t *testing.T) {
	checkLeaks(t)
	s := newEcho(t, t.TempDir())
	ctx := apitest.Context(t)
	errs := make([]error, 8)
	var starts sync.WaitGroup
	for i := range errs {
		starts.Go(func() { errs[i] = s.Start(ctx) })
	}
	starts.Wait()
	n := 0
	for _, err := range errs {
		if err == nil {
			n++
		} else if !errors.Is(err, scheduler.ErrClosed) {
			t.Errorf("start: got %v, want %v", err, scheduler.ErrClosed)
		}
	}
	if n != 1 {
		t.Errorf("successful starts: got %d, want 1", n)
	}
	mustEcho(t, s, "once")
	mustShutdown(t, s)
}

func TestLongShutdown_ConcurrentWithStartAndShutdown(t *testing.T) {
	checkLeaks(t)
	dir := t.TempDir()
	for range 10 {
		s := newEcho(t, dir)
		ctx := apitest.Context(t)
		after := time.Duration(rand.IntN(150)) * time.Millisecond
		var calls sync.WaitGroup
		calls.Go(func() {
			if err := s.Start(ctx); err != nil && !errors.Is(err, scheduler.ErrClosed) {
				t.Errorf("start: got %v, want nil or %v", err, scheduler.ErrClosed)
			}
		})
		for range 3 {
			calls.Go(func() {
				_ = harness.Sleep(ctx, after)
				if err := s.Shutdown(ctx); ctx.Err() != nil {
					t.Errorf("shutdown hangs: %v", err)
				}
			})
		}
		calls.Wait()
		_ = s.Shutdown(ctx)
		apitest.WantErr(t, "call", apitest.ErrOf(apitest.Echo.Enqueue(ctx, s, "late")), scheduler.ErrClosed)
	}
	s := startEcho(t, dir)
	mustShutdown(t, s)
}

func TestShutdown_Idempotent(t *testing.T) {
	checkLeaks(t)
	s := startEcho(t, t.TempDir())
	if err := s.Shutdown(apitest.Context(t)); err != nil {
		t.Errorf("first Shutdown: %v", err)
	}
	if err := s.Shutdown(apitest.Context(t)); err != nil {
		t.Errorf("second Shutdown: %v", err)
	}
	canceled, cancel := context.WithCancel(t.Context())
	cancel()
	if err := s.Shutdown(canceled); err != nil && !errors.Is(err, context.Canceled) {
		t.Errorf("Shutdown with a canceled context: %v", err)
	}
}

// A handler that ignores its context is abandoned, its run is retried, and the
// directory is released.
func TestLongShutdown_AbandonsStuckHandler(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	started, release, returned := make(chan struct{}), make(chan struct{}), make(chan struct{})
	stubborn := scheduler.NewTask[string, string]("stubborn")
	s := startEcho(t, dir, scheduler.WithHandler(stubborn, func(context.Context, string) (string, error) {
		defer close(returned)
		close(started)
		<-release
		return "too late", nil
	}))
	ctx := apitest.Context(t)
	f, err := stubborn.Enqueue(ctx, s, "x")
	if err != nil {
		t.Fatal(err)
	}
	<-started
	stop, cancel := context.WithCancel(ctx)
	cancel()
	if err := s.Shutdown(stop); err == nil {
		t.Error("Shutdown() = nil, want an error about the abandoned handler")
	}
	if ctx.Err() != nil {
		t.Fatal("shutdown hangs")
	}
	s = startEcho(t, dir, scheduler.WithHandler(stubborn, func(context.Context, string) (string, error) { return "second", nil }))
	got, err := stubborn.Future(s, f.ID()).Wait(ctx)
	if err != nil || got != "second" {
		t.Errorf("run: got %q, %v, want %q", got, err, "second")
	}
	close(release)
	<-returned
	if r, err := s.Get(ctx, f.ID()); err != nil || string(r.Result) != `"second"` {
		t.Errorf("result after the first handler returned = %s, %v, want the second handler's", r.Result, err)
	}
	mustShutdown(t, s)
}

func TestShutdown_ReleasesWaitingCallers(t *testing.T) {
	checkLeaks(t)
	s := startEcho(t, t.TempDir(), scheduler.WithConcurrency(1))
	ctx := apitest.Context(t)
	f, err := apitest.Echo.Enqueue(ctx, s, "later", scheduler.In(testTimeout))
	if err != nil {
		t.Fatal(err)
	}
	waited := make(chan error, 1)
	go func() {
		_, err := f.Wait(ctx)
		waited <- err
	}()
	mustShutdown(t, s)
	apitest.WantErr(t, "wait", <-waited, scheduler.ErrClosed)
}
