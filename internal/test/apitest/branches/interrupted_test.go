package branches_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// outlast is an inline step that succeeds d after its attempt has ended.
func outlast(ctx context.Context, name string, d time.Duration) error {
	return apitest.ErrOf(scheduler.Step(ctx, name, func(ctx context.Context) (int, error) {
		<-ctx.Done()
		time.Sleep(d)
		return 0, nil
	}))
}

func TestVersion_AfterShutdownDuringInlineSteps(t *testing.T) {
	for _, c := range []struct {
		place string
		added bool // by the deploy
		want  string
	}{
		{"before undo", false, "1"},
		{"after undo", false, "1"},
		{"new branch", false, "1"},
		{"handler", false, "1"},
		{"before step", true, "0"},
		{"before undo", true, "0"},
		{"handler", true, "1"},
	} {
		t.Run(fmt.Sprint(c.place, " ", c.added), func(t *testing.T) {
			run(t, func(ctx context.Context, f *fixture) (string, error) {
				version, hasCall := -1, !c.added || f.attempts.Load() > 1
				at := func(ctx context.Context, place string) (err error) {
					if place == c.place && hasCall {
						version, err = scheduler.Version(ctx, "change", 1)
					}
					return err
				}
				a := spawn(ctx, "a", func(ctx context.Context) error {
					err := errors.Join(at(ctx, "before step"), outlast(ctx, "a", time.Millisecond), at(ctx, "before undo"))
					effect.Step(ctx, "undo a", "undo a", scheduler.Undo())
					return errors.Join(err, at(ctx, "after undo"), each(ctx, at, "new branch"))
				})
				b := spawn(ctx, "b", func(ctx context.Context) error {
					err := outlast(ctx, "b", 2*time.Millisecond)
					effect.Step(ctx, "undo b", "undo b", scheduler.Undo())
					return err
				})
				err := errors.Join(join(ctx, a), at(ctx, "handler"), join(ctx, b), scheduler.Sleep(ctx, "settle", 5*time.Minute))
				return fmt.Sprint(version), err
			}, func(f *fixture) {
				f.start(time.Second)
				f.deploy()
				f.wantResult(c.want)
			}, scheduler.WithDataDir("data"))
		})
	}
}

func TestVersion_AfterFailureDuringInlineSteps(t *testing.T) {
	for want, hasCall := range []bool{false, true} { // without it, the second attempt passes in old code
		run(t, func(ctx context.Context, f *fixture) (string, error) {
			var all []branch
			for i, name := range []string{"flaky", "a", "b"} {
				all = append(all, spawn(ctx, name, func(ctx context.Context) error { return f.inline(ctx, name, time.Duration(i)*time.Second) }))
			}
			version, err := -1, join(ctx, all[1])
			if err == nil && (hasCall || f.deployed.Load()) {
				version, err = scheduler.Version(ctx, "change", 1)
			}
			return fmt.Sprint(version), errors.Join(err, join(ctx, all...), scheduler.Sleep(ctx, "settle", 10*time.Minute))
		}, func(f *fixture) {
			f.failTimes("flaky", 1)
			f.start(5 * time.Minute)
			f.deployed.Store(true)
			f.Advance(time.Hour)
			f.wantResult(fmt.Sprint(want))
		})
	}
}

func TestRetryNow_AfterCancelRepeatsFailedBranch(t *testing.T) {
	for _, inline := range []bool{false, true} {
		for _, after := range []time.Duration{time.Second, 5 * time.Minute, 15 * time.Minute} {
			t.Run(fmt.Sprint(inline, " ", after), func(t *testing.T) {
				run(t, func(ctx context.Context, f *fixture) (string, error) {
					pay := spawn(ctx, "pay", func(ctx context.Context) error {
						if inline {
							return scheduler.Permanent(f.inline(ctx, "pay", 0))
						}
						return perform(ctx, "pay")
					})
					return "", join(ctx, sleeper(ctx, "a", 10*time.Second), sleeper(ctx, "b", 10*time.Minute), sleeper(ctx, "c", 20*time.Minute), pay)
				}, func(f *fixture) {
					f.failTimes("pay", 1)
					f.start(after)
					f.cancelAndRetry()
					f.wantResult("")
					f.wantEffects("pay", "pay!")
				})
			})
		}
	}
}

func TestRetryNow_AfterCancelDuringInlineStep(t *testing.T) {
	for name, pay := range map[string]func(context.Context, *fixture) error{
		"task":   func(ctx context.Context, _ *fixture) error { return perform(ctx, "pay") },
		"inline": func(ctx context.Context, f *fixture) error { return scheduler.Permanent(f.inline(ctx, "pay", 0)) },
		"moved past": func(ctx context.Context, f *fixture) error {
			return errors.Join(f.inline(ctx, "pay", 0), scheduler.Sleep(ctx, "pause", time.Second))
		},
		"inner branch": func(ctx context.Context, f *fixture) error {
			return each(ctx, func(ctx context.Context, name string) error { return scheduler.Permanent(f.inline(ctx, name, 0)) }, "pay")
		},
	} {
		for _, restarts := range []bool{false, true} {
			t.Run(fmt.Sprint(name, " ", restarts), func(t *testing.T) {
				run(t, func(ctx context.Context, f *fixture) (string, error) {
					billing := spawn(ctx, "billing", func(ctx context.Context) error { return pay(ctx, f) })
					return "", errors.Join(outlast(ctx, "upload", 0), scheduler.Sleep(ctx, "settle", 30*time.Second), join(ctx, billing))
				}, func(f *fixture) {
					f.failTimes("pay", 1)
					f.start(5 * time.Second)
					if restarts {
						f.Outage(time.Second)
					}
					f.cancelAndRetry()
					f.wantResult("")
					f.wantEffects("pay", "pay!")
				}, scheduler.WithDataDir("data"))
			})
		}
	}
}

func TestRetryNow_AfterCancelKeepsReceivedFailure(t *testing.T) {
	run(t, func(ctx context.Context, _ *fixture) (string, error) {
		card := spawn(ctx, "card", func(ctx context.Context) error { return perform(ctx, "card") })
		if join(ctx, sleeper(ctx, "a", 10*time.Minute), card) == nil {
			return "card", nil
		}
		return "wallet", errors.Join(perform(ctx, "wallet"), scheduler.Sleep(ctx, "settle", 10*time.Minute))
	}, func(f *fixture) {
		f.failTimes("card", 1)
		f.start(15 * time.Minute)
		f.cancelAndRetry()
		f.wantResult("wallet")
		f.wantEffects("card!", "wallet")
	})
}

func TestRetryNow_AfterCancelTellsEqualErrorsApart(t *testing.T) {
	run(t, func(ctx context.Context, f *fixture) (string, error) {
		mail := spawn(ctx, "mail", func(ctx context.Context) error { return scheduler.Permanent(f.inline(ctx, "mail", 0)) })
		declined := f.inline(ctx, "card", time.Second) != nil
		return fmt.Sprint(declined), join(ctx, sleeper(ctx, "settle", 10*time.Minute), mail)
	}, func(f *fixture) {
		f.failTimes("mail", 1)
		f.failTimes("card", 1)
		f.start(5 * time.Minute)
		f.cancelAndRetry()
		f.wantResult("true")
		f.wantEffects("card!", "mail", "mail!")
	})
}

func (f *fixture) cancelAndRetry() {
	f.t.Helper()
	apitest.NoError(f.t, f.Cancel(f.t.Context(), f.id))
	f.Advance(time.Minute)
	f.retry()
}
