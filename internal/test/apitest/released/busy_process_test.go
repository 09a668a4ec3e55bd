package released_test

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// These tests replay waits out of their recorded order, in real time, while an
// unrelated goroutine is always runnable.

// An attempt exceeds busyTimeout if it pauses for a second for each of busyStaff.
// Cases whose turns are slow on a loaded machine use smallStaff.
const (
	smallStaff  = 4
	busyStaff   = 60
	busyTimeout = 45 * time.Second
)

func TestLongBusyProcess_ReorderedReplayMeetsTimeout(t *testing.T) {
	for name, c := range map[string]struct{ before, after busyHandler }{
		"removed steps":  {stepsPerEmployee(smallStaff, "audit", "rate"), stepsPerEmployee(smallStaff, "rate")},
		"inserted steps": {stepsPerEmployee(busyStaff, "rate"), stepsPerEmployee(busyStaff, "audit", "rate")},
		"mutex":          {raceForMutex("audit", "rate"), raceForMutex("rate", "audit")},
	} {
		t.Run(name, func(t *testing.T) {
			a := newBusyApp(t)
			id := a.runUntilApproval(c.before, scheduler.Timeout(busyTimeout))
			a.deploy(thenPay(c.after))
			a.approve(id)
			a.wantResult(id, scheduler.Succeeded, "ann")
			a.wantNoTimeout()
		})
	}
}

// A slow machine may need several attempts. A pause of a second fails them all.
func TestLongBusyProcess_ReplayMeetsSubsecondTimeout(t *testing.T) {
	a := newBusyApp(t)
	id := a.runUntilApproval(stepsPerEmployee(1, "audit", "rate"), scheduler.Timeout(750*time.Millisecond), apitest.ExactBackoff(10*time.Millisecond, 12))
	a.deploy(thenPay(stepsPerEmployee(1, "rate")))
	a.approve(id)
	a.wantResult(id, scheduler.Succeeded, "ann")
}

// A slow machine may miss the deadline in some runs. A pause of a second misses it in all.
func TestLongBusyProcess_ReplayMeetsHandlersDeadline(t *testing.T) {
	a := newBusyApp(t)
	for range 8 {
		id := a.runUntilApproval(stepsPerEmployee(1, "audit", "rate"))
		a.deploy(thenPay(func(ctx context.Context) error {
			ctx, cancel := context.WithTimeout(ctx, 750*time.Millisecond)
			defer cancel()
			if err := errors.Join(stepsPerEmployee(1, "rate")(ctx), ctx.Err()); err != nil {
				return scheduler.Permanent(err)
			}
			return nil
		}))
		_ = busyApproval.Send(t.Context(), a.Scheduler, id, "ann") // the run may have failed already
		run, err := a.Await(apitest.Context(t), id)
		apitest.NoError(t, err)
		if run.State == scheduler.Succeeded {
			a.wantResult(id, scheduler.Succeeded, "ann")
			return
		}
	}
	t.Fatal("no run met the deadline")
}

// The retry replaces the failures, which leaves gaps in the recorded order.
func TestLongBusyProcess_RetryNowMeetsTimeout(t *testing.T) {
	a := newBusyApp(t)
	var repaired atomic.Bool
	a.deploy(func(ctx context.Context) error {
		var all sync.WaitGroup
		errs := make([]error, busyStaff)
		for i := range errs {
			all.Go(func() {
				_, errs[i] = scheduler.Step(ctx, fmt.Sprint("transfer ", i), func(context.Context) (bool, error) {
					if !repaired.Load() {
						return false, scheduler.Permanent(errUpstream)
					}
					a.effects.Add("transfer")
					return true, nil
				})
			})
		}
		all.Wait()
		return errors.Join(errs...)
	})
	id := apitest.Enqueue(t, a.Scheduler, busyPayroll, "", scheduler.Timeout(busyTimeout)).ID()
	a.wantResult(id, scheduler.Failed)

	repaired.Store(true)
	apitest.NoError(t, a.RetryNow(t.Context(), id))
	a.wantResult(id, scheduler.Succeeded, slices.Repeat([]string{"transfer"}, busyStaff)...)
	a.wantNoTimeout()
}

func TestLongBusyProcess_ReorderedReplayCanBeStopped(t *testing.T) {
	review := scheduler.NewSignal[string]("review") // keeps the run from finishing first
	changed := thenPay(func(ctx context.Context) error {
		if err := stepsPerEmployee(smallStaff, "rate")(ctx); err != nil {
			return err
		}
		return apitest.ErrOf(review.Receive(ctx, "review").Wait(ctx))
	})
	startReplay := func(t *testing.T) (*busyApp, scheduler.RunID) {
		t.Helper()
		a := newBusyApp(t)
		id := a.runUntilApproval(stepsPerEmployee(smallStaff, "audit", "rate"))
		replaying, notify := context.WithCancel(apitest.Context(t))
		defer notify()
		a.deploy(func(ctx context.Context) error {
			notify()
			return changed(ctx)
		})
		a.approve(id)
		<-replaying.Done()
		return a, id
	}

	t.Run("cancel", func(t *testing.T) {
		a, id := startReplay(t)
		apitest.NoError(t, a.Cancel(t.Context(), id))
		a.wantResult(id, scheduler.Canceled)
	})
	t.Run("shutdown", func(t *testing.T) {
		a, id := startReplay(t)
		a.deploy(changed)
		apitest.NoError(t, review.Send(t.Context(), a.Scheduler, id, ""))
		a.wantResult(id, scheduler.Succeeded, "ann")
	})
}

var (
	busyPayroll  = scheduler.NewJob[string]("payroll", apitest.ExactBackoff(time.Second, 1))
	busyPay      = scheduler.NewJob[string]("pay")
	busyApproval = scheduler.NewSignal[string]("approval")
)

type busyHandler = func(context.Context) error

// A busyApp is like an app, but in real time and beside a spinning goroutine.
type busyApp struct {
	*scheduler.Scheduler
	t        *testing.T
	dir      string
	effects  apitest.LineRecorder
	timeouts atomic.Int32
}

func newBusyApp(t *testing.T) *busyApp {
	t.Helper()
	var spinner sync.WaitGroup
	spinner.Go(func() {
		for t.Context().Err() == nil {
			runtime.Gosched() // stays runnable without starving a single processor
		}
	})
	t.Cleanup(spinner.Wait)
	return &busyApp{t: t, dir: t.TempDir()}
}

// deploy stops the running release, if any, and starts another.
func (a *busyApp) deploy(handler busyHandler) {
	a.t.Helper()
	if a.Scheduler != nil {
		apitest.Shutdown(a.t, a.Scheduler)
	}
	record := func(_ context.Context, who string) error {
		a.effects.Add("%s", who)
		return nil
	}
	handle := func(ctx context.Context, _ string) error {
		defer func() {
			if errors.Is(context.Cause(ctx), scheduler.ErrTimeout) {
				a.timeouts.Add(1)
			}
		}()
		return handler(ctx)
	}
	a.Scheduler = apitest.StartRealTime(a.t, scheduler.WithDataDir(a.dir), scheduler.WithFunc(busyPay, record), scheduler.WithFunc(busyPayroll, handle))
}

// runUntilApproval deploys thenPay(prepare), and returns a run that has finished prepare.
func (a *busyApp) runUntilApproval(prepare busyHandler, opts ...scheduler.RunOption) scheduler.RunID {
	a.t.Helper()
	prepared, notify := context.WithCancel(apitest.Context(a.t))
	defer notify()
	a.deploy(thenPay(func(ctx context.Context) error {
		err := prepare(ctx)
		if err == nil {
			notify()
		}
		return err
	}))
	id := apitest.Enqueue(a.t, a.Scheduler, busyPayroll, "", opts...).ID()
	<-prepared.Done()
	apitest.WantErr(a.t, "wait for the first execution", prepared.Err(), context.Canceled)
	return id
}

func (a *busyApp) approve(id scheduler.RunID) {
	a.t.Helper()
	apitest.NoError(a.t, busyApproval.Send(a.t.Context(), a.Scheduler, id, "ann"))
}

// wantResult awaits a run, and compares its state and the effects since the last call.
func (a *busyApp) wantResult(id scheduler.RunID, state scheduler.RunState, effects ...string) {
	a.t.Helper()
	_, _ = a.Await(apitest.Context(a.t), id) // the state describes a failure better
	apitest.WantState(a.t, a.Scheduler, id, state)
	apitest.WantLines(a.t, "effects", a.effects.Take(), effects...)
}

// wantNoTimeout also catches an attempt that was retried because it had made progress.
func (a *busyApp) wantNoTimeout() {
	a.t.Helper()
	apitest.WantEqual(a.t, "attempts that timed out", a.timeouts.Load(), 0)
}

// thenPay calls prepare, and then pays the person named in the approval.
func thenPay(prepare busyHandler) busyHandler {
	return func(ctx context.Context) error {
		if err := prepare(ctx); err != nil {
			return err
		}
		who, err := busyApproval.Receive(ctx, "approval").Wait(ctx)
		if err != nil {
			return err
		}
		return apitest.ErrOf(busyPay.Step(ctx, "pay", who).Wait(ctx))
	}
}

// stepsPerEmployee executes a step of each kind for each employee, on one goroutine.
func stepsPerEmployee(staff int, kinds ...string) busyHandler {
	return func(ctx context.Context) (err error) {
		var all sync.WaitGroup
		all.Go(func() {
			for i := range staff {
				for _, kind := range kinds {
					if err = employeeStep(ctx, kind, i); err != nil {
						return
					}
				}
			}
		})
		all.Wait()
		return err
	}
}

// raceForMutex starts two goroutines per employee, which hold a mutex during their
// steps. It fixes the winner, so that a replay can have the other one.
func raceForMutex(winner, loser string) busyHandler {
	return func(ctx context.Context) error {
		for i := range smallStaff {
			var mu sync.Mutex
			var both sync.WaitGroup
			var errs [2]error
			mu.Lock()
			both.Go(func() {
				defer mu.Unlock()
				errs[0] = employeeStep(ctx, winner, i)
			})
			both.Go(func() {
				mu.Lock()
				defer mu.Unlock()
				errs[1] = employeeStep(ctx, loser, i)
			})
			both.Wait()
			if err := errors.Join(errs[:]...); err != nil {
				return err
			}
		}
		return nil
	}
}

// employeeStep executes an inline step and checks its result.
func employeeStep(ctx context.Context, kind string, employee int) error {
	name := fmt.Sprint(kind, " ", employee)
	got, err := scheduler.Step(ctx, name, func(context.Context) (string, error) { return name, nil })
	if err == nil && got != name {
		return fmt.Errorf("step %q returned %q", name, got)
	}
	return err
}
