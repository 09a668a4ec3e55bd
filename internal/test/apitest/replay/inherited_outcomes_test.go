package replay_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/store"
)

// runUnderLock runs a workflow that executes payment as a child, nested to the given
// depth, and then ships. A retry restarts the child, because its lock was released.
func (f *fixture) runUnderLock(depth int, payment func(context.Context) (string, error), opts ...scheduler.StepOption) {
	f.run(func(ctx context.Context, _ string) (string, error) {
		locked := scheduler.Needs(effect.Step(ctx, "lock", "lock"))
		effect.Step(ctx, "unlock", "unlock", locked, scheduler.Finally())
		method, err := child.Step(ctx, "payment", strings.Repeat(">", depth), append(opts, locked)...).Wait(ctx)
		if err == nil {
			_, err = step(ctx, "ship")
		}
		return method, err
	}, f.idempotentHandler(), f.bankHandler(), scheduler.WithHandler(child, func(ctx context.Context, levels string) (string, error) {
		switch levels {
		case "": // a card payment that hangs if it is declined
			if _, err := pay(ctx, "card").Wait(ctx); err != nil {
				return reply.Next(ctx).Wait(ctx)
			}
			return "card", nil
		case ">":
			return payment(ctx)
		}
		return child.Step(ctx, "payment", levels[1:]).Wait(ctx)
	}))
}

func pay(ctx context.Context, method string, opts ...scheduler.StepOption) scheduler.Future[string] {
	return idempotent.Step(ctx, method, method, opts...)
}

// orWallet pays from the wallet if err is the expected reason.
func orWallet(ctx context.Context, err, want error) (string, error) {
	if err == nil {
		return "card", nil
	}
	if want != nil && !errors.Is(err, want) {
		return "", scheduler.Permanent(fmt.Errorf("unexpected reason: %w", err))
	}
	return pay(ctx, "wallet").Wait(ctx)
}

func cardOrWallet(ctx context.Context) (string, error) {
	_, err := pay(ctx, "card").Wait(ctx)
	return orWallet(ctx, err, nil)
}

func TestLongRestartedChild_TakesSameBranch(t *testing.T) {
	// The effect "probe" fails only in the first execution, so slow delays a step only there.
	slow := func(f *fixture) scheduler.StepOption {
		if _, err := f.do(f.t.Context(), "probe"); err != nil {
			return scheduler.In(long)
		}
		return scheduler.In(0)
	}
	for name, payment := range map[string]func(context.Context, *fixture) (string, error){
		"task": func(ctx context.Context, _ *fixture) (string, error) { return cardOrWallet(ctx) },
		"inline": func(ctx context.Context, f *fixture) (string, error) {
			_, err := f.inline(ctx, "card")
			return orWallet(ctx, err, errBroken)
		},
		"skipped": func(ctx context.Context, _ *fixture) (string, error) {
			_, err := effect.From(ctx, "receipt", pay(ctx, "card")).Wait(ctx)
			return orWallet(ctx, err, scheduler.ErrSkipped)
		},
		"unawaited dependent": func(ctx context.Context, _ *fixture) (string, error) {
			card := pay(ctx, "card")
			effect.From(ctx, "receipt", card)
			_, err := card.Wait(ctx)
			return orWallet(ctx, err, nil)
		},
		"total timeout": func(ctx context.Context, _ *fixture) (string, error) {
			_, err := child.Step(ctx, "card", "", scheduler.TotalTimeout(time.Second)).Wait(ctx)
			return orWallet(ctx, err, scheduler.ErrTimeout)
		},
		"expired signal": func(ctx context.Context, f *fixture) (string, error) {
			confirmed := reply.Receive(ctx, "confirm", scheduler.ExpireAfter(long))
			if _, err := f.do(ctx, "probe"); err == nil {
				_ = reply.Send(ctx, f.s, scheduler.Current(ctx).ID(), "yes")
			}
			_, err := confirmed.Wait(ctx)
			return orWallet(ctx, err, scheduler.ErrExpired)
		},
		"expired after rejection": func(ctx context.Context, f *fixture) (string, error) {
			signal := scheduler.NewSignal[uint8](reply.Name())
			confirmed := signal.Receive(ctx, "confirm", scheduler.ExpireAfter(long))
			value := 1
			if _, err := f.do(ctx, "probe"); err != nil {
				value = 256
			}
			_ = scheduler.NewSignal[int](reply.Name()).WithKey("once").Send(ctx, f.s, scheduler.Current(ctx).ID(), value)
			_, err := confirmed.Wait(ctx)
			return orWallet(ctx, err, scheduler.ErrExpired)
		},
		"deadline": func(ctx context.Context, f *fixture) (string, error) {
			_, err := waitBriefly(ctx, pay(ctx, "quote", slow(f)))
			return orWallet(ctx, err, context.DeadlineExceeded)
		},
		"race": func(ctx context.Context, f *fixture) (string, error) {
			first, err := scheduler.WaitAny(ctx, "race", pay(ctx, "quote", slow(f)), scheduler.Timer(ctx, "timer", time.Second))
			if err != nil || first == 0 {
				return "card", err
			}
			return pay(ctx, "wallet").Wait(ctx)
		},
		"canceled loser": func(ctx context.Context, f *fixture) (string, error) {
			card := pay(ctx, "card", slow(f))
			if _, err := scheduler.WaitAny(ctx, "race", card, scheduler.Timer(ctx, "timer", time.Second)); err != nil {
				return "", err
			}
			_ = scheduler.Current(ctx).Client().Cancel(ctx, card.ID())
			_, err := card.Wait(ctx)
			return orWallet(ctx, err, scheduler.ErrCanceled)
		},
		"version": func(ctx context.Context, f *fixture) (string, error) {
			latest := 2
			if _, err := f.do(ctx, "probe"); err != nil {
				latest = 1
			}
			if v, err := scheduler.Version(ctx, "method", latest); err != nil || v == 2 {
				return pay(ctx, "card").Wait(ctx)
			}
			return pay(ctx, "wallet").Wait(ctx)
		},
	} {
		for depth := 1; depth <= 2; depth++ {
			t.Run(fmt.Sprint(name, "/", depth), func(t *testing.T) {
				onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
					f.failSteps("card", "ship", "probe")
					f.runUnderLock(depth, func(ctx context.Context) (string, error) { return payment(ctx, f) })
					f.retry(scheduler.Failed, "ship")
					f.retry(scheduler.Failed)
					f.wantResult("wallet")
					f.ignoreEffects("probe", "quote")
					f.wantEffects(strings.Fields("lock wallet unlock lock unlock lock ship unlock")...)
				})
			})
		}
	}
}

func (f *fixture) ignoreEffects(names ...string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.effects = slices.DeleteFunc(f.effects, func(name string) bool { return slices.Contains(names, name) })
}

// The declined card stays declined however an execution in between ends.
func TestLongRestartedChild_KeepsOutcomeAcrossFailedExecution(t *testing.T) {
	for _, broken := range []string{"before", "session", "after", "book"} {
		t.Run(broken, func(t *testing.T) {
			onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
				f.onDisk()
				f.failSteps("card", "ship")
				f.runUnderLock(1, func(ctx context.Context) (string, error) {
					if _, err := f.do(ctx, "before"); err != nil {
						return "", err
					}
					session := effect.Step(ctx, "session", "session", scheduler.In(time.Second))
					_, declined := pay(ctx, "card", scheduler.Needs(session)).Wait(ctx)
					if errors.Is(declined, scheduler.ErrSkipped) {
						return "", declined
					}
					if _, err := f.do(ctx, "after"); err != nil {
						return "", err
					}
					if _, err := step(ctx, "book"); err != nil {
						return "", err
					}
					return orWallet(ctx, declined, nil)
				})
				f.retry(scheduler.Failed, broken)
				f.wantState(scheduler.Failed)
				f.restart()
				f.retry(scheduler.Failed)
				f.wantResult("wallet")
			})
		})
	}
}

func TestLongRestartedChild_AwaitsDependenciesOfInheritedFailure(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		f.onDisk()
		f.failSteps("card", "ship")
		f.runUnderLock(1, func(ctx context.Context) (string, error) {
			session := effect.Step(ctx, "session", "session", scheduler.In(2*long))
			if _, err := pay(ctx, "card", scheduler.Needs(session)).Wait(ctx); err == nil {
				return "card", nil
			}
			return step(ctx, "wallet")
		})
		f.retry(scheduler.Failed)
		time.Sleep(long + time.Second)
		f.restart()
		f.wantResult("wallet")
		f.wantEffects(strings.Fields("lock session wallet unlock lock session wallet ship unlock")...)
	})
}

func TestRestartedChild_RepeatsFailureThatItReturns(t *testing.T) {
	for _, kind := range []string{"task", "inline"} {
		t.Run(kind, func(t *testing.T) {
			onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
				f.failSteps("card", "book")
				f.runUnderLock(1, func(ctx context.Context) (method string, declined error) {
					if kind == "task" {
						method, declined = pay(ctx, "card").Wait(ctx)
					} else {
						method, declined = f.inline(ctx, "card")
					}
					if _, err := step(ctx, "book"); err != nil {
						return "", err
					}
					return method, declined
				})
				f.retry(scheduler.Failed) // repeats book, and then returns the inherited error
				f.retry(scheduler.Failed)
				f.wantResult("card")
			})
		})
	}
}

func TestRestartedChild_RepeatsStepsOnRequest(t *testing.T) {
	t.Run("child with RepeatWithNeeds", func(t *testing.T) {
		onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
			f.failSteps("card", "ship")
			f.runUnderLock(2, cardOrWallet, scheduler.RepeatWithNeeds())
			f.retry(scheduler.Failed)
			f.wantResult("card")
		})
	})
	t.Run("step with RepeatWithNeeds", func(t *testing.T) {
		onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
			f.failSteps("card", "ship")
			f.runUnderLock(1, func(ctx context.Context) (string, error) {
				_, err := pay(ctx, "card", scheduler.RepeatWithNeeds()).Wait(ctx)
				return orWallet(ctx, err, nil)
			})
			f.retry(scheduler.Failed)
			f.wantResult("card")
		})
	})
	t.Run("RetrySteps", func(t *testing.T) {
		onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
			var card atomic.Value
			f.failSteps("card", "wallet")
			f.runUnderLock(2, func(ctx context.Context) (string, error) {
				paid := pay(ctx, "card")
				card.Store(paid.ID())
				_, err := paid.Wait(ctx)
				return orWallet(ctx, err, nil)
			})
			f.wantState(scheduler.Failed)
			f.failSteps()
			f.must(f.s.RetrySteps(t.Context(), f.id, card.Load().(scheduler.RunID)))
			f.wantResult("card")
		})
	})
}

func TestRestartedChild_KeepsFailureHandledAtLevel1(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		f.onDisk(apitest.WithMaxLevel(store.Level1))
		f.failSteps("card", "ship")
		f.runUnderLock(1, cardOrWallet)
		f.wantState(scheduler.Failed)
		f.restart()
		time.Sleep(time.Minute)
		f.retry(scheduler.Failed)
		f.wantResult("wallet")
	})
}

func TestRestartedChild_InheritsNothingAtLevel1(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		f.onDisk(apitest.WithMaxLevel(store.Level1))
		f.failSteps("card", "ship")
		f.runUnderLock(1, cardOrWallet)
		f.retry(scheduler.Failed)
		f.wantResult("card")
	})
}

func TestRestartedChild_DecodesInheritedRecords(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		f.codec = flakyCodec{}
		f.failSteps("card", "ship")
		f.runUnderLock(1, func(ctx context.Context) (string, error) {
			_, declined := f.inline(ctx, "card")
			if err := scheduler.Sleep(ctx, "pause", long); err != nil { // forces a replay
				return "", err
			}
			return orWallet(ctx, declined, errBroken)
		})
		f.retry(scheduler.Failed)
		f.wantResult("wallet")
	})
}

func TestRestartedChild_DoesNotRepeatTimedOutAtMostOnceStep(t *testing.T) {
	wire := scheduler.NewTask[string, string]("wire", scheduler.AtMostOnce(), scheduler.Timeout(time.Second))
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		f.failSteps("ship")
		f.run(func(ctx context.Context, _ string) (string, error) {
			session := effect.Step(ctx, "session", "session")
			effect.Step(ctx, "logout", "logout", scheduler.Needs(session), scheduler.Finally())
			method, err := child.Step(ctx, "payment", "", scheduler.RepeatWithNeeds(), scheduler.Needs(session)).Wait(ctx)
			if err == nil {
				_, err = step(ctx, "ship")
			}
			return method, err
		}, f.idempotentHandler(), scheduler.WithHandler(child, func(ctx context.Context, _ string) (string, error) {
			_, err := wire.Step(ctx, "wire", "").Wait(ctx)
			return orWallet(ctx, err, scheduler.ErrInterrupted)
		}), scheduler.WithHandler(wire, func(ctx context.Context, _ string) (string, error) {
			<-ctx.Done()
			return "", ctx.Err()
		}))
		f.wantState(scheduler.Failed)
		apitest.WantErr(t, "RetryNow", f.s.RetryNow(t.Context(), f.id), scheduler.ErrConflict)
	})
}
