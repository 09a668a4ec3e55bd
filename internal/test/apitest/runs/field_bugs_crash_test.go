package runs_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// A killed node's attempt is recorded as lost and retried automatically, and later
// ticks run.
func TestFieldBug05_KilledInTheMiddleOfARun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		var recorded apitest.LineRecorder
		opts := func(dir string) []scheduler.Option {
			return []scheduler.Option{scheduler.WithDataDir(dir), scheduler.WithHandler(apitest.Echo, func(ctx context.Context, _ string) (string, error) {
				x := scheduler.Current(ctx)
				recorded.Add("%v: attempt %d of %v", time.Since(apitest.Epoch), x.Attempt(), x.ScheduledAt().Sub(apitest.Epoch))
				time.Sleep(50 * time.Second)
				return "", nil
			})}
		}
		s := apitest.Start(t, opts(dir)...)
		apitest.MustSchedule(t, s, "s", scheduler.Cron("*/10 * * * * *"))
		time.Sleep(15 * time.Second)
		crashedDir := apitest.CrashCopy(t, dir)
		apitest.Shutdown(t, s) // takes until 60 s
		recorded.Take()
		time.Sleep(5 * time.Second)
		s = apitest.Start(t, opts(crashedDir)...)
		time.Sleep(100 * time.Second)
		got := recorded.Take()
		if len(got) != 2 || !strings.Contains(got[0], "attempt 2 of 10s") || !strings.Contains(got[1], "attempt 1") {
			t.Errorf("attempts = %q, want attempt 2 of the lost run, then a new run", got)
		}
		found := false
		for _, r := range apitest.Collect(t, s.Runs(t.Context(), scheduler.RunFilter{States: []scheduler.RunState{scheduler.Succeeded}})) {
			lost := r.Nominal.Equal(apitest.Epoch.Add(10 * time.Second))
			found = found || lost
			if lost && (r.Crashes != 1 || r.Attempts[0].Outcome != "crashed" || r.Attempts[0].Error != "worker lost") {
				t.Errorf("lost attempt was not recorded: %+v", r)
			}
		}
		if !found {
			t.Error("lost run did not succeed")
		}
	})
}

// A killed worker's run is retried. The handler may execute twice, but only one
// result is stored.
func TestFieldBug10_KilledWhileHoldingLease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		handle, release := apitest.Blocker()
		s := apitest.Start(t, scheduler.WithDataDir(dir), scheduler.WithHandler(apitest.Block, handle))
		f := apitest.Enqueue(t, s, apitest.Block, 7)
		crashedDir := apitest.CrashCopy(t, dir)
		close(release)
		if _, err := f.Wait(t.Context()); err != nil {
			t.Error(err)
		}
		apitest.Shutdown(t, s)
		s = apitest.Start(t, scheduler.WithDataDir(crashedDir), scheduler.WithHandler(apitest.Block, handle))
		got, err := apitest.Block.Future(s, f.ID()).Wait(t.Context())
		r := apitest.Get(t, s, f.ID())
		if got != 7 || err != nil || r.Attempt != 2 || r.Crashes != 1 || r.Failures != 0 {
			t.Errorf("got %d, %v: %+v; want 7 on attempt 2 after one crash and no failures", got, err, r)
		}
	})
}

func TestCrash_NotCountedAgainstWaitingHandler(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		flow := scheduler.NewTask[string, string]("flow")
		opts := func(dir string) []scheduler.Option {
			return []scheduler.Option{
				scheduler.WithDataDir(dir), scheduler.WithHandler(apitest.Echo, apitest.Echoes),
				scheduler.WithHandler(flow, func(ctx context.Context, in string) (string, error) {
					return apitest.Echo.Step(ctx, "later", in, scheduler.In(10*time.Minute)).Wait(ctx)
				}),
			}
		}

		s := apitest.Start(t, opts(dir)...)
		f := apitest.Enqueue(t, s, flow, "done", apitest.ExactBackoff(time.Second, 1))
		for range 4 {
			time.Sleep(10 * time.Second)
			crashedDir := apitest.CrashCopy(t, dir)
			ctx, cancel := context.WithCancel(t.Context())
			cancel()
			s.Shutdown(ctx) // discard the crashed instance
			dir = crashedDir
			s = apitest.Start(t, opts(dir)...)
		}
		got, err := flow.Future(s, f.ID()).Wait(t.Context())
		if r := apitest.Get(t, s, f.ID()); got != "done" || err != nil || r.Crashes != 0 {
			t.Errorf("got %q, %v: %+v; want done with no crashes", got, err, r)
		}
	})
}

// A run that keeps crashing its process eventually fails, and other runs proceed.
func TestLongFieldBug16_PoisonRun(t *testing.T) {
	for attempts, starts := range map[uint32]int{1: 1, 2: 2, 3: 3, 25: 4} {
		t.Run(fmt.Sprintf("%d attempts", attempts), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				dir := t.TempDir()
				started := 0
				fatal := make(chan struct{}, 1)
				work := scheduler.NewTask[string, string]("work", scheduler.InQueue("narrow"))
				opts := func(dir string) []scheduler.Option {
					return []scheduler.Option{
						scheduler.WithDataDir(dir), scheduler.WithQueue("narrow", scheduler.Queue{Limit: 1}),
						scheduler.WithHandler(work, func(ctx context.Context, in string) (string, error) {
							if in == "poison" {
								started++
								fatal <- struct{}{}
								<-ctx.Done() // CrashCopy simulates a crash at this point
								return "", ctx.Err()
							}
							return "", nil
						}),
					}
				}
				s := apitest.Start(t, opts(dir)...)
				poison := apitest.Enqueue(t, s, work, "poison", apitest.ExactBackoff(time.Second, attempts))
				var healthy []scheduler.Future[string]
				for range 10 {
					healthy = append(healthy, apitest.Enqueue(t, s, work, ""))
				}
				s = supervise(t, s, dir, opts, fatal)
				_, err := work.Future(s, poison.ID()).Wait(apitest.Context(t))
				apitest.WantErr(t, "Wait for the poison run", err, scheduler.ErrWorkerLost)
				r := apitest.Get(t, s, poison.ID())
				if r.State != scheduler.Failed || !strings.HasPrefix(r.Error, "worker lost: ") || started != starts {
					t.Errorf("got %d starts, want %d: %+v", started, starts, r)
				}
				for _, f := range healthy {
					apitest.WantState(t, s, f.ID(), scheduler.Succeeded)
				}
			})
		})
	}
}

// supervise crashes and restarts s at each signal, until five minutes pass without one.
func supervise(t *testing.T, s *scheduler.Scheduler, dir string, opts func(dir string) []scheduler.Option, fatal <-chan struct{}) *scheduler.Scheduler {
	t.Helper()
	for range 20 {
		select {
		case <-fatal:
		case <-time.After(5 * time.Minute):
			return s
		}
		synctest.Wait()
		dir = apitest.CrashCopy(t, dir)
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		s.Shutdown(ctx) // discard the crashed instance
		time.Sleep(time.Second)
		s = apitest.Start(t, opts(dir)...)
	}
	t.Fatal("the crashes do not end")
	return nil
}

func TestLongCrash_NamesAWorkflowThatIsFatalWhileItWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fatal := make(chan struct{}, 1)
		flow, step := scheduler.NewJob[int]("flow"), scheduler.NewJob[int]("step")
		opts := func(dir string) []scheduler.Option {
			return []scheduler.Option{
				scheduler.WithDataDir(dir),
				scheduler.WithFunc(step, func(ctx context.Context, _ int) error {
					<-ctx.Done()
					return ctx.Err()
				}),
				scheduler.WithFunc(flow, func(ctx context.Context, _ int) error {
					time.AfterFunc(3*time.Second, func() { fatal <- struct{}{} })
					_, err := step.Step(ctx, "slow", 0).Wait(ctx)
					return err
				}),
			}
		}
		dir := t.TempDir()
		s := apitest.Start(t, opts(dir)...)
		f := apitest.Enqueue(t, s, flow, 0)
		s = supervise(t, s, dir, opts, fatal)

		apitest.WantState(t, s, f.ID(), scheduler.Failed)
		var named []string
		for _, p := range s.Health(t.Context()).Problems {
			if p.Kind == "task_crashing" || p.Kind == "workers_lost" {
				named = append(named, p.Subject)
			}
		}
		if len(named) != 1 || named[0] != "flow" {
			t.Errorf("reported subjects = %q, want only flow", named)
		}
	})
}
