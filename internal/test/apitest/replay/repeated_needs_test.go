package replay_test

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
)

// lock declares a slow step that a Finally step cleans up.
func lock(ctx context.Context) scheduler.StepOption {
	locked := scheduler.Needs(effect.Step(ctx, "lock", "lock", scheduler.In(long), scheduler.KeepDependents()))
	effect.Step(ctx, "unlock", "unlock", locked, scheduler.Finally())
	return locked
}

func TestLongRetry_KeepsChargeThatNeededCleanedUpStep(t *testing.T) {
	for name, handler := range map[string]handlerFunc{
		"needs": func(ctx context.Context, _ string) (string, error) {
			paid := effect.Step(ctx, "card", "card", lock(ctx))
			settled := scheduler.Needs(effect.Step(ctx, "pause", "book", scheduler.Needs(paid)))
			return effect.Step(ctx, "ship", "ship", settled).Wait(ctx)
		},
		"waits": func(ctx context.Context, _ string) (string, error) {
			if _, err := effect.Step(ctx, "card", "card", lock(ctx)).Wait(ctx); err != nil {
				return step(ctx, "wallet")
			}
			_, _ = step(ctx, "book")
			return step(ctx, "ship")
		},
		"child": func(ctx context.Context, _ string) (string, error) {
			return child.Step(ctx, "order", "", lock(ctx)).Wait(ctx)
		},
	} {
		t.Run(name, func(t *testing.T) {
			onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
				f.onDisk()
				f.failSteps("ship")
				f.run(handler, scheduler.WithHandler(child, func(ctx context.Context, _ string) (string, error) {
					_, _ = step(ctx, "card")
					_, _ = step(ctx, "book")
					return step(ctx, "ship")
				}))
				f.retry(scheduler.Failed, "lock") // nothing may run without it
				f.retry(scheduler.Failed)
				time.Sleep(time.Second)
				f.restart()
				f.wantResult("ship")
				f.wantEffects("lock", "card", "book", "unlock", "lock", "ship", "unlock")
			})
		})
	}
}

func TestRepeatWithNeeds_RepeatsOnlyMarkedSteps(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		f.failSteps("ship")
		f.run(func(ctx context.Context, _ string) (string, error) {
			_, _ = effect.Step(ctx, "plan", "plan", scheduler.RepeatWithNeeds()).Wait(ctx)
			paid := effect.Step(ctx, "card", "card", lock(ctx))
			installed := effect.Step(ctx, "install", "install", scheduler.Needs(paid), scheduler.RepeatWithNeeds())
			return effect.Step(ctx, "ship", "ship", scheduler.Needs(installed)).Wait(ctx)
		})
		f.retry(scheduler.Failed)
		f.wantResult("ship")
		f.wantEffects("plan", "lock", "card", "install", "unlock", "lock", "install", "ship", "unlock")
	})
}

func TestRepeatWithNeeds_AppliesInScheduleFile(t *testing.T) {
	const file = `
schedules:
  - id: order
    cron: "0 9 * * *"
    steps:
      - {name: lock, task: effect, input: lock, keep_dependents: true}
      - {name: unlock, task: effect, input: unlock, needs: [lock], finally: true}
      - {name: card, task: effect, input: card, needs: [lock]}
      - {name: install, task: effect, input: install, needs: [card], repeat_with_needs: true}
      - {name: ship, task: effect, input: ship, needs: [install]}
`
	synctest.Test(t, func(t *testing.T) {
		f, path := &fixture{t: t}, filepath.Join(t.TempDir(), "schedules.yaml")
		f.must(os.WriteFile(path, []byte(file), 0o600))
		f.failSteps("ship")
		f.serve(step, scheduler.WithScheduleFile(path))

		var err error
		f.id, err = f.s.RunNow(t.Context(), "order")
		f.must(err)
		f.retry(scheduler.Failed)
		f.wantState(scheduler.Succeeded)
		f.wantEffects("lock", "card", "install", "unlock", "lock", "install", "ship", "unlock")
	})
}

// Without options, a retry redoes the installation, and an idempotent charge
// takes effect once.
func TestLongRetry_RepeatsDependentsWithOriginalKeys(t *testing.T) {
	charge := scheduler.NewTask[string, string]("charge")
	work := func(ctx context.Context, opts ...scheduler.StepOption) scheduler.Future[string] {
		return effect.Step(ctx, "install", "install", scheduler.Needs(charge.Step(ctx, "card", "card", opts...)))
	}
	for _, where := range []string{"parent", "successful child", "failed child"} {
		t.Run(where, func(t *testing.T) {
			onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
				var keys sync.Map
				f.failSteps("ship")
				f.run(func(ctx context.Context, _ string) (string, error) {
					locked := scheduler.Needs(effect.Step(ctx, "lock", "lock", scheduler.In(long)))
					effect.Step(ctx, "unlock", "unlock", locked, scheduler.Finally())
					switch where {
					case "parent":
						_, _ = work(ctx, locked).Wait(ctx)
					case "successful child":
						_, _ = child.Step(ctx, "order", "", locked).Wait(ctx)
					default:
						return child.Step(ctx, "order", "ship", locked).Wait(ctx)
					}
					return step(ctx, "ship")
				}, scheduler.WithHandler(child, func(ctx context.Context, last string) (string, error) {
					if _, err := work(ctx).Wait(ctx); err != nil || last == "" {
						return "", err
					}
					return step(ctx, last)
				}), scheduler.WithHandler(charge, func(ctx context.Context, card string) (string, error) {
					if _, seen := keys.LoadOrStore(scheduler.Current(ctx).IdempotencyKey(), true); seen {
						return card, nil
					}
					return f.do(ctx, card)
				}))
				f.retry(scheduler.Failed, "ship")
				f.retry(scheduler.Failed)
				f.wantResult("ship")
				f.wantEffects(strings.Fields("lock card install unlock lock install unlock lock install ship unlock")...)
			})
		})
	}
}

var idempotent = scheduler.NewTask[string, string]("idempotent")

// idempotentHandler makes the task idempotent have one effect per idempotency key.
func (f *fixture) idempotentHandler() scheduler.Option {
	var keys sync.Map
	return scheduler.WithHandler(idempotent, func(ctx context.Context, name string) (string, error) {
		key := scheduler.Current(ctx).IdempotencyKey()
		if _, done := keys.Load(key); done {
			return name, nil
		}
		out, err := f.do(ctx, name)
		if err == nil {
			keys.Store(key, true)
		}
		return out, err
	})
}

// A child that restarts must not reuse the key of work that was reverted, or an
// idempotent service would skip it.
func TestLongRetry_RestartedChildRenewsKeysOfRevertedSteps(t *testing.T) {
	order := func(ctx context.Context, level string) (string, error) {
		switch level {
		case "outer":
			return child.Step(ctx, "inner", "order").Wait(ctx)
		case "payment":
			paid := idempotent.Step(ctx, "charge", "charge")
			effect.Step(ctx, "refund", "refund", scheduler.Needs(paid), scheduler.Undo())
			return effect.Step(ctx, "ship", "ship", scheduler.Needs(paid)).Wait(ctx)
		}
		if _, err := step(ctx, "check"); err != nil {
			return "", err
		}
		_, _ = idempotent.Step(ctx, "fee", "fee").Wait(ctx)
		created := idempotent.Step(ctx, "create", "create")
		_, _ = created.Wait(ctx)
		effect.Step(ctx, "delete", "delete", scheduler.Needs(created), scheduler.Finally())
		return child.Step(ctx, "payment", "payment").Wait(ctx)
	}
	for _, level := range []string{"order", "outer"} {
		t.Run(level, func(t *testing.T) {
			onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
				f.onDisk()
				f.failSteps("check")
				f.run(func(ctx context.Context, _ string) (string, error) {
					locked := scheduler.Needs(effect.Step(ctx, "lock", "lock"))
					effect.Step(ctx, "unlock", "unlock", locked, scheduler.Finally())
					return child.Step(ctx, "order", level, locked).Wait(ctx)
				}, scheduler.WithHandler(child, order), f.idempotentHandler())
				f.retry(scheduler.Failed, "ship")
				f.retry(scheduler.Failed, "check") // this execution does not reach the steps
				f.wantState(scheduler.Failed)
				f.restart()
				f.retry(scheduler.Failed)
				f.wantResult("ship")
				f.wantEffects(strings.Fields(`lock unlock
					lock check fee create charge refund delete unlock
					lock unlock
					lock check create charge ship delete unlock`)...)
			})
		})
	}
}

func TestRetry_RestartedSuccessfulChildRenewsKeysOfCleanedUpSteps(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		f.failSteps("ship")
		f.run(func(ctx context.Context, _ string) (string, error) {
			locked := scheduler.Needs(effect.Step(ctx, "lock", "lock"))
			effect.Step(ctx, "unlock", "unlock", locked, scheduler.Finally())
			return effect.Step(ctx, "ship", "ship", scheduler.Needs(child.Step(ctx, "order", "", locked))).Wait(ctx)
		}, f.idempotentHandler(), scheduler.WithHandler(child, func(ctx context.Context, _ string) (string, error) {
			_, _ = idempotent.Step(ctx, "fee", "fee").Wait(ctx)
			created := idempotent.Step(ctx, "create", "create")
			effect.Step(ctx, "delete", "delete", scheduler.Needs(created), scheduler.Finally())
			return created.Wait(ctx)
		}))
		f.retry(scheduler.Failed)
		f.wantResult("ship")
		f.wantEffects(strings.Fields("lock fee create delete unlock lock create delete ship unlock")...)
	})
}
