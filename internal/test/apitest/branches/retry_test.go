package branches_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestInlineError_ReturnedAtOnceIsRetried(t *testing.T) {
	for _, inHandler := range []bool{false, true} {
		run(t, func(ctx context.Context, f *fixture) (string, error) {
			sibling := spawn(ctx, "sibling", func(ctx context.Context) error {
				return errors.Join(f.inline(ctx, "same time", time.Second), f.inline(ctx, "later", time.Minute), perform(ctx, "task"))
			})
			charge := func(ctx context.Context) error { return f.inline(ctx, "charge", time.Second) }
			if !inHandler {
				return "", join(ctx, sibling, spawn(ctx, "billing", charge))
			}
			if err := charge(ctx); err != nil {
				return "", err
			}
			return "", join(ctx, sibling)
		}, func(f *fixture) {
			f.failTimes("charge", 2)
			f.start(time.Hour)
			f.wantResult("")
			f.wantEffects("charge", "charge!", "charge!", "later", "same time", "task")
		})
	}
}

func TestInlineError_ReachesWaitOnceFinal(t *testing.T) {
	for name, c := range map[string]struct {
		react func(context.Context, error) error
		want  []string
	}{
		"last attempt": {func(_ context.Context, err error) error { return err }, []string{"card!", "card!", "card!", "wallet"}},
		"permanent":    {func(_ context.Context, err error) error { return scheduler.Permanent(err) }, []string{"card!", "wallet"}},
		"moved past":   {func(ctx context.Context, err error) error { return errors.Join(err, perform(ctx, "log")) }, []string{"card!", "log", "wallet"}},
	} {
		t.Run(name, func(t *testing.T) {
			run(t, func(ctx context.Context, f *fixture) (string, error) {
				err := join(ctx, spawn(ctx, "card", func(ctx context.Context) error { return c.react(ctx, f.inline(ctx, "card", 0)) }))
				return fmt.Sprint(errors.Is(err, errRefused)), perform(ctx, "wallet", scheduler.In(5*time.Minute))
			}, func(f *fixture) {
				f.failTimes("card", 100)
				f.start(time.Hour, apitest.ExactBackoff(time.Second, 3))
				f.wantResult("true")
				f.wantEffects(c.want...)
			})
		})
	}
}

// staggered performs three effects in branches, a minute apart. The last comes first in WaitAll.
func staggered(ctx context.Context, _ *fixture) (string, error) {
	return "", each(ctx, func(ctx context.Context, name string) error {
		return errors.Join(scheduler.Sleep(ctx, "before "+name, minutes(name)), perform(ctx, name))
	}, "3", "2", "1")
}

func TestRetryNow_RepeatsEveryFailedBranch(t *testing.T) {
	for _, opts := range [][]scheduler.RunOption{nil, {scheduler.PauseOnFailure(24 * time.Hour)}} {
		run(t, staggered, func(f *fixture) {
			f.failTimes("1", 1)
			f.failTimes("2", 1)
			f.start(time.Hour, opts...)
			f.wantEffects("1!", "2!", "3")
			f.retry()
			f.wantResult("")
			f.wantEffects("1", "2")
		})
	}
}

func TestResolve_ContinuesFailedBranch(t *testing.T) {
	run(t, staggered, func(f *fixture) {
		f.failTimes("1", 1)
		f.start(time.Hour)
		apitest.NoError(f.t, apitest.ErrOf(f.Resolve(f.t.Context(), apitest.Steps(f.t, f.Scheduler.Scheduler, f.id)["1"].ID, "by hand")))
		f.retry()
		f.wantResult("")
		f.wantEffects("1!", "2", "3")
	})
}

func TestRetryNow_KeepsHandledBranchFailure(t *testing.T) {
	run(t, func(ctx context.Context, _ *fixture) (string, error) {
		if join(ctx, spawn(ctx, "card", func(ctx context.Context) error { return perform(ctx, "card") })) == nil {
			return "card", nil
		}
		return "wallet", errors.Join(perform(ctx, "wallet"), perform(ctx, "ship"))
	}, func(f *fixture) {
		f.failTimes("card", 1)
		f.failTimes("ship", 1)
		f.start(time.Minute)
		f.retry()
		f.wantResult("wallet")
		f.wantEffects("card!", "ship", "ship!", "wallet")
	})
}

func TestRetryNow_RepeatsInlineStepThatFailureCanceled(t *testing.T) {
	run(t, func(ctx context.Context, f *fixture) (string, error) {
		upload := spawn(ctx, "upload", func(ctx context.Context) error {
			return apitest.ErrOf(scheduler.Step(ctx, "upload", func(ctx context.Context) (int, error) {
				time.Sleep(time.Minute)
				return 0, ctx.Err()
			}))
		})
		if err := perform(ctx, "check"); err != nil {
			_, _ = upload.Cancel(ctx), join(ctx, upload)
			return "", err
		}
		return "", join(ctx, upload)
	}, func(f *fixture) {
		f.failTimes("check", 1)
		f.start(time.Hour)
		f.retry()
		f.wantResult("")
	})
}

// A shared variable may have told the later branches of the failure.
func TestStrictRetry_NeedsConfirmationAfterLaterSteps(t *testing.T) {
	run(t, staggered, func(f *fixture) {
		f.failTimes("1", 1)
		f.start(time.Hour, scheduler.StrictRetry())
		apitest.WantErr(f.t, "RetryNow", f.RetryNow(f.t.Context(), f.id), scheduler.ErrConflict)
		apitest.NoError(f.t, f.RetrySteps(f.t.Context(), f.id, apitest.Steps(f.t, f.Scheduler.Scheduler, f.id)["1"].ID))
		f.Advance(time.Minute)
		f.wantResult("")
		f.wantEffects("1", "1!", "2", "3")
	})
}

func TestStrictRetry_ReopensRaceOfFailedBranch(t *testing.T) {
	run(t, func(ctx context.Context, _ *fixture) (string, error) {
		b := spawn(ctx, "pay", func(ctx context.Context) error { return perform(ctx, "pay") })
		winner, err := scheduler.WaitAny(ctx, "race", message.Next(ctx), b)
		return fmt.Sprint(winner), errors.Join(err, join(ctx, b))
	}, func(f *fixture) {
		f.failTimes("pay", 1)
		f.start(time.Minute, scheduler.StrictRetry())
		f.retry()
		f.wantResult("1")
	})
}

func TestRetryNow_RepeatedLockKeepsOrder(t *testing.T) {
	for _, awaitsLock := range []bool{false, true} {
		run(t, func(ctx context.Context, _ *fixture) (seen string, err error) {
			err = each(ctx, func(ctx context.Context, name string) (err error) {
				defer func() { seen += name }()
				if name == "b" {
					return scheduler.Sleep(ctx, name, 10*time.Minute)
				}
				lock := effect.Step(ctx, "lock", "lock", scheduler.KeepDependents(), scheduler.In(5*time.Minute))
				effect.Step(ctx, "unlock", "unlock", scheduler.Finally(), scheduler.Needs(lock))
				if awaitsLock {
					_, err = lock.Wait(ctx)
				}
				return errors.Join(err, perform(ctx, "pay", scheduler.Needs(lock)))
			}, "a", "b")
			return seen, errors.Join(err, perform(ctx, "ship"))
		}, func(f *fixture) {
			f.failTimes("ship", 1)
			f.start(time.Hour)
			f.wantEffects("lock", "pay", "ship!", "unlock")
			f.retry()
			f.wantResult("ab")
			f.wantEffects("lock", "ship", "unlock")
		})
	}
}

func TestRetryNow_RestartedChildKeepsWinningBranch(t *testing.T) {
	child := scheduler.NewTask[int, int]("child")
	var f *fixture
	run(t, func(ctx context.Context, _ *fixture) (string, error) {
		lock := effect.Step(ctx, "lock", "lock")
		effect.Step(ctx, "unlock", "unlock", scheduler.Finally(), scheduler.Needs(lock))
		winner, err := child.Step(ctx, "child", 0, scheduler.Needs(lock)).Wait(ctx)
		return fmt.Sprint(winner), errors.Join(err, perform(ctx, "ship"))
	}, func(started *fixture) {
		f = started
		f.failTimes("ship", 1)
		f.start(time.Hour)
		f.deployed.Store(true)
		f.retry()
		f.wantResult("1")
		f.wantEffects("lock", "lock", "quote", "quote", "ship", "ship!", "unlock", "unlock")
	}, scheduler.WithHandler(child, func(ctx context.Context, _ int) (int, error) {
		delay := time.Minute
		if f.deployed.Load() {
			delay = 9 * time.Minute
		}
		a := sleeper(ctx, "a", 5*time.Minute)
		b := spawn(ctx, "b", func(ctx context.Context) error { return f.inline(ctx, "quote", delay) })
		winner, err := scheduler.WaitAny(ctx, "race", a, b)
		return winner, errors.Join(err, join(ctx, a, b))
	}))
}

func TestInlineError_InsideInlineStepIsRetried(t *testing.T) {
	run(t, func(ctx context.Context, f *fixture) (string, error) {
		return "", each(ctx, func(ctx context.Context, name string) error {
			return apitest.ErrOf(scheduler.Step(ctx, "around "+name, func(ctx context.Context) (int, error) {
				return 0, f.inline(ctx, name, time.Second)
			}))
		}, "a", "b", "c")
	}, func(f *fixture) {
		f.failTimes("a", 1)
		f.failTimes("b", 1)
		f.start(time.Hour)
		f.wantResult("")
		f.wantEffects("a", "a!", "b", "b!", "c")
	})
}

func TestInlineError_HandledInsideInlineStepIsKept(t *testing.T) {
	run(t, func(ctx context.Context, f *fixture) (string, error) {
		spawn(ctx, "b", nothing)
		return "", inStep(ctx, func(ctx context.Context) error {
			if f.inline(ctx, "card", 0) == nil {
				return nil
			}
			return f.inline(ctx, "wallet", 0)
		})
	}, func(f *fixture) {
		f.failTimes("card", 1)
		f.failTimes("wallet", 1)
		f.start(time.Hour)
		f.wantResult("")
		f.wantEffects("card!", "wallet", "wallet!")
	})
}

func TestRetryNow_ContinuesBranchesThatFailureCanceled(t *testing.T) {
	for _, opts := range [][]scheduler.RunOption{nil, {scheduler.PauseOnFailure(24 * time.Hour)}, {scheduler.StrictRetry()}} {
		run(t, func(ctx context.Context, _ *fixture) (string, error) {
			group, cancel := context.WithCancel(ctx)
			defer cancel()
			task := spawn(group, "task", func(ctx context.Context) error { return perform(ctx, "slow", scheduler.In(10*time.Minute)) })
			timer := sleeper(group, "timer", 10*time.Minute)
			signal := spawn(group, "signal", func(ctx context.Context) error { return apitest.ErrOf(message.Next(ctx).Wait(ctx)) })
			err := perform(ctx, "check")
			if err != nil {
				cancel()
			}
			return "", errors.Join(err, join(ctx, task), join(ctx, timer), join(ctx, signal))
		}, func(f *fixture) {
			f.failTimes("check", 1)
			f.start(time.Hour, opts...)
			f.retry()
			f.send("a")
			f.Advance(time.Hour)
			f.wantResult("")
			f.wantEffects("check", "check!", "slow")
		})
	}
}

func TestInlineError_IsRetriedWhileInlineStepWaitsForSignal(t *testing.T) {
	for _, handlerAsks := range []bool{false, true} {
		run(t, func(ctx context.Context, f *fixture) (string, error) {
			answer := scheduler.Go(ctx, "answer", func(ctx context.Context) (string, error) {
				return scheduler.Step(ctx, "read", func(ctx context.Context) (string, error) {
					value, _ := message.Receive(ctx, "answer").Wait(ctx)
					return value, nil
				})
			})
			ask := func(ctx context.Context) error { return f.inline(ctx, "ask", time.Second) }
			if !handlerAsks {
				spawn(ctx, "ask", ask)
			} else if err := ask(ctx); err != nil {
				return "", err
			}
			return answer.Wait(ctx)
		}, func(f *fixture) {
			f.failTimes("ask", 1)
			f.start(5 * time.Minute)
			f.wantEffects("ask", "ask!")
			f.send("yes")
			f.Advance(time.Minute)
			f.wantResult("yes")
		})
	}
}

func TestRetryNow_RepeatsFailureInsideInlineStep(t *testing.T) {
	run(t, func(ctx context.Context, f *fixture) (string, error) {
		return "", join(ctx, spawn(ctx, "b", func(ctx context.Context) error {
			return inStep(ctx, func(ctx context.Context) error { return f.inline(ctx, "pay", 0) })
		}))
	}, func(f *fixture) {
		f.failTimes("pay", 2)
		f.start(time.Hour, apitest.ExactBackoff(time.Second, 2))
		f.wantError("refused")
		f.retry()
		f.wantResult("")
		f.wantEffects("pay", "pay!", "pay!")
	})
}

// The context identifies the enclosing step, which decides whether a nested error is stored.
func TestStep_NestedWithOuterContextIsRefused(t *testing.T) {
	for _, ofHandler := range []bool{false, true} {
		run(t, func(handlerCtx context.Context, f *fixture) (string, error) {
			return "", each(handlerCtx, func(ctx context.Context, name string) error {
				outer := ctx
				if ofHandler {
					outer = handlerCtx
				}
				return apitest.ErrOf(scheduler.Step(ctx, "around "+name, func(context.Context) (int, error) {
					time.Sleep(minutes(name) / 60)
					return 0, f.inline(outer, name, 5*time.Second)
				}))
			}, "1", "2", "3")
		}, func(f *fixture) {
			f.failTimes("1", 1)
			f.start(time.Minute)
			f.wantError("the context that its function received")
			f.wantEffects()
			apitest.WantLines(f.t, "problems", problemKinds(f.t, f.Scheduler.Scheduler), "workflow_misuse")
		})
	}
}
