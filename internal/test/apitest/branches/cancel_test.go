package branches_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/schedulertest"
)

// listen appends messages to seen until it is canceled.
func listen(ctx context.Context, seen *string) branch {
	return spawn(ctx, "listener", func(ctx context.Context) error {
		for {
			value, err := message.Next(ctx).Wait(ctx)
			if err != nil {
				return err
			}
			*seen += value
		}
	})
}

func TestCancel_BranchCleansUpBeforeHandlerSucceeds(t *testing.T) {
	succeeds(t, func(ctx context.Context, f *fixture) (string, error) {
		b := spawn(ctx, "outer", func(ctx context.Context) error {
			for _, err := range []error{join(ctx, sleeper(ctx, "inner", 24*time.Hour)), perform(ctx, "task"), f.inline(ctx, "inline", 0)} {
				apitest.WantErr(f.t, "call after Cancel", err, context.Canceled)
			}
			return perform(context.WithoutCancel(ctx), "release", scheduler.In(5*time.Minute))
		})
		return "", b.Cancel(ctx)
	}, "", "release")
}

func TestCancel_ListenerLeavesSignalsToNextWait(t *testing.T) {
	run(t, func(ctx context.Context, _ *fixture) (seen string, err error) {
		listener := listen(ctx, &seen)
		if err := errors.Join(scheduler.WaitUntil(ctx, func() bool { return len(seen) == 2 }), listener.Cancel(ctx)); err != nil {
			return "", err
		}
		last, err := message.Receive(ctx, "last").Wait(ctx)
		return seen + "," + last, err
	}, func(f *fixture) {
		f.start(0, scheduler.In(time.Second))
		apitest.NoError(f.t, scheduler.NewSignal[int]("message").Send(f.t.Context(), f, f.id, 1)) // does not decode
		f.send("a", "b", "c", "d")
		f.Advance(time.Minute)
		f.wantResult("ab,c")
	}, schedulertest.ForceReplay(t))
}

func TestGo_ContinueAsNewKeepsUnreadSignals(t *testing.T) {
	run(t, func(ctx context.Context, f *fixture) (seen string, err error) {
		listening, stop := context.WithCancel(ctx)
		defer stop()
		listen(listening, &seen)
		if err := scheduler.WaitUntil(ctx, func() bool { return len(seen) == 2 }); err != nil {
			return "", err
		}
		effect.Step(ctx, "batch", seen)
		return "", subject.ContinueAsNew(ctx, 0)
	}, func(f *fixture) {
		f.start(0, scheduler.In(time.Second))
		f.send("a", "b", "c", "d", "e", "f")
		f.Advance(time.Minute)
		f.wantEffects("ab", "cd", "ef")
	})
}

func TestGo_ServesUpdatesWhileHandlerWaits(t *testing.T) {
	add := scheduler.NewUpdate[int, int]("add")
	run(t, func(ctx context.Context, _ *fixture) (string, error) {
		total := 0
		server := spawn(ctx, "server", func(ctx context.Context) error {
			for i := 0; ; i++ {
				request, err := add.Receive(ctx, fmt.Sprint("add ", i)).Wait(ctx)
				if err != nil {
					return err
				}
				total += request.Value
				if err := request.Reply(ctx, total, nil); err != nil {
					return err
				}
			}
		})
		err := scheduler.Sleep(ctx, "open", 10*time.Minute)
		return fmt.Sprint(total), errors.Join(err, server.Cancel(ctx))
	}, func(f *fixture) {
		f.start(time.Minute)
		for _, want := range []int{2, 4, 6} {
			got, err := add.Call(f.t.Context(), f, f.id, 2)
			apitest.NoError(f.t, err)
			apitest.WantEqual(f.t, "reply", got, want)
		}
		f.Advance(time.Hour)
		f.wantResult("6")
	}, schedulertest.ForceReplay(t), schedulertest.CheckInputs(t))
}

func TestGo_InlineStepsInProgressGetTheirUndo(t *testing.T) {
	book := func(ctx context.Context, f *fixture, name string) error {
		if err := f.inline(ctx, name, minutes(name)); err != nil {
			return err
		}
		confirmed := effect.Step(ctx, "confirm "+name, "confirm")
		effect.Step(ctx, "undo "+name, "undo "+name, scheduler.Undo())
		return apitest.ErrOf(confirmed.Wait(ctx))
	}
	for _, end := range []string{"cancel", "panic", "error"} {
		t.Run(end, func(t *testing.T) {
			run(t, func(ctx context.Context, f *fixture) (string, error) {
				for _, name := range []string{"2", "4"} {
					spawn(ctx, name, func(ctx context.Context) error { return book(ctx, f, name) })
				}
				trigger := spawn(ctx, "trigger", func(ctx context.Context) error {
					if err := scheduler.Sleep(ctx, "fuse", time.Minute); err != nil || end != "panic" {
						return errRefused
					}
					panic("lit")
				})
				if end != "error" {
					return "", book(ctx, f, "3")
				}
				spawn(ctx, "3", func(ctx context.Context) error { return book(ctx, f, "3") })
				return "", join(ctx, trigger)
			}, func(f *fixture) {
				f.start(time.Second, apitest.ExactBackoff(time.Second, 1))
				if end == "cancel" {
					apitest.NoError(f.t, f.Cancel(f.t.Context(), f.id))
				}
				f.Advance(5 * time.Minute)
				f.wantEffects("2", "3", "4", "undo 2", "undo 3", "undo 4")
			})
		})
	}
}

func TestCancel_ListenerTakesNoSignalFromWaitingBranch(t *testing.T) {
	run(t, func(ctx context.Context, _ *fixture) (seen string, err error) {
		listener := listen(ctx, &seen)
		other := scheduler.Go(ctx, "other", func(ctx context.Context) (string, error) { return message.Receive(ctx, "other").Wait(ctx) })
		if err := listener.Cancel(ctx); err != nil {
			return "", err
		}
		return other.Wait(ctx)
	}, func(f *fixture) {
		f.start(time.Minute)
		f.send("a")
		f.Advance(time.Minute)
		f.wantResult("a")
	})
}

// Otherwise a replay would find the later step in the first call.
func TestCancel_UnstartedStepUsesItsName(t *testing.T) {
	run(t, func(ctx context.Context, f *fixture) (string, error) {
		spawn(ctx, "b", nothing)
		canceled, cancel := context.WithCancel(ctx)
		cancel()
		apitest.WantErr(f.t, "first call", perform(canceled, "pay"), context.Canceled)
		return fmt.Sprint(errors.Is(perform(ctx, "pay"), scheduler.ErrDuplicate)), scheduler.Sleep(ctx, "replay", 5*time.Minute)
	}, func(f *fixture) {
		f.start(time.Hour)
		f.wantResult("true")
		f.wantEffects()
	})
}
