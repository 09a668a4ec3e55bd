package replay_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func (f *fixture) wantUnordered(want bool) {
	f.t.Helper()
	health := fmt.Sprintf("%+v", f.s.Health(f.t.Context()))
	if got := strings.Contains(health, "could not keep its goroutines in order"); got != want {
		f.t.Errorf("reported as unordered = %v, want %v: %s", got, want, health)
	}
}

// The first signal takes longer to decode than the second.
func TestGoroutine_ReplayRepeatsOrderOfFirstExecution(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		f.codec = flakyCodec{func(data []byte) bool {
			if string(data) == `"slow"` {
				time.Sleep(3 * time.Second)
			}
			return false
		}}
		f.run(func(ctx context.Context, _ string) (string, error) {
			received := make(chan string, 2)
			for _, name := range []string{"one", "two"} {
				wait := reply.Receive(ctx, name)
				go func() {
					text, _ := wait.Wait(ctx)
					received <- text
				}()
			}
			order := <-received + <-received
			first, err := echo.Step(ctx, "first", order).Wait(ctx)
			return fmt.Sprint(first == order), errors.Join(err, scheduler.Sleep(ctx, "rest", 2*long))
		}, withEcho)
		f.send("slow", "fast")
		f.wantResult("true")
		f.wantUnordered(false)
	})
}

func TestGoroutine_ReportsReplayInAnotherOrder(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		f.run(func(ctx context.Context, _ string) (string, error) {
			var wg sync.WaitGroup
			wg.Go(func() {
				time.Sleep(time.Second) // a replay sleeps again, but skips the timers
				_ = scheduler.Sleep(ctx, "early", time.Second)
			})
			err := scheduler.Sleep(ctx, "late", 10*time.Second)
			wg.Wait()
			return "done", errors.Join(err, scheduler.Sleep(ctx, "rest", 2*long))
		})
		time.Sleep(20 * time.Second)
		f.wantUnordered(false)
		f.wantResult("done")
		f.wantUnordered(true)
	})
}

func TestWaitAny_PrefersEarliestMessage(t *testing.T) {
	closing := scheduler.NewSignal[int]("close")
	for name, tc := range map[string]struct {
		node []scheduler.Option
		gap  time.Duration
	}{"same instant": {}, "level 3": {[]scheduler.Option{apitest.WithMaxLevel(3)}, time.Second}} {
		t.Run(name, func(t *testing.T) {
			onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
				f.node = tc.node
				f.run(func(ctx context.Context, _ string) (all string, err error) {
					closed := closing.Receive(ctx, "close")
					for i := 0; err == nil; i++ {
						if err := scheduler.Sleep(ctx, fmt.Sprint("busy ", i), 10*time.Second); err != nil {
							return "", err
						}
						next := reply.Next(ctx)
						if first, err := scheduler.WaitAny(ctx, fmt.Sprint("race ", i), closed, next); first != 1 {
							return all, err
						}
						var text string
						text, err = next.Wait(ctx)
						all += text
					}
					return "", err
				})
				for _, text := range []string{"x", "y", "", "z"} {
					if time.Sleep(tc.gap); text == "" {
						f.must(closing.Send(t.Context(), f.client, f.id, 0))
					} else {
						f.must(reply.Send(t.Context(), f.client, f.id, text))
					}
				}
				f.wantResult("xy")
			})
		})
	}
}
