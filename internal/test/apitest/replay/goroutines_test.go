package replay_test

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/schedulertest"
)

// A handlerCounter counts the calls of a handler.
type handlerCounter struct{ started, running atomic.Int32 }

func (c *handlerCounter) count(h handlerFunc) handlerFunc {
	return func(ctx context.Context, in string) (string, error) {
		c.started.Add(1)
		c.running.Add(1)
		defer c.running.Add(-1)
		return h(ctx, in)
	}
}

func (c *handlerCounter) wantSuspended(t *testing.T, want bool) {
	t.Helper()
	if got := c.running.Load() == 0; got != want {
		t.Errorf("suspended = %v, want %v", got, want)
	}
}

// answerAfter returns a handler that waits for a reply while a goroutine calls before
// and then asks for that reply.
func answerAfter(before func(context.Context) error) handlerFunc {
	return func(ctx context.Context, _ string) (string, error) {
		var wg sync.WaitGroup
		wg.Go(func() {
			if before(ctx) == nil {
				effect.Step(ctx, "ask", "ask") // never awaited
			}
		})
		answer, err := reply.Receive(ctx, "answer").Wait(ctx)
		wg.Wait()
		return answer, err
	}
}

func pause(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// delays are the ways for a goroutine to spend d.
var delays = map[string]func(ctx context.Context, d time.Duration) error{
	"timer": func(ctx context.Context, d time.Duration) error { return scheduler.Sleep(ctx, "delay", d) },
	"task": func(ctx context.Context, d time.Duration) error {
		return apitest.ErrOf(echo.Step(ctx, "delay", "", scheduler.In(d)).Wait(ctx))
	},
	"signal": func(ctx context.Context, d time.Duration) error {
		_, err := scheduler.NewSignal[int]("never").Receive(ctx, "delay", scheduler.ExpireAfter(d)).Wait(ctx)
		return except(err, scheduler.ErrExpired)
	},
	"race": func(ctx context.Context, d time.Duration) error {
		return apitest.ErrOf(scheduler.WaitAny(ctx, "delay", scheduler.Timer(ctx, "early", d), scheduler.Timer(ctx, "late", 100*d)))
	},
	"deadline": func(ctx context.Context, d time.Duration) error {
		limited, cancel := context.WithTimeout(ctx, d)
		defer cancel()
		_, err := scheduler.NewSignal[int]("never").Receive(ctx, "delay").Wait(limited)
		return except(err, context.DeadlineExceeded)
	},
	"inline": func(ctx context.Context, d time.Duration) error {
		return apitest.ErrOf(scheduler.Step(ctx, "delay", func(ctx context.Context) (int, error) { return 0, pause(ctx, d) }))
	},
	"plain": pause,
}

var (
	echo     = scheduler.NewTask[string, string]("echo")
	withEcho = scheduler.WithHandler(echo, apitest.Echoes)
)

func except(err, expected error) error {
	if errors.Is(err, expected) {
		return nil
	}
	return err
}

func TestLongGoroutine_ProgressesWhileHandlerWaits(t *testing.T) {
	const rest = 2 * time.Hour
	handlerWaits := map[string]func(context.Context) error{
		"timer": func(ctx context.Context) error { return scheduler.Sleep(ctx, "rest", rest) },
		"task": func(ctx context.Context) error {
			return apitest.ErrOf(echo.Step(ctx, "rest", "", scheduler.In(rest)).Wait(ctx))
		},
		"signal": func(ctx context.Context) error {
			return except(apitest.ErrOf(reply.Receive(ctx, "rest", scheduler.ExpireAfter(rest)).Wait(ctx)), scheduler.ErrExpired)
		},
		"race": func(ctx context.Context) error {
			return apitest.ErrOf(scheduler.WaitAny(ctx, "rest", reply.Receive(ctx, "reply"), scheduler.Timer(ctx, "limit", rest)))
		},
	}
	for handlerName, wait := range handlerWaits {
		for delayName, delay := range delays {
			t.Run(handlerName+"/"+delayName, func(t *testing.T) {
				onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
					var calls handlerCounter
					f.run(calls.count(func(ctx context.Context, _ string) (string, error) {
						var wg sync.WaitGroup
						wg.Go(func() {
							if delay(ctx, 5*time.Minute) == nil {
								_, _ = step(ctx, "remind")
							}
						})
						err := wait(ctx)
						wg.Wait()
						return "done", err
					}), withEcho)

					time.Sleep(4 * time.Minute)
					calls.wantSuspended(t, delayName != "deadline" && delayName != "inline" && delayName != "plain")
					f.wantEffects()
					time.Sleep(time.Minute + time.Second)
					f.wantEffects("remind")
					time.Sleep(3 * time.Minute)
					calls.wantSuspended(t, true)
					f.must(f.s.Cancel(t.Context(), f.id))
				})
			})
		}
	}
}

func TestGoroutine_CausesHandlersSignal(t *testing.T) {
	for name, before := range map[string]func(context.Context) error{
		"at once":    func(context.Context) error { return nil },
		"after step": func(ctx context.Context) error { return apitest.ErrOf(echo.Step(ctx, "draft", "").Wait(ctx)) },
	} {
		t.Run(name, func(t *testing.T) {
			onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
				f.run(answerAfter(before), withEcho)
				f.wantEffects("ask")
				time.Sleep(2 * long)
				f.send("yes")
				f.wantResult("yes")
			})
		})
	}
}

// listen adds up the signals that arrive during an hour, and reports the sum an hour
// later, after further replays.
func listen(ctx context.Context, _ string) (string, error) {
	listening, stop := context.WithCancel(ctx)
	var wg sync.WaitGroup
	defer wg.Wait()
	defer stop()

	var sum atomic.Int64
	wg.Go(func() {
		for {
			text, err := reply.Next(listening).Wait(listening)
			if err != nil {
				return
			}
			n, _ := strconv.Atoi(text)
			sum.Add(int64(n))
		}
	})
	if err := scheduler.Sleep(ctx, "collect", time.Hour); err != nil {
		return "", err
	}
	total := fmt.Sprint(sum.Load())
	return total, scheduler.Sleep(ctx, "rest", time.Hour)
}

func TestLongGoroutine_ListenerKeepsItsSignals(t *testing.T) {
	for name, options := range map[string]func(*testing.T) []scheduler.Option{
		"suspended":     func(*testing.T) []scheduler.Option { return nil },
		"forced replay": func(t *testing.T) []scheduler.Option { return []scheduler.Option{schedulertest.ForceReplay(t)} },
	} {
		t.Run(name, func(t *testing.T) {
			onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
				var calls handlerCounter
				f.run(calls.count(listen), options(t)...)
				calls.wantSuspended(t, true)
				f.send("1", "2", "4")
				time.Sleep(90 * time.Minute)
				f.send("8") // too late
				calls.wantSuspended(t, true)
				time.Sleep(30 * time.Minute)
				f.wantResult("7")
			})
		})
	}
}

func TestLongGoroutine_ListenerReceivesSignalsSentWhilePaused(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		f.run(listen)
		f.must(f.s.PauseRun(t.Context(), f.id))
		f.send("1", "2", "4")
		time.Sleep(90 * time.Minute)
		f.send("8")
		f.must(f.s.ResumeRun(t.Context(), f.id))
		time.Sleep(time.Hour)
		f.wantResult("7")
	})
}

func TestLongGoroutine_ContinuesAfterRestart(t *testing.T) {
	for name, delay := range delays {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := &fixture{t: t}
				f.onDisk()
				f.run(answerAfter(func(ctx context.Context) error { return delay(ctx, 30*time.Second) }), withEcho)
				f.restart()
				time.Sleep(2 * time.Minute)
				f.wantEffects("ask")
			})
		})
	}
}

func TestLongGoroutine_StaysInMemoryAtLevel2(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		f.node = []scheduler.Option{apitest.WithMaxLevel(2)}
		var calls handlerCounter
		f.run(calls.count(listen))
		f.send("1", "2", "4")
		time.Sleep(2 * time.Hour)
		f.wantResult("7")
		if n := calls.started.Load(); n != 1 {
			t.Errorf("%d handler calls, want 1", n)
		}
	})
}

func TestGoroutine_InlineStepThatTimesOutFailsAttempt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &fixture{t: t}
		f.serve(answerAfter(func(ctx context.Context) error { return delays["inline"](ctx, time.Hour) }))
		f.id = apitest.Enqueue(t, f.s, parent, "", scheduler.Timeout(time.Minute), apitest.ExactBackoff(time.Second, 2)).ID()
		f.wantState(scheduler.Failed)
	})
}

func TestGoroutine_AbortReachesWaitingHandler(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var failed atomic.Bool
		f := &fixture{t: t, codec: flakyCodec{func(data []byte) bool { return string(data) == `"draft"` && !failed.Swap(true) }}}
		f.run(answerAfter(func(ctx context.Context) error {
			return apitest.ErrOf(draft.Step(ctx, "draft", "").Wait(ctx))
		}), scheduler.WithHandler(draft, func(context.Context, string) (string, error) { return "draft", nil }))
		time.Sleep(2 * time.Minute)
		f.wantEffects("ask")
	})
}

var draft = scheduler.NewTask[string, string]("draft")

// Another workflow takes a census while the goroutine is in an inline step, and so not
// counted. The handler must not rely on that census once the step has returned.
func TestGoroutine_WorksAfterInlineStep(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &fixture{t: t}
		f.run(answerAfter(func(ctx context.Context) error {
			return errors.Join(delays["inline"](ctx, 10*time.Second), pause(ctx, time.Minute))
		}), scheduler.WithHandler(child, func(ctx context.Context, _ string) (string, error) {
			go func() {}()
			return "", scheduler.Sleep(ctx, "rest", time.Hour)
		}))
		apitest.Enqueue(t, f.s, child, "")
		time.Sleep(70 * time.Second)
		f.wantEffects("ask")
	})
}

// The task has run so often without steps that its handler is no longer watched.
func TestGoroutine_ProgressesInTaskThatRarelyHasSteps(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &fixture{t: t}
		f.serve(func(ctx context.Context, in string) (string, error) {
			if in == "plain" {
				return "", nil
			}
			return answerAfter(func(ctx context.Context) error { return pause(ctx, time.Minute) })(ctx, in)
		})
		for range 110 {
			apitest.Wait(t, apitest.Enqueue(t, f.s, parent, "plain"))
		}
		f.enqueue()
		time.Sleep(time.Minute)
		f.wantEffects("ask")
	})
}

func TestSuspend_IgnoresGoroutinesThatAreNotTheHandlers(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		var calls handlerCounter
		f.run(calls.count(func(ctx context.Context, _ string) (string, error) {
			scheduler.Current(ctx).Logger().Info("connecting")
			_, err := scheduler.Step(ctx, "connect", func(context.Context) (int, error) {
				go func() { <-t.Context().Done() }() // like an idle connection
				return 0, nil
			})
			other, enqueueErr := effect.Enqueue(ctx, scheduler.Current(ctx).Client(), "other", scheduler.In(time.Millisecond))
			if err := errors.Join(err, enqueueErr, apitest.ErrOf(other.Wait(ctx))); err != nil {
				return "", err
			}
			return payAfter[time.Time](ctx).Wait(ctx)
		}))
		time.Sleep(long)
		calls.wantSuspended(t, true)
		if n := calls.started.Load(); n != 1 {
			t.Errorf("%d handler calls, want 1", n)
		}
	})
}

func TestLongGoroutine_ReplayKeepsOrderOfFinishedGoroutines(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		const n = 40
		f.run(func(ctx context.Context, _ string) (string, error) {
			finished := make(chan byte, n)
			for i := range byte(n) {
				go func() {
					_ = scheduler.Sleep(ctx, fmt.Sprint("timer ", i), time.Duration(n-i)*time.Second)
					finished <- i
				}()
			}
			for i := range byte(n) {
				if got := <-finished; got != n-1-i {
					return fmt.Sprintf("goroutine %d finished as number %d", got, i), nil
				}
			}
			return "in order", scheduler.Sleep(ctx, "rest", long)
		})
		f.wantResult("in order")
	})
}
