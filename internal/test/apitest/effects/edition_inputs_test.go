package effects_test

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"errors"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
	"github.com/escapement-go/scheduler/internal/test/sim"
	"github.com/escapement-go/scheduler/outbox"
	"github.com/escapement-go/scheduler/worker/remote"
)

// A wage loses its bonus in JSON.
type wage struct {
	Cents int
	bonus int
}

var (
	intactWage, lossyWage = wage{Cents: 100}, wage{Cents: 100, bonus: 5}

	payWage = scheduler.NewJob[wage]("pay wage", apitest.Untimed)
	payroll = scheduler.NewJob[wage]("payroll", apitest.Untimed, oneTry)
	audit   = scheduler.NewJob[string]("audit", apitest.Untimed)
)

// A countingTx counts the statements that it receives.
type countingTx int

func (tx *countingTx) ExecContext(context.Context, string, ...any) (sql.Result, error) {
	*tx++
	return driver.ResultNoRows, nil
}

// wantInputsFollow checks each call of c that takes an input. s is its scheduler.
func wantInputsFollow(t *testing.T, s *scheduler.Scheduler, c scheduler.Client, named bool) {
	t.Helper()
	ctx, nudge, later := t.Context(), scheduler.NewSignal[int]("nudge"), scheduler.In(time.Hour)
	calls := map[string]func(wage) error{
		"Enqueue":     func(w wage) error { return apitest.ErrOf(payWage.Enqueue(ctx, c, w, later)) },
		"EnqueueMany": func(w wage) error { return apitest.ErrOf(payWage.EnqueueMany(ctx, c, []wage{intactWage, w}, later)) },
		"SendOrStart": func(w wage) error {
			return apitest.ErrOf(nudge.SendOrStart(ctx, c, payWage.With(w, later, scheduler.Unique("one")), 1))
		},
		"schedule": func(w wage) error {
			return scheduler.SchedulesOf(c).Set(ctx, "wages", scheduler.Every(time.Hour), payWage.With(w))
		},
	}
	for name, call := range calls {
		wantRefusal(t, name+" of a lossy input", call(lossyWage), named, "export it")
	}
	apitest.WantEqual(t, "no run was stored", apitest.Live(t, s) == 0, named)
	for name, call := range calls {
		wantRefusal(t, name, call(intactWage), false, "")
	}
}

func TestInputs_FollowCallersEdition(t *testing.T) {
	handle := scheduler.WithFunc(payWage, doNothing)
	t.Run("node", func(t *testing.T) {
		inEditions(t, func(t *testing.T, named bool) {
			s := apitest.Start(t, withEdition(named, handle)...)
			wantInputsFollow(t, s, s, named)
			wantRefusal(t, "Schedule", s.Schedule(t.Context(), "s", scheduler.Every(time.Hour), payWage.With(lossyWage)), named, "export it")
			apitest.WantEqual(t, "a warning names the edition", namesEdition(t, s), !named)

			declared := scheduler.WithSchedule("s", scheduler.Every(time.Hour), payWage.With(lossyWage))
			wantRefusal(t, "WithSchedule", apitest.NewScheduler(t, withEdition(named, handle)...).Add(declared), named, "export it")
		})
	})
	t.Run("remote client", func(t *testing.T) {
		inEditions(t, func(t *testing.T, named bool) {
			s := apitest.Start(t, withEdition(!named, handle)...)
			network := sim.NewNetwork(1, sim.LinkConfig{})
			defer remotetest.Serve(t, network.Host("node"), "node:rpc", s, remote.AllowSchedules())()
			cfg := remote.Config{Addresses: []string{"passthrough:///node:rpc"}, Dial: remotetest.Dial(network.Host("client")), Edition: 2026}
			wantRefusal(t, "unknown edition", apitest.ErrOf(remote.NewClient(cfg)), true, "2027")

			cfg.Edition = map[bool]int{true: 2027}[named]
			c, err := remote.NewClient(cfg)
			apitest.NoError(t, err)
			defer c.Close()
			wantInputsFollow(t, s, c, named)
		})
	})
	t.Run("outbox", func(t *testing.T) {
		for named, box := range map[bool]*outbox.Box{false: outbox.New(outbox.SQLite), true: outbox.New(outbox.SQLite, outbox.Edition(2027))} {
			var tx countingTx
			wantRefusal(t, "lossy input", apitest.ErrOf(box.Enqueue(t.Context(), &tx, payWage.With(lossyWage))), named, "export it")
			apitest.WantEqual(t, "no row was written", tx == 0, named)
			wantRefusal(t, "intact input", apitest.ErrOf(box.Enqueue(t.Context(), &tx, payWage.With(intactWage))), false, "")
		}
		_, err := outbox.New(outbox.SQLite, outbox.Edition(2026)).Enqueue(t.Context(), new(countingTx), payWage.With(intactWage))
		wantRefusal(t, "unknown edition", err, true, "2027")
	})
}

func TestInputs_EditionExaminesAllButNoResults(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		compute := scheduler.NewTask[int, wage]("compute", apitest.Untimed)
		s := apitest.Start(t, withEdition(true, scheduler.WithFunc(payWage, doNothing),
			scheduler.WithHandler(compute, func(context.Context, int) (wage, error) { return lossyWage, nil }))...)
		for range 300 { // more than the sample has
			wantRefusal(t, "lossy input", apitest.ErrOf(payWage.Enqueue(t.Context(), s, lossyWage)), true, "export it")
		}
		apitest.Wait(t, apitest.Enqueue(t, s, compute, 1))
	})
}

// A payOffice executes payroll. The workflow has one attempt, so any error would start its cleanup.
type payOffice struct {
	fixed   atomic.Bool
	effects apitest.LineRecorder
}

func (o *payOffice) handlers(pay func(context.Context, wage) error) []scheduler.Option {
	return []scheduler.Option{
		scheduler.WithFunc(audit, func(_ context.Context, entry string) error { o.effects.Add("%s", entry); return nil }),
		scheduler.WithFunc(payWage, func(_ context.Context, w wage) error { o.effects.Add("pay %d", w.Cents); return nil }),
		scheduler.WithFunc(payroll, func(ctx context.Context, in wage) error {
			if in.Cents > 0 { // a continuation
				o.effects.Add("pay %d", in.Cents)
				return nil
			}
			if _, err := audit.Step(ctx, "reserve", "reserve").Wait(ctx); err != nil {
				return err
			}
			audit.Step(ctx, "release", "release", scheduler.Undo())
			if o.fixed.Load() {
				return pay(ctx, wage{Cents: 105})
			}
			return pay(ctx, lossyWage)
		}),
	}
}

var paymentCalls = map[string]func(context.Context, wage) error{
	"step": func(ctx context.Context, w wage) error { return apitest.ErrOf(payWage.Step(ctx, "pay", w).Wait(ctx)) },
	"unread step": func(ctx context.Context, w wage) error {
		payWage.Step(ctx, "pay", w)
		return nil
	},
	"Finally": func(ctx context.Context, w wage) error {
		payWage.Step(ctx, "pay", w, scheduler.Finally())
		return nil
	},
	"branch": func(ctx context.Context, w wage) error {
		return apitest.ErrOf(scheduler.Go(ctx, "branch", func(ctx context.Context) (scheduler.None, error) {
			return payWage.Step(ctx, "pay", w).Wait(ctx)
		}).Wait(ctx))
	},
	"Start":         func(ctx context.Context, w wage) error { return apitest.ErrOf(payWage.Start(ctx, "pay", w)) },
	"ContinueAsNew": payroll.ContinueAsNew,
}

func reportsIncompatible(s *scheduler.Scheduler) bool {
	return slices.ContainsFunc(apitest.Root.Node(s).Health().Problems, func(p health.Problem) bool { return p.Kind == "workflow_incompatible" })
}

func TestLongWorkflow_RefusedInputWaitsForFix(t *testing.T) {
	for name, pay := range paymentCalls {
		for _, host := range []string{"node", "remote worker"} {
			t.Run(name+"/"+host, func(t *testing.T) {
				inEditions(t, func(t *testing.T, named bool) {
					var o payOffice
					var s *scheduler.Scheduler
					if opts := withEdition(named, o.handlers(pay)...); host == "node" {
						s = apitest.Start(t, opts...)
					} else {
						s = apitest.Start(t, withEdition(!named)...)
						remotetest.StartWorker(t, s, opts...)
					}
					id := apitest.Enqueue(t, s, payroll, wage{}).ID()
					time.Sleep(2 * time.Minute)
					if !named {
						apitest.WantLines(t, "effects", o.effects.Take(), "reserve", "pay 100")
						return
					}

					apitest.WantLines(t, "effects before the fix", o.effects.Take(), "reserve")
					apitest.WantEqual(t, "reported", reportsIncompatible(s), true)

					o.fixed.Store(true)
					time.Sleep(10 * time.Minute)
					apitest.WantLines(t, "effects after the fix", o.effects.Take(), "pay 105")
					apitest.WantState(t, s, id, scheduler.Succeeded)
				})
			})
		}
	}
}

func TestWorkflow_CanceledAfterRefusalRunsEarlierCleanup(t *testing.T) {
	for name, pay := range paymentCalls {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var o payOffice
				s := apitest.Start(t, withEdition(true, o.handlers(pay)...)...)
				id := apitest.Enqueue(t, s, payroll, wage{}).ID()
				time.Sleep(time.Minute)
				apitest.NoError(t, s.Cancel(t.Context(), id))
				time.Sleep(time.Minute)
				apitest.WantLines(t, "effects", o.effects.Take(), "reserve", "release")
			})
		})
	}
}

// A payment must not start before its Undo is stored, or a cancellation would not reverse it.
func TestWorkflow_RefusalStartsNoStepWithoutItsUndo(t *testing.T) {
	for _, refused := range []string{"Undo", "step before the Undo"} {
		for _, ending := range []string{"canceled", "fixed"} {
			t.Run(refused+"/"+ending, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					var o payOffice
					hire := scheduler.NewJob[int]("hire", apitest.Untimed, oneTry)
					s := apitest.Start(t, withEdition(true, append(o.handlers(nil), scheduler.WithFunc(hire, func(ctx context.Context, _ int) error {
						inputs := map[string]wage{}
						if !o.fixed.Load() {
							inputs[refused] = lossyWage
						}
						paid := payWage.Step(ctx, "advance", intactWage)
						booked := payWage.Step(ctx, "book", inputs["step before the Undo"], scheduler.Needs(paid))
						payWage.Step(ctx, "reverse", inputs["Undo"], scheduler.Needs(paid), scheduler.Undo())
						return apitest.ErrOf(booked.Wait(ctx))
					}))...)...)
					id := apitest.Enqueue(t, s, hire, 1).ID()
					time.Sleep(2 * time.Minute)
					apitest.WantLines(t, "effects while refused", o.effects.Take())
					apitest.WantEqual(t, "reported", reportsIncompatible(s), true)

					if ending == "canceled" {
						apitest.NoError(t, s.Cancel(t.Context(), id))
						time.Sleep(time.Minute)
						apitest.WantLines(t, "effects", o.effects.Take())
						apitest.WantState(t, s, id, scheduler.Canceled)
						return
					}
					o.fixed.Store(true)
					time.Sleep(10 * time.Minute)
					apitest.WantLines(t, "effects", o.effects.Take(), "pay 100", "pay 0")
					apitest.WantState(t, s, id, scheduler.Succeeded)
				})
			})
		}
	}
}

func TestWorkflow_RefusalKeepsInlineStepInProgress(t *testing.T) {
	starters := map[string]func(context.Context, func(context.Context) (int, error)) (wait func() error){
		"branch": func(ctx context.Context, f func(context.Context) (int, error)) func() error {
			branch := scheduler.Go(ctx, "branch", f)
			return func() error { return apitest.ErrOf(branch.Wait(ctx)) }
		},
		"goroutine": func(ctx context.Context, f func(context.Context) (int, error)) func() error {
			done := make(chan error, 1)
			go func() { done <- apitest.ErrOf(f(ctx)) }()
			return func() error { return <-done }
		},
	}
	for name, start := range starters {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var o payOffice
				s := apitest.Start(t, withEdition(true, o.handlers(func(ctx context.Context, w wage) error {
					wait := start(ctx, func(ctx context.Context) (int, error) {
						return scheduler.Step(ctx, "transfer", func(context.Context) (int, error) {
							o.effects.Add("transfer")
							time.Sleep(3 * time.Second)
							return 1, nil
						})
					})
					if err := scheduler.Sleep(ctx, "delay", time.Second); err != nil {
						return err
					}
					return errors.Join(apitest.ErrOf(payWage.Step(ctx, "pay", w).Wait(ctx)), wait())
				})...)...)
				id := apitest.Enqueue(t, s, payroll, wage{}).ID()
				time.Sleep(2 * time.Minute)
				o.fixed.Store(true)
				time.Sleep(10 * time.Minute)
				apitest.WantLines(t, "effects", o.effects.Take(), "reserve", "transfer", "pay 105")
				apitest.WantState(t, s, id, scheduler.Succeeded)
			})
		})
	}
}

func TestWorkflow_CleanupOfCanceledAttemptIsNotRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var o payOffice
		s := apitest.Start(t, withEdition(true, o.handlers(func(ctx context.Context, w wage) error {
			_, err := scheduler.Step(ctx, "transfer", func(ctx context.Context) (int, error) { <-ctx.Done(); return 1, nil })
			payWage.Step(ctx, "reverse", w, scheduler.Undo())
			return err
		})...)...)
		id := apitest.Enqueue(t, s, payroll, wage{}).ID()
		time.Sleep(time.Second)
		apitest.NoError(t, s.Cancel(t.Context(), id))
		time.Sleep(time.Minute)
		apitest.WantLines(t, "effects", o.effects.Take(), "reserve", "pay 100", "release")
	})
}

func TestContinueAsNew_RefusalFailsRunWithoutSteps(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, withEdition(true, scheduler.WithFunc(payWage, func(ctx context.Context, _ wage) error {
			return payWage.ContinueAsNew(ctx, lossyWage)
		}))...)
		id := apitest.Enqueue(t, s, payWage, intactWage).ID()
		time.Sleep(time.Minute)
		apitest.WantState(t, s, id, scheduler.Failed)
	})
}

// The first release records a lossy step, which the second replays. The second rejects another
// lossy step, which the third accepts.
func TestEdition_IsAddedAndRemovedWithWorkInFlight(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var o payOffice
		handlers := o.handlers(func(ctx context.Context, w wage) error {
			for _, day := range []string{"first", "second", "third"} {
				if _, err := payWage.Step(ctx, day, wage{Cents: len(day), bonus: w.bonus}).Wait(ctx); err != nil {
					return err
				}
				if err := scheduler.Sleep(ctx, "after "+day, time.Hour); err != nil {
					return err
				}
			}
			return nil
		})
		release := func(dir string, named bool, d time.Duration) []string {
			s := startIn(t, dir, named, handlers...)
			time.Sleep(d)
			apitest.Shutdown(t, s)
			return o.effects.Take()
		}

		dir := t.TempDir()
		s := startIn(t, dir, false, handlers...)
		id := apitest.Enqueue(t, s, payroll, wage{}).ID()
		apitest.Enqueue(t, s, payWage, lossyWage, scheduler.In(65*time.Minute))
		time.Sleep(time.Minute)
		apitest.Shutdown(t, s)
		apitest.WantLines(t, "before the edition", o.effects.Take(), "reserve", "pay 5")

		apitest.WantLines(t, "with the edition", release(dir, true, 70*time.Minute), "pay 100")
		apitest.WantLines(t, "after the edition", release(dir, false, 4*time.Hour), "pay 6", "pay 5")
		apitest.WantState(t, startIn(t, dir, true, handlers...), id, scheduler.Succeeded)
	})
}
