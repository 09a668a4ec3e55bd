package replay_test

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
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

func TestLongReplay_StopsIfInputStaysMoved(t *testing.T) {
	for _, level := range []uint16{store.Level7, store.FormatLevel} {
		onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
			f.codec = saltingCodec{}
			f.onDisk(apitest.WithMaxLevel(level), apitest.TinyRunCache)
			f.run(paysInOrders("secret bob cy", "cy bob secret"))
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
func TestLongReplay_DoesNotSucceedAfterRepeatingInput(t *testing.T) {
	for name, tc := range map[string]struct {
		first, retried, want string
		delay                time.Duration
		stops                bool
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
					if tc.stops {
						f.wantStoppedFor("pay 1", "pay 2")
					} else {
						f.wantState(scheduler.Succeeded)
					}
					f.wantEffects(strings.Fields(tc.want)...)
				})
			})
		}
	}
}

func TestLongGoroutine_DoesNotSucceedAfterRepeatingInput(t *testing.T) {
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
		f.wantStoppedFor("pay 2", "pay 0")
	})
}

func (f *fixture) wantStoppedFor(repeating, repeated string) {
	f.t.Helper()
	time.Sleep(3 * long)
	run, want := apitest.Get(f.t, f.s, f.id), fmt.Sprintf("%q has repeated step %q", repeating, repeated)
	if run.State.Final() || !strings.Contains(run.Error, want) {
		f.t.Errorf("run is %v with error %q, want it to wait because %s", run.State, run.Error, want)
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
					time.Sleep(5 * time.Second)
					return f.do(ctx, "audit")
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

func TestLongGoroutine_ReplayInAnotherOrderStartsOver(t *testing.T) {
	for name, tc := range map[string]struct {
		level        uint16
		wrongReplays int64
		want         string
		unordered    bool
	}{
		"by chance": {store.FormatLevel, 3, "ab in call 5, attempt 1", false},
		"always":    {store.FormatLevel, 100, "ba in call 12, attempt 1", true},
		"level 7":   {store.Level7, 3, "ba in call 2, attempt 1", true},
	} {
		t.Run(name, func(t *testing.T) {
			onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
				f.node = []scheduler.Option{apitest.WithMaxLevel(tc.level)}
				var calls atomic.Int64
				f.run(func(ctx context.Context, _ string) (order string, _ error) {
					call, names := calls.Add(1), []string{"a", "b"}
					if call > 1 && call <= 1+tc.wrongReplays {
						names = []string{"b", "a"}
					}
					for _, name := range names { // as if they had won a lock in this order
						var wg sync.WaitGroup
						wg.Go(func() { _, _ = step(ctx, name) })
						wg.Wait()
						order += name
					}
					if err := scheduler.Sleep(ctx, "rest", 2*long); err != nil {
						return "", err
					}
					return f.inline(ctx, fmt.Sprintf("%s in call %d, attempt %d", order, call, scheduler.Current(ctx).Attempt()))
				})
				f.wantResult(tc.want)
				f.wantEffects("a", "b", tc.want)
				f.wantUnordered(tc.unordered)
			})
		})
	}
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
