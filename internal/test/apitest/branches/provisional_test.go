package branches_test

import (
	"context"
	"errors"
	"fmt"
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
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		f := &fixture{Scheduler: s, t: t, failures: make(map[string]int)}
		remotetest.StartWorker(t, s.Scheduler, append(f.handlers(w), silent)...)
		s.Advance(time.Second)
		test(f)
	}, silent)
}

func TestUndo_ProvisionalStepUnderAnotherNameIsReported(t *testing.T) {
	run(t, seating(func(seat int) string { return fmt.Sprint("free ", seat) }), func(f *fixture) {
		f.failTimes("flaky", 1)
		f.start(time.Hour)
		apitest.WantLines(f.t, "problems", problemKinds(f.t, f.Scheduler.Scheduler), "workflow_unordered")
	})
}

func TestGo_WaitsForFormatLevel(t *testing.T) {
	run(t, staggered, func(f *fixture) {
		f.start(time.Hour, apitest.ExactBackoff(time.Second, 1))
		f.wantError("level 9")
		f.wantEffects()
		apitest.WantEqual(f.t, "finished", f.get().State.Final(), false)
	}, apitest.WithMaxLevel(8))
}
