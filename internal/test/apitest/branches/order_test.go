package branches_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/workflow/retryplan"
	"github.com/escapement-go/scheduler/schedulertest"
	"github.com/escapement-go/scheduler/store"
)

// minutes interprets the name of a branch.
func minutes(name string) time.Duration {
	n, _ := strconv.Atoi(name)
	return time.Duration(n) * time.Minute
}

// Open runs depend on this order, so it must never change.
func TestGo_WakesBranchesInStartingOrder(t *testing.T) {
	succeeds(t, func(ctx context.Context, _ *fixture) (seen string, err error) {
		var open bool
		group, cancel := context.WithCancel(ctx)
		defer cancel()
		timer := scheduler.Timer(ctx, "timer", time.Second)
		opener := spawn(ctx, "opener", func(ctx context.Context) error {
			err := join(ctx, timer)
			open = true
			cancel()
			seen += "|"
			return err
		})
		err = each(ctx, func(ctx context.Context, name string) error {
			seen += name
			switch name {
			case "o":
				_ = join(ctx, timer)
			case "u", "v":
				_ = scheduler.WaitUntil(ctx, func() bool { return open })
			case "c":
				_ = join(group, timer)
			case "j":
				_ = join(ctx, opener)
			}
			seen += name
			return nil
		}, "o", "u", "c", "j", "v")
		return seen, err
	}, "oucjv|ucjvo")
}

func TestGo_SuspendsAndSurvivesRestartWithoutReplay(t *testing.T) {
	var inMemory atomic.Int32
	run(t, func(ctx context.Context, _ *fixture) (seen string, err error) {
		err = each(ctx, func(ctx context.Context, name string) error {
			inMemory.Add(1)
			defer inMemory.Add(-1)
			err := scheduler.Sleep(ctx, name, minutes(name))
			seen += name
			return err
		}, "7", "9", "5")
		return seen, err
	}, func(f *fixture) {
		f.start(time.Second)
		apitest.WantEqual(f.t, "branches in memory", inMemory.Load(), 0)
		f.Outage(time.Second)
		f.Advance(time.Minute)
		apitest.WantEqual(f.t, "executions", f.attempts.Load(), 1)
		f.Outage(time.Hour)
		f.Advance(time.Minute)
		f.wantResult("579")
	}, scheduler.WithDataDir("data"))
}

func TestGo_InlineStepsRunInParallel(t *testing.T) {
	run(t, func(ctx context.Context, f *fixture) (string, error) {
		return "", each(ctx, func(ctx context.Context, name string) error { return f.inline(ctx, name, time.Minute) }, "a", "b", "c")
	}, func(f *fixture) {
		f.start(61 * time.Second)
		f.wantResult("")
	})
}

func TestGo_InlineStepCanWaitForSteps(t *testing.T) {
	succeeds(t, func(ctx context.Context, f *fixture) (string, error) {
		return "", each(ctx, func(ctx context.Context, name string) error {
			return apitest.ErrOf(scheduler.Step(ctx, name, func(ctx context.Context) (int, error) {
				return 0, errors.Join(perform(ctx, name+" task"), f.inline(ctx, name+" inline", 0))
			}))
		}, "a", "b")
	}, "", "a inline", "a task", "b inline", "b task")
}

func TestGo_WaitForOtherRunHoldsUpNoBranch(t *testing.T) {
	succeeds(t, func(ctx context.Context, _ *fixture) (seen string, err error) {
		other, err := scheduler.Step(ctx, "enqueue", func(ctx context.Context) (scheduler.Future[string], error) {
			return effect.Enqueue(ctx, scheduler.Current(ctx).Client(), "x", scheduler.In(5*time.Minute))
		})
		if err != nil {
			return "", err
		}
		err = each(ctx, func(ctx context.Context, name string) (err error) {
			if name == "other" {
				name, err = other.Wait(ctx)
			} else {
				err = scheduler.Sleep(ctx, name, minutes(name))
			}
			seen += name
			return err
		}, "other", "8", "2")
		return seen, err
	}, "2x8", "x")
}

func TestLongGo_TellsApartStepsWithEqualKeys(t *testing.T) {
	id := scheduler.NewRunID()
	var slow, fast string
	for i, names := 0, make(map[[4]byte]string); slow == ""; i++ {
		fast = strconv.Itoa(i)
		step := retryplan.StepID(store.RunID(id), fast, 0)
		slow, names[[4]byte(step[12:])] = names[[4]byte(step[12:])], fast
	}

	run(t, func(ctx context.Context, _ *fixture) (seen string, err error) {
		err = each(ctx, func(ctx context.Context, name string) error {
			err := scheduler.Sleep(ctx, map[string]string{"5": slow, "2": fast}[name], minutes(name))
			seen += name
			return err
		}, "5", "2")
		return seen, err
	}, func(f *fixture) {
		f.start(time.Hour, scheduler.WithID(id))
		f.wantResult("25")
	})
}

func TestWaitAny_OutageKeepsWinner(t *testing.T) {
	for work, want := range map[time.Duration]string{5 * time.Minute: "1", 15 * time.Minute: "0"} {
		run(t, func(ctx context.Context, _ *fixture) (string, error) {
			b, limit := sleeper(ctx, "work", work), scheduler.Timer(ctx, "limit", 10*time.Minute)
			early, err1 := scheduler.WaitAny(ctx, "early", limit, b)
			err2 := scheduler.Sleep(ctx, "pause", 2*time.Minute)
			late, err3 := scheduler.WaitAny(ctx, "late", limit, b)
			return fmt.Sprint(early, late), errors.Join(err1, err2, err3)
		}, func(f *fixture) {
			f.start(time.Second)
			f.Outage(time.Hour)
			f.Advance(time.Hour)
			f.wantResult(want + " " + want)
		}, scheduler.WithDataDir("data"))
	}
}

func TestGo_ReplayRepeatsNoOutput(t *testing.T) {
	var log apitest.LogBuffer
	progress := scheduler.NewStream[string]("progress")
	run(t, func(ctx context.Context, f *fixture) (seen string, err error) {
		err = each(ctx, func(ctx context.Context, name string) error {
			report := func(err error) error {
				seen += name
				scheduler.WorkflowLogger(ctx).Info("reached " + seen + ".")
				return errors.Join(err, progress.Append(ctx, name), scheduler.Publish(ctx, seen))
			}
			return errors.Join(report(f.inline(ctx, name, minutes(name))), report(scheduler.Sleep(ctx, "sleep "+name, 2*time.Minute)))
		}, "9", "1", "2")
		return seen, err
	}, func(f *fixture) {
		f.start(time.Hour)
		f.wantResult("121299")
		apitest.WantEqual(f.t, "log lines", log.CountLines("reached"), 6)
		apitest.WantEqual(f.t, "items", len(apitest.Collect(f.t, progress.Read(f.t.Context(), f, f.id, 0))), 6)
	}, log.Capture(slog.LevelInfo), schedulertest.ForceReplay(t), schedulertest.CheckInputs(t))
}
