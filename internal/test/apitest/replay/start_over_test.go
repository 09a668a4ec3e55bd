package replay_test

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/store"
)

// saltingCodec never encodes a value the same way twice.
type saltingCodec struct{}

func (saltingCodec) Encode(_ context.Context, _ scheduler.Run, plain []byte) ([]byte, error) {
	return append([]byte(rand.Text()[:8]), plain...), nil
}

func (saltingCodec) Decode(_ context.Context, _ scheduler.Run, data []byte) ([]byte, error) {
	return data[8:], nil
}

// paysInOrders returns a handler that pays a list of names in numbered steps, and is suspended
// after two. Each call takes the next list, and the last one repeats.
func paysInOrders(lists ...string) handlerFunc {
	var calls atomic.Int64
	return func(ctx context.Context, _ string) (string, error) {
		list := lists[min(int(calls.Add(1)), len(lists))-1]
		for i, name := range strings.Fields(list) {
			_, err := effect.Step(ctx, fmt.Sprint("pay ", i), name).Wait(ctx)
			if err == nil && i == 1 {
				err = scheduler.Sleep(ctx, "rest", long)
			}
			if err != nil {
				return "", err
			}
		}
		return fmt.Sprint("attempt ", scheduler.Current(ctx).Attempt()), nil
	}
}

func TestLongReplay_DoesNotRepeatInputUnderNewName(t *testing.T) {
	for name, tc := range map[string]struct {
		lists []string
		want  string
	}{
		"moved":          {[]string{"ann bob cy", "cy bob ann", "ann cy bob", "ann bob cy"}, "ann bob cy"},
		"moved further":  {[]string{"ann bob cy di", "di bob cy ann", "bob cy ann di"}, "ann bob cy di"},
		"changed":        {[]string{"ann1 bob1 cy1", "ann2 bob2 cy2"}, "ann1 bob1 cy2"},
		"paid twice":     {[]string{"ann bob ann"}, "ann bob ann"},
		"swapped, twice": {[]string{"ann bob ann", "bob ann ann"}, "ann bob ann"},
	} {
		for _, codec := range []scheduler.Codec{nil, saltingCodec{}} {
			t.Run(fmt.Sprintf("%s/%T", name, codec), func(t *testing.T) {
				onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
					f.codec = codec
					f.run(paysInOrders(tc.lists...))
					f.wantResult("attempt 1")
					f.wantEffects(strings.Fields(tc.want)...)
				})
			})
		}
	}
}

func TestLongReplay_StopsIfReplaysDiffer(t *testing.T) {
	for _, level := range []uint16{store.Level7, store.FormatLevel} {
		onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
			f.codec = saltingCodec{}
			f.onDisk(apitest.WithMaxLevel(level), apitest.TinyRunCache)
			f.run(paysInOrders("secret bob cy", "di bob secret", "cy bob secret"))
			f.deploy()
			time.Sleep(2 * long)

			run := apitest.Get(t, f.s, f.id)
			if run.State.Final() || !strings.Contains(run.Error, `"pay 2" would repeat the recorded step "pay 0"`) || strings.Contains(run.Error, "secret") {
				t.Errorf("run is %v with error %q, want it to wait and to name both steps but no input", run.State, run.Error)
			}
			f.wantEffects("secret", "bob")
		})
	}
}

func TestReplay_GuardsInputsAfterManualRetry(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		f.failSteps("bob")
		f.run(paysInOrders("ann bob", "bob ann", "ann bob"))
		f.retry(scheduler.Failed)
		f.wantState(scheduler.Succeeded)
		f.wantEffects("ann", "bob")
	})
}

func TestReplay_RetriedStepMayKeepSharedInput(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		var deployed atomic.Bool
		f.run(func(ctx context.Context, _ string) (string, error) {
			if deployed.Load() {
				_, _ = effect.Step(ctx, "remind 1", "ann, politely").Wait(ctx)
			} else {
				_, _ = effect.Step(ctx, "remind 1", "ann").Wait(ctx)
				f.failSteps("ann")
			}
			return effect.Step(ctx, "remind 2", "ann").Wait(ctx)
		})
		deployed.Store(true)
		f.retry(scheduler.Failed)
		f.wantResult("ann")
		f.wantEffects("ann", "ann")
	})
}

// The handler goes on after a failed payment, so a retry pays before it declares the later steps.
func TestLongReplay_ReportsStepThatAlreadyRepeated(t *testing.T) {
	for name, tc := range map[string]struct {
		first, retried, want string
		delay                time.Duration
		repeats              bool
	}{
		"moved":            {"ann bob cy", "ann cy bob", "ann cy cy", 0, true},
		"moved, suspended": {"ann bob cy", "ann cy bob", "ann cy cy", long, true},
		"corrected":        {"ann bob cy", "ann cy cy", "ann cy cy", long, false},
		"all changed":      {"ann bob ann", "ann2 bob2 ann2", "ann ann bob2", long, false},
		"one changed":      {"ann bob ann", "ann2 bob ann", "ann ann bob", long, false},
	} {
		for _, codec := range []scheduler.Codec{nil, saltingCodec{}} {
			t.Run(fmt.Sprintf("%s/%T", name, codec), func(t *testing.T) {
				onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
					var retried atomic.Bool
					f.codec = codec
					f.failSteps("bob")
					f.run(func(ctx context.Context, _ string) (_ string, failed error) {
						list, delay := tc.first, time.Duration(0)
						if retried.Load() {
							list, delay = tc.retried, tc.delay
						}
						for i, name := range strings.Fields(list) {
							_, err := effect.Step(ctx, fmt.Sprint("pay ", i), name, scheduler.In(delay)).Wait(ctx)
							failed = errors.Join(failed, err)
						}
						return "", failed
					})
					retried.Store(true)
					f.retry(scheduler.Failed)
					f.wantState(scheduler.Succeeded)
					if tc.repeats {
						f.wantRepeated("pay 1", "pay 2")
					} else {
						f.wantProblem("workflow_step_repeated")
					}
					f.wantEffects(strings.Fields(tc.want)...)
				})
			})
		}
	}
}

func TestLongGoroutine_ReportsStepThatAlreadyRepeated(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		f.run(func(ctx context.Context, _ string) (_ string, err error) {
			payments := [][2]string{{"pay 1", "bob"}, {"pay 2", "ann"}, {"pay 0", "cy"}}
			if scheduler.Current(ctx).Attempt() == 1 {
				payments, err = [][2]string{{"pay 0", "ann"}, {"pay 1", "bob"}}, errBroken
			}
			for _, p := range payments { // as if they had won a lock in this order
				var wg sync.WaitGroup
				wg.Go(func() { _, _ = effect.Step(ctx, p[0], p[1]).Wait(ctx) })
				wg.Wait()
			}
			return "", err
		})
		f.wantState(scheduler.Succeeded)
		f.wantRepeated("pay 2", "pay 0")
	})
}

// deploy replaces the processes, and keeps their options.
func (f *fixture) deploy() {
	f.stop()
	apitest.Shutdown(f.t, f.s)
	f.start()
}

func (f *fixture) wantRepeated(repeating, repeated string) {
	f.t.Helper()
	f.wantProblem("workflow_step_repeated", f.id.String(), fmt.Sprintf("%q got the input of step %q", repeating, repeated))
}

// wantProblem checks that Health has a problem of a kind with the given texts, or none without texts.
func (f *fixture) wantProblem(kind string, texts ...string) {
	f.t.Helper()
	var reason string
	for _, p := range f.s.Health(f.t.Context()).Problems {
		if p.Kind == kind {
			reason = p.Reason
		}
	}
	missing := slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(reason, text) })
	if missing || len(texts) == 0 && reason != "" {
		f.t.Errorf("%s = %q, want %q", kind, reason, texts)
	}
}

// The new step is declared first, on a goroutine that ignores errors, during an inline step.
func TestReplay_StartingOverKeepsInlineResult(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		var calls atomic.Int64
		f.run(func(ctx context.Context, _ string) (string, error) {
			first, second := "ann", "bob"
			switch calls.Add(1) {
			case 1:
				_, err := effect.Step(ctx, "pay 0", first).Wait(ctx)
				return "", errors.Join(err, errBroken)
			case 2:
				first, second = second, first
			}

			var wg sync.WaitGroup
			wg.Go(func() {
				_, _ = scheduler.Step(ctx, "audit", func(ctx context.Context) (string, error) {
					_, _ = f.do(ctx, "audit")
					time.Sleep(5 * time.Second)
					return "", ctx.Err()
				})
			})
			wg.Go(func() {
				time.Sleep(time.Second)
				added := effect.Step(ctx, "pay 1", second)
				effect.Step(ctx, "pay 0", first)
				_, _ = added.Wait(ctx)
			})
			wg.Wait()
			return "done", nil
		})
		f.wantResult("done")
		f.wantEffects("ann", "audit", "bob")
	})
}

func TestGoroutine_ReplayInAnotherOrderContinues(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		var calls atomic.Int64
		f.run(func(ctx context.Context, _ string) (string, error) {
			names := []string{"a", "b"}
			if calls.Add(1) > 1 {
				names = []string{"b", "a", "c"}
			}
			for _, name := range names { // as if they had won a lock in this order
				var wg sync.WaitGroup
				wg.Go(func() {
					if _, err := step(ctx, name); err != nil {
						t.Errorf("step %s: %v", name, err)
					}
				})
				wg.Wait()
			}
			return fmt.Sprint("call ", calls.Load()), scheduler.Sleep(ctx, "rest", 2*long)
		})
		f.wantResult("call 2")
		f.wantEffects("a", "b", "c")
		f.wantUnordered(true)
	})
}

func TestLongReplay_ContinuesIfReplaysAgree(t *testing.T) {
	for level, kind := range map[uint16]string{store.Level7: "workflow_unordered", store.Level8: "workflow_unordered", store.FormatLevel: "workflow_step_repeated"} {
		onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
			f.codec = saltingCodec{}
			f.onDisk(apitest.WithMaxLevel(level))
			f.run(paysInOrders("30 20 10", "50 40 30 20 10"))
			f.deploy()
			f.wantResult("attempt 1")
			f.wantEffects("30", "20", "30", "20", "10")
			f.restart()
			f.wantProblem(kind, f.id.String(), `"pay 2" got the input of step "pay 0"`)
		})
	}
}

// The replay that loses the order stores its own, which the later ones follow.
func TestLongGoroutine_StopsIfLostOrderMovesInput(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		var calls atomic.Int64
		f.onDisk()
		f.run(func(ctx context.Context, _ string) (string, error) {
			names := []string{"ann", "bob"}
			if calls.Add(1) > 1 {
				slices.Reverse(names)
			}
			for _, name := range names { // as if they had won a lock in this order
				var wg sync.WaitGroup
				wg.Go(func() { _, _ = step(ctx, "load "+name) })
				wg.Wait()
			}
			_, err := effect.Step(ctx, "pay 0", names[0]).Wait(ctx)
			err = errors.Join(err, scheduler.Sleep(ctx, "rest", 2*long), scheduler.Sleep(ctx, "rest again", 2*long))
			if err != nil {
				return "", err
			}
			return effect.Step(ctx, "pay 1", names[1]).Wait(ctx)
		})
		time.Sleep(3 * long)
		f.restart()
		time.Sleep(3 * long)
		f.wantProblem("workflow_incompatible", `"pay 1" would repeat the recorded step "pay 0"`)
		f.wantEffects("load ann", "load bob", "ann")
	})
}

// A small map has its most common order many times in a row.
func TestLongReplay_OutlastsChanceAgreement(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		lists := slices.Repeat([]string{"cy bob ann"}, 80)
		lists[0], lists[79] = "ann bob cy", "ann bob cy"
		f.onDisk()
		f.run(paysInOrders(lists...))
		f.deploy()
		f.wantResult("attempt 1")
		f.wantEffects("ann", "bob", "cy")
		f.wantProblem("workflow_step_repeated")
	})
}

// tradesOnce returns a handler whose first replay is abandoned on another goroutine. It
// passes that goroutine's error to react.
func tradesOnce(react func(context.Context, error) error) handlerFunc {
	pay := paysInOrders("ann bob cy", "cy bob ann", "ann bob cy")
	var calls atomic.Int64
	return func(ctx context.Context, in string) (result string, err error) {
		if calls.Add(1) != 2 {
			return pay(ctx, in)
		}
		var wg sync.WaitGroup
		wg.Go(func() { result, err = pay(ctx, in) })
		wg.Wait()
		return result, react(ctx, err)
	}
}

func TestLongReplay_AbandonedHandlerHasNoEffect(t *testing.T) {
	for name, end := range map[string]func(context.Context) error{
		"succeeds":  func(context.Context) error { return nil },
		"fails":     func(context.Context) error { return scheduler.Permanent(errBroken) },
		"panics":    func(context.Context) error { panic("no result") },
		"cleans up": func(ctx context.Context) error { effect.Step(ctx, "close", "close", scheduler.Finally()); return nil },
		"enqueues": func(ctx context.Context) error {
			_, err := effect.Enqueue(ctx, scheduler.Current(ctx).Client(), "apology")
			return err
		},
		"cancels": func(ctx context.Context) error {
			return scheduler.Current(ctx).Client().Cancel(ctx, scheduler.Current(ctx).ID())
		},
	} {
		t.Run(name, func(t *testing.T) {
			onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
				f.run(tradesOnce(func(ctx context.Context, err error) error {
					if cause := context.Cause(ctx); !errors.Is(err, context.Canceled) || !errors.Is(cause, scheduler.ErrShutdown) {
						t.Errorf("error = %v with cause %v, want those of a shutdown", err, cause)
					}
					return end(ctx)
				}))
				f.wantResult("attempt 1")
				f.wantEffects("ann", "bob", "cy")
			})
		})
	}
}

func TestLongReplay_ReportsAbandonedHandlerThatHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &fixture{t: t}
		release := make(chan struct{})
		f.run(tradesOnce(func(context.Context, error) error { <-release; return nil }))
		time.Sleep(5 * time.Minute)
		f.wantProblem("handler_stuck", "parent")
		close(release)
		f.wantResult("attempt 1")
	})
}

func TestLongGoroutine_ManyOpenWorkflowsStayOrdered(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &fixture{t: t}
		f.serve(func(ctx context.Context, _ string) (string, error) {
			var wg sync.WaitGroup
			wg.Go(func() {
				_, _ = step(ctx, "reserve")
				_, _ = reply.Next(ctx).Wait(ctx)
			})
			wg.Wait()
			return "", ctx.Err()
		})
		for range 105 {
			f.enqueue()
		}
		f.wantUnordered(false)
	})
}

func TestGoroutine_OfOlderPoolPreventsSuspension(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		pool := startPool(t, 1)
		f.run(func(ctx context.Context, _ string) (string, error) {
			began, done := make(chan bool, 1), make(chan error, 1)
			pool <- func() {
				_, err := scheduler.Step(ctx, "charge", func(ctx context.Context) (string, error) {
					began <- true
					time.Sleep(5 * time.Second)
					return f.do(ctx, "charge")
				})
				close(began)
				done <- err
			}
			<-began
			text, err := reply.Next(ctx).Wait(ctx)
			return text, errors.Join(err, <-done)
		})
		time.Sleep(10 * time.Second)
		f.send("yes")
		f.wantResult("yes")
		f.wantEffects("charge")
	})
}
