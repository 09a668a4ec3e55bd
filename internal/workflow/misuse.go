package workflow

import (
	"context"
	"errors"

	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// NoteMisuse must be passed the errors that workflow functions return for their own
// arguments, and returns err. If err is a programming error that no retry can fix,
// such as a duplicate step name, and the attempt then fails, the run records it.
func (t *StepTracker) NoteMisuse(err error) error {
	if isMisuse(err) {
		t.misuse.Store(new(err))
	}
	return err
}

func isMisuse(err error) bool {
	return err != nil && (errors.Is(err, store.ErrInvalid) || errors.Is(err, store.ErrDuplicate) ||
		errors.Is(err, store.ErrUnknownTask) || errors.Is(err, store.ErrPayloadTooLarge))
}

// recordMisuseLocked stores the programming error of a failing attempt, if it had one,
// so that every node can report it.
func (t *StepTracker) recordMisuseLocked(ctx context.Context) {
	misuse := t.misuse.Load()
	if misuse == nil || t.attempt.Ended() {
		return
	}
	if ok, _ := t.level.reaches(ctx, format.WorkflowMisuse.Level()); !ok {
		return
	}
	record := &store.Misuse{Fence: t.attempt.Fence(), Error: worker.CutError((*misuse).Error())}
	_ = t.updateWaitsLocked(ctx, store.WaitUpdate{Misuse: record}) // the attempt fails anyway, and the next one records it
}

// Refuse ends the attempt because the process's edition refuses one of its calls. The run waits
// for a fixed release, as after a mismatch. If the handler got the error instead, it could
// start cleanup, or succeed without the step.
//
// The attempt is abandoned like a replay. That stores its inline results and cleanup steps, but
// starts no buffered step, since the handler may not have reached that step's Undo.
func (t *StepTracker) Refuse(ctx context.Context, refusal error) error {
	return t.locked(ctx, func(logCtx context.Context) error {
		if err := logCtx.Err(); err != nil {
			return err
		}
		if t.probe != nil || t.exited { // nothing is left to store
			return replayMismatchError(refusal.Error())
		}
		return t.abandonReplayLocked(replayStopsRun, refusal)
	})
}
