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
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
	"github.com/escapement-go/scheduler/schedulertest"
)

// lateBranch starts a branch that declares a Finally step d after the attempt has ended.
func lateBranch(ctx context.Context, name string, d time.Duration) branch {
	return spawn(ctx, name, func(ctx context.Context) error {
		err := outlast(ctx, name, d)
		effect.Step(ctx, "release "+name, "release "+name, scheduler.Finally())
		return err
	})
}

func TestVersion_NewRunIsInterrupted(t *testing.T) {
	for name, c := range map[string]struct {
		heldAttempt int32 // ends in the middle of the turn of "a"
		interrupt   func(*fixture)
	}{
		"shutdown in a turn": {1, (*fixture).deploy},
		"cancel in a turn":   {1, (*fixture).cancelAndRetry},
		"cancel in a step":   {0, (*fixture).cancelAndRetry},
		"second shutdown":    {2, func(f *fixture) { f.Outage(time.Second); f.Advance(3 * time.Second); f.deploy() }},
	} {
		t.Run(name, func(t *testing.T) {
			run(t, func(ctx context.Context, f *fixture) (string, error) {
				a := spawn(ctx, "a", func(ctx context.Context) (err error) {
					if c.heldAttempt == 1 {
						err = f.inline(ctx, "a", 0)
					} else {
						err = outlast(ctx, "a", time.Millisecond)
					}
					if f.attempts.Load() == c.heldAttempt {
						<-ctx.Done()
					}
					effect.Step(ctx, "release a", "release a", scheduler.Finally())
					return err
				})
				b := lateBranch(ctx, "b", 2*time.Millisecond)
				err := join(ctx, a)
				version, versionErr := scheduler.Version(ctx, "change", 1)
				return fmt.Sprint(version), errors.Join(err, versionErr, join(ctx, b))
			}, func(f *fixture) {
				f.start(time.Second)
				c.interrupt(f)
				f.wantResult("1")
			}, scheduler.WithDataDir("data"), scheduler.WithDrainTimeout(0))
		})
	}
}

func TestVersion_CanceledRunStillGetsItsUndo(t *testing.T) {
	run(t, func(ctx context.Context, _ *fixture) (string, error) {
		return "", join(ctx, spawn(ctx, "a", func(ctx context.Context) error {
			err := outlast(ctx, "a", time.Second)
			version, versionErr := scheduler.Version(ctx, "change", 1)
			effect.Step(ctx, "undo", fmt.Sprint("undo in version ", version), scheduler.Undo())
			return errors.Join(err, versionErr)
		}))
	}, func(f *fixture) {
		f.start(time.Second)
		apitest.NoError(f.t, f.Cancel(f.t.Context(), f.id))
		f.Advance(time.Minute)
		f.wantEffects("undo in version 1")
	})
}

// seating gives the next seat to a guest, and then fails. The handler takes a seat first, except
// in the attempt that the failure of "flaky" ends.
func seating(undoName func(seat int) string) workflow {
	return func(ctx context.Context, f *fixture) (string, error) {
		seats := 0
		flaky := spawn(ctx, "flaky", func(ctx context.Context) error { return f.inline(ctx, "flaky", 0) })
		host := spawn(ctx, "host", func(ctx context.Context) error { return f.inline(ctx, "host", time.Second) })
		guest := spawn(ctx, "guest", func(ctx context.Context) error {
			err := f.inline(ctx, "guest", 2*time.Second)
			seats++
			effect.Step(ctx, undoName(seats), fmt.Sprint("free ", seats), scheduler.Undo())
			return errors.Join(err, perform(ctx, fmt.Sprint("take ", seats)))
		})
		err := join(ctx, host)
		seats++
		return "", scheduler.Permanent(errors.Join(err, join(ctx, flaky, guest), scheduler.Sleep(ctx, "replay", 5*time.Minute), errRefused))
	}
}

func TestUndo_ProvisionalInputIsReplaced(t *testing.T) {
	w := seating(func(int) string { return "free" })
	test := func(f *fixture) {
		f.failTimes("flaky", 1)
		f.start(7 * time.Minute)
		f.wantEffects("flaky", "flaky!", "free 2", "guest", "host", "take 2")
		apitest.WantLines(f.t, "problems", problemKinds(f.t, f.Scheduler.Scheduler))
	}
	run(t, w, test)
	run(t, w, test, scheduler.WithDataDir("data"), scheduler.WithRunCache(1), scheduler.WithCodec(slowCodec{}))
	runRemotely(t, w, test)
}

func runRemotely(t *testing.T, w workflow, test func(*fixture)) {
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		f := &fixture{Scheduler: s, t: t, failures: make(map[string]int)}
		remotetest.StartWorker(t, s.Scheduler, append(f.handlers(w), silent)...)
		s.Advance(time.Second)
		test(f)
	}, silent)
}

// stepInError returns the ID with which the run's error ends.
func (f *fixture) stepInError() (id scheduler.RunID) {
	text := f.get().Error
	apitest.NoError(f.t, id.UnmarshalText([]byte(text[strings.LastIndex(text, " ")+1:])))
	return id
}

func TestLongUndo_RenamedProvisionalStepStopsTheRun(t *testing.T) {
	w := seating(func(seat int) string { return fmt.Sprint("free ", seat) })
	for name, c := range map[string]struct {
		target func(*fixture) scheduler.RunID
		want   []string
	}{
		"cancel the step": {(*fixture).stepInError, []string{"flaky", "free 2", "take 2"}},
		"cancel the run":  {func(f *fixture) scheduler.RunID { return f.id }, []string{"free 1"}},
	} {
		t.Run(name, func(t *testing.T) {
			test := func(f *fixture) {
				f.failTimes("flaky", 1)
				f.start(7 * time.Minute)
				f.wantEffects("flaky!", "guest", "host")
				f.wantError(`"free 1"`)
				apitest.WantLines(f.t, "problems", problemKinds(f.t, f.Scheduler.Scheduler), "workflow_incompatible")

				apitest.NoError(f.t, f.Cancel(f.t.Context(), c.target(f)))
				f.Advance(20 * time.Minute)
				f.wantEffects(c.want...)
			}
			run(t, w, test)
			runRemotely(t, w, test)
		})
	}
}

func TestLongUndo_ProvisionalTurnIsTakenAgain(t *testing.T) {
	undo := func(ctx context.Context, name string) { effect.Step(ctx, name, name, scheduler.Undo()) }
	for name, c := range map[string]struct {
		again func(context.Context)
		stops bool
		want  []string
	}{
		"omitted":            {func(context.Context) {}, true, []string{"first"}},
		"replaced by a step": {func(ctx context.Context) { _ = perform(ctx, "second") }, true, []string{"first"}},
		"renamed":            {func(ctx context.Context) { undo(ctx, "second") }, true, []string{"first"}},
		"renamed, then a race": {func(ctx context.Context) {
			undo(ctx, "second")
			_, _ = scheduler.WaitAny(ctx, "race", message.Receive(ctx, "message"), scheduler.Timer(ctx, "limit", time.Second))
		}, true, []string{"first"}},
		"renamed, then a panic": {func(ctx context.Context) { undo(ctx, "second"); panic("crash") }, false, []string{"first"}},
		"preceded by another":   {func(ctx context.Context) { undo(ctx, "second"); undo(ctx, "first") }, false, []string{"first", "second"}},
	} {
		t.Run(name, func(t *testing.T) {
			run(t, func(ctx context.Context, f *fixture) (string, error) {
				sleeper(ctx, "other", 24*time.Hour)
				err := outlast(ctx, "work", time.Millisecond)
				if f.attempts.Load() == 1 {
					undo(ctx, "first")
					return "", ctx.Err()
				}
				c.again(ctx)
				return "", scheduler.Permanent(errors.Join(err, errRefused))
			}, func(f *fixture) {
				f.start(time.Second, apitest.ExactBackoff(time.Second, 2))
				f.deploy()
				if c.stops {
					f.wantEffects()
					f.wantError(`"first"`)
					apitest.NoError(f.t, f.Cancel(f.t.Context(), f.id))
					f.Advance(time.Minute)
				}
				f.wantEffects(c.want...)
			}, scheduler.WithDataDir("data"), scheduler.WithDrainTimeout(0))
		})
	}
}

func TestFinally_ProvisionalStepAfterLostAttempt(t *testing.T) {
	for name, c := range map[string]struct {
		option scheduler.RunOption
		resume func(*fixture)
		want   []string
	}{
		"timeout":       {scheduler.Timeout(time.Second), func(*fixture) {}, []string{"again true"}},
		"total timeout": {scheduler.TotalTimeout(time.Second), (*fixture).retry, []string{"again false", "again true"}},
		"cancel":        {scheduler.Timeout(time.Hour), (*fixture).cancelAndRetry, []string{"again false", "again true"}},
	} {
		t.Run(name, func(t *testing.T) {
			run(t, func(ctx context.Context, f *fixture) (string, error) {
				return "done", join(ctx, spawn(ctx, "a", func(ctx context.Context) error {
					err := outlast(ctx, "a", time.Millisecond)
					effect.Step(ctx, "release", fmt.Sprint("again ", f.attempts.Load() > 1), scheduler.Finally())
					return err
				}))
			}, func(f *fixture) {
				f.start(time.Minute, c.option, scheduler.PauseOnFailure(time.Hour))
				c.resume(f)
				f.wantResult("done")
				f.wantEffects(c.want...)
			})
		})
	}
}

func TestGo_WaitsForFormatLevel(t *testing.T) {
	run(t, staggered, func(f *fixture) {
		f.start(time.Hour, apitest.ExactBackoff(time.Second, 1))
		f.wantError("level 9")
		f.wantEffects()
		apitest.WantEqual(f.t, "finished", f.get().State.Final(), false)
	}, apitest.WithMaxLevel(8))
}
