package runs_test

import (
	"context"
	"errors"
	"log/slog"
	"math"
	"runtime"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// Pending runs start immediately on restart and may call the scheduler.
func TestStart_HandlersMayCall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		child := scheduler.NewJob[string]("child")
		s := apitest.Start(t, scheduler.WithDataDir(dir), scheduler.WithTasks("echo", "child"))
		f := apitest.Enqueue(t, s, apitest.Echo, "a")
		apitest.Shutdown(t, s)
		opts := []scheduler.Option{scheduler.WithDataDir(dir), scheduler.WithTasks("child")}
		for _, id := range []string{"a", "b", "c"} {
			opts = append(opts, scheduler.WithSchedule(id, scheduler.Every(time.Hour), child.With("")))
		}
		s = apitest.Start(t, append(opts, scheduler.WithHandler(apitest.Echo, func(ctx context.Context, in string) (string, error) {
			_, err := child.Enqueue(ctx, scheduler.Current(ctx).Client(), in) // s may still be the old instance
			return in, err
		}))...)
		if _, err := apitest.Echo.Future(s, f.ID()).Wait(t.Context()); err != nil {
			t.Error(err)
		}
		if r := apitest.Get(t, s, f.ID()); r.Failures != 0 {
			t.Errorf("failures: got %d (%+v), want none", r.Failures, r.Attempts)
		}
	})
}

// A lease granted during a drain is released, not counted as a crash.
func TestLongShutdown_LosesNoLease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		for range 20 {
			s := apitest.Start(t, scheduler.WithDataDir(dir), scheduler.WithHandler(apitest.Echo, apitest.Echoes))
			var caller sync.WaitGroup
			caller.Go(func() { _, _ = apitest.Echo.Enqueue(t.Context(), s, "") }) // races with Shutdown
			runtime.Gosched()
			apitest.Shutdown(t, s)
			caller.Wait()
		}
		s := apitest.Start(t, scheduler.WithDataDir(dir), scheduler.WithTasks("echo"))
		for _, r := range apitest.Collect(t, s.Runs(t.Context(), scheduler.RunFilter{})) {
			if r.Crashes > 0 {
				t.Errorf("run %v has %d crashes, want 0", r.ID, r.Crashes)
			}
		}
	})
}

// A process that was killed may still be writing when its supervisor starts the next one.
func TestStart_WaitsForDataDirLock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		first := apitest.Start(t, scheduler.WithDataDir(dir))
		second := apitest.NewScheduler(t, scheduler.WithDataDir(dir))
		err := second.Start(t.Context())
		apitest.WantErr(t, "Start while locked", err, scheduler.ErrInUse)
		if want := "in use: another Scheduler of this process has locked " + dir + "; stop it first"; !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "store") {
			t.Errorf("Start = %q, want %q without internal package names", err, want)
		}

		third := apitest.NewScheduler(t, scheduler.WithDataDir(dir))
		started := make(chan error, 1)
		go func() { started <- third.Start(t.Context()) }()
		time.Sleep(3 * time.Second)
		if h := third.Health(t.Context()); h.Role != "starting" {
			t.Errorf("Health while waiting for the lock = %+v, want starting", h)
		}
		apitest.Shutdown(t, first)
		if err := <-started; err != nil {
			t.Errorf("Start after unlock: %v", err)
		}
		apitest.Shutdown(t, third)
	})
}

// A deploy may start the next process as soon as it has signaled the previous one.
func TestStart_OutlastsSlowShutdown(t *testing.T) {
	for name, opts := range map[string][]scheduler.Option{"default": nil, "long drain": {scheduler.WithDrainTimeout(time.Minute)}} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				stuck := make(chan struct{}) // ignores cancellation
				defer close(stuck)
				opts := append(opts, scheduler.WithDataDir(t.TempDir()))
				old := apitest.NewScheduler(t, append(opts,
					scheduler.WithHandler(apitest.Block, func(context.Context, int) (int, error) { <-stuck; return 0, nil }),
					scheduler.WithBackground(func(context.Context, *scheduler.Scheduler) error { <-stuck; return nil }))...)
				ctx, terminate := context.WithCancel(t.Context())
				stopped := make(chan error, 1)
				go func() { stopped <- old.Run(ctx) }()
				<-old.Ready()
				apitest.Enqueue(t, old, apitest.Block, 0)
				synctest.Wait()

				terminate()
				var log apitest.LogBuffer
				apitest.Start(t, append(opts, log.Capture(slog.LevelWarn))...)
				if err := <-stopped; err == nil {
					t.Error("the old scheduler did not report its stuck handler")
				}
				synctest.Wait()
				if n := log.CountLines("waiting for the data directory"); n != 1 {
					t.Errorf("the wait was logged %d times, want once:\n%s", n, log.String())
				}
			})
		})
	}
}

func TestStart_LockWaitEnds(t *testing.T) {
	for name, c := range map[string]struct {
		drain, deadline, want time.Duration
	}{
		"at its limit":     {5 * time.Second, time.Hour, 23 * time.Second},
		"with the context": {5 * time.Second, time.Second, time.Second},
		"without overflow": {math.MaxInt64, time.Minute, time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				dir := scheduler.WithDataDir(t.TempDir())
				apitest.Start(t, dir)
				ctx, cancel := context.WithTimeout(t.Context(), c.deadline)
				defer cancel()

				begin := time.Now()
				err := apitest.NewScheduler(t, dir, scheduler.WithDrainTimeout(c.drain)).Start(ctx)
				apitest.WantErr(t, "Start", err, scheduler.ErrInUse)
				apitest.WantEqual(t, "wait", time.Since(begin).Truncate(time.Second), c.want)
				apitest.WantEqual(t, "the error is the context's", errors.Is(err, context.DeadlineExceeded), c.want == c.deadline)
			})
		})
	}
}

func TestRun_EndsWithShutdown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.NewScheduler(t)
		done := make(chan error)
		go func() { done <- s.Run(t.Context()) }()
		<-s.Ready()
		apitest.Shutdown(t, s)
		if err := <-done; err != nil {
			t.Errorf("Run: %v", err)
		}
	})
}
