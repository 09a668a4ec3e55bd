package branches_test

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
	"github.com/escapement-go/scheduler/schedulertest"
)

// A slowCodec takes time, as one that calls a key service does.
type slowCodec struct{ delay time.Duration }

func (c slowCodec) Encode(_ context.Context, _ scheduler.Run, plain []byte) ([]byte, error) {
	time.Sleep(c.delay)
	return base64.StdEncoding.AppendEncode(nil, plain), nil
}

func (c slowCodec) Decode(_ context.Context, _ scheduler.Run, data []byte) ([]byte, error) {
	time.Sleep(c.delay)
	return base64.StdEncoding.AppendDecode(nil, data)
}

func TestLongPrograms_WithCodec(t *testing.T) {
	l := &laboratory{unit: time.Second}
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		l.wantExact(t, l.drive(t, s, 1000, 6, crashAndRestart(s)))
	}, append(l.options(), scheduler.WithDataDir("data"), scheduler.WithCodec(slowCodec{30 * time.Millisecond}))...)
}

func TestLongPrograms_OnRemoteWorker(t *testing.T) {
	l := &laboratory{unit: time.Second}
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		partition := remotetest.StartWorker(t, s.Scheduler, l.options()...)
		s.Advance(time.Second)
		l.wantExact(t, l.drive(t, s, 2000, 4, func(round int) { partition(round >= 6 && round < 12) }))
	}, silent)
}

func TestLongPrograms_ThroughFailover(t *testing.T) {
	l := &laboratory{unit: 200 * time.Millisecond}
	apitest.RunSimCluster(t, func(string) []scheduler.Option { return l.options() }, func(w *apitest.SimCluster) {
		leader := w.Leader()
		s := &schedulertest.Scheduler{Scheduler: w.Nodes[w.Followers()[0]]}
		l.wantExact(w.T, l.drive(w.T, s, 3000, 5, func(round int) {
			if round == 4 {
				w.Kill(leader)
				w.Leader()
			}
		}))
	})
}

func TestLongRealIO_ClockWaitsForBranches(t *testing.T) {
	run(t, func(ctx context.Context, f *fixture) (string, error) {
		work := spawn(ctx, "work", func(ctx context.Context) (err error) {
			for i := range 5 {
				err = errors.Join(err, f.inline(ctx, fmt.Sprint("call ", i), 5*time.Millisecond), perform(ctx, fmt.Sprint("task ", i)))
			}
			return err
		})
		limit := sleeper(ctx, "limit", time.Second)
		winner, err := scheduler.WaitAny(ctx, "race", work, limit)
		return fmt.Sprint(winner), errors.Join(err, join(ctx, work, limit, sleeper(ctx, "day", 24*time.Hour)))
	}, func(f *fixture) {
		f.start(25 * time.Hour)
		f.wantResult("0")
	}, schedulertest.RealIO())
}

func TestGo_WaitingFreesSlotAndResources(t *testing.T) {
	run(t, func(ctx context.Context, _ *fixture) (string, error) {
		return "", each(ctx, func(ctx context.Context, name string) error {
			return errors.Join(perform(ctx, name), perform(ctx, name+" gpu", scheduler.Uses("gpu", 1)))
		}, "a", "b")
	}, func(f *fixture) {
		f.start(5*time.Second, scheduler.Uses("gpu", 1))
		f.wantResult("")
	}, scheduler.WithConcurrency(1), scheduler.WithResource("gpu", 1))
}

func TestGo_ReportsBlockedBranch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log apitest.LogBuffer
		release := make(chan struct{})
		s := apitest.Start(t, append(new(fixture).handlers(func(ctx context.Context, _ *fixture) (string, error) {
			return "", join(ctx, spawn(ctx, "reader", func(context.Context) error { <-release; return nil }))
		}), log.Capture(slog.LevelError))...)
		started := apitest.Enqueue(t, s, subject, 0)
		time.Sleep(time.Minute)
		apitest.WantLines(t, "problems", problemKinds(t, s), "workflow_branch_blocked")
		apitest.WantEqual(t, "log lines", log.CountLines("reader"), 1)

		close(release)
		apitest.Wait(t, started)
	})
}

// schedulertest would fail this test on a report.
func TestGo_ReportsNoInnocentBranch(t *testing.T) {
	run(t, func(ctx context.Context, f *fixture) (string, error) {
		err := each(ctx, func(ctx context.Context, name string) error {
			return errors.Join(f.inline(ctx, name, time.Minute), perform(ctx, "task "+name))
		}, "a", "b")
		time.Sleep(time.Minute) // no other branch is left
		return "", err
	}, func(f *fixture) {
		f.start(time.Hour)
		apitest.WantEqual(f.t, "state", f.get().State, scheduler.Succeeded)
	}, scheduler.WithCodec(slowCodec{15 * time.Second}))
}

// Such a goroutine looks like the workflow's own, but must not be made to exit.
func TestWait_OnAnotherHandlersGoroutine(t *testing.T) {
	executor, work := scheduler.NewTask[int, int]("executor"), sync.OnceValue(func() chan func() { return make(chan func()) })
	run(t, func(ctx context.Context, _ *fixture) (string, error) {
		done := make(chan error, 1)
		work() <- func() { done <- scheduler.Sleep(ctx, "there", 10*time.Minute) }
		time.Sleep(time.Second)
		return "", errors.Join(scheduler.Sleep(ctx, "here", 5*time.Minute), <-done)
	}, func(f *fixture) {
		other := apitest.Enqueue(f.t, f.Scheduler.Scheduler, executor, 0)
		f.start(time.Hour)
		f.wantResult("")
		apitest.WantState(f.t, f.Scheduler.Scheduler, other.ID(), scheduler.Succeeded)
	}, scheduler.WithHandler(executor, func(context.Context, int) (int, error) { (<-work())(); return 0, nil }))
}

func TestGo_ReportsBlockingBetweenTurns(t *testing.T) {
	for name, handler := range map[string]func(ctx context.Context, block func()) error{
		"the handler": func(ctx context.Context, block func()) error {
			defer block() // runs at the suspension
			return join(ctx, sleeper(ctx, "b", 5*time.Minute))
		},
		"a WaitUntil condition": func(ctx context.Context, block func()) error {
			done := false
			spawn(ctx, "b", func(ctx context.Context) error {
				defer func() { done = true }()
				return perform(ctx, "b")
			})
			return scheduler.WaitUntil(ctx, func() bool {
				if done {
					block()
				}
				return done
			})
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			var log apitest.LogBuffer
			release := make(chan struct{})
			s := apitest.Start(t, append(new(fixture).handlers(func(ctx context.Context, _ *fixture) (string, error) {
				return "", handler(ctx, func() { <-release })
			}), log.Capture(slog.LevelError))...)
			started := apitest.Enqueue(t, s, subject, 0)
			time.Sleep(time.Minute)
			kinds := problemKinds(t, s)
			close(release)
			time.Sleep(5 * time.Minute)
			apitest.Wait(t, started)

			apitest.WantLines(t, "problems", kinds, "workflow_branch_blocked")
			apitest.WantEqual(t, "log lines about "+name, log.CountLines(name), 1)
		})
	}
}
