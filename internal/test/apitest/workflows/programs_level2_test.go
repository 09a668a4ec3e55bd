//go:build !legacy

package workflows_test

import (
	"context"
	"flag"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
	"github.com/escapement-go/scheduler/schedulertest"
)

var programCount = flag.Uint64("programs", 400, "number of generated workflow programs")

func TestLongPrograms_MatchInterpreter(t *testing.T) {
	for n := range (*programCount + batchSize - 1) / batchSize {
		t.Run(fmt.Sprint(n), func(t *testing.T) {
			b := newBatch(n, everything)
			switch {
			case n%32 == 1:
				schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
					remotetest.StartWorker(t, s.Scheduler, b.handlers()...)
					b.run(t, s)
				}, quiet, scheduler.WithConcurrency(scheduler.NoWorkers))
			case n%8 == 3:
				b.runLocally(t, scheduler.WithDataDir(t.TempDir()), apitest.TinyRunCache)
			case n%4 == 2:
				b.runLocally(t, schedulertest.ForceReplay(t))
			default:
				b.runLocally(t)
			}
			wantNoViolations(t, b)
		})
	}
}

// A cluster at level 1 retains the old behavior of the state machine, so the
// interpreter must reject it. Rule 3 is enforced by the handler's process alone.
func TestLongPrograms_DetectLevel1Violations(t *testing.T) {
	for name, f := range rules {
		t.Run(name, func(t *testing.T) {
			b := newBatch(0, f)
			b.runLocally(t, apitest.WithMaxLevel(1))
			if f&^probes == 0 {
				wantNoViolations(t, b)
			} else if len(b.violations()) == 0 {
				t.Error("no violation found")
			}
		})
	}
}

func level2Options(o *op) (opts []scheduler.StepOption) {
	if o.keepDependents {
		opts = append(opts, scheduler.KeepDependents())
	}
	if o.repeatWithNeeds {
		opts = append(opts, scheduler.RepeatWithNeeds())
	}
	if o.undoWithParent {
		opts = append(opts, scheduler.UndoWithParent())
	}
	return opts
}

func receiveNamed(ctx context.Context, o *op) (int, error) {
	if err := scheduler.Publish(ctx, o.name()); err != nil {
		return 0, err
	}
	return programSignal.Receive(ctx, o.name()).Wait(ctx)
}

// raceTimer reports whether a timer wins against the late signal of o.
func raceTimer(ctx context.Context, o *op, limit time.Duration) (bool, error) {
	winner, err := scheduler.WaitAny(ctx, "race "+o.name(), lateSignal(o).Next(ctx), scheduler.Timer(ctx, "timer "+o.name(), limit))
	return winner == 1, err
}

func (x *execution) race(ctx context.Context, o *op) error {
	step := x.declare(ctx, o, o.name(), scheduler.At(time.Now().Add(time.Duration(o.variant)*time.Second)))
	winner, err := scheduler.WaitAny(ctx, "race "+o.name(), scheduler.Timer(ctx, "timer "+o.name(), 5*time.Minute), lateSignal(o).Next(ctx), step)
	if err == nil && winner != 2 {
		x.emit(fmt.Sprint(o.name(), " won by ", winner))
	}
	return err
}

// checkUnread verifies that a successful run has read or still shows each
// message that it accepted.
func (x *execution) checkUnread(run scheduler.Run) error {
	x.mu.Lock()
	defer x.mu.Unlock()
	accounted := strings.Count(strings.Join(x.trace, " "), string(opReceive))
	for _, unread := range run.UnreadSignals {
		if unread.Name == programSignal.Name() && unread.Value[0] != '"' {
			accounted++
		}
	}
	if run.State == scheduler.Succeeded && accounted != x.sent {
		return fmt.Errorf("%d messages were accepted, but %d are read or unread", x.sent, accounted)
	}
	return nil
}

// retryCleanup retries the failed cleanup of a run, unless resuming the run
// takes care of it.
func (x *execution) retryCleanup(ctx context.Context, s *scheduler.Scheduler, run scheduler.Run, resume bool) error {
	if len(run.FailedCleanup) == 0 || resume && !slices.ContainsFunc(run.FailedCleanup, func(c scheduler.FailedCleanup) bool { return c.Undo }) {
		return nil
	}
	x.mu.Lock()
	from := len(x.trace)
	x.mu.Unlock()

	ids := []scheduler.RunID{run.ID}
	if x.timeout > 0 {
		ids = nil
		for _, c := range run.FailedCleanup {
			ids = append(ids, c.Run)
		}
	}
	for _, id := range ids {
		if err := s.RetryNow(ctx, id); err != nil {
			return err
		}
	}
	time.Sleep(quietTime)

	x.mu.Lock()
	slices.Sort(x.trace[from:]) // the cleanup of different children is unordered
	x.mu.Unlock()
	run, err := s.Get(ctx, run.ID)
	if err == nil && len(run.FailedCleanup) > 0 {
		err = fmt.Errorf("unresolved after a retry: %+v", run.FailedCleanup)
	}
	return err
}
