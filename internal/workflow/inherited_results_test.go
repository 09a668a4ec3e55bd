package workflow_test

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
)

// bankHandler makes the task bank send its workflow one signal per idempotency
// key, like a bank that confirms each transfer with a webhook.
func (f *fixture) bankHandler() scheduler.Option {
	var last atomic.Value
	return scheduler.WithHandler(bank, func(ctx context.Context, _ string) (string, error) {
		x := scheduler.Current(ctx)
		if last.Swap(x.IdempotencyKey()) == x.IdempotencyKey() {
			return "", nil
		}
		_, _ = f.do(ctx, "transfer")
		return "", reply.Send(ctx, x.Client(), x.Run().Parent, "confirmed")
	})
}

var bank = scheduler.NewTask[string, string]("bank")

func TestRestartedChild_KeepsSignals(t *testing.T) {
	for name, payment := range map[string]func(context.Context) (string, error){
		"received": func(ctx context.Context) (string, error) {
			return reply.Next(ctx).Wait(ctx)
		},
		"inside inline step": func(ctx context.Context) (string, error) {
			return scheduler.Step(ctx, "wait", func(ctx context.Context) (string, error) { return reply.Next(ctx).Wait(ctx) })
		},
		"needed by step": func(ctx context.Context) (string, error) {
			return effect.From(ctx, "receipt", reply.Receive(ctx, "confirm")).Wait(ctx)
		},
		"blocked": func(ctx context.Context) (string, error) {
			return reply.Receive(ctx, "confirm", scheduler.Needs(effect.Step(ctx, "check", "check", scheduler.In(long)))).Wait(ctx)
		},
		"race winner": func(ctx context.Context) (string, error) {
			confirmed := reply.Receive(ctx, "confirm")
			if first, err := scheduler.WaitAny(ctx, "race", confirmed, scheduler.Timer(ctx, "timer", long)); first != 0 {
				return "timer", err
			}
			return confirmed.Wait(ctx)
		},
		"unread": func(ctx context.Context) (string, error) {
			if _, err := step(ctx, "book"); err != nil {
				return "", err
			}
			return reply.Next(ctx).Wait(ctx)
		},
	} {
		for depth := 1; depth <= 2; depth++ {
			t.Run(fmt.Sprint(name, "/", depth), func(t *testing.T) {
				onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
					f.onDisk()
					f.failSteps("book", "ship")
					f.runUnderLock(depth, func(ctx context.Context) (string, error) {
						if _, err := bank.Step(ctx, "transfer", "").Wait(ctx); err != nil {
							return "", err
						}
						status, err := payment(ctx)
						if err != nil {
							return "", err
						}
						if extra, err := reply.Receive(ctx, "extra", scheduler.ExpireAfter(time.Second)).Wait(ctx); err == nil {
							return "received twice: " + extra, nil
						}
						return status, nil
					})
					f.retry(scheduler.Failed, "book", "check", "ship")
					f.retry(scheduler.Failed, "ship")
					f.wantState(scheduler.Failed)
					f.restart()
					f.retry(scheduler.Failed)
					f.wantResult("confirmed")
					f.ignoreEffects("lock", "unlock", "book", "check", "confirmed")
					f.wantEffects("transfer", "ship")
				})
			})
		}
	}
}

// A signal that lost a race and was awaited later reaches that wait only.
func TestRestartedChild_KeepsSignalOfReopenedWait(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		f.failSteps("ship")
		f.runUnderLock(1, func(ctx context.Context) (string, error) {
			confirmed := reply.Receive(ctx, "confirm")
			_, _ = waitBriefly(ctx, confirmed)
			_, _ = reply.Receive(ctx, "other", scheduler.ExpireAfter(time.Second)).Wait(ctx)
			_, _ = bank.Step(ctx, "transfer", "").Wait(ctx)
			status, err := confirmed.Wait(ctx)
			if _, err := f.do(ctx, "ship"); err == nil { // only after the retry
				extra, _ := reply.Receive(ctx, "extra", scheduler.ExpireAfter(time.Second)).Wait(ctx)
				status += extra
			}
			return status, err
		})
		f.retry(scheduler.Failed)
		f.wantResult("confirmed")
	})
}

func TestRestartedChild_AwaitsNewSignal(t *testing.T) {
	for _, reason := range []string{"cleaned-up dependency", "RepeatWithNeeds"} {
		t.Run(reason, func(t *testing.T) {
			onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
				var boots atomic.Int32
				f.failSteps("ship")
				f.runUnderLock(1, func(ctx context.Context) (string, error) {
					created := scheduler.Needs(effect.Step(ctx, "create", "create"))
					effect.Step(ctx, "delete", "delete", created, scheduler.Finally())
					opt := scheduler.Needs(effect.Step(ctx, "boot", "boot", created))
					if reason == "RepeatWithNeeds" {
						opt = scheduler.RepeatWithNeeds()
					}
					_, _ = scheduler.Step(ctx, "notify", func(ctx context.Context) (int, error) {
						return 0, reply.Send(ctx, f.s, scheduler.Current(ctx).ID(), fmt.Sprint("boot ", boots.Add(1)))
					})
					return reply.Receive(ctx, "ready", opt).Wait(ctx)
				})
				f.retry(scheduler.Failed)
				f.wantResult("boot 2")
			})
		})
	}
}

func TestRestartedChild_DoesNotRepeatAtMostOnceStep(t *testing.T) {
	for depth := 1; depth <= 2; depth++ {
		t.Run(fmt.Sprint(depth), func(t *testing.T) {
			onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
				f.onDisk()
				f.codec = flakyCodec{}
				f.failSteps("ship")
				f.runUnderLock(depth, func(ctx context.Context) (string, error) {
					session := scheduler.Needs(effect.Step(ctx, "session", "session", scheduler.In(long)))
					return effect.Step(ctx, "wire", "wire", session, scheduler.AtMostOnce()).Wait(ctx)
				})
				f.retry(scheduler.Failed, "session")
				f.retry(scheduler.Failed)
				time.Sleep(time.Second)
				f.restart()
				f.wantResult("wire")
				f.wantEffects(strings.Fields("lock session wire unlock lock unlock lock session ship unlock")...)
			})
		})
	}
}

func TestRestartedChild_RepeatsCleanedUpAtMostOnceStep(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		f.failSteps("ship")
		f.runUnderLock(1, func(ctx context.Context) (string, error) {
			created := effect.Step(ctx, "create", "create", scheduler.AtMostOnce())
			effect.Step(ctx, "delete", "delete", scheduler.Needs(created), scheduler.Finally())
			return created.Wait(ctx)
		})
		f.retry(scheduler.Failed)
		f.wantResult("create")
		f.wantEffects(strings.Fields("lock create delete unlock lock create delete ship unlock")...)
	})
}

func TestRestartedChild_ReportsInheritedFailureOnce(t *testing.T) {
	for _, kind := range []string{"task", "inline"} {
		t.Run(kind, func(t *testing.T) {
			onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
				var reports atomic.Int32
				f.node = append(f.node, scheduler.WithOnFailed(func(_ context.Context, r scheduler.Run) {
					if r.Step == "card" {
						reports.Add(1)
					}
				}))
				f.failSteps("card", "ship")
				f.runUnderLock(1, func(ctx context.Context) (string, error) {
					if kind == "task" {
						return cardOrWallet(ctx)
					}
					_, err := f.inline(ctx, "card")
					return orWallet(ctx, err, nil)
				})
				f.retry(scheduler.Failed)
				f.wantResult("wallet")
				time.Sleep(time.Second)
				if got := reports.Load(); got != 1 {
					t.Errorf("WithOnFailed was called %d times for the card, want 1", got)
				}
			})
		})
	}
}

// The child repeats an inline step's effect, which may have been lost with the cleaned-up
// dependency, but must not pay again under a new transfer ID.
func TestRestartedChild_KeepsInlineResultForSameInput(t *testing.T) {
	for _, input := range []string{"same", "same result", "new", "new result"} {
		t.Run(input, func(t *testing.T) {
			onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
				var machines, ids atomic.Int32
				f.codec = saltedCodec{new(atomic.Int32)}
				f.failSteps("ship")
				f.run(func(ctx context.Context, _ string) (string, error) {
					created := bank.Step(ctx, "create", "")
					effect.From(ctx, "delete", created, scheduler.Finally())
					machine, _ := created.Wait(ctx)
					var paid scheduler.Future[string]
					if strings.HasSuffix(input, "result") {
						paid = child.From(ctx, "payment", created)
					} else {
						paid = child.Step(ctx, "payment", machine, scheduler.Needs(created))
					}
					return effect.Step(ctx, "ship", "ship", scheduler.Needs(paid)).Wait(ctx)
				}, scheduler.WithHandler(bank, func(context.Context, string) (string, error) {
					if strings.HasPrefix(input, "new") {
						machines.Add(1)
					}
					return fmt.Sprint("machine", machines.Load()), nil
				}), scheduler.WithHandler(child, func(ctx context.Context, _ string) (string, error) {
					id, err := scheduler.Step(ctx, "prepare", func(ctx context.Context) (string, error) {
						_, err := f.do(ctx, "prepare")
						return fmt.Sprint("id", ids.Add(1)), err
					})
					if err != nil {
						return "", err
					}
					_, _ = effect.Step(ctx, "pay", id).Wait(ctx)
					_ = scheduler.Sleep(ctx, "pause", long) // forces a replay
					return effect.Step(ctx, "book", id).Wait(ctx)
				}))
				f.retry(scheduler.Failed)
				f.wantState(scheduler.Succeeded)
				f.ignoreEffects("machine0", "machine1", "machine2")
				if strings.HasPrefix(input, "new") {
					f.wantEffects(strings.Fields("prepare id1 id1 prepare id2 id2 ship")...)
				} else {
					f.wantEffects(strings.Fields("prepare id1 id1 prepare id1 id1 ship")...)
				}
			})
		})
	}
}

// saltedCodec encodes equal payloads differently, as encryption does.
type saltedCodec struct{ calls *atomic.Int32 }

func (c saltedCodec) Encode(_ context.Context, _ scheduler.Run, plain []byte) ([]byte, error) {
	return append([]byte{byte(c.calls.Add(1))}, plain...), nil
}

func (saltedCodec) Decode(_ context.Context, _ scheduler.Run, data []byte) ([]byte, error) {
	return data[1:], nil
}
