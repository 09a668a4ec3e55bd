package replay_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// runStrictly is like run, with StrictRetry.
func (f *fixture) runStrictly(h handlerFunc, opts ...scheduler.Option) {
	f.serve(h, opts...)
	f.id = apitest.Enqueue(f.t, f.s, parent, "", scheduler.StrictRetry()).ID()
	time.Sleep(time.Second)
}

// wantRefusal waits for the run to fail, repairs all effects, and checks that RetryNow and
// its plan name exactly the given steps.
func (f *fixture) wantRefusal(steps ...string) {
	f.t.Helper()
	f.wantState(scheduler.Failed)
	f.failSteps()
	plan, err := f.plan(), f.s.RetryNow(f.t.Context(), f.id)
	if !errors.Is(err, scheduler.ErrConflict) || plan.Refusal == "" || !strings.HasSuffix(err.Error(), plan.Refusal) || plan.NeedsConfirmation() {
		f.t.Fatalf("RetryNow = %v with the plan %+v, want ErrConflict from both", err, plan)
	}
	var blocking []string
	for _, s := range plan.Steps {
		if s.Blocking {
			blocking = append(blocking, s.Step)
		}
	}
	if fmt.Sprint(blocking) != fmt.Sprint(steps) || !strings.Contains(err.Error(), fmt.Sprintf("%q", steps[0])) {
		f.t.Errorf("RetryNow = %v, blocked by %q, want %q", err, blocking, steps)
	}
}

func TestStrictRetry_DoesNotRepeatWhatFinallyReads(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		f.failSteps("ship")
		f.runStrictly(chargeWithReceipt())
		f.wantRefusal("receipt")
		f.retrySteps("ship")
		f.wantResult("ship")
		f.wantEffects("card", "card", "ship") // the receipt's effect is its input
	})
}

func TestLongStrictRetry_RefusesAfterReaction(t *testing.T) {
	for name, refund := range map[string]func(context.Context, *fixture){
		"task":   func(ctx context.Context, _ *fixture) { _, _ = step(ctx, "refund") },
		"inline": func(ctx context.Context, f *fixture) { _, _ = f.inline(ctx, "refund") },
		"after a sleep": func(ctx context.Context, _ *fixture) {
			_ = scheduler.Sleep(ctx, "grace", long)
			_, _ = step(ctx, "refund")
		},
	} {
		for _, shipping := range []string{"task", "inline", "skipped", "child"} {
			t.Run(name+"/"+shipping, func(t *testing.T) {
				onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
					saga := func(ctx context.Context, _ string) (out string, err error) {
						_, _ = step(ctx, "debit")
						switch shipping {
						case "inline":
							out, err = f.inline(ctx, "ship")
						case "skipped":
							out, err = effect.From(ctx, "deliver", effect.Step(ctx, "ship", "ship")).Wait(ctx)
						default:
							out, err = step(ctx, "ship")
						}
						if err != nil {
							refund(ctx, f)
						}
						return out, err
					}
					f.failSteps("ship")
					f.runStrictly(func(ctx context.Context, _ string) (string, error) {
						if shipping == "child" {
							return child.Step(ctx, "order", "").Wait(ctx)
						}
						return saga(ctx, "")
					}, scheduler.WithHandler(child, saga))
					f.wantRefusal("refund")
					f.wantEffects("debit", "refund")
				})
			})
		}
	}
}

// Neither a fallback for another failure nor work that was already declared is a reaction.
func TestStrictRetry_AcceptsUnrelatedSteps(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		f.failSteps("card", "ship")
		f.runStrictly(func(ctx context.Context, _ string) (string, error) {
			if _, err := step(ctx, "card"); err != nil {
				_, _ = step(ctx, "wallet")
			}
			shipped := effect.Step(ctx, "ship", "ship")
			_ = scheduler.Sleep(ctx, "pack", long)
			booked := effect.Step(ctx, "book", "book", scheduler.In(long))
			out, err := shipped.Wait(ctx)
			_, bookErr := booked.Wait(ctx)
			return out, errors.Join(err, bookErr)
		})
		f.retry(scheduler.Failed, "ship")
		f.retry(scheduler.Failed)
		f.wantResult("ship")
		f.wantEffects("wallet", "book", "ship")
	})
}

func TestStrictRetry_RefusesAfterCleanup(t *testing.T) {
	for name, cleanup := range map[string]func(scheduler.Future[string]) []scheduler.StepOption{
		"Finally": func(dir scheduler.Future[string]) []scheduler.StepOption {
			return []scheduler.StepOption{scheduler.Finally(), scheduler.Needs(dir)}
		},
		"Finally without needs": func(scheduler.Future[string]) []scheduler.StepOption {
			return []scheduler.StepOption{scheduler.Finally()}
		},
		"Undo": func(scheduler.Future[string]) []scheduler.StepOption { return []scheduler.StepOption{scheduler.Undo()} },
	} {
		t.Run(name, func(t *testing.T) {
			onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
				f.failSteps("read")
				f.runStrictly(func(ctx context.Context, _ string) (string, error) {
					dir := effect.Step(ctx, "create", "create")
					effect.Step(ctx, "remove", "remove", cleanup(dir)...)
					_, _ = dir.Wait(ctx)
					_, _ = step(ctx, "fill")
					return step(ctx, "read")
				})
				f.wantRefusal("remove")
				f.wantEffects("create", "fill", "remove")
			})
		})
	}
}

func TestStrictRetry_NamesAdoptedUndo(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		f.failSteps("ship")
		f.runStrictly(func(ctx context.Context, _ string) (string, error) {
			_, _ = child.Step(ctx, "payment", "", scheduler.UndoWithParent()).Wait(ctx)
			return step(ctx, "ship")
		}, scheduler.WithHandler(child, func(ctx context.Context, _ string) (string, error) {
			effect.Step(ctx, "refund", "refund", scheduler.Undo())
			return step(ctx, "card")
		}))
		f.wantRefusal("refund")
		if err := f.s.RetrySteps(t.Context(), f.id, f.planned("ship").Run); !errors.Is(err, scheduler.ErrConflict) {
			t.Errorf("RetrySteps = %v, want ErrConflict", err)
		}
	})
}

// A cleanup step that never started does not stand in the way, and still runs at the end.
func TestStrictRetry_RunsSkippedCleanup(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		f.failSteps("lock")
		f.runStrictly(func(ctx context.Context, _ string) (string, error) {
			return effect.Step(ctx, "ship", "ship", lock(ctx)).Wait(ctx)
		})
		f.retry(scheduler.Failed)
		f.wantResult("ship")
		f.wantEffects("lock", "ship", "unlock")
	})
}

// The child generates its payment ID, so a restart would pay again.
func TestLongStrictRetry_NeverRestartsChild(t *testing.T) {
	for _, failing := range []string{"book", "ship"} {
		for _, strict := range []string{"parent", "child"} {
			t.Run(failing+"/"+strict, func(t *testing.T) {
				onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
					var ids atomic.Int32
					order := func(ctx context.Context, _ string) (string, error) {
						locked := scheduler.Needs(effect.Step(ctx, "lock", "lock"))
						effect.Step(ctx, "unlock", "unlock", locked, scheduler.Finally())
						opts := []scheduler.StepOption{locked}
						if strict == "child" {
							opts = append(opts, scheduler.StrictRetry())
						}
						if _, err := child.Step(ctx, "payment", "", opts...).Wait(ctx); err != nil {
							return "", err
						}
						return step(ctx, "ship")
					}
					payment := scheduler.WithHandler(child, func(ctx context.Context, _ string) (string, error) {
						id, _ := scheduler.Step(ctx, "id", func(context.Context) (int32, error) { return ids.Add(1), nil })
						_, _ = effect.Step(ctx, "pay", fmt.Sprint("pay", id)).Wait(ctx)
						return step(ctx, "book")
					})

					f.failSteps(failing)
					if strict == "parent" {
						f.runStrictly(order, payment)
						f.wantRefusal("unlock")
						f.retrySteps(failing)
					} else {
						f.run(order, payment)
						f.retry(scheduler.Failed)
					}
					f.wantResult("ship")
					f.ignoreEffects("lock", "unlock")
					f.wantEffects("pay1", "book", "ship")
				})
			})
		}
	}
}

func TestStrictRetry_RefusesRestartByAncestor(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		f.failSteps("ship")
		f.runUnderLock(1, func(ctx context.Context) (string, error) {
			return pay(ctx, "card", scheduler.StrictRetry()).Wait(ctx)
		})
		f.wantRefusal("card")
	})
}

// Each step would end five minutes after the start, had the workflow not been canceled.
func TestLongStrictRetry_KeepsDeadlines(t *testing.T) {
	const limit = 5 * time.Minute
	hang := scheduler.NewTask[string, string]("hang")
	for name, wait := range map[string]func(context.Context) error{
		"timer": func(ctx context.Context) error { return scheduler.Sleep(ctx, "step", limit) },
		"delay": func(ctx context.Context) error {
			_, err := effect.Step(ctx, "step", "", scheduler.In(limit)).Wait(ctx)
			return err
		},
		"signal": func(ctx context.Context) error {
			_, err := reply.Receive(ctx, "step", scheduler.ExpireAfter(limit)).Wait(ctx)
			return err
		},
		"task": func(ctx context.Context) error {
			_, err := hang.Step(ctx, "step", "", scheduler.TotalTimeout(limit)).Wait(ctx)
			return err
		},
		"child": func(ctx context.Context) error {
			_, err := child.Step(ctx, "step", "", scheduler.TotalTimeout(limit)).Wait(ctx)
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
				f.runStrictly(func(ctx context.Context, _ string) (string, error) {
					_ = wait(ctx)
					return "", nil
				}, scheduler.WithHandler(hang, func(ctx context.Context, _ string) (string, error) {
					<-ctx.Done()
					return "", ctx.Err()
				}), scheduler.WithHandler(child, func(ctx context.Context, _ string) (string, error) {
					return reply.Next(ctx).Wait(ctx)
				}))
				for range 2 {
					time.Sleep(time.Minute)
					f.must(f.s.Cancel(t.Context(), f.id))
					time.Sleep(30 * time.Second)
					f.retry(scheduler.Canceled)
				}
				run := f.wantState(scheduler.Succeeded)
				if took := run.Finished.Sub(run.Created).Round(5 * time.Second); took != limit {
					t.Errorf("the workflow took %v, want %v", took, limit)
				}
			})
		})
	}
}

func TestStrictRetry_RenewsDeadlineThatEndedStep(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		f.runStrictly(func(ctx context.Context, _ string) (string, error) {
			return reply.Receive(ctx, "approval", scheduler.ExpireAfter(time.Minute)).Wait(ctx)
		})
		f.retry(scheduler.Failed)
		time.Sleep(30 * time.Second)
		f.send("late")
		f.wantResult("late")
	})
}

// The deadline passes while the workflow is canceled. It ends the step once, and then starts over.
func TestStrictRetry_DoesNotStartStepAfterItsDeadline(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		f.runStrictly(func(ctx context.Context, _ string) (string, error) {
			return effect.Step(ctx, "ship", "ship", scheduler.In(10*time.Second), scheduler.TotalTimeout(time.Minute)).Wait(ctx)
		})
		f.must(f.s.Cancel(t.Context(), f.id))
		time.Sleep(2 * time.Minute)
		f.retry(scheduler.Canceled)
		f.wantState(scheduler.Failed)
		f.wantEffects()
		f.retry(scheduler.Failed)
		f.wantResult("ship")
	})
}

func TestLongStrictRetry_KeepsSignalAddress(t *testing.T) {
	for _, when := range []string{"before the failure", "after the retry"} {
		for _, where := range []string{"parent", "child"} {
			t.Run(when+"/"+where, func(t *testing.T) {
				onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
					var address atomic.Value
					approval := func(ctx context.Context, _ string) (string, error) {
						reply.Receive(ctx, "other approver")
						approved := reply.Receive(ctx, "approval", scheduler.Needs(effect.Step(ctx, "test", "test", scheduler.In(long))))
						address.CompareAndSwap(nil, approved.ID())
						return approved.Wait(ctx)
					}
					f.onDisk()
					f.runStrictly(func(ctx context.Context, _ string) (string, error) {
						if where == "child" {
							return child.Step(ctx, "review", "").Wait(ctx)
						}
						return approval(ctx, "")
					}, scheduler.WithHandler(child, approval))

					send := func() error { return reply.Send(t.Context(), f.client, address.Load().(scheduler.RunID), "yes") }
					if when == "before the failure" {
						f.must(send())
					}
					for range 2 {
						time.Sleep(time.Second)
						f.must(f.s.Cancel(t.Context(), f.id))
						f.wantState(scheduler.Canceled)
						f.restart()
						f.retry(scheduler.Canceled)
					}
					if when == "after the retry" {
						f.must(send())
					}
					f.wantResult("yes")
					if err := send(); !errors.Is(err, scheduler.ErrConflict) {
						t.Errorf("second Send = %v, want ErrConflict", err)
					}
				})
			})
		}
	}
}

// The step wins the race by failing, and hangs when it continues.
func TestStrictRetry_ReopensRaceOfFailedWinner(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		var calls atomic.Int32
		f.runStrictly(func(ctx context.Context, _ string) (string, error) {
			call := bank.Step(ctx, "call", "")
			if first, err := scheduler.WaitAny(ctx, "race", call, scheduler.Timer(ctx, "timeout", 5*time.Minute)); first != 0 {
				_ = f.s.Cancel(ctx, call.ID())
				return "timeout", err
			}
			return call.Wait(ctx)
		}, scheduler.WithHandler(bank, func(ctx context.Context, _ string) (string, error) {
			if calls.Add(1) > 2 {
				<-ctx.Done()
			}
			return "", scheduler.Permanent(errBroken)
		}))
		f.retry(scheduler.Failed)
		f.retry(scheduler.Failed)
		f.wantResult("timeout")
	})
}

// The timer succeeded, so the plan shows that a retry cannot change the outcome.
func TestStrictRetry_KeepsRaceThatTimerWon(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		f.runStrictly(func(ctx context.Context, _ string) (string, error) {
			first, err := scheduler.WaitAny(ctx, "race", reply.Receive(ctx, "approval"), scheduler.Timer(ctx, "timeout", time.Minute))
			if first == 1 {
				err = scheduler.Permanent(errBroken)
			}
			return "", err
		})
		f.wantState(scheduler.Failed)
		f.wantPlan("approval resume interrupted", "timeout keep succeeded")
		f.retry(scheduler.Failed)
		f.wantState(scheduler.Failed)
	})
}

func TestStrictRetry_ContinuesPausedWorkflow(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		f.failSteps("ship")
		f.serve(chargeWithReceipt())
		f.id = apitest.Enqueue(t, f.s, parent, "", scheduler.StrictRetry(), scheduler.PauseOnFailure(time.Hour)).ID()
		for _, stillBroken := range []string{"ship", ""} {
			time.Sleep(time.Minute)
			f.wantPlan("card keep succeeded", "receipt keep unfinished", "ship resume failed")
			f.failSteps(stillBroken)
			f.must(f.s.RetryNow(t.Context(), f.id))
		}
		f.wantResult("ship")
		f.wantEffects("card", "ship", "card")
	})
}

func TestStrictRetry_AppliesInScheduleFile(t *testing.T) {
	const file = `
schedules:
  - id: order
    cron: "0 9 * * *"
    strict_retry: true
    steps:
      - {name: card, task: effect, input: card}
      - {name: receipt, task: effect, input: receipt, needs: [card], finally: true}
      - {name: ship, task: effect, input: ship, needs: [card]}
`
	synctest.Test(t, func(t *testing.T) {
		f, path := &fixture{t: t}, filepath.Join(t.TempDir(), "schedules.yaml")
		f.must(os.WriteFile(path, []byte(file), 0o600))
		f.failSteps("ship")
		f.serve(step, scheduler.WithScheduleFile(path))

		var err error
		f.id, err = f.s.RunNow(t.Context(), "order")
		f.must(err)
		f.wantRefusal("receipt")
		f.retrySteps("ship")
		f.wantState(scheduler.Succeeded)
		f.wantEffects("card", "receipt", "ship")
	})
}

func TestStrictRetry_RequiresLevel3(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		f.node = append(f.node, apitest.WithMaxLevel(2))
		f.run(func(ctx context.Context, _ string) (string, error) {
			_, err := effect.Step(ctx, "ship", "ship", scheduler.StrictRetry()).Wait(ctx)
			return fmt.Sprint(errors.Is(err, scheduler.ErrFormatLevel)), nil
		})
		f.wantResult("true")
		if _, err := parent.Enqueue(t.Context(), f.client, "", scheduler.StrictRetry()); !errors.Is(err, scheduler.ErrFormatLevel) {
			t.Errorf("Enqueue = %v, want ErrFormatLevel", err)
		}
	})
}

// A step of one goroutine may be a reaction to another's failure. That of a child cannot.
func TestStrictRetry_IndependentBranches(t *testing.T) {
	branch := func(ctx context.Context, name string) (string, error) {
		if name == "book" {
			if err := scheduler.Sleep(ctx, "delay", long); err != nil {
				return "", err
			}
		}
		return step(ctx, name)
	}
	t.Run("goroutines", func(t *testing.T) {
		onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
			f.failSteps("ship")
			f.runStrictly(func(ctx context.Context, _ string) (string, error) {
				shipped := make(chan error, 1)
				go func() { shipped <- apitest.ErrOf(branch(ctx, "ship")) }()
				_, err := branch(ctx, "book")
				return "", errors.Join(err, <-shipped)
			})
			f.wantRefusal("book")
			f.retrySteps("ship")
			f.wantResult("")
			f.wantEffects("book", "ship")
		})
	})
	t.Run("children", func(t *testing.T) {
		onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
			f.failSteps("ship")
			f.runStrictly(func(ctx context.Context, _ string) (string, error) {
				shipped, booked := child.Step(ctx, "shipping", "ship"), child.Step(ctx, "booking", "book")
				return "", errors.Join(apitest.ErrOf(shipped.Wait(ctx)), apitest.ErrOf(booked.Wait(ctx)))
			}, scheduler.WithHandler(child, branch))
			f.retry(scheduler.Failed)
			f.wantResult("")
			f.wantEffects("book", "ship")
		})
	})
}
