package runs_test

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// Follow starts at the Events call, misses no event, and drains on cancellation.
func TestEvents_Follow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithDataDir(t.TempDir()), scheduler.WithHandler(apitest.Echo, apitest.Echoes))
		wait := func(in string) scheduler.RunID {
			t.Helper()
			run := apitest.Enqueue(t, s, apitest.Echo, in)
			apitest.Wait(t, run)
			return run.ID()
		}
		wait("before")

		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		finished := scheduler.EventFilter{Follow: true, Kinds: []string{"finished"}}
		events := s.Events(ctx, finished)
		first := wait("before the loop")
		var received apitest.LineRecorder
		names := map[scheduler.RunID]string{first: "first"}
		var last scheduler.Event
		go func() {
			for e, err := range events {
				if err != nil {
					received.Add("%v", errors.Is(err, context.Canceled))
					return
				}
				last = e
				received.Add("%s %s %v", e.Task, names[e.Run], e.State)
			}
		}()
		synctest.Wait()
		apitest.WantLines(t, "events emitted before iteration", received.Take(), "echo first succeeded")

		time.Sleep(time.Hour)
		for range 3 {
			wait("later")
		}
		time.Sleep(time.Second)
		apitest.WantLines(t, "later", received.Take(), "echo  succeeded", "echo  succeeded", "echo  succeeded")

		wait("at the end")
		cancel()
		time.Sleep(time.Second)
		synctest.Wait()
		apitest.WantLines(t, "events drained on cancellation", received.Take(), "echo  succeeded", "true")

		// After resumes the stream, which ends on shutdown.
		wait("meanwhile")
		finished.After = last.Index
		again := s.Events(t.Context(), finished)
		go func() {
			for e, err := range again {
				received.Add("%s %v", e.Task, errors.Is(err, scheduler.ErrClosed))
			}
		}()
		synctest.Wait()
		apitest.Shutdown(t, s)
		time.Sleep(time.Second)
		apitest.WantLines(t, "events until shutdown", received.Take(), "echo false", " true")
	})
}

func TestEvents_FollowDrainsWhenCanceledMidLoop(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, apitest.Echoes))
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		events := s.Events(ctx, scheduler.EventFilter{Follow: true, Kinds: []string{"finished"}})
		for range 3 {
			apitest.Wait(t, apitest.Enqueue(t, s, apitest.Echo, ""))
		}

		n := 0
		for _, err := range events {
			if err != nil {
				apitest.WantErr(t, "final stream error", err, context.Canceled)
				break
			}
			cancel()
			n++
		}
		if n != 3 {
			t.Errorf("got %d events, want 3", n)
		}
	})
}

func TestWithBackground(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var received apitest.LineRecorder
		s := apitest.Start(t,
			scheduler.WithHandler(apitest.Echo, func(ctx context.Context, _ string) (string, error) {
				time.Sleep(time.Second)
				received.Add("the handler is done")
				return "", nil
			}),
			scheduler.WithBackground(func(ctx context.Context, s *scheduler.Scheduler) error {
				_, err := apitest.Echo.Enqueue(ctx, s, "")
				<-ctx.Done()
				_, last := apitest.Echo.Enqueue(context.WithoutCancel(ctx), s, "")
				received.Add("%v, %v, %v", err, context.Cause(ctx), last)
				return ctx.Err()
			}),
			scheduler.WithBackground(func(context.Context, *scheduler.Scheduler) error { return nil }))
		synctest.Wait()
		apitest.Shutdown(t, s)
		apitest.WantLines(t, "shutdown order", received.Take(), "the handler is done", fmt.Sprintf("<nil>, %v, <nil>", scheduler.ErrShutdown))
	})
}

func TestWithBackground_ErrorStopsRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.NewScheduler(t, scheduler.WithBackground(func(context.Context, *scheduler.Scheduler) error {
			time.Sleep(time.Minute)
			return errors.New("no database")
		}))
		began := time.Now()
		err := s.Run(t.Context())
		if want := "scheduler: shutdown: background function: no database"; err == nil || err.Error() != want || time.Since(began) != time.Minute {
			t.Errorf("after %v got %v, want %s", time.Since(began), err, want)
		}
	})
}

func TestWithBackground_RecoversPanic(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.NewScheduler(t, scheduler.WithBackground(func(context.Context, *scheduler.Scheduler) error { panic("no map") }))
		err := s.Run(t.Context())
		if want := "scheduler: shutdown: background function: panic: no map"; err == nil || err.Error() != want {
			t.Errorf("got %v, want %s", err, want)
		}
	})
}

func TestWithBackground_HealthReportsError(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.NewScheduler(t, scheduler.WithBackground(func(context.Context, *scheduler.Scheduler) error { return errors.New("no database") }))
		apitest.NoError(t, s.Start(t.Context()))
		synctest.Wait()
		const want = "a WithBackground function failed: no database"
		if h := s.Health(t.Context()); !h.OK || !slices.Contains(h.Reasons, want) {
			t.Errorf("got OK %t and %q, want true and %q", h.OK, h.Reasons, want)
		}
		if err := s.Shutdown(t.Context()); err == nil {
			t.Error("Shutdown = nil, want an error")
		}
	})
}

func TestWithBackground_ReportsGoexit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.NewScheduler(t, scheduler.WithBackground(func(context.Context, *scheduler.Scheduler) error {
			runtime.Goexit()
			return nil
		}))
		began := time.Now()
		err := s.Run(t.Context())
		if want := "scheduler: shutdown: background function: called runtime.Goexit"; err == nil || err.Error() != want || !time.Now().Equal(began) {
			t.Errorf("after %v: got %v, want %s immediately", time.Since(began), err, want)
		}
	})
}

func TestWithBackground_ShutdownAbandonsStuckFunc(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		release := make(chan struct{})
		s := apitest.Start(t, scheduler.WithBackground(func(context.Context, *scheduler.Scheduler) error { <-release; return nil }))
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		began := time.Now()
		if err := s.Shutdown(ctx); err != nil {
			t.Error(err)
		}
		if elapsed := time.Since(began); elapsed < time.Minute || elapsed > 2*time.Minute {
			t.Errorf("Shutdown took %v, want 1m to 2m", elapsed)
		}
		close(release)
	})
}
