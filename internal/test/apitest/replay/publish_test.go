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

func TestPublish_NeverGoesBackAndKeepsLastValue(t *testing.T) {
	// A script publishes digits. It runs an inline step that publishes two values (i), or
	// that also fails once (f), suspends (s) or fails for good (x).
	for _, script := range []string{"1is4sx", "i3s4x", "1f4s5", "1fs", "1is", "12sis5s6x"} {
		t.Run(script, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := &fixture{t: t}
				var failed atomic.Bool
				var highest atomic.Int64
				f.run(func(ctx context.Context, _ string) (_ string, err error) {
					var n int64
					publish := func(ctx context.Context, v int64) error {
						highest.Store(max(highest.Load(), v))
						defer time.Sleep(time.Second) // for the watcher
						return scheduler.Publish(ctx, v)
					}
					for i := 0; i < len(script) && err == nil; i++ {
						switch op := script[i]; op {
						case 's':
							err = scheduler.Sleep(ctx, fmt.Sprint(i), long)
						case 'x':
							err = scheduler.Permanent(errBroken)
						case 'i', 'f':
							n += 2
							_, err = scheduler.Step(ctx, fmt.Sprint(i), func(ctx context.Context) (int, error) {
								if op == 'f' && !failed.Swap(true) {
									return 0, errors.Join(publish(ctx, n-1), errBroken)
								}
								return 0, errors.Join(publish(ctx, n-1), publish(ctx, n))
							})
						default:
							n++
							err = publish(ctx, n)
						}
					}
					return "", err
				})

				var seen []int64
				for v, err := range scheduler.Watch[int64](t.Context(), f.s, f.id) {
					f.must(err)
					seen = append(seen, v)
				}
				if !slices.IsSorted(seen) || seen[len(seen)-1] != highest.Load() {
					t.Errorf("watched %v, want values that rise to %d", seen, highest.Load())
				}
			})
		})
	}
}

func TestPublish_KeepsLastValueOfRetry(t *testing.T) {
	// Each attempt has a script, which publishes digits, suspends (s), fails (e), fails for
	// good (x), or runs an inline step that is silent (n), publishes 7 (i) or also fails (f).
	for name, tc := range map[string]struct {
		attempts, want string
		level3         bool
	}{
		"shorter path succeeds":                {attempts: "s123e s4", want: "1234"},
		"shorter path runs a step":             {attempts: "s123e s4n", want: "1234"},
		"shorter path blocks":                  {attempts: "s123e s4s5", want: "12345"},
		"shorter path fails for good":          {attempts: "s123e s4x", want: "1234"},
		"shorter path uses up the attempts":    {attempts: "s123e se s4e", want: "1234"},
		"shorter path omits an inline step":    {attempts: "s1f s8x", want: "178"},
		"same path fails early":                {attempts: "s123e s1e s1234", want: "1234"},
		"same path fails for good after steps": {attempts: "1s2e 1sx", want: "12"},
		"inline step no longer publishes":      {attempts: "s1f s1n", want: "17"},
		"replay below level 4":                 {attempts: "1is", want: "17", level3: true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := &fixture{t: t}
				if tc.level3 {
					f.node = []scheduler.Option{apitest.WithMaxLevel(3)}
				}
				publish := func(ctx context.Context, digit rune) error {
					defer time.Sleep(time.Second) // for the watcher
					return scheduler.Publish(ctx, string(digit))
				}
				f.serve(func(ctx context.Context, _ string) (_ string, err error) {
					for i, op := range strings.Fields(tc.attempts)[scheduler.Current(ctx).Attempt()-1] {
						switch op {
						case 's':
							err = scheduler.Sleep(ctx, fmt.Sprint(i), long)
						case 'e':
							err = errBroken
						case 'x':
							err = scheduler.Permanent(errBroken)
						case 'n', 'i', 'f':
							_, err = scheduler.Step(ctx, fmt.Sprint(i), func(ctx context.Context) (_ int, err error) {
								if op != 'n' {
									err = publish(ctx, '7')
								}
								if op == 'f' {
									err = errBroken
								}
								return 0, err
							})
						default:
							err = publish(ctx, op)
						}
						if err != nil {
							break
						}
					}
					return "", err
				})

				var seen []byte
				id := apitest.Enqueue(t, f.s, parent, "", scheduler.Retry(scheduler.Backoff{Attempts: 3})).ID()
				for v, err := range scheduler.Watch[string](t.Context(), f.s, id) {
					f.must(err)
					seen = append(seen, v...)
				}
				apitest.WantEqual(t, "watched values", string(seen), tc.want)
			})
		})
	}
}
