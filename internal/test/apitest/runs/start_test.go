package runs_test

import (
	"context"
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
func TestShutdown_LosesNoLease(t *testing.T) {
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
