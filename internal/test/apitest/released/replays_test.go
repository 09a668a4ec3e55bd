package released_test

import (
	"context"
	"errors"
	"fmt"
	"runtime/pprof"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

var (
	payroll = scheduler.NewJob[string]("payroll", apitest.ExactBackoff(time.Second, 1))
	pay     = scheduler.NewJob[string]("pay")
)

func (a *app) deployPayroll(handler func(context.Context) error, opts ...scheduler.Option) {
	a.t.Helper()
	a.deploy(append(opts, scheduler.WithFunc(pay, a.record), scheduler.WithFunc(payroll, func(ctx context.Context, _ string) error { return handler(ctx) }))...)
}

// payAndRest pays someone, and then waits long enough to be suspended.
func payAndRest(ctx context.Context, step, who string) error {
	if _, err := pay.Step(ctx, "pay "+step, who).Wait(ctx); err != nil {
		return err
	}
	return scheduler.Sleep(ctx, "rest "+step, 2*time.Minute)
}

func payNumbered(ctx context.Context, staff ...string) error {
	for i, who := range staff {
		if err := payAndRest(ctx, strconv.Itoa(i), who); err != nil {
			return err
		}
	}
	return nil
}

// onGoroutine returns the result of f, or gives up when ctx is done.
func onGoroutine(ctx context.Context, f func(context.Context) error) error {
	done := make(chan error, 1)
	go func() { done <- f(ctx) }()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// A small map often yields one order many times in a row, so a few equal replays prove nothing.
func TestLongReplay_StartsOverUntilItemsReturnToTheirOrder(t *testing.T) {
	type caller = func(context.Context, func(context.Context) error) error
	runCases(t, map[string]caller{
		"handler":   func(ctx context.Context, f func(context.Context) error) error { return f(ctx) },
		"goroutine": onGoroutine,
		"permanent error": func(ctx context.Context, f func(context.Context) error) error {
			if err := onGoroutine(ctx, f); err != nil {
				return scheduler.Permanent(err)
			}
			return nil
		},
		"ignored error": func(ctx context.Context, f func(context.Context) error) error {
			_ = onGoroutine(ctx, f)
			return ctx.Err()
		},
	}, func(_ *testing.T, a *app, call caller) {
		var swaps atomic.Int32
		handler := func(ctx context.Context) error {
			staff := []string{"ann", "bob"}
			if swaps.Add(-1) >= 0 {
				slices.Reverse(staff)
			}
			pay.Step(ctx, "recall", "recall", scheduler.Undo())
			pay.Step(ctx, "close", "close", scheduler.Finally())
			return call(ctx, func(ctx context.Context) error { return payNumbered(ctx, staff...) })
		}
		a.deployPayroll(func(ctx context.Context) error { return payNumbered(ctx, "ann", "bob") })
		id := a.enqueue(payroll.With(""))
		advanceTo(time.Minute)

		swaps.Store(8)
		a.deployPayroll(handler)
		a.wantSuccess(id)
		a.wantEffects("ann", "bob", "close")
	})
}

func TestReplay_StartingOverSpendsNoBudget(t *testing.T) {
	runApp(t, func(t *testing.T, a *app) {
		staff := []string{"ann", "bob", "cy", "di", "ed"}
		var executions atomic.Int32
		a.deployPayroll(func(ctx context.Context) error {
			order := slices.Clone(staff)
			if n := int(executions.Add(1)) - 1; n%8 != 0 && n/8+1 < len(order) {
				order[0], order[n/8+1] = order[n/8+1], order[0]
			}
			return payNumbered(ctx, order...)
		})

		id := a.enqueue(payroll.With(""))
		a.wantSuccess(id)
		a.wantEffects(staff...)
		r := apitest.Get(t, a.Scheduler, id)
		apitest.WantEqual(t, "failed and interrupted attempts", r.FailedAttempts+r.Interrupts, 0)
		apitest.WantEqual(t, "duration", r.Finished.Sub(r.Created).Round(time.Minute), 10*time.Minute)
	})
}

// No deploy explains the difference, since one process executed both orders.
func TestReplay_DoesNotPayTwiceIfOrderChangesWithinProcess(t *testing.T) {
	runApp(t, func(_ *testing.T, a *app) {
		var replayed atomic.Bool
		a.deployPayroll(func(ctx context.Context) error {
			if replayed.Swap(true) {
				return payNumbered(ctx, "bob", "ann")
			}
			return payNumbered(ctx, "ann", "bob")
		})
		id := a.enqueue(payroll.With(""))
		advanceTo(15 * time.Minute)
		a.wantEffects("ann")

		a.deployPayroll(func(ctx context.Context) error { return payNumbered(ctx, "ann", "bob") })
		a.wantSuccess(id)
		a.wantEffects("bob")
	})
}

func TestReplay_AcceptsInputsThatAreNotTraded(t *testing.T) {
	type inputs struct{ before, after, want string }
	runCases(t, map[string]inputs{
		"equal":                {"ann ann ann", "ann ann ann", "ann ann ann"},
		"changed":              {"ann bob cy", "Ann Bob Cy", "ann bob Cy"},
		"swapped after paying": {"ann bob cy", "bob ann cy", "ann bob cy"},
	}, func(_ *testing.T, a *app, c inputs) {
		a.deployPayroll(func(ctx context.Context) error { return payNumbered(ctx, strings.Fields(c.before)...) })
		id := a.enqueue(payroll.With(""))
		advanceTo(3 * time.Minute)
		a.deployPayroll(func(ctx context.Context) error { return payNumbered(ctx, strings.Fields(c.after)...) })
		a.wantSuccess(id)
		a.wantEffects(strings.Fields(c.want)...)
		a.wantNoProblem(payroll.Name(), id.String())
	})
}

func TestReplay_GoroutinesKeepTheirRanks(t *testing.T) {
	runApp(t, func(_ *testing.T, a *app) {
		handler := func(ctx context.Context) error {
			var rank atomic.Int32
			var all sync.WaitGroup
			errs := make([]error, 3)
			for i, who := range []string{"cy", "bob", "ann"} {
				all.Go(func() {
					if errs[i] = scheduler.Sleep(ctx, "race "+who, time.Duration(3-i)*time.Minute); errs[i] == nil {
						_, errs[i] = scheduler.Step(ctx, fmt.Sprint("prize ", rank.Add(1)), func(ctx context.Context) (bool, error) {
							return true, a.record(ctx, who)
						})
					}
				})
			}
			all.Wait()
			return errors.Join(errs...)
		}
		a.deployPayroll(handler)
		id := a.enqueue(payroll.With(""))
		advanceTo(150 * time.Second)
		a.stop()
		advanceTo(5 * time.Minute)

		a.deployPayroll(handler)
		a.wantSuccess(id)
		a.wantEffects("ann", "bob", "cy")
		a.wantNoProblem(payroll.Name())
	})
}

// longWaits last five minutes. Some suspend a handler at once, and others after a minute.
var longWaits = map[string]func(context.Context) error{
	"sleep": func(ctx context.Context) error { return scheduler.Sleep(ctx, "wait", 5*time.Minute) },
	"task step": func(ctx context.Context) error {
		return apitest.ErrOf(pay.Step(ctx, "wait", "ann", scheduler.In(5*time.Minute)).Wait(ctx))
	},
	"race": func(ctx context.Context) error {
		veto := scheduler.NewSignal[string]("veto").Receive(ctx, "veto")
		return apitest.ErrOf(scheduler.WaitAny(ctx, "wait", veto, scheduler.Timer(ctx, "limit", 5*time.Minute)))
	},
}

func TestLongSuspension_DependsOnWhoWaits(t *testing.T) {
	type waitFunc = func(context.Context) error
	for name, c := range map[string]struct {
		suspended bool
		handler   func(ctx context.Context, wait waitFunc) error
	}{
		"handler": {true, func(ctx context.Context, wait waitFunc) error { return wait(ctx) }},
		"handler with a derived context": {true, func(ctx context.Context, wait waitFunc) error {
			ctx, cancel := context.WithCancel(ctx)
			defer cancel()
			return wait(ctx)
		}},
		"handler with profiler labels": {true, func(ctx context.Context, wait waitFunc) (err error) {
			pprof.Do(ctx, pprof.Labels("team", "hr"), func(ctx context.Context) { err = wait(ctx) })
			return err
		}},
		"handler after its goroutine": {true, func(ctx context.Context, wait waitFunc) error {
			err := onGoroutine(ctx, func(ctx context.Context) error { return apitest.ErrOf(pay.Step(ctx, "first", "bob").Wait(ctx)) })
			return errors.Join(err, wait(ctx))
		}},
		"handler and a listener": {true, func(ctx context.Context, wait waitFunc) error {
			go func() { _, _ = scheduler.NewSignal[string]("note").Receive(ctx, "note").Wait(ctx) }()
			return wait(ctx)
		}},
		"handler with a deadline": {false, func(ctx context.Context, wait waitFunc) error {
			ctx, cancel := context.WithTimeout(ctx, 10*time.Minute)
			defer cancel()
			return wait(ctx)
		}},
		"handler beside a working goroutine": {false, func(ctx context.Context, wait waitFunc) error {
			done := make(chan error, 1)
			go func() { done <- work(ctx, 6*time.Minute) }()
			return errors.Join(wait(ctx), <-done)
		}},
		"goroutine": {false, onGoroutine},
		"goroutine after its handler": {false, func(ctx context.Context, wait waitFunc) error {
			return errors.Join(apitest.ErrOf(pay.Step(ctx, "first", "bob").Wait(ctx)), onGoroutine(ctx, wait))
		}},
		"timer function": {false, func(ctx context.Context, wait waitFunc) error {
			done := make(chan error, 1)
			time.AfterFunc(time.Second, func() { done <- wait(ctx) })
			return <-done
		}},
	} {
		t.Run(name, func(t *testing.T) {
			runCases(t, longWaits, func(t *testing.T, a *app, wait waitFunc) {
				var inMemory atomic.Int32
				a.deployPayroll(func(ctx context.Context) error {
					inMemory.Add(1)
					defer inMemory.Add(-1)
					err := c.handler(ctx, wait)
					if err != nil {
						t.Errorf("the handler received %v", err)
					}
					return err
				}, scheduler.WithConcurrency(1))

				id := a.enqueue(payroll.With(""))
				advanceTo(4 * time.Minute)
				apitest.WantEqual(t, "suspended", inMemory.Load() == 0, c.suspended)
				a.wantSuccess(id)
			})
		})
	}
}

func TestSuspension_SparesHandlerThatMiddlewareMoved(t *testing.T) {
	runCases(t, longWaits, func(_ *testing.T, a *app, wait func(context.Context) error) {
		a.deployPayroll(wait, scheduler.WithMiddleware(onGoroutine))
		a.wantSuccess(a.enqueue(payroll.With("")))
	})
}

func TestSuspension_HidesShutdownFromWaitingHandler(t *testing.T) {
	runCases(t, longWaits, func(t *testing.T, a *app, wait func(context.Context) error) {
		handler := func(ctx context.Context) error {
			if err := wait(ctx); err != nil {
				t.Errorf("the handler received %v", err)
			}
			return nil
		}
		a.deployPayroll(handler)
		id := a.enqueue(payroll.With(""))
		advanceTo(10 * time.Second)
		a.deployPayroll(handler)
		a.wantSuccess(id)
	})
}
