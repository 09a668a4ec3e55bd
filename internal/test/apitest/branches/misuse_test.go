package branches_test

import (
	"context"
	"errors"
	"runtime"
	"sync"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func nothing(context.Context) error { return nil }

func inStep(ctx context.Context, f func(context.Context) error) error {
	return apitest.ErrOf(scheduler.Step(ctx, "step", func(ctx context.Context) (int, error) { return 0, f(ctx) }))
}

func onGoroutine(ctx context.Context, f func(context.Context) error) (err error) {
	var wg sync.WaitGroup
	wg.Go(func() { err = f(ctx) })
	wg.Wait()
	return err
}

func TestGo_MisuseFailsAttempt(t *testing.T) {
	for name, c := range map[string]struct {
		want    string
		handler func(ctx context.Context) error
	}{
		"unfinished": {`returned before branch "b"`, func(ctx context.Context) error {
			sleeper(ctx, "b", time.Hour)
			return nil
		}},
		"unfinished at ContinueAsNew": {`returned before branch "b"`, func(ctx context.Context) error {
			sleeper(ctx, "b", time.Hour)
			return subject.ContinueAsNew(ctx, 0)
		}},
		"unobserved ContinueAsNew": {`branch "b" called ContinueAsNew`, func(ctx context.Context) error {
			spawn(ctx, "b", func(ctx context.Context) error { return subject.ContinueAsNew(ctx, 0) })
			return nil
		}},
		"duplicate name": {"already in use", func(ctx context.Context) error {
			spawn(ctx, "b", nothing)
			spawn(ctx, "b", nothing)
			return nil
		}},
		"nil function": {"must not be nil", func(ctx context.Context) error {
			scheduler.Go[int](ctx, "b", nil)
			return nil
		}},
		"dependency": {"not a step", func(ctx context.Context) error {
			effect.Step(ctx, "undo", "", scheduler.Undo(), scheduler.Needs(spawn(ctx, "b", nothing)))
			return nil
		}},
		"deadlock": {`deadlock: no step or signal can end the waits of the handler, branch "b"`, func(ctx context.Context) error {
			_ = join(ctx, spawn(ctx, "b", func(ctx context.Context) error { return scheduler.WaitUntil(ctx, func() bool { return false }) }))
			return nil
		}},
		"deadline": {"deadline", func(ctx context.Context) error {
			bounded, cancel := context.WithTimeout(ctx, time.Hour)
			defer cancel()
			_ = join(bounded, sleeper(ctx, "b", time.Second))
			return nil
		}},
		"wait in a condition": {"may only read", func(ctx context.Context) error {
			return scheduler.WaitUntil(ctx, func() bool { return perform(ctx, "x") == nil })
		}},
		"canceled by a timer": {"would not repeat", func(ctx context.Context) error {
			group, cancel := context.WithCancel(ctx)
			time.AfterFunc(time.Second, cancel)
			_ = join(ctx, sleeper(group, "b", 30*time.Second))
			return nil
		}},
		"goroutine after Go": {"scheduler.Go", func(ctx context.Context) error {
			spawn(ctx, "b", nothing)
			return onGoroutine(ctx, func(ctx context.Context) error { return inStep(ctx, nothing) })
		}},
		"goroutine before Go": {"plain goroutine", func(ctx context.Context) error {
			go func() { _ = scheduler.Sleep(ctx, "plain", time.Hour) }()
			time.Sleep(time.Second)
			spawn(ctx, "b", nothing)
			return nil
		}},
		"Go in an inline step": {"inline step", func(ctx context.Context) error {
			return inStep(ctx, func(ctx context.Context) error { return join(ctx, spawn(ctx, "b", nothing)) })
		}},
		"Next in an inline step": {"Receive", func(ctx context.Context) error {
			spawn(ctx, "b", nothing)
			return inStep(ctx, func(ctx context.Context) error { return apitest.ErrOf(message.Next(ctx).Wait(ctx)) })
		}},
		"unobserved failure": {`branch "b" failed`, func(ctx context.Context) error {
			return spawn(ctx, "b", func(context.Context) error { return errRefused }).Cancel(ctx)
		}},
		"failure that cancels its group": {`branch "b" failed`, func(ctx context.Context) error {
			group, cancel := context.WithCancel(ctx)
			spawn(group, "b", func(context.Context) error { cancel(); return errRefused })
			return nil
		}},
		"failure behind a condition": {`branch "b" failed`, func(ctx context.Context) error {
			spawn(ctx, "b", func(context.Context) error { return errRefused })
			return scheduler.WaitUntil(ctx, func() bool { return false })
		}},
		"panic in an inline step": {"misuse_test.go", func(ctx context.Context) error {
			_ = join(ctx, spawn(ctx, "b", func(ctx context.Context) error { return inStep(ctx, func(context.Context) error { panic("x") }) }))
			return nil
		}},
		"Goexit": {`branch "b"`, func(ctx context.Context) error {
			spawn(ctx, "b", func(context.Context) error { runtime.Goexit(); return nil })
			return nil
		}},
	} {
		t.Run(name, func(t *testing.T) {
			run(t, func(ctx context.Context, _ *fixture) (string, error) { return "", c.handler(ctx) }, func(f *fixture) {
				f.start(5*time.Second, apitest.ExactBackoff(time.Hour, 2))
				f.wantError(c.want)
				f.wantEffects()
			})
		})
	}
}

func TestGo_ForgottenJoinIsReportedUntilFixed(t *testing.T) {
	run(t, func(ctx context.Context, f *fixture) (string, error) {
		b := spawn(ctx, "b", func(ctx context.Context) error { return errors.Join(perform(ctx, "1"), perform(ctx, "2")) })
		if f.deployed.Load() {
			return "", join(ctx, b)
		}
		return "", nil
	}, func(f *fixture) {
		f.start(time.Minute)
		apitest.WantLines(f.t, "problems", problemKinds(f.t, f.Scheduler.Scheduler), "workflow_misuse")
		f.deployed.Store(true)
		f.Advance(time.Hour)
		f.wantResult("")
		f.wantEffects("1", "2")
	})
}

func TestGo_RefusedAroundMiddleware(t *testing.T) {
	for want, middleware := range map[string]func(context.Context, func(context.Context) error) error{
		"another goroutine": onGoroutine,
		"only the handler": func(ctx context.Context, _ func(context.Context) error) error {
			return join(ctx, spawn(ctx, "b", nothing))
		},
	} {
		run(t, staggered, func(f *fixture) {
			f.start(time.Second)
			f.wantError(want)
		}, scheduler.WithMiddleware(middleware))
	}
}

func TestGo_RefusedOutsideHandler(t *testing.T) {
	apitest.WantErr(t, "Go", join(t.Context(), spawn(t.Context(), "b", nothing)), scheduler.ErrInvalid)
	apitest.WantErr(t, "WaitUntil", scheduler.WaitUntil(t.Context(), func() bool { return true }), scheduler.ErrInvalid)
}

func TestLongGo_RefusesUnrecordedWaits(t *testing.T) {
	run(t, func(ctx context.Context, _ *fixture) (string, error) {
		timer := scheduler.Timer(ctx, "timer", 0)
		return "", each(ctx, func(ctx context.Context, _ string) (err error) {
			for i := 0; i < 33_000 && err == nil; i++ {
				err = join(ctx, timer)
			}
			return err
		}, "a", "b")
	}, func(f *fixture) {
		f.start(time.Second, apitest.ExactBackoff(time.Hour, 1))
		f.wantError("ContinueAsNew")
	})
}

func TestGo_FailsRunThatCannotBeWorkflow(t *testing.T) {
	run(t, func(ctx context.Context, _ *fixture) (string, error) {
		spawn(ctx, "b", nothing)
		return "", nil
	}, func(f *fixture) {
		f.start(time.Minute, scheduler.AtMostOnce())
		f.wantError(`branch "b"`)
	})
}
