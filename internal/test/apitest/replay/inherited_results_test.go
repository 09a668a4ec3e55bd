package replay_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/worker/remote"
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

func TestLongRestartedChild_KeepsSignals(t *testing.T) {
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

func TestLongRestartedChild_DoesNotRepeatAtMostOnceStep(t *testing.T) {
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

func TestRestartedChild_RepeatsCleanedUpAtMostOnceStepIfNamed(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		f.failSteps("ship")
		f.runUnderLock(1, func(ctx context.Context) (string, error) {
			created := effect.Step(ctx, "create", "create", scheduler.AtMostOnce())
			effect.Step(ctx, "delete", "delete", scheduler.Needs(created), scheduler.Finally())
			return created.Wait(ctx)
		})
		f.retry(scheduler.Failed, "ship")
		f.wantState(scheduler.Failed)
		f.failSteps()
		f.retrySteps("create")
		f.wantResult("create")
		f.wantEffects(strings.Fields("lock create delete unlock lock delete unlock lock create delete ship unlock")...)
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

// Each execution of the child creates a machine in an inline step, and deletes it.
func TestRestartedChild_GetsNewInlineResult(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		var machines atomic.Int32
		f.failSteps("ship")
		f.runUnderLock(1, func(ctx context.Context) (string, error) {
			machine, _ := scheduler.Step(ctx, "create", func(context.Context) (string, error) {
				return fmt.Sprint(machines.Add(1)), nil
			})
			effect.Step(ctx, "delete", "delete"+machine, scheduler.Finally())
			return effect.Step(ctx, "use", "use"+machine).Wait(ctx)
		})
		f.retry(scheduler.Failed)
		f.wantResult("use2")
		f.ignoreEffects("lock", "unlock")
		f.wantEffects("use1", "delete1", "use2", "delete2", "ship")
	})
}

// An Undo may refer to a charge by the step's ID, as in earlier releases.
func TestRestartedChild_UsesIDAsKeyOfNewStep(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		f.failSteps("check")
		f.run(func(ctx context.Context, _ string) (string, error) {
			locked := scheduler.Needs(effect.Step(ctx, "lock", "lock"))
			effect.Step(ctx, "unlock", "unlock", locked, scheduler.Finally())
			return child.Step(ctx, "payment", "", locked).Wait(ctx)
		}, scheduler.WithHandler(bank, func(ctx context.Context, _ string) (string, error) {
			return scheduler.Current(ctx).IdempotencyKey().String(), nil
		}), scheduler.WithHandler(child, func(ctx context.Context, _ string) (string, error) {
			if _, err := step(ctx, "check"); err != nil {
				return "", err
			}
			paid := bank.Step(ctx, "pay", "")
			key, err := paid.Wait(ctx)
			return fmt.Sprint(key == paid.ID().String()), err
		}))
		f.retry(scheduler.Failed)
		f.wantResult("true")
	})
}

// Each execution of the child creates a machine and waits until it reports its name.
func TestRestartedChild_AwaitsSignalOfNewResource(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		var machines atomic.Int32
		f.failSteps("ship")
		f.runUnderLock(1, func(ctx context.Context) (string, error) {
			created := effect.Step(ctx, "create", "create")
			effect.Step(ctx, "delete", "delete", scheduler.Needs(created), scheduler.Finally())
			_, _ = created.Wait(ctx)
			f.must(reply.Send(ctx, f.s, scheduler.Current(ctx).ID(), fmt.Sprint("machine", machines.Add(1))))
			return reply.Next(ctx).Wait(ctx)
		})
		f.retry(scheduler.Failed)
		f.wantResult("machine2")
	})
}

func TestRestartedChild_KeepsSignalUnderOwnLock(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		f.failSteps("ship")
		f.runUnderLock(1, func(ctx context.Context) (string, error) {
			locked := scheduler.Needs(effect.Step(ctx, "lock", "lock", scheduler.KeepDependents()))
			effect.Step(ctx, "unlock", "unlock", locked, scheduler.Finally())
			status, err := reply.Receive(ctx, "confirm", scheduler.Needs(bank.Step(ctx, "transfer", "", locked))).Wait(ctx)
			effect.Step(ctx, "delete", "delete", scheduler.Needs(effect.Step(ctx, "create", "create")), scheduler.Finally())
			return status, err
		})
		f.retry(scheduler.Failed, "ship")
		f.retry(scheduler.Failed)
		f.wantResult("confirmed")
	})
}

// The signals exceed the size of a log entry.
func TestLongRestartedChild_KeepsLargeUnreadSignals(t *testing.T) {
	const signals = 24
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		var sent atomic.Int32
		f.failSteps("book")
		f.runUnderLock(1, func(ctx context.Context) (order string, _ error) {
			for sent.Load() < signals {
				f.must(reply.Send(ctx, f.s, scheduler.Current(ctx).ID(), string('a'+sent.Add(1)-1)+strings.Repeat(".", 200<<10)))
			}
			if _, err := step(ctx, "book"); err != nil {
				return "", err
			}
			for {
				value, err := reply.Next(ctx, scheduler.ExpireAfter(time.Second)).Wait(ctx)
				if errors.Is(err, scheduler.ErrExpired) {
					return order, nil
				} else if err != nil {
					return "", err
				}
				order += value[:1]
			}
		})
		f.retry(scheduler.Failed, "book")
		f.retry(scheduler.Failed)
		f.wantResult("abcdefghijklmnopqrstuvwx")
	})
}

// The first machine reported that it was ready, but the child failed before reading that.
func TestRestartedChild_DropsUnreadSignalsForNewInput(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		var machines atomic.Int32
		f.failSteps("install")
		f.run(func(ctx context.Context, _ string) (string, error) {
			created := bank.Step(ctx, "create", "")
			effect.From(ctx, "delete", created, scheduler.Finally())
			return child.From(ctx, "setup", created).Wait(ctx)
		}, scheduler.WithHandler(bank, func(context.Context, string) (string, error) {
			return fmt.Sprint("machine", machines.Add(1)), nil
		}), scheduler.WithHandler(child, func(ctx context.Context, machine string) (string, error) {
			f.must(reply.Send(ctx, f.s, scheduler.Current(ctx).ID(), machine))
			if _, err := step(ctx, "install"); err != nil {
				return "", err
			}
			return reply.Next(ctx).Wait(ctx)
		}))
		f.retry(scheduler.Failed)
		f.wantResult("machine2")
	})
}

func TestRestartedChild_KeepsSignalWithoutAccessToRuns(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		f.server = append(f.server, remote.Authorize(func(_ context.Context, a remote.Access) error {
			if a.Method == "Get" {
				return errBroken
			}
			return nil
		}))
		f.failSteps("ship")
		f.runUnderLock(1, func(ctx context.Context) (string, error) {
			return reply.Receive(ctx, "confirm", scheduler.Needs(bank.Step(ctx, "transfer", ""))).Wait(ctx)
		})
		f.retry(scheduler.Failed)
		f.wantResult("confirmed")
	})
}

func TestLongRestartedChild_KeepsSignalForSameInput(t *testing.T) {
	for _, input := range []string{"same", "same result", "new", "new result"} {
		t.Run(input, func(t *testing.T) {
			onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
				var machines, signals atomic.Int32
				f.onDisk()
				f.codec = saltedCodec{new(atomic.Int32)}
				f.failSteps("ship")
				f.run(func(ctx context.Context, _ string) (string, error) {
					created := bank.Step(ctx, "create", "")
					effect.From(ctx, "delete", created, scheduler.Finally())
					machine, _ := created.Wait(ctx)
					var ready scheduler.Future[string]
					if strings.HasSuffix(input, "result") {
						ready = child.From(ctx, "setup", created)
					} else {
						ready = child.Step(ctx, "setup", machine, scheduler.Needs(created))
					}
					if _, err := effect.Step(ctx, "ship", "ship", scheduler.Needs(ready)).Wait(ctx); err != nil {
						return "", err
					}
					return ready.Wait(ctx)
				}, scheduler.WithHandler(bank, func(context.Context, string) (string, error) {
					if strings.HasPrefix(input, "new") {
						machines.Add(1)
					}
					return fmt.Sprint("machine", machines.Load()), nil
				}), scheduler.WithHandler(child, func(ctx context.Context, _ string) (string, error) {
					x := scheduler.Current(ctx)
					f.must(reply.Send(ctx, x.Client(), x.ID(), fmt.Sprint("signal", signals.Add(1))))
					return reply.Next(ctx).Wait(ctx)
				}))
				f.wantState(scheduler.Failed)
				f.restart()
				f.retry(scheduler.Failed)
				if strings.HasPrefix(input, "new") {
					f.wantResult("signal2")
				} else {
					f.wantResult("signal1")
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
