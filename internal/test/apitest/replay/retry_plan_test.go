package replay_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func (f *fixture) plan(steps ...scheduler.RunID) scheduler.RetryPlan {
	f.t.Helper()
	plan, err := f.s.PlanRetry(f.t.Context(), f.id, steps...)
	f.must(err)
	return plan
}

func (f *fixture) planned(name string) scheduler.PlannedStep {
	f.t.Helper()
	steps := f.plan().Steps
	i := slices.IndexFunc(steps, func(s scheduler.PlannedStep) bool { return s.Step == name })
	if i < 0 {
		f.t.Fatalf("the plan %+v has no step %q", steps, name)
	}
	return steps[i]
}

func (f *fixture) retrySteps(names ...string) {
	f.t.Helper()
	var ids []scheduler.RunID
	for _, name := range names {
		ids = append(ids, f.planned(name).Run)
	}
	f.must(f.s.RetrySteps(f.t.Context(), f.id, ids...))
}

func describePlan(plan scheduler.RetryPlan) (lines []string) {
	for _, s := range plan.Steps {
		line := fmt.Sprint(s.Step, " ", s.Action, " ", s.Reason)
		if s.NewKey {
			line += ", new key"
		}
		if s.AfterFailure {
			line += ", after failure"
		}
		lines = append(lines, line)
	}
	return lines
}

func (f *fixture) wantPlan(want ...string) {
	f.t.Helper()
	plan := f.plan()
	if got := describePlan(plan); !slices.Equal(got, want) || plan.Refusal != "" {
		f.t.Errorf("plan = %q with refusal %q, want %q", got, plan.Refusal, want)
	}
}

// chargeWithReceipt returns a workflow whose Finally step only reads the charge.
func chargeWithReceipt(opts ...scheduler.StepOption) handlerFunc {
	return func(ctx context.Context, _ string) (string, error) {
		paid := effect.Step(ctx, "card", "card", opts...)
		effect.From(ctx, "receipt", paid, scheduler.Finally())
		return effect.Step(ctx, "ship", "ship", scheduler.Needs(paid)).Wait(ctx)
	}
}

func TestPlanRetry_DescribesTree(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		f.failSteps("card", "ship")
		f.runUnderLock(1, cardOrWallet)
		before := f.wantState(scheduler.Failed)
		f.wantPlan(
			"lock repeat cleaned_up, new key", "unlock repeat cleanup, new key, after failure", "payment repeat dependency_cleaned_up",
			"card keep handled", "wallet repeat parent_restarted", "ship resume failed")

		wallet := f.planned("wallet")
		if wallet.IdempotencyKey != wallet.Run || wallet.Parent != f.planned("payment").Run || !f.plan().NeedsConfirmation() {
			t.Errorf("wallet = %+v, want its original key under the child, in a plan that needs confirmation", wallet)
		}
		if after := f.wantState(scheduler.Failed); !after.Finished.Equal(before.Finished) {
			t.Errorf("planning changed the run to %+v", after)
		}
	})
}

func TestPlanRetry_UsesStoredOptions(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		f.failSteps("ship")
		f.run(func(ctx context.Context, _ string) (string, error) {
			paid := effect.Step(ctx, "card", "card", lock(ctx))
			_, _ = effect.Step(ctx, "install", "install", scheduler.Needs(paid), scheduler.RepeatWithNeeds()).Wait(ctx)
			return step(ctx, "ship")
		})
		f.wantState(scheduler.Failed)
		f.wantPlan(
			"lock repeat cleaned_up, new key", "unlock repeat cleanup, new key, after failure", "card keep succeeded",
			"install repeat dependency_cleaned_up, new key", "ship resume failed")
	})
}

func TestPlanRetry_ShowsReactions(t *testing.T) {
	for _, level := range []uint16{2, 3} {
		t.Run(fmt.Sprint("level ", level), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := &fixture{t: t, node: []scheduler.Option{apitest.WithMaxLevel(level)}}
				f.failSteps("card", "ship")
				f.run(func(ctx context.Context, _ string) (string, error) {
					_, _ = step(ctx, "card")
					_, _ = step(ctx, "wallet")
					_, err := step(ctx, "ship")
					_, _ = step(ctx, "refund")
					return "", err
				})
				f.wantState(scheduler.Failed)
				f.wantPlan("card keep handled", "wallet keep succeeded", "ship resume failed", "refund keep succeeded, after failure")

				got := describePlan(f.plan(f.planned("card").Run))
				if want := []string{"card resume requested", "wallet keep succeeded, after failure"}; !slices.Equal(got[:2], want) {
					t.Errorf("plan of RetrySteps = %q, want it to start with %q", got, want)
				}
			})
		})
	}
}

func TestPlanRetry_PredictsErrors(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, ctx := &fixture{t: t}, t.Context()
		f.failSteps("ship")
		f.serve(func(ctx context.Context, in string) (string, error) {
			_, _ = step(ctx, "book")
			if in == "undo" {
				effect.Step(ctx, "refund", "refund", scheduler.Undo())
			}
			if in == "wait" {
				return reply.Next(ctx).Wait(ctx)
			}
			return step(ctx, "ship")
		})
		enqueue := func(task scheduler.Task[string, string], in string, opts ...scheduler.RunOption) scheduler.RunID {
			defer time.Sleep(time.Second)
			return apitest.Enqueue(t, f.s, task, in, opts...).ID()
		}

		taken := enqueue(parent, "", scheduler.Unique("order"))
		for _, c := range []struct {
			name    string
			id      scheduler.RunID
			refused bool
		}{
			{"unfinished", enqueue(parent, "wait", scheduler.Unique("order")), false},
			{"unique key is held", taken, true},
			{"compensated", enqueue(parent, "undo"), true},
			{"succeeded", enqueue(effect, "book"), true},
			{"plain run", enqueue(effect, "ship"), false},
		} {
			f.id = c.id
			plan, err := f.plan(), f.s.RetryNow(ctx, c.id)
			if (plan.Refusal != "") != c.refused || (err != nil) != c.refused || plan.Steps == nil || plan.NeedsConfirmation() {
				t.Errorf("%s: plan = %+v and RetryNow = %v, want refused: %v", c.name, plan, err, c.refused)
			}
		}

		f.id = enqueue(parent, "")
		if plan := f.plan(f.planned("book").Run); plan.Refusal == "" {
			t.Errorf("plan for a successful step = %+v, want a refusal", plan)
		}
		if _, err := f.s.PlanRetry(ctx, f.id, taken); !errors.Is(err, scheduler.ErrInvalid) {
			t.Errorf("PlanRetry with another run as step = %v, want ErrInvalid", err)
		}
		if _, err := f.s.PlanRetry(ctx, scheduler.NewRunID()); !errors.Is(err, scheduler.ErrNotFound) {
			t.Errorf("PlanRetry of an unknown run = %v, want ErrNotFound", err)
		}
	})
}

// RetryNow retries the failed cleanup of the addressed run before it follows the chain.
func TestPlanRetry_FollowsChainAfterFailedCleanup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &fixture{t: t}
		f.failSteps("unlock", "ship")
		f.run(func(ctx context.Context, in string) (string, error) {
			if in != "" {
				return step(ctx, "ship")
			}
			effect.Step(ctx, "unlock", "unlock", scheduler.Finally())
			return "", parent.ContinueAsNew(ctx, "next")
		})
		f.wantPlan("unlock resume cleanup")
		f.retry(scheduler.Succeeded)
		time.Sleep(time.Second)
		f.wantEffects("unlock")
		f.wantPlan("ship resume failed")
	})
}

func TestRetry_KeepsAtMostOnceStepUnlessNamed(t *testing.T) {
	for _, level := range []uint16{2, 3} {
		t.Run(fmt.Sprint("level ", level), func(t *testing.T) {
			onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
				f.node = append(f.node, apitest.WithMaxLevel(level))
				f.failSteps("ship")
				f.run(func(ctx context.Context, _ string) (string, error) {
					paid := scheduler.Needs(effect.Step(ctx, "card", "card", scheduler.AtMostOnce()))
					effect.Step(ctx, "receipt", "receipt", paid, scheduler.Finally())
					return effect.Step(ctx, "ship", "ship", scheduler.Needs(effect.Step(ctx, "book", "book", paid))).Wait(ctx)
				})
				f.wantState(scheduler.Failed)
				f.wantPlan("card keep at_most_once", "receipt repeat cleanup, new key, after failure", "book keep succeeded", "ship resume failed")
				f.retry(scheduler.Failed, "ship")
				f.wantState(scheduler.Failed)
				f.wantEffects("card", "book", "receipt", "receipt")

				f.failSteps()
				f.retrySteps("card")
				f.wantResult("ship")
				f.wantEffects(strings.Fields("card book receipt receipt card book ship receipt")...)
			})
		})
	}
}

func TestRetry_RefusesToRepeatAtMostOnceStep(t *testing.T) {
	for name, handler := range map[string]handlerFunc{
		"compensated child": func(ctx context.Context, _ string) (string, error) {
			return child.Step(ctx, "payment", "").Wait(ctx)
		},
		"Finally step": func(ctx context.Context, _ string) (string, error) {
			locked := scheduler.Needs(effect.Step(ctx, "lock", "lock"))
			effect.Step(ctx, "once", "once", locked, scheduler.Finally(), scheduler.AtMostOnce())
			return effect.Step(ctx, "ship", "ship", locked).Wait(ctx)
		},
	} {
		t.Run(name, func(t *testing.T) {
			onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
				f.failSteps("ship")
				f.run(handler, scheduler.WithHandler(child, func(ctx context.Context, _ string) (string, error) {
					paid := scheduler.Needs(effect.Step(ctx, "once", "once", scheduler.AtMostOnce()))
					effect.Step(ctx, "refund", "refund", paid, scheduler.Undo())
					return effect.Step(ctx, "ship", "ship", paid).Wait(ctx)
				}))
				f.wantRefusal("once")
				f.retrySteps("once")
				f.wantResult("ship")
				f.ignoreEffects("lock", "refund", "ship")
				f.wantEffects("once", "once")
			})
		})
	}
}

func TestRetrySteps_RejectsAtMostOnceStepThatNothingReverted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &fixture{t: t}
		f.failSteps("ship")
		f.run(func(ctx context.Context, _ string) (string, error) {
			return effect.Step(ctx, "ship", "ship", scheduler.Needs(effect.Step(ctx, "card", "card", scheduler.AtMostOnce()))).Wait(ctx)
		})
		f.wantState(scheduler.Failed)
		if err := f.s.RetrySteps(t.Context(), f.id, f.planned("card").Run); !errors.Is(err, scheduler.ErrConflict) {
			t.Errorf("RetrySteps = %v, want ErrConflict", err)
		}
	})
}

func TestLongRetry_KeepsCheckpointOfStep(t *testing.T) {
	load := scheduler.NewTask[string, string]("load")
	var machines atomic.Int32
	for _, c := range []struct {
		name  string
		level uint16
		flow  handlerFunc
		want  string
	}{
		{"same input", 3, func(ctx context.Context, _ string) (string, error) {
			return load.Step(ctx, "load", "file").Wait(ctx)
		}, "from 900"},
		{"under a lock", 3, func(ctx context.Context, _ string) (string, error) {
			return load.Step(ctx, "load", "file", lock(ctx)).Wait(ctx)
		}, "from 900"},
		{"level 2", 2, func(ctx context.Context, _ string) (string, error) {
			return load.Step(ctx, "load", "file").Wait(ctx)
		}, "from 0"},
		{"new input", 3, func(ctx context.Context, _ string) (string, error) {
			return load.Step(ctx, "load", fmt.Sprint(machines.Add(1))).Wait(ctx)
		}, "from 0"},
		{"dependency was cleaned up", 3, func(ctx context.Context, _ string) (string, error) {
			created := scheduler.Needs(effect.Step(ctx, "create", "create"))
			effect.Step(ctx, "delete", "delete", created, scheduler.Finally())
			return load.Step(ctx, "load", "file", created).Wait(ctx)
		}, "from 0"},
	} {
		t.Run(c.name, func(t *testing.T) {
			onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
				var calls atomic.Int32
				f.onDisk(apitest.WithMaxLevel(c.level), apitest.TinyRunCache)
				f.codec = saltedCodec{new(atomic.Int32)}
				f.run(c.flow, scheduler.WithHandler(load, func(ctx context.Context, _ string) (string, error) {
					var row int
					switch x := scheduler.Current(ctx); calls.Add(1) {
					case 1:
						return "", scheduler.Permanent(errors.Join(errBroken, x.Checkpoint(900)))
					case 2: // passes the checkpoint on without saving one
						return "", scheduler.Permanent(errBroken)
					default:
						x.Resume(&row)
						return fmt.Sprint("from ", row), nil
					}
				}))
				f.retry(scheduler.Failed)
				f.wantState(scheduler.Failed)
				f.restart()
				f.retry(scheduler.Failed)
				f.wantResult(c.want)
			})
		})
	}
}

func TestPlanRetry_MarksCleanupOfRestartedChild(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		f.failSteps("ship")
		f.run(func(ctx context.Context, _ string) (string, error) {
			return child.Step(ctx, "order", "").Wait(ctx)
		}, scheduler.WithHandler(child, func(ctx context.Context, _ string) (string, error) {
			paid := effect.Step(ctx, "card", "card")
			effect.Step(ctx, "refund", "refund", scheduler.Needs(paid), scheduler.Undo())
			return effect.Step(ctx, "ship", "ship", scheduler.Needs(paid)).Wait(ctx)
		}))
		f.wantState(scheduler.Failed)
		f.wantPlan(
			"order repeat compensated, new key", "card repeat parent_restarted, new key",
			"refund repeat cleanup, new key, after failure", "ship repeat parent_restarted, new key")
	})
}

// A Finally step that the handler declares in response to a failure belongs to that failure.
func TestLongRetryPaused_WithdrawsFinallyThatFollowsFailure(t *testing.T) {
	for _, strict := range []bool{false, true} {
		for _, shipping := range []string{"task", "inline"} {
			for _, fixed := range []bool{false, true} {
				t.Run(fmt.Sprintf("strict=%v/%s/fixed=%v", strict, shipping, fixed), func(t *testing.T) {
					onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
						ship, opts := step, []scheduler.RunOption{scheduler.PauseOnFailure(time.Hour), apitest.ExactBackoff(time.Second, 2)}
						if shipping == "inline" {
							ship = f.inline
						}
						if strict {
							opts = append(opts, scheduler.StrictRetry())
						}
						f.failSteps("card", "ship")
						f.serve(func(ctx context.Context, _ string) (string, error) {
							_, _ = step(ctx, "card") // a handled failure
							effect.Step(ctx, "unlock", "unlock", scheduler.Finally())
							out, err := ship(ctx, "ship")
							if err != nil {
								effect.Step(ctx, "apologize", "apologize", scheduler.Finally())
							}
							effect.Step(ctx, "report", fmt.Sprint("shipped: ", err == nil), scheduler.Finally())
							return out, err
						})
						f.id = apitest.Enqueue(t, f.s, parent, "", opts...).ID()
						time.Sleep(time.Minute)
						if report, unlock := f.planned("report"), f.planned("unlock"); report.Reason != "cleanup" || unlock.Reason != "unfinished" {
							t.Errorf("plan = %q, want to declare only the late steps again", describePlan(f.plan()))
						}

						f.must(f.s.RetryNow(t.Context(), f.id)) // it fails and pauses again
						time.Sleep(time.Minute)
						f.wantEffects()
						if !fixed {
							f.must(f.s.Cancel(t.Context(), f.id))
							f.wantState(scheduler.Failed)
							f.wantEffects("shipped: false", "apologize", "unlock")
							return
						}
						f.failSteps()
						f.must(f.s.RetryNow(t.Context(), f.id))
						f.wantResult("ship")
						f.wantEffects("ship", "shipped: true", "unlock")
					})
				})
			}
		}
	}
}
