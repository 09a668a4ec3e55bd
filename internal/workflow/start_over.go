package workflow

import (
	"context"
	"errors"

	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// A replay that deviates from the run's records by chance, as when goroutines race for a lock,
// may follow them the next time. It is therefore abandoned: it starts no more steps, and the
// run is suspended for no time, which uses no attempt.

// maxStartOvers limits the replays that are abandoned until the run next adds a step.
const maxStartOvers = 10

// errAbandoned fails the writes of an abandoned replay. [StepTracker.Check] then ends it.
var errAbandoned = errors.New("the replay was abandoned")

// An abandonment describes how an abandoned replay ends. It is immutable.
type abandonment struct {
	err error // the attempt's result, or nil to start over

	// keepsWork means that the buffered inline results and cleanup steps precede the deviation.
	keepsWork bool
}

// countStartOverLocked records that the replay starts over. It returns false if it may not.
func (t *StepTracker) countStartOverLocked(ctx context.Context, reason string) (ok bool, err error) {
	count := t.run.Waits().StartedOver + 1
	if count > maxStartOvers {
		return false, nil
	}
	if ok, err := t.level.reaches(ctx, format.ReplayStartsOver.Level()); !ok {
		return false, err
	}
	if err := t.updateWaitsLocked(ctx, store.WaitUpdate{StartedOver: count}); err != nil {
		return false, err
	}
	t.attempt.PoolLogger().InfoContext(ctx, "workflow replay is starting over", keyError, reason)
	return true, nil
}

// mayAbandonLocked reports whether the attempt is a real one that can still be abandoned.
func (t *StepTracker) mayAbandonLocked() bool {
	return t.history.total > 0 && t.probe == nil && !t.exited && t.abandoned.Load() == nil && !t.attempt.Ended()
}

// abandonIfOvertakenLocked abandons a replay that has just lost the recorded order. It ends
// only at its next write, which is usually on the handler's goroutine, so that the other
// goroutines see no error.
func (t *StepTracker) abandonIfOvertakenLocked(ctx context.Context) error {
	if !t.order.overtaken.Load() {
		return nil
	}
	t.order.overtaken.Store(false)

	wouldRepeatInline := t.executing > 0 || len(t.batch.failedOn) > 0
	if wouldRepeatInline || !t.mayAbandonLocked() {
		return nil
	}
	ok, err := t.countStartOverLocked(ctx, lostOvertaken)
	if ok {
		t.abandoned.Store(new(abandonment))
	}
	return err
}

// abandonForLocked ends a replay that must not continue. Once it may no longer start over, the
// run waits for compatible code, since failing it would undo steps that may be correct.
func (t *StepTracker) abandonForLocked(ctx context.Context, reason error) error {
	ok, err := t.countStartOverLocked(ctx, reason.Error())
	if err != nil {
		return err
	}
	a := &abandonment{keepsWork: true}
	if !ok {
		a.err = worker.Misfit(reason)
	}
	t.abandoned.Store(a)
	return errAbandoned
}

// writesBarredLocked reports whether the replay is abandoned. The last writes of an attempt,
// which start no ordinary step, are exempt.
func (t *StepTracker) writesBarredLocked() bool {
	return t.abandoned.Load() != nil && !t.finalWrite && !t.attempt.Ended()
}

// leaveAbandoned ends the waits of an abandoned replay. On the handler's goroutine it does not
// return. The others get the error of a suspension.
func (t *StepTracker) leaveAbandoned() error {
	t.goroutines.stop(nil)
	switch a := t.abandoned.Load(); {
	case !t.attempt.OnOwnGoroutine():
	case a.err != nil:
		t.attempt.Leave(a.err)
	default:
		t.attempt.Leave(nil, t.replayAtOnce()...)
	}
	return errSuspended
}

// finishAbandoned replaces the result of a handler that has returned from an abandoned replay.
func (t *StepTracker) finishAbandoned() error {
	_ = t.leaveAbandoned() // returns only if middleware has moved the handler to another goroutine
	if err := t.abandoned.Load().err; err != nil {
		return err
	}
	return worker.Snooze(0)
}

// keepsWork reports whether the replay is abandoned, and [StepTracker.Exit] must store its work.
func (t *StepTracker) keepsWork() bool {
	a := t.abandoned.Load()
	return a != nil && a.keepsWork
}
