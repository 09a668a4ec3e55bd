package branches_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/store"
)

// effectWarnings returns the warnings of Lint that contain text.
func (f *fixture) effectWarnings(text string) (n int) {
	findings, err := f.Lint(f.t.Context())
	apitest.NoError(f.t, err)
	for _, finding := range findings {
		if finding.Rule == "effect" && strings.Contains(finding.Text, text) {
			n++
		}
	}
	return n
}

func TestLongDeferredStep_RunsOnlyAtReturn(t *testing.T) {
	for kind, unlock := range map[string]func(context.Context, *fixture) error{
		"task":   func(ctx context.Context, _ *fixture) error { return perform(ctx, "unlock") },
		"inline": func(ctx context.Context, f *fixture) error { return f.inline(ctx, "unlock", 0) },
	} {
		for _, exit := range []string{"suspension", "suspension of a branch", "shutdown", "mismatch"} {
			t.Run(kind+" at "+exit, func(t *testing.T) {
				migrate := func(ctx context.Context, f *fixture) (err error) {
					defer func() { err = errors.Join(err, unlock(context.WithoutCancel(ctx), f)) }()
					if f.deployed.Load() {
						return perform(ctx, "window")
					}
					return errors.Join(scheduler.Sleep(ctx, "window", time.Minute), scheduler.Sleep(ctx, "copy", time.Hour))
				}
				run(t, func(ctx context.Context, f *fixture) (string, error) {
					if exit == "suspension of a branch" {
						return "", join(ctx, spawn(ctx, "b", func(ctx context.Context) error { return migrate(ctx, f) }))
					}
					return "", migrate(ctx, f)
				}, func(f *fixture) {
					f.start(time.Second)
					f.deployed.Store(exit == "mismatch")
					if exit == "shutdown" || exit == "mismatch" {
						f.Outage(time.Second)
					}
					f.Advance(5 * time.Minute)
					f.wantEffects()
					apitest.WantEqual(f.t, "warnings", f.effectWarnings("Finally"), 1)

					f.deployed.Store(false)
					f.Advance(3 * time.Hour)
					f.wantResult("")
					f.wantEffects("unlock")
				}, edition2027, scheduler.WithDataDir("data"), scheduler.WithDrainTimeout(time.Millisecond))
			})
		}
	}
}

// holdRooms defers two cleanup steps that release the rooms for which it has called hold.
func holdRooms(ctx context.Context, hold func(room string) error) error {
	held := ""
	defer func() { effect.Step(ctx, "release", "release "+held, scheduler.Finally()) }()
	defer func() { effect.Step(ctx, "clean", "clean "+held, scheduler.Finally()) }()
	for _, room := range []string{"a", "b"} {
		if err := hold(room); err != nil {
			return err
		}
		held += room
	}
	return nil
}

func TestLongDeferredCleanup_GetsLatestInput(t *testing.T) {
	for name, w := range map[string]workflow{
		"suspension": func(ctx context.Context, _ *fixture) (string, error) {
			return "", holdRooms(ctx, func(room string) error { return scheduler.Sleep(ctx, room, 5*time.Minute) })
		},
		"no later step": func(ctx context.Context, _ *fixture) (string, error) {
			timers := map[string]branch{"a": scheduler.Timer(ctx, "a", 5*time.Minute), "b": scheduler.Timer(ctx, "b", 10*time.Minute)}
			return "", holdRooms(ctx, func(room string) error { return join(ctx, timers[room]) })
		},
		"function that returns early": func(ctx context.Context, _ *fixture) (string, error) {
			err := holdRooms(ctx, func(room string) error { return scheduler.Sleep(ctx, room, 5*time.Minute) })
			return "", errors.Join(err, scheduler.Sleep(ctx, "stay", 5*time.Minute))
		},
		"handler with branches": func(ctx context.Context, _ *fixture) (string, error) {
			return "", holdRooms(ctx, func(room string) error { return join(ctx, sleeper(ctx, room, 5*time.Minute)) })
		},
		"error": func(ctx context.Context, f *fixture) (string, error) {
			return "", holdRooms(ctx, func(room string) error {
				if room == "b" && f.attempts.Load() == 1 {
					return errRefused
				}
				return scheduler.Sleep(ctx, room, time.Second)
			})
		},
	} {
		t.Run(name, func(t *testing.T) {
			test := func(f *fixture, _ *depot) {
				f.start(time.Hour)
				apitest.WantEqual(f.t, "state", f.get().State, scheduler.Succeeded)
				f.wantEffects("clean ab", "release ab")
			}
			onEachHost(t, w, test)
			runWithDepot(t, w, test, edition2027, scheduler.WithCodec(slowCodec{}))
		})
	}
}

func TestLongDeferredCleanup_GetsInputOfCanceledHandler(t *testing.T) {
	onEachHost(t, func(ctx context.Context, _ *fixture) (string, error) {
		return "", holdRooms(ctx, func(room string) error {
			return scheduler.Sleep(ctx, room, map[string]time.Duration{"a": 5 * time.Minute, "b": time.Minute}[room])
		})
	}, func(f *fixture, _ *depot) {
		f.start(5*time.Minute + 30*time.Second)
		apitest.NoError(f.t, f.Cancel(f.t.Context(), f.id))
		f.Advance(time.Hour)
		f.wantEffects("clean a", "release a")
	})
}

func TestDeferredCleanup_KeepsInputWhenReplayEndsEarly(t *testing.T) {
	run(t, func(ctx context.Context, f *fixture) (string, error) {
		return "", holdRooms(ctx, func(room string) error {
			if f.deployed.Load() {
				panic("bad release")
			}
			return scheduler.Sleep(ctx, room, 10*time.Minute)
		})
	}, func(f *fixture) {
		f.start(15*time.Minute, apitest.ExactBackoff(time.Second, 1))
		f.deployed.Store(true)
		f.Advance(time.Hour)
		f.wantEffects("clean a", "release a")
	}, edition2027)
}

func TestDeferredCleanup_GetsInputOfLastSuspensionAtLevel9(t *testing.T) {
	run(t, func(ctx context.Context, _ *fixture) (string, error) {
		return "", holdRooms(ctx, func(room string) error { return scheduler.Sleep(ctx, room, 5*time.Minute) })
	}, func(f *fixture) {
		f.start(time.Hour)
		f.wantResult("")
		f.wantEffects("clean a", "release a")
	}, edition2027, apitest.WithMaxLevel(store.Level9))
}

func TestCleanup_KeepsInputUnlessDeferred(t *testing.T) {
	run(t, func(ctx context.Context, f *fixture) (string, error) {
		if f.deployed.Load() {
			effect.Step(ctx, "inserted", "inserted")
		}
		charged := effect.Step(ctx, "charge", "charge", scheduler.In(10*time.Minute))
		effect.Step(ctx, "refund", fmt.Sprint("refund, new price: ", f.deployed.Load()), scheduler.Undo(), scheduler.Needs(charged))
		return "", errors.Join(apitest.ErrOf(charged.Wait(ctx)), scheduler.Permanent(errRefused))
	}, func(f *fixture) {
		f.start(5 * time.Minute)
		f.deployed.Store(true)
		f.Advance(time.Hour)
		f.wantEffects("charge", "inserted", "refund, new price: false")
	}, edition2027)
}

func TestWait_WarnsOfDistantDeadline(t *testing.T) {
	for name, c := range map[string]struct {
		deadline time.Duration
		opts     []scheduler.RunOption
		want     int
	}{
		"two minutes":     {deadline: 2 * time.Minute, want: 1},
		"a minute":        {deadline: time.Minute},
		"Timeout":         {opts: []scheduler.RunOption{scheduler.Timeout(time.Hour)}},
		"TotalTimeout":    {opts: []scheduler.RunOption{scheduler.TotalTimeout(time.Hour)}},
		"after a Timeout": {deadline: 2 * time.Hour, opts: []scheduler.RunOption{scheduler.Timeout(time.Hour)}},
	} {
		t.Run(name, func(t *testing.T) {
			run(t, func(ctx context.Context, _ *fixture) (string, error) {
				if c.deadline > 0 {
					var cancel context.CancelFunc
					ctx, cancel = context.WithTimeout(ctx, c.deadline)
					defer cancel()
				}
				return "", errors.Join(perform(ctx, "a"), perform(ctx, "b"))
			}, func(f *fixture) {
				f.start(time.Minute, c.opts...)
				f.wantResult("")
				apitest.WantEqual(f.t, "warnings", f.effectWarnings("Timer"), c.want)
			})
		})
	}
}
