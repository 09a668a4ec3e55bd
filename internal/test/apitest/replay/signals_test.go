package replay_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func (f *fixture) wantUnread(want ...string) {
	f.t.Helper()
	run, err := f.client.Get(f.t.Context(), f.id)
	f.must(err)
	var got []string
	for _, s := range run.UnreadSignals {
		if s.Undecodable {
			s.Value = []byte("undecodable")
		}
		got = append(got, strings.Trim(string(s.Value), `"`))
	}
	apitest.WantLines(f.t, "unread signals", got, want...)
}

// collect concatenates n signals.
func collect(n int) handlerFunc {
	return func(ctx context.Context, all string) (string, error) {
		for range n {
			v, err := reply.Next(ctx).Wait(ctx)
			if all += v; err != nil {
				return "", err
			}
		}
		return all, nil
	}
}

func TestSignal_InsideInlineStepIsNotReused(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		f.run(func(ctx context.Context, _ string) (string, error) {
			a, _ := scheduler.Step(ctx, "own context", func(ctx context.Context) (string, error) {
				return scheduler.Step(ctx, "inner", func(ctx context.Context) (string, error) { return collect(2)(ctx, "") })
			})
			b, _ := scheduler.Step(ctx, "outer context", func(context.Context) (string, error) { return collect(1)(ctx, a) })
			return collect(1)(ctx, b)
		})
		f.send("1", "2", "3", "4")
		f.wantResult("1234")
	})
}

func TestSignal_NamedWaitSurvivesRemovalOfAnother(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		var removed atomic.Bool
		f.run(func(ctx context.Context, _ string) (string, error) {
			if !removed.Load() {
				_, _ = reply.Receive(ctx, "review").Wait(ctx)
			}
			return reply.Receive(ctx, "release").Wait(ctx)
		})
		f.send("yes")
		removed.Store(true)
		f.send("no")
		f.wantResult("no")
	})
}

func TestSignal_UndecodableValueBlocksNothing(t *testing.T) {
	number := scheduler.NewSignal[int](reply.Name())
	for name, codec := range map[string]scheduler.Codec{"plain": nil, "encoded": flakyCodec{}} {
		t.Run(name, func(t *testing.T) {
			onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
				f.codec = codec
				f.run(func(ctx context.Context, _ string) (string, error) {
					_ = scheduler.Sleep(ctx, "prepare", 2*time.Second)
					answer := reply.Next(ctx)
					if _, err := answer.Wait(ctx); err != nil {
						return "", err
					}
					return effect.From(ctx, "use", answer).Wait(ctx)
				})
				f.must(number.Send(t.Context(), f.client, f.id, 1))
				time.Sleep(5 * time.Second)
				wait := f.explain().Question
				apitest.WantErr(t, "direct signal", f.client.Signal(t.Context(), wait, reply.Name(), json.RawMessage("2")), scheduler.ErrInvalid)
				f.must(number.Send(t.Context(), f.client, f.id, 3))
				time.Sleep(time.Second)
				f.must(reply.Send(t.Context(), f.client, wait, "good"))
				f.wantResult("good")
				f.wantUnread("undecodable", "undecodable")
			})
		})
	}
}

func TestSignal_UndecodableValueDoesNotExtendExpiry(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		f.run(func(ctx context.Context, _ string) (string, error) {
			return reply.Next(ctx, scheduler.ExpireAfter(10*time.Second)).Wait(ctx)
		})
		time.Sleep(7 * time.Second)
		f.must(f.client.Signal(t.Context(), f.id, reply.Name(), json.RawMessage("1")))
		time.Sleep(4 * time.Second)
		apitest.WantState(t, f.s, f.id, scheduler.Failed)
		f.retry(scheduler.Failed)
		time.Sleep(5 * time.Second)
		f.send("good")
		f.wantResult("good")
	})
}

func TestSignal_ValidatedForDependentSteps(t *testing.T) {
	type order struct {
		Paid  bool `json:"paid"`
		Items []struct{ N int }
		Rates map[string]float64
		ID    int64 `json:",string"`
		At    time.Time
	}
	placed := scheduler.NewSignal[order]("placed")
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		f.run(func(ctx context.Context, _ string) (string, error) {
			return effect.Step(ctx, "ship", "ship", scheduler.Needs(placed.Next(ctx))).Wait(ctx)
		})
		for _, bad := range []string{`[]`, `{"PAID":"yes"}`, `{"Items":[{"N":1.5}]}`, `{"Rates":{"a":true}}`} {
			apitest.WantErr(t, bad, f.client.Signal(t.Context(), f.id, "placed", json.RawMessage(bad)), scheduler.ErrInvalid)
		}
		good := `{"paid":null,"items":[{"N":1}],"Rates":{"a":1},"ID":"7","At":"2000-01-01T00:00:00Z","extra":1}`
		f.must(f.client.Signal(t.Context(), f.id, "placed", json.RawMessage(good)))
		f.wantResult("ship")
	})
}

func TestSignal_AlreadyReadIsNotSetAsideAfterTypeChange(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		var changed atomic.Bool
		f.run(func(ctx context.Context, _ string) (string, error) {
			if changed.Load() {
				_, _ = scheduler.NewSignal[int](reply.Name()).Next(ctx).Wait(ctx)
			}
			return collect(2)(ctx, "")
		})
		f.send("1")
		changed.Store(true)
		f.send("2")
		changed.Store(false)
		f.wantResult("12")
	})
}

func TestSignal_UnreadStaysVisible(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		f.run(func(ctx context.Context, _ string) (string, error) {
			reply.Next(ctx) // never awaited
			return "", scheduler.Sleep(ctx, "pause", 10*time.Second)
		})
		f.send("1", "2")
		f.wantResult("")
		f.wantUnread("1", "2")
		if got, want := f.explain().Reason, fmt.Sprintf(message.SignalNeverRead, reply.Name()); !strings.Contains(got, want) {
			t.Errorf("Reason = %q, want it to contain %q", got, want)
		}
	})
}

func TestSignal_PassesAbandonedWaits(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		f.run(func(ctx context.Context, all string) (string, error) {
			first := reply.Next(ctx)
			_, _ = waitBriefly(ctx, first)
			for len(all) < 2 {
				v, _ := waitBriefly(ctx, reply.Next(ctx))
				all += v
			}
			v, err := first.Wait(ctx)
			return all + v, err
		})
		for _, v := range []string{"1", "2", "3"} {
			time.Sleep(12 * time.Second)
			f.send(v)
		}
		f.wantResult("123")
	})
}

func TestSignal_KeyDeduplicates(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		f.onDisk()
		f.run(collect(2))
		wait := f.explain().Question
		send := func(to scheduler.RunID, key string) error {
			return reply.WithKey(key).Send(t.Context(), f.client, to, key)
		}
		f.must(errors.Join(send(wait, "a"), send(wait, "a")))
		f.restart()
		f.must(errors.Join(send(f.id, "a"), send(f.id, "b"), send(f.id, "b")))
		f.wantResult("ab")
		f.must(send(f.id, "b"))
		apitest.WantErr(t, "new key", send(f.id, "c"), scheduler.ErrConflict)
		apitest.WantErr(t, "long key", send(f.id, strings.Repeat("k", 256)), scheduler.ErrInvalid)
		f.wantUnread()
	})
}

func TestSendOrStart_StartsOneRun(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		f.codec = flakyCodec{}
		f.serve(func(ctx context.Context, in string) (string, error) {
			effect.Step(ctx, "close", "close", scheduler.Finally(), scheduler.In(40*time.Second))
			return collect(4)(ctx, in)
		})
		call := parent.With(">", scheduler.Unique("cart"))
		var wg sync.WaitGroup
		ids, errs := make([]scheduler.RunID, 4), make([]error, 4)
		for i := range ids {
			wg.Go(func() { ids[i], errs[i] = reply.SendOrStart(t.Context(), f.client, call, "x") })
		}
		wg.Wait()
		f.must(errors.Join(errs...))

		time.Sleep(time.Second) // the handler returns, and its cleanup holds the key
		next, err := reply.SendOrStart(t.Context(), f.client, call, "1")
		f.must(err)
		for _, f.id = range ids {
			f.wantResult(">xxxx")
		}
		f.id = next
		f.send("2", "3", "4")
		f.wantResult(">1234")

		_, err = reply.SendOrStart(t.Context(), f.client, parent.With("", scheduler.WithID(next)), "")
		apitest.WantErr(t, "finished ID", err, scheduler.ErrConflict)
		for _, call := range []scheduler.Call{parent.With(""), {}} {
			_, err = reply.SendOrStart(t.Context(), f.client, call, "")
			apitest.WantErr(t, "unidentified call", err, scheduler.ErrInvalid)
		}
	})
}

func TestContinueAsNew_CarriesSignalsAndKeys(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		f.onDisk()
		f.codec = flakyCodec{}
		f.serve(func(ctx context.Context, in string) (string, error) {
			all, err := collect(1)(ctx, in)
			if len(all) == 5 || err != nil {
				return all, err
			}
			reply.Receive(ctx, "never awaited")
			effect.Step(ctx, "close", all, scheduler.Finally(), scheduler.In(5*time.Second))
			return "", parent.ContinueAsNew(ctx, all)
		})
		call := parent.With("", scheduler.Unique("account"))
		var err error
		f.id, err = reply.WithKey("k").SendOrStart(t.Context(), f.client, call, "1")
		f.must(err)
		f.send("2", "3", "4")
		time.Sleep(30 * time.Second)
		f.restart()

		_, err = reply.WithKey("k").SendOrStart(t.Context(), f.client, call, "1")
		f.must(err)
		f.must(reply.Send(t.Context(), f.client, f.explain().Run.ContinuedAs, "5"))
		f.wantResult("12345")
		f.wantEffects("1", "12", "123", "1234")
		f.wantUnread()
	})
}

func TestContinueAsNew_CancelReachesSuccessor(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		f.run(func(ctx context.Context, _ string) (string, error) {
			_ = scheduler.Sleep(ctx, "pause", time.Second)
			return "", parent.ContinueAsNew(ctx, "")
		})
		time.Sleep(5 * time.Second)
		f.must(f.client.Cancel(t.Context(), f.id))
		_, err := parent.Future(f.client, f.id).Wait(t.Context())
		apitest.WantErr(t, "Wait", err, scheduler.ErrCanceled)
	})
}

func TestContinueAsNew_RejectsMisuse(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		f.run(func(ctx context.Context, _ string) (string, error) {
			apitest.WantErr(t, "another task", child.ContinueAsNew(ctx, ""), scheduler.ErrInvalid)
			return child.Step(ctx, "child", "").Wait(ctx)
		}, scheduler.WithHandler(child, func(ctx context.Context, _ string) (string, error) { return "", child.ContinueAsNew(ctx, "") }))
		f.wantState(scheduler.Failed)
		apitest.WantErr(t, "outside a handler", parent.ContinueAsNew(t.Context(), ""), scheduler.ErrInvalid)
	})
}

func TestWaitAny_KeepsWinner(t *testing.T) {
	for winner, name := range []string{"task", "signal", "timer"} {
		t.Run(name, func(t *testing.T) {
			onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
				delays := []time.Duration{10 * time.Second, 10 * time.Second, 10 * time.Second}
				delays[winner] = 2 * time.Second
				f.failSteps("ship")
				f.run(func(ctx context.Context, _ string) (string, error) {
					i, err := scheduler.WaitAny(ctx, "race",
						effect.Step(ctx, "task", "task", scheduler.In(delays[0])), reply.Next(ctx), scheduler.Timer(ctx, "timer", delays[2]))
					_ = scheduler.Sleep(ctx, "pause", 20*time.Second)
					_, failed := step(ctx, "ship")
					return fmt.Sprint(i, err), failed
				})
				time.Sleep(delays[1])
				f.send("x")
				f.retry(scheduler.Failed)
				f.wantResult(fmt.Sprint(winner, nil))
				f.wantEffects("task", "ship")
			})
		})
	}
}

func TestLongWaitAny_LoopReceivesEverySignalOnce(t *testing.T) {
	other := scheduler.NewSignal[string]("other")
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		f.onDisk()
		f.run(func(ctx context.Context, all string) (string, error) {
			_ = scheduler.Sleep(ctx, "buffer", 5*time.Second)
			for len(all) < 8 {
				waits := []scheduler.Future[string]{reply.Next(ctx), other.Next(ctx)}
				i, err := scheduler.WaitAny(ctx, "race "+all, waits[0], waits[1], scheduler.Timer(ctx, "idle "+all, time.Hour))
				if err != nil {
					return "", err
				}
				v, _ := waits[i].Wait(ctx)
				all += v
			}
			return all, nil
		})
		for i, signal := range []scheduler.Signal[string]{other, reply, reply, other, other, reply, other, reply} {
			if i == 6 {
				f.restart()
			}
			f.must(signal.Send(t.Context(), f.client, f.id, fmt.Sprint(i)))
			time.Sleep(time.Second)
		}
		f.wantResult("01234567")
		f.wantUnread()
	})
}

func TestWaitAny_LoserCanBeAwaitedLater(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		var calls atomic.Int32
		f.run(func(ctx context.Context, _ string) (string, error) {
			calls.Add(1)
			manager := reply.Receive(ctx, "manager")
			_, _ = scheduler.WaitAny(ctx, "first", manager, scheduler.Timer(ctx, "remind", long), scheduler.Timer(ctx, "loser", long+time.Second))
			if i, err := scheduler.WaitAny(ctx, "escalated", reply.Receive(ctx, "director"), manager); i != 1 {
				return "", err
			}
			return manager.Wait(ctx)
		})
		wait := f.explain().Question
		time.Sleep(long + 5*time.Second)
		f.must(reply.Send(t.Context(), f.client, wait, "yes"))
		f.wantResult("yes")
		if got := calls.Load(); got != 3 {
			t.Errorf("handler calls = %d, want 3", got)
		}
	})
}

func TestWaitAny_RejectsMisuse(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		f.run(func(ctx context.Context, _ string) (string, error) {
			for name, futures := range map[string][]scheduler.AnyFuture{
				"empty": nil, "nil": {nil}, "foreign": {effect.Future(f.s, scheduler.NewRunID())},
				"cleanup": {effect.Step(ctx, "undo", "", scheduler.Undo())},
			} {
				_, err := scheduler.WaitAny(ctx, name, futures...)
				apitest.WantErr(t, name, err, scheduler.ErrInvalid)
			}
			i, err := scheduler.WaitAny(ctx, "value", reply.Next(ctx), scheduler.Value(0))
			return fmt.Sprint(i), err
		})
		f.wantResult("1")
	})
}

func TestSignal_LargeInboxFitsInResponse(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		f.run(func(ctx context.Context, _ string) (string, error) { return "", scheduler.Sleep(ctx, "pause", long) })
		large := strings.Repeat("x", 60<<10)
		f.send(large, large, large, large, large, "small")
		f.wantUnread(large, large, large, large, "", "small")
	})
}

func TestSignal_UndecodableEncodedValueReleasesNoStep(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		if f.codec = (flakyCodec{}); f.remote {
			f.node = append(f.node, scheduler.WithCodec(f.codec))
		}
		f.run(func(ctx context.Context, _ string) (string, error) {
			_ = scheduler.Sleep(ctx, "pause", long)
			return effect.From(ctx, "pay", reply.Receive(ctx, "approval")).Wait(ctx)
		})
		wrong := scheduler.NewSignal[int](reply.Name())
		f.must(wrong.Send(t.Context(), f.client, f.id, 1)) // buffered
		time.Sleep(2 * long)
		apitest.WantErr(t, "Send", wrong.Send(t.Context(), f.client, f.id, 2), scheduler.ErrInvalid)
		f.send("card")
		f.wantResult("card")
		if unread := f.explain().Run.UnreadSignals; len(unread) != 1 || !unread[0].Undecodable {
			t.Errorf("UnreadSignals = %+v, want one that is undecodable", unread)
		}
	})
}
